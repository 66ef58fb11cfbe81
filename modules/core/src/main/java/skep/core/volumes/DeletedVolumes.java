package skep.core.volumes;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.model.NodeVolumes;
import skep.model.Service;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.VolumeBackup;

/// Tells a volume that somebody has deleted with `docker volume rm`, as manuals ask after `compose
/// down`, from one that was lost. Only the first may start empty. In place, [ReplacedVolumes]
/// accepts more.
///
/// A volume that leaves its node's list under the same Engine id was deleted. That id includes a
/// random file in the data root, because before Engine 23 the Engine's own id outlasts the root.
public final class DeletedVolumes {
  /// How long after the deletion its report may reach the leader.
  private static final Duration REPORT_DELAY = Duration.ofSeconds(5);

  private DeletedVolumes() {}

  /// The [NodeVolumes#deleted] of a new report: the homes' volumes that the same Engine has listed
  /// before, and lists no more.
  static SortedMap<String, Instant> noted(
      VolumeFacts facts,
      String nodeId,
      Set<String> listed,
      Optional<String> engineId,
      Instant now) {
    var deleted = new TreeMap<String, Instant>();
    var before = facts.state().object(NodeVolumes.KIND, nodeId);
    if (engineId.isEmpty() || !before.flatMap(NodeVolumes::engineId).equals(engineId)) {
      return deleted;
    }
    var earlier = before.orElseThrow();
    var copies = new CopyFacts(facts);
    for (var volume : facts.state().all(Volume.KIND).values()) {
      var name = volume.name();
      var home = volume.homeOn(nodeId).filter(found -> found.state() == HomeState.MARKED);
      if (home.isPresent() && !listed.contains(name) && copies.runningMove(name).isEmpty()) {
        if (copies.hasData(name, home.get())
            || (home.get().release().isPresent() && earlier.copies().containsKey(name))) {
          deleted.put(name, now);
        } else if (earlier.deleted().containsKey(name)) {
          deleted.put(name, earlier.deleted().get(name));
        }
      }
    }
    return deleted;
  }

  /// The home that the volume was deleted on, if its services may start without the data.
  static Optional<Home> emptied(VolumeFacts facts, String name) {
    var homes = facts.homes(name);
    if (homes.size() != 1) {
      return Optional.empty();
    }
    var home = homes.getFirst();
    var deletedAt =
        facts.state().object(NodeVolumes.KIND, home.nodeId()).map(list -> list.deleted().get(name));
    if (deletedAt.isEmpty()) {
      return Optional.empty();
    }
    var copies = new CopyFacts(facts);
    var users = facts.usersIncludingStopped(name);
    boolean mayBeEmpty =
        home.state() == HomeState.MARKED
            && !home.isInDoubt()
            && copies.isReady(home.nodeId())
            && facts.copies(name).isEmpty()
            && copies.runningMove(name).isEmpty()
            && copies.standby(name, home).flatMap(standby -> standby.copy()).isEmpty()
            && !hasBackup(facts, name)
            && !users.isEmpty()
            && !ReplacedVolumes.isReplaced(facts, name)
            && users.stream().allMatch(user -> cameAfter(facts, user, deletedAt.get()));
    return mayBeEmpty ? Optional.of(home) : Optional.empty();
  }

  private static boolean hasBackup(VolumeFacts facts, String name) {
    return facts
        .state()
        .object(VolumeBackup.KIND, name)
        .flatMap(VolumeBackup::lastBackup)
        .isPresent();
  }

  /// Whether a project's service was deployed after the deletion. One that was only stopped expects
  /// its data.
  private static boolean cameAfter(VolumeFacts facts, Service service, Instant deletedAt) {
    return service.rules().acceptsDeletedVolumes()
        && service.createdAt().isAfter(deletedAt.minus(REPORT_DELAY))
        && facts.state().tasksOfService(service.id()).values().stream()
            .noneMatch(task -> task.status().containerStatus().isPresent());
  }

  /// The volume with a new home for new data, if it may start empty.
  public static Optional<Volume> renewed(
      VolumeFacts facts, String name, Instant now, Supplier<String> ids) {
    return emptied(facts, name)
        .map(home ->
            home.withMarker(new Marker(ids.get(), 1))
                .withState(HomeState.NEW)
                .withIsFixed(true)
                .withSince(now))
        .flatMap(home -> facts.volume(name).map(volume -> volume.withHomes(List.of(home))));
  }
}
