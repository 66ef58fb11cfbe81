package skep.cluster.engine.docker;

import com.github.dockerjava.api.model.Event;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import skep.model.Fields;

/// Tells from a container's events whether a client of the Engine has stopped it. Pure.
///
/// An Engine that shuts down logs the same events, but nobody can list them: it closes its API
/// first, and keeps events only in memory. One that starts after a crash stops the containers that
/// have survived, and does that before it creates its default network.
///
/// The Engine's own flag for `unless-stopped` is not in its API, and `kill -s HUP` sets it too.
enum StopEvidence {
  NONE,
  /// It got a signal that may have asked for a reload, or may be its stop signal. The event of a
  /// stop follows a moment after the exit.
  SIGNALLED,
  STOPPED;

  /// A signal that came earlier did not end the container.
  static final Duration STOP_TIME_MAX = Duration.ofMinutes(10);

  /// SIGINT, SIGQUIT, SIGKILL and SIGTERM.
  private static final Set<String> STOPPING = Set.of("2", "3", "9", "15");

  /// @param own events of the container
  /// @param startedAt when its last run began
  /// @param engineStart when the Engine had restored its containers, if that is known
  static StopEvidence of(
      List<Event> own, Instant startedAt, Instant exitedAt, Optional<Instant> engineStart) {
    var evidence = NONE;
    for (var event : own) {
      var time = time(event);
      if (time.isBefore(startedAt)
          || engineStart.filter(time::isBefore).isPresent()
          || time.plus(STOP_TIME_MAX).isBefore(exitedAt)) {
        continue;
      }
      boolean isKill = "kill".equals(event.getAction());
      if ("stop".equals(event.getAction()) || (isKill && STOPPING.contains(signal(event)))) {
        return STOPPED;
      } else if (isKill) {
        evidence = SIGNALLED;
      }
    }
    return evidence;
  }

  static Instant time(Event event) {
    return Instant.EPOCH.plusNanos(Fields.or(event.getTimeNano(), 0L));
  }

  static String signal(Event event) {
    var actor = event.getActor();
    return actor == null
        ? ""
        : Fields.or(actor.getAttributes(), Map.<String, String>of()).getOrDefault("signal", "");
  }
}
