package skep.cluster.api.services;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Route;
import skep.core.deployments.ProgressUpdate;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Deployment;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;

/// `GET /skep/progress?deployment=ID` or `?services=ID,ID`: a stream of [ProgressUpdate]s for a
/// client that waits. It ends when this manager no longer leads, since its state may be stale then.
public record ProgressEndpoint(InstantSource clock) {
  /// A line at least this often lets the client notice a dead connection.
  private static final Duration HEARTBEAT = Duration.ofSeconds(5);

  /// Clients limit the length of a line, and a spec may have hundreds of kilobytes.
  private static final int OBJECTS_PER_LINE = 8;

  public Route route() {
    return Route.leader(
        "/skep/progress",
        (manager, call) ->
            manager.readBarrier().thenApply(_ -> ApiResponse.lines(new Updates(manager, call))));
  }

  private final class Updates implements LineSource {
    private final ManagerAccess manager;
    private final String deploymentId;
    private final List<String> serviceIds;

    /// What the client has, by id.
    private Map<String, Version> sent = Map.of();

    /// The rest of the state that is being sent.
    private final Deque<ClusterObject> pending = new ArrayDeque<>();

    private long revision = -1;
    private Instant lastLine = Instant.MIN;
    private volatile boolean isClosed;

    Updates(ManagerAccess manager, Call call) {
      this.manager = manager;
      this.deploymentId = call.request().query("deployment").orElse("");
      this.serviceIds = List.of(call.request().query("services").orElse("").split(","));
    }

    @Override
    public Optional<List<String>> next(Duration atMost) throws InterruptedException {
      if (!pending.isEmpty()) {
        return line(List.of());
      }
      manager
          .events()
          .awaitNewer(
              revision, atMost.compareTo(HEARTBEAT) < 0 ? atMost : HEARTBEAT, () -> isClosed);
      if (isClosed || !manager.group().isLeader()) {
        return Optional.empty();
      }
      var state = manager.state();
      boolean isDue = Duration.between(lastLine, clock.instant()).abs().compareTo(HEARTBEAT) >= 0;
      if (state.revision() == revision && !isDue) {
        return Optional.of(List.of());
      }
      revision = state.revision();
      var objects = watched(state);
      var changed = objects.stream().filter(it -> !it.version().equals(sent.get(it.id()))).toList();
      var versions = new HashMap<String, Version>();
      objects.forEach(object -> versions.put(object.id(), object.version()));
      var removed =
          sent.keySet().stream().filter(id -> !versions.containsKey(id)).sorted().toList();
      sent = versions;
      if (changed.isEmpty() && removed.isEmpty() && !isDue) {
        return Optional.of(List.of());
      }
      pending.addAll(changed);
      return line(removed);
    }

    private Optional<List<String>> line(List<String> removed) {
      var objects = new ArrayList<ClusterObject>();
      while (!pending.isEmpty() && objects.size() < OBJECTS_PER_LINE) {
        objects.add(pending.remove());
      }
      lastLine = clock.instant();
      var update =
          new ProgressUpdate(
              only(Deployment.KIND, objects),
              only(Service.KIND, objects),
              only(Task.KIND, objects),
              only(Node.KIND, objects),
              removed,
              !pending.isEmpty());
      return Optional.of(List.of(ModelJson.write(update)));
    }

    private List<ClusterObject> watched(ClusterState state) {
      var objects = new ArrayList<ClusterObject>();
      var ids = new TreeSet<>(serviceIds);
      var deployment = state.object(Deployment.KIND, deploymentId);
      if (deployment.isPresent()) {
        objects.add(deployment.get());
        deployment.get().services().forEach(rollout -> ids.add(rollout.id()));
      }
      var nodeIds = new TreeSet<String>();
      for (var id : ids) {
        state.service(id).ifPresent(objects::add);
        for (var task : state.tasksOfService(id).values()) {
          objects.add(task);
          task.nodeId().ifPresent(nodeIds::add);
        }
      }
      nodeIds.forEach(id -> state.node(id).ifPresent(objects::add));
      return objects;
    }

    @Override
    public void close() {
      isClosed = true;
      manager.events().wakeWaiting();
    }
  }

  private static <T extends ClusterObject> List<T> only(
      ObjectKind<T> kind, List<ClusterObject> objects) {
    return objects.stream()
        .filter(kind.type()::isInstance)
        .map(object -> ClusterReads.redacted(kind, kind.type().cast(object)))
        .toList();
  }
}
