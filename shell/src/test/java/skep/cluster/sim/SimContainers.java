package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.sim.SimProject.Quality;
import skep.core.urls.ProbeReply;
import skep.model.Task;
import skep.model.TaskSpec;

/// Plays the programs of a [SimProject] in the engines, and records what each container really did.
final class SimContainers {
  private static final Duration SLOW_STOP = Duration.ofMinutes(6);

  /// How long a version of [Quality#CRASHES_LATER] works. A trial usually ends much sooner.
  static final Duration GOOD_TIME = Duration.ofSeconds(50);

  private final SimScheduler world;
  private final SimProject project;
  private final UserScript script;
  private final Random random;
  private final List<Container> all = new ArrayList<>();
  private final Map<String, Container> byTask = new TreeMap<>();

  /// What tells one version of a service from another. Restarts and replicas do not.
  ///
  /// @param memory the limit in bytes; 0 for none
  record Code(String image, List<String> environment, long memory) {
    static Code of(TaskSpec spec) {
      var container = spec.containerSpec();
      return new Code(container.image(), container.env(), spec.resources().limits().memoryBytes());
    }

    @Override
    public String toString() {
      return image
          + (environment.isEmpty() ? "" : " " + environment)
          + (memory == 0 ? "" : " " + (memory >> 20) + "M");
    }
  }

  interface Listener {
    void starts(Container container);

    /// Called before the container counts as stopping.
    void isSignalled(Container container);
  }

  static final class Container {
    final String id;
    final String host;
    final Task task;
    final String service;
    final Code code;
    final Instant createdAt;
    boolean hasStarted;
    Instant startedAt = Instant.MAX;
    boolean wasHealthy;
    boolean hasCompleted;
    Optional<Instant> signalledAt = Optional.empty();
    Optional<Instant> endedAt = Optional.empty();

    private Container(String id, String host, Task task, Instant now) {
      this.id = id;
      this.host = host;
      this.task = task;
      this.service = SimProject.shortName(task.serviceName());
      this.code = Code.of(task.spec());
      this.createdAt = now;
    }

    boolean isRunning() {
      return hasStarted && endedAt.isEmpty();
    }

    boolean isStopping() {
      return isRunning() && signalledAt.isPresent();
    }

    boolean isServing() {
      return isRunning() && wasHealthy && signalledAt.isEmpty();
    }

    /// Whether it has met the condition that its dependents have.
    boolean hasSucceeded() {
      return wasHealthy || hasCompleted;
    }

    @Override
    public String toString() {
      return "%s.%d (%s) on %s".formatted(service, task.slot(), code, host);
    }
  }

  SimContainers(SimScheduler world, SimProject project, UserScript script) {
    this.world = world;
    this.project = project;
    this.script = script;
    this.random = world.random("programs");
  }

  void runIn(SimCluster cluster, Listener listener) {
    cluster.hosts().values().forEach(host -> host.engine.run(new OfHost(host, listener)));
    cluster.visitors.failureRate = task -> failureRate(task, Quality::failsVisitors);
  }

  /// Good programs fail a few requests too.
  private double failureRate(String taskId, Predicate<Quality> isBad) {
    return ofTask(taskId).filter(it -> isBad.test(project.quality(it.code.image()))).isPresent()
        ? 0.5
        : 0.02;
  }

  Optional<Container> ofTask(String taskId) {
    return Optional.ofNullable(byTask.get(taskId));
  }

  /// The reply to a request for the project's URL.
  ProbeReply reply(String taskId) {
    if (ofTask(taskId).filter(Container::isServing).isEmpty()) {
      return new ProbeReply.NoConnection("Connection refused");
    }
    boolean fails = random.nextDouble() < failureRate(taskId, Quality.FAILS_REQUESTS::equals);
    return new ProbeReply.Status(fails ? 500 : 200, false);
  }

  /// All that were ever created.
  Stream<Container> of(String service) {
    return all.stream().filter(container -> container.service.equals(service));
  }

  private final class OfHost implements SimEngine.Programs {
    private final SimCluster.Host host;
    private final Listener listener;
    private final Map<String, Container> byId = new TreeMap<>();

    OfHost(SimCluster.Host host, Listener listener) {
      this.host = host;
      this.listener = listener;
    }

    private Container get(String id) {
      return Optional.ofNullable(byId.get(id)).orElseThrow();
    }

    @Override
    public void created(String id, Task task) {
      var container = new Container(id, host.name, task, world.now());
      byId.put(id, container);
      all.add(container);
      byTask.put(task.id(), container);
    }

    @Override
    public void started(String id) {
      var container = get(id);
      script.detail(container + " starts");
      listener.starts(container);
      container.hasStarted = true;
      container.startedAt = world.now();
      var quality = project.quality(container.code.image());
      if (container.service.equals(SimProject.MIGRATE)) {
        after(1_000, 20_000, container, () -> host.engine.end(id, quality == Quality.GOOD ? 0 : 1));
        return;
      }
      host.engine.setHealth(id, Health.STARTING);
      switch (quality) {
        case GOOD, FAILS_REQUESTS, FAILS_VISITORS ->
            after(500, 4_000, container, () -> becomeHealthy(id));
        case CRASHES_LATER -> {
          after(500, 4_000, container, () -> becomeHealthy(id));
          if (container.code.memory() < SimProject.AMPLE_MEMORY) {
            int life = (int) Math.max(10_000, goodTimeLeft(container).toMillis());
            after(life, life + 3_000, container, () -> host.engine.end(id, 1));
          }
        }
        case CRASHES -> after(200, 3_000, container, () -> host.engine.end(id, 1));
        case NEVER_HEALTHY ->
            after(6_000, 7_000, container, () -> host.engine.setHealth(id, Health.UNHEALTHY));
      }
    }

    private Duration goodTimeLeft(Container container) {
      var first =
          of(container.service)
              .filter(it -> it.code.equals(container.code))
              .map(it -> it.startedAt)
              .min(Instant::compareTo);
      return Duration.between(world.now(), first.orElseThrow().plus(GOOD_TIME));
    }

    private void becomeHealthy(String id) {
      script.detail(get(id) + " is healthy");
      get(id).wasHealthy = true;
      host.engine.setHealth(id, Health.HEALTHY);
    }

    private void after(int minMillis, int maxMillis, Container container, Runnable step) {
      world.schedule(
          Duration.ofMillis(random.nextInt(minMillis, maxMillis)),
          () -> {
            if (container.isRunning() && !container.isStopping()) {
              step.run();
            }
          });
    }

    @Override
    public Optional<Duration> signalled(String id) {
      var container = get(id);
      if (container.signalledAt.isEmpty()) {
        script.detail(container + " is told to stop");
        listener.isSignalled(container);
        container.signalledAt = Optional.of(world.now());
      }
      return Optional.of(
          container.wasHealthy && project.isSlowToStop(container.service)
              ? SLOW_STOP
              : Duration.ofMillis(random.nextInt(100, 3_000)));
    }

    @Override
    public void ended(String id, int exitCode) {
      var container = get(id);
      script.detail(container + " exits with " + exitCode);
      container.endedAt = Optional.of(world.now());
      container.hasCompleted = exitCode == 0;
    }
  }
}
