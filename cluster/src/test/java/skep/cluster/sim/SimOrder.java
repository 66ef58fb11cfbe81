package skep.cluster.sim;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.SampleRecords;
import skep.core.requests.ControlRequest;
import skep.core.requests.SampleDeploys;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;

/// A project of `skep up` in which `web` awaits the job `seed`, which awaits `migrate`. An operator
/// keeps deploying releases, some with a one-shot that fails, and scales `web`. No task of a
/// release may get a node before the one-shot that it awaits has completed in that release, and a
/// one-shot that has ended does not run again.
final class SimOrder {
  private final SimScheduler world;
  private final SimCluster cluster;
  private final SimStack.Client client;
  private final Random random;
  private final boolean isMarked;

  /// `migrate 3`
  private final Set<String> completed = new TreeSet<>();

  /// The one-shots that have ended by themselves, with their `SpecVersion`.
  private final Set<String> ended = new TreeSet<>();

  /// The id of each run's last task. An earlier one was given up with its node, and its late end
  /// does not end the run.
  private final Map<String, String> newest = new TreeMap<>();

  private final Set<String> seen = new TreeSet<>();
  private int release;
  private int requests;
  private boolean isOver;

  /// @param isMarked false deploys as `stack deploy` does, to show that the invariant can fail
  SimOrder(SimScheduler world, SimCluster cluster, SimStack.Client client, boolean isMarked) {
    this.world = world;
    this.cluster = cluster;
    this.client = client;
    this.random = world.random("order");
    this.isMarked = isMarked;
  }

  void start() {
    world.schedule(Duration.ofSeconds(2), this::operate);
  }

  void stop() {
    isOver = true;
  }

  /// The situations that the run has reached.
  Set<String> seen() {
    return seen;
  }

  void committed(ClusterState before, ClusterState after, Batch batch) {
    for (var action : batch.actions()) {
      if (action instanceof StoreAction.Put(Task task)) {
        check(task, before.task(task.id()).isEmpty(), after);
      }
    }
  }

  private void check(Task task, boolean isNew, ClusterState state) {
    var name = task.serviceName();
    var run = name + " " + task.specVersion().index();
    if (task.state() == TaskState.COMPLETE) {
      completed.add(name + " " + release(task));
    }
    if (!name.equals("web") && isMarked) {
      if (isNew && ended.contains(run)) {
        throw new AssertionError("%s of release %s runs again".formatted(name, release(task)));
      }
      if (isNew) {
        newest.put(run, task.id());
      }
      // A container that could not be started has not run.
      boolean hasEnded =
          task.state() == TaskState.COMPLETE
              || (task.state() == TaskState.FAILED && !task.failedToStart());
      if (hasEnded && task.id().equals(newest.get(run))) {
        ended.add(run);
      }
    }
    var awaited = (name.equals("web") ? "seed " : "migrate ") + release(task);
    if (!name.equals("migrate") && task.nodeId().isPresent() && !completed.contains(awaited)) {
      throw new AssertionError("%s starts before %s has completed".formatted(task.name(), awaited));
    }
    if (isNew
        && state.service(task.serviceId()).flatMap(it -> it.rollout().keptByHold()).isPresent()) {
      seen.add("old task during a hold");
    }
  }

  private static String release(Task task) {
    return task.spec().containerSpec().image().replaceAll("\\D", "");
  }

  private void operate() {
    if (isOver) {
      return;
    }
    var web = web();
    if (web.isPresent() && random.nextInt(3) == 0) {
      client.ask(
          "scale " + ++requests,
          new ControlRequest.UpdateService(
              web.get().id(),
              web.get().version().index(),
              web.get().spec().withMode(ServiceMode.replicated(1 + random.nextInt(4)))));
    } else {
      deploy();
    }
    world.schedule(Duration.ofSeconds(3 + random.nextInt(60)), this::operate);
  }

  private Optional<Service> web() {
    var state = cluster.committed();
    return Optional.ofNullable(state.serviceIds().get("web")).flatMap(state::service);
  }

  /// Once the faults are over, its one-shots succeed.
  void deploy() {
    release++;
    var specs =
        List.of(
            service("web", "", "seed").withMode(ServiceMode.replicated(2)),
            service("seed", end(), "migrate")
                .withMode(SampleRecords.jobMode(1, 1))
                .withUpdateConfig(Optional.empty()),
            service("migrate", end(), ""));
    client.ask(
        "release " + ++requests,
        SampleDeploys.of("shop", List.of(), List.of(), List.of(), specs, true));
  }

  private String end() {
    return isOver || random.nextInt(4) > 0 ? "-done" : "-crash";
  }

  private ServiceSpec service(String name, String end, String awaited) {
    return ModelJson.read(
        ServiceSpec.class,
        """
        {"Name":"%s","Labels":{"com.docker.stack.namespace":"shop","skep.compose":"%s"%s},
         "TaskTemplate":{"ContainerSpec":{"Image":"app:%d%s"},"RestartPolicy":{"Condition":"%s"}},
         "UpdateConfig":{"Parallelism":1,"FailureAction":"continue"},"SkepDependsOn":{%s}}
        """
            .formatted(
                name,
                isMarked,
                end.isEmpty() ? "" : ",\"skep.compose.one-shot\":\"once\"",
                release,
                end,
                end.isEmpty() ? "any" : "on-failure",
                awaited.isEmpty() ? "" : "\"" + awaited + "\":\"service_completed_successfully\""));
  }

  /// What `web` lacks; empty when all its replicas run.
  ///
  /// @param isLatest whether they must be of the last release
  Optional<String> whatIsMissing(boolean isLatest) {
    var web = web();
    if (!isLatest
        && web.filter(w -> w.hold().isEmpty() || w.rollout().keptByHold().isPresent()).isEmpty()) {
      return Optional.empty();
    }
    var tasks = cluster.committed().tasksOfService(web.map(Service::id).orElse("")).values();
    long running =
        tasks.stream()
            .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
            .filter(task -> !isLatest || release(task).equals(String.valueOf(release)))
            .count();
    return web.filter(found -> found.spec().mode().replicas() == running).isPresent()
        ? Optional.empty()
        : Optional.of(
            web.flatMap(Service::hold) + ClusterRun.lines(cluster.committed().tasks().values()));
  }
}
