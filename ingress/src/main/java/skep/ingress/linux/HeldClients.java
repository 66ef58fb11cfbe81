package skep.ingress.linux;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.ingress.ConnectRetries;
import skep.ingress.HoldWindow;
import skep.ingress.ServedPort;

/// The requests and TCP connections of one loop that wait for a task within a {@link HoldWindow}.
/// No task has taken them, and nothing more is read from them. They continue in the order of their
/// arrival when a task accepts connections. Until then one probe for each port tests that, however
/// many wait. Loop thread only.
///
/// Since no task has taken a waiting request, it cannot reach one twice. Its body stays in the
/// kernel or in its HTTP/2 window. If its route gets other options or another service, it fails,
/// because it has passed only the old guards.
final class HeldClients {
  private final EpollLoop loop;
  private final HoldLimit limit;
  private final Set<Place> places = new LinkedHashSet<>();
  private boolean isScheduled;

  /// A request or connection that waits.
  interface HeldClient {
    /// False if its client has left, or if the route is no longer the one that admitted it.
    boolean isStillWanted();

    /// Tries the tasks again.
    void retry();

    void giveUp();
  }

  HeldClients(EpollLoop loop, HoldLimit limit) {
    this.loop = loop;
    this.limit = limit;
  }

  /// Lets `client` wait; empty if the window is closed or there is no room.
  Optional<Place> hold(HeldClient client, ServedPort port) {
    long holdNanos = port.hold().holdNanos(loop.nowNanos());
    if (holdNanos == 0 || !limit.take(port.hold())) {
      return Optional.empty();
    }
    var place = new Place(client, port, loop.nowNanos() + holdNanos);
    places.add(place);
    scheduleCheck();
    return Optional.of(place);
  }

  /// Resumes or ends those whose wait is over. Called after a new table, and while any waits.
  void check() {
    var probed = new HashSet<ServedPort>();
    for (var place : List.copyOf(places)) {
      if (place.isWaiting) {
        check(place, probed);
      }
    }
  }

  private void check(Place place, Set<ServedPort> probed) {
    var port = place.port;
    // Read first: a table changes the route and the window before the tasks.
    boolean isReady = port.rotation().reachesAny();
    if (!place.client.isStillWanted()
        || !port.serviceId().equals(place.serviceId)
        || loop.nowNanos() - place.deadlineNanos >= 0
        || !(isReady || port.hold().isOpen(loop.nowNanos()))) {
      place.client.giveUp();
    } else if (isReady) {
      place.isWaiting = false;
      place.client.retry();
    } else if (probed.add(port)) {
      port.rotation().next().ifPresent(target -> loop.dialer().probe(target, port));
    }
  }

  private void scheduleCheck() {
    if (!isScheduled && !places.isEmpty()) {
      isScheduled = true;
      loop.schedule(
          ConnectRetries.PAUSE.toNanos(),
          () -> {
            isScheduled = false;
            check();
            scheduleCheck();
          });
    }
  }

  /// A client keeps its place and its deadline until a task has accepted it.
  final class Place {
    private final HeldClient client;
    private final ServedPort port;
    private final String serviceId;
    private final long deadlineNanos;
    private boolean isWaiting = true;

    private Place(HeldClient client, ServedPort port, long deadlineNanos) {
      this.client = client;
      this.port = port;
      this.serviceId = port.serviceId();
      this.deadlineNanos = deadlineNanos;
    }

    /// No task accepted the retry.
    void waitAgain() {
      isWaiting = true;
    }

    void free() {
      isWaiting = false;
      if (places.remove(this)) {
        limit.give(port.hold());
      }
    }
  }
}
