package skep.cluster.api.volumes;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.view.VolumeView;
import skep.core.requests.Lookup;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.volumes.TieWarnings;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeWarnings;
import skep.health.BackupText;
import skep.health.VolumeText;
import skep.model.Service;
import skep.model.SlotNodes;
import skep.model.Task.TaskState;
import skep.model.VolumeBackup;
import skep.protocol.DataWarning;
import skep.protocol.ImageVolumes;

/// Risks to a service's data that its spec does not show: leftover copies, bind mounts that a task
/// has left behind, and volumes that only its image declares.
public final class DataWarnings {
  /// How long a move counts as a problem of the swarm. `service why` keeps reporting it.
  private static final Duration RECENT = Duration.ofDays(1);

  private static final Duration NODE_TIMEOUT = Duration.ofMillis(1500);

  private DataWarnings() {}

  /// The swarm's problems: recent moves, and services that need one node and run apart.
  public static List<DataWarning> ofSwarm(ClusterState state, Instant now) {
    var all = new ArrayList<>(recentMoves(state, now));
    TieWarnings.splits(state)
        .forEach(split -> all.addAll(named(split.tie().member(), List.of(split.text()))));
    state
        .object(VolumeBackup.KIND, VolumeBackup.OF_SWARM)
        .flatMap(backup -> ofBackup(backup, now))
        .ifPresent(all::add);
    return all;
  }

  private static Optional<DataWarning> ofBackup(VolumeBackup backup, Instant now) {
    return BackupText.swarmWarning(backup, now)
        .map(text -> new DataWarning(backup.id(), "swarm", text, BackupText.swarmFix(backup, now)));
  }

  private static List<DataWarning> recentMoves(ClusterState state, Instant now) {
    return state.all(SlotNodes.KIND).values().stream()
        .filter(stored ->
            stored.slots().stream()
                .anyMatch(
                    slot -> !slot.movedFrom().isEmpty() && slot.since().plus(RECENT).isAfter(now)))
        .flatMap(stored ->
            Optional.ofNullable(state.serviceIds().get(stored.id()))
                .flatMap(state::service)
                .stream())
        .flatMap(service -> named(service, VolumeWarnings.moves(state, service)).stream())
        .toList();
  }

  static CompletableFuture<ApiResponse> ofService(ManagerAccess manager, Call call) {
    var service = Lookup.service(manager.state(), call.id());
    return texts(manager, service).thenApply(texts -> ApiResponse.json(200, named(service, texts)));
  }

  static CompletableFuture<ApiResponse> ofStack(ManagerAccess manager, Call call) {
    var asked =
        Revisions.servicesOf(manager.state(), call.id()).stream()
            .map(service -> texts(manager, service).thenApply(texts -> named(service, texts)))
            .toList();
    return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ ->
            ApiResponse.json(200, asked.stream().flatMap(each -> each.join().stream()).toList()));
  }

  /// @param service may have a spec that is not stored yet
  public static CompletableFuture<List<String>> texts(ManagerAccess manager, Service service) {
    var state = manager.state();
    var texts = new ArrayList<>(VolumeWarnings.moves(state, service));
    if (state.service(service.id()).isPresent()) {
      TieWarnings.splits(state).stream()
          .filter(split ->
              split.tie().member().id().equals(service.id())
                  || split.tie().hub().id().equals(service.id()))
          .forEach(split -> texts.add(split.text()));
    }
    new VolumeView(state)
        .ofService(service)
        .forEach(volume -> VolumeText.warning(volume).ifPresent(texts::add));
    return unmountedPaths(manager, service)
        .thenApply(paths -> {
          for (var path : paths) {
            texts.add(
                "the image of service %s declares VOLUME %s, and nothing is mounted there: this data ends with each task; mount a named volume to keep it"
                    .formatted(service.name(), path));
          }
          return texts;
        });
  }

  /// Only a node that has the image knows its volumes, so one that runs it is asked.
  private static CompletableFuture<List<String>> unmountedPaths(
      ManagerAccess manager, Service service) {
    var state = manager.state();
    var container = service.spec().taskTemplate().containerSpec();
    for (var task : state.tasksOfService(service.id()).values()) {
      var node = task.nodeId().flatMap(state::node).filter(VolumeFacts::isReady);
      var own = task.spec().containerSpec();
      if (node.isPresent()
          && task.isLive()
          && task.containerState() == TaskState.RUNNING
          && own.image().equals(container.image())
          && task.spec().hasMountsOf(service.taskSpec())) {
        var request = NodeRequests.get("/local/image-volumes", new TreeMap<>());
        return NodeRequests.list(
                manager, node.get().id(), request, ImageVolumes.class, NODE_TIMEOUT)
            .thenApply(all ->
                all.stream()
                    .filter(each -> each.taskId().equals(task.id()))
                    .flatMap(each -> each.paths().stream())
                    .toList());
      }
    }
    return CompletableFuture.completedFuture(List.of());
  }

  private static List<DataWarning> named(Service service, List<String> texts) {
    return texts.stream()
        .map(text -> new DataWarning(service.id(), service.name(), text, Optional.empty()))
        .toList();
  }
}
