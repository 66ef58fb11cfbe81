package skep.project.rollout;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.client.ApiException;
import skep.common.Api;
import skep.common.Api.LineFeed;
import skep.common.ApiStream;
import skep.common.Pacer;
import skep.core.deployments.ProgressUpdate;
import skep.core.deployments.RolloutJudge;
import skep.model.Deployment;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;

/// A copy of some services with their tasks and nodes, kept up to date by one stream from the
/// leader. It reconnects by itself. Not thread-safe.
final class ProgressFeed implements AutoCloseable {
  private static final int SERVER_ERROR = 500;

  /// The leader sends a line every five seconds.
  private static final Duration SILENCE_MAX = Duration.ofSeconds(15);

  /// For a line that is known to be on its way.
  private static final Duration NEXT_LINE = Duration.ofSeconds(10);

  /// What a refresh has found.
  enum FeedState {
    /// The copy is not known to be current.
    LOST,
    /// Nothing has arrived, which a dead connection would explain too.
    QUIET,
    FRESH
  }

  private final Api api;
  private final Pacer pacer;
  private final ApiStream request;
  private final Map<String, Deployment> deployments = new TreeMap<>();
  private final Map<String, Service> services = new TreeMap<>();
  private final Map<String, Task> tasks = new TreeMap<>();
  private final Map<String, Node> nodes = new TreeMap<>();
  private final Map<String, List<Task>> tasksOfService = new TreeMap<>();
  private Optional<LineFeed> stream = Optional.empty();
  private Instant lastLine = Instant.EPOCH;

  ProgressFeed(Api api, Pacer pacer, ApiStream request) {
    this.api = api;
    this.pacer = pacer;
    this.request = request;
  }

  /// Takes what has arrived, and sends a request only to connect.
  FeedState refresh() throws InterruptedException {
    boolean isNew = stream.isEmpty();
    try {
      stream = Optional.of(stream.orElseGet(() -> api.stream(request)));
    } catch (ApiException e) {
      if (e.status() >= SERVER_ERROR) {
        return FeedState.LOST; // For example, the leader died while it was asked.
      }
      throw e;
    }
    var lines = stream.get();
    var line = lines.next(isNew ? NEXT_LINE : Duration.ZERO);
    if (line.isEmpty()) {
      if (isNew || lines.ended().isPresent() || pacer.now().isAfter(lastLine.plus(SILENCE_MAX))) {
        close();
        return FeedState.LOST;
      }
      return FeedState.QUIET;
    }
    if (isNew) {
      List.of(deployments, services, tasks, nodes).forEach(Map::clear);
    }
    while (line.isPresent()) {
      var update = ModelJson.read(ProgressUpdate.class, line.get());
      apply(update);
      line = lines.next(update.hasMore() ? NEXT_LINE : Duration.ZERO);
      if (line.isEmpty() && update.hasMore()) {
        close();
        return FeedState.LOST;
      }
    }
    lastLine = pacer.now();
    tasksOfService.clear();
    tasksOfService.putAll(tasks.values().stream().collect(Collectors.groupingBy(Task::serviceId)));
    return FeedState.FRESH;
  }

  private void apply(ProgressUpdate update) {
    for (var id : update.removed()) {
      List.of(deployments, services, tasks, nodes).forEach(objects -> objects.remove(id));
    }
    update.deployments().forEach(deployment -> deployments.put(deployment.id(), deployment));
    update.services().forEach(service -> services.put(service.id(), service));
    update.tasks().forEach(task -> tasks.put(task.id(), task));
    update.nodes().forEach(node -> nodes.put(node.id(), node));
  }

  Optional<Deployment> deployment() {
    return deployments.values().stream().findFirst();
  }

  /// Empty if the service is gone.
  Optional<RolloutJudge> judge(String id) {
    var known = Map.copyOf(nodes);
    return Optional.ofNullable(services.get(id))
        .map(service ->
            new RolloutJudge(
                service,
                tasksOfService.getOrDefault(id, List.of()),
                node -> Optional.ofNullable(known.get(node)),
                pacer.now()));
  }

  /// The next refresh connects again.
  @Override
  public void close() {
    stream.ifPresent(LineFeed::close);
    stream = Optional.empty();
  }
}
