package skep.core.volumes;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Volume;

/// Delays the first home of a volume while its stack is created service by service, as by `docker
/// stack deploy`: a later service may need it on one node with another volume.
///
/// @param until unless the stack gets another service before
public record FirstHomeDelay(String stack, Instant until) {
  /// Docker's client asks a registry for the image between two services.
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(5);

  private static final Duration DELAY_MAX = Duration.ofMinutes(2);

  /// Bounds the write for a service with a volume in each of many slots.
  private static final int VOLUMES_MAX = 100;

  /// The records to store with a service that is created by a request of its own. They have no home
  /// and the service's creation time, by which {@link #of} recognises them.
  public static List<Volume> newVolumes(VolumeFacts facts, Service service) {
    if (service.stack().isEmpty() || RunState.of(service).isScaledToZero()) {
      return List.of();
    }
    var now = service.createdAt();
    return facts.mounts(service).stream()
        .filter(facts::needsHome)
        .map(VolumeUser::volume)
        .filter(name -> facts.homes(name).isEmpty() && facts.copies(name).isEmpty())
        .limit(VOLUMES_MAX)
        .map(name -> facts.volume(name).orElseGet(() -> Volume.named(name, now)).withUpdatedAt(now))
        .toList();
  }

  /// Empty if the group can be placed now.
  public static Optional<FirstHomeDelay> of(VolumeFacts facts, VolumeGroup group, Instant now) {
    return group.fresh().stream()
        .filter(user -> isAnnounced(facts, user))
        .map(user -> ofStack(facts, user.service(), now))
        .max(Comparator.comparing(FirstHomeDelay::until))
        .filter(delay ->
            delay.until().isAfter(now) && hasChoice(facts, group) && canWait(facts, group));
  }

  private static boolean isAnnounced(VolumeFacts facts, VolumeUser user) {
    return !user.service().stack().isEmpty()
        && facts
            .volume(user.volume())
            .filter(volume ->
                volume.homes().isEmpty() && volume.updatedAt().equals(user.service().createdAt()))
            .isPresent();
  }

  /// Ignores times in the future, which a leader with another clock wrote.
  private static FirstHomeDelay ofStack(VolumeFacts facts, Service service, Instant now) {
    var quiet =
        facts.state().services().values().stream()
            .filter(
                other -> other.stack().equals(service.stack()) && !other.createdAt().isAfter(now))
            .map(other -> other.createdAt().plus(QUIET_PERIOD))
            .max(Comparator.naturalOrder())
            .orElse(now);
    var limit = service.createdAt().plus(DELAY_MAX);
    return new FirstHomeDelay(service.stack(), quiet.isBefore(limit) ? quiet : limit);
  }

  private static boolean hasChoice(VolumeFacts facts, VolumeGroup group) {
    return group.nodeId().isEmpty()
        && facts.state().nodes().values().stream()
                .filter(node -> group.fresh().stream().allMatch(user -> user.allows(node)))
                .count()
            > 1;
  }

  /// A service that needs no home would make copies meanwhile, of which none is the right one.
  private static boolean canWait(VolumeFacts facts, VolumeGroup group) {
    return group.fresh().stream()
        .flatMap(user -> facts.usersOf(user.volume()).stream())
        .allMatch(facts::needsHome);
  }

  /// For the task's status.
  public String reason() {
    return "waiting for more services of stack %s before new volumes get a home".formatted(stack);
  }
}
