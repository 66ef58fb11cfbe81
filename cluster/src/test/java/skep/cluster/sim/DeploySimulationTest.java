package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.testing.Seeds;
import skep.cluster.engine.TaskContainer.Health;
import skep.core.requests.ControlRequest;
import skep.core.routing.IngressRouter;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.ContainerSpec;
import skep.model.PortConfig;
import skep.model.RolloutLabels;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.ServiceSpecBuilder;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;
import skep.spec.StartTimeout;

/// Good and bad deploys and rollbacks of `skep up` services, at any moment and from seeds. [Seeds]
/// selects other seeds.
class DeploySimulationTest {

  @Test
  void every_slot_serves_through_deploys_and_changes_of_leader() {
    assertThat(runSeeds(1, false)).contains("paused", "completed", "rollback_completed");
  }

  @Test
  void deploys_keep_the_invariants_under_all_faults() {
    runSeeds(2, true);
  }

  @Test
  void an_unhealthy_task_outlasts_its_dependency_through_changes_of_leader() {
    new Run(1, false).loseDependency();
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void more_seeds() {
    runSeeds(200, false);
    runSeeds(200, true);
  }

  private static Set<String> runSeeds(long count, boolean hasFaults) {
    var seen = new TreeSet<String>();
    Seeds.from(1, count)
        .forEach(seed -> {
          try {
            seen.addAll(new Run(seed, hasFaults).run());
          } catch (AssertionError e) {
            throw new AssertionError("-Dskep.seed=%d: %s".formatted(seed, e.getMessage()), e);
          }
        });
    return seen;
  }

  /// `web` starts first; `single` has a host port, and so stops first.
  private static final class Run {
    private static final List<String> NAMES = List.of("web", "single");
    private static final List<String> IMAGES =
        List.of("server", "server", "server", "crash", "flash", "deaf", "missing");

    private final SimScheduler world;
    private final SimCluster cluster;
    private final Random random;
    private final boolean hasFaults;
    private final int replicas;
    private final Set<String> seen = new TreeSet<>();
    private int requests;
    private int checked;
    private boolean mustServe;

    Run(long seed, boolean hasFaults) {
      this.hasFaults = hasFaults;
      world = new SimScheduler(seed);
      random = world.random("deploys");
      cluster = new SimCluster(world, 3 + random.nextInt(2));
      replicas = 1 + random.nextInt(3);
    }

    /// @return the states that updates had
    Set<String> run() {
      world.afterEveryEvent(this::check);
      converge();
      mustServe = !hasFaults;
      var nemesis =
          hasFaults
              ? Optional.of(new ClusterNemesis(world, cluster))
              : Optional.<ClusterNemesis>empty();
      for (int i = 0; i < 25; i++) {
        var name = NAMES.get(random.nextInt(3) / 2);
        if (random.nextInt(5) == 0) {
          rollBack(name);
        } else {
          deploy(name, IMAGES.get(random.nextInt(IMAGES.size())));
        }
        for (int steps = random.nextInt(12); steps > 0; steps--) {
          world.runFor(Duration.ofMillis(random.nextInt(8_000)));
          if (random.nextInt(6) == 0) {
            cluster.group().depose();
          }
        }
      }
      nemesis.ifPresent(ClusterNemesis::stop);
      world.runFor(Duration.ofMinutes(3));
      cluster.network().healAll();
      cluster.hosts().values().forEach(host -> host.skewClock(Duration.ZERO));
      converge();
      return seen;
    }

    void loseDependency() {
      world.afterEveryEvent(this::check);
      converge();
      label("single", ComposeLabels.UNHEALTHY, "keep");
      label("web", ComposeOrder.AFTER, "single");
      setHealth("single", Health.UNHEALTHY);
      world.runFor(Duration.ofSeconds(5));
      setHealth("web", Health.UNHEALTHY);
      var kept = live("web").stream().map(Task::id).toList();
      for (int i = 0; i < 8; i++) {
        world.runFor(Duration.ofMillis(random.nextInt(240_000)));
        cluster.group().depose();
      }
      world.runFor(Duration.ofMinutes(4));
      setHealth("single", Health.HEALTHY);
      world.runFor(Duration.ofMinutes(2));
      assertThat(live("web")).allMatch(task -> task.unhealthy().isPresent());
      assertThat(live("web")).map(Task::id).isEqualTo(kept);

      world.runFor(Duration.ofMinutes(3));
      assertThat(isConverged(service("web").orElseThrow())).isTrue();
      assertThat(live("web")).map(Task::id).doesNotContainAnyElementsOf(kept);
    }

    private void label(String name, String key, String value) {
      var old = service(name).orElseThrow();
      var labels = new TreeMap<>(old.labels());
      labels.put(ClusterObject.STACK_LABEL, "shop");
      labels.put(key, value);
      submit(
          new ControlRequest.UpdateService(
              old.id(), old.version().index(), old.spec().withLabels(labels)));
      world.runFor(Duration.ofSeconds(30));
    }

    private List<Task> live(String name) {
      return cluster.committed().tasksOfService(service(name).orElseThrow().id()).values().stream()
          .filter(Task::isLive)
          .toList();
    }

    private void setHealth(String name, Health health) {
      for (var task : live(name)) {
        var id = task.status().containerStatus().orElseThrow().containerId();
        cluster.hosts().values().forEach(host -> host.engine.setHealth(id, health));
      }
    }

    private Optional<Service> service(String name) {
      var state = cluster.committed();
      return Optional.ofNullable(state.serviceIds().get(name)).flatMap(state::service);
    }

    private ServiceSpec spec(String name, String image) {
      var labels = new TreeMap<String, String>();
      labels.put(ComposeLabels.MARK, "true");
      labels.put(RolloutLabels.UPDATE_ORDER, RolloutLabels.AUTO);
      labels.put(StartTimeout.LABEL, "20s");
      boolean isWeb = name.equals("web");
      var port = PortConfig.of("tcp", 80, isWeb ? 8080 : 8081, isWeb ? "ingress" : "host");
      var action = List.of("pause", "pause", "rollback", "continue").get(random.nextInt(4));
      return ServiceSpecBuilder.builder()
          .name(name)
          .labels(labels)
          .taskTemplate(TaskSpec.of(ContainerSpec.ofImage(image)).withForceUpdate(++requests))
          .mode(ServiceMode.replicated(isWeb ? replicas : 1))
          .updateConfig(
              Optional.of(
                  new UpdateConfig(
                      random.nextInt(3), Optional.empty(), action, Optional.empty(), 0, "")))
          .endpointSpec(new EndpointSpec("vip", List.of(port)))
          .build();
    }

    private void deploy(String name, String image) {
      var spec = spec(name, image);
      submit(
          service(name)
              .<ControlRequest>map(
                  old -> new ControlRequest.UpdateService(old.id(), old.version().index(), spec))
              .orElse(new ControlRequest.CreateService(spec)));
    }

    private void rollBack(String name) {
      var service = service(name).orElseThrow();
      service
          .previousSpec()
          .ifPresent(spec ->
              submit(
                  new ControlRequest.UpdateService(
                      service.id(), service.version().index(), spec, true)));
    }

    /// A request may be lost or refused.
    private void submit(ControlRequest request) {
      var _ = cluster.submit("request " + ++requests, request);
    }

    /// Whatever came before, a good version deploys.
    private void converge() {
      for (var name : NAMES) {
        int earlier = requests;
        while (service(name).filter(s -> s.taskSpec().forceUpdate() > earlier).isEmpty()) {
          deploy(name, "server");
          world.runFor(Duration.ofSeconds(15));
        }
        if (!world.runUntil(
            () -> world.eventCount() % 64 == 0 && isConverged(service(name).orElseThrow()),
            Duration.ofMinutes(5))) {
          throw new AssertionError("no convergence: " + describe(service(name).orElseThrow()));
        }
      }
    }

    private String describe(Service service) {
      return service.updateStatus()
          + ClusterRun.lines(cluster.committed().tasksOfService(service.id()).values());
    }

    private boolean isConverged(Service service) {
      var live = live(service.name());
      return service.updateStatus().filter(UpdateStatus::isActive).isEmpty()
          && live.size() == service.spec().mode().replicas()
          && live.stream()
              .allMatch(task ->
                  task.state() == TaskState.RUNNING
                      && task.specVersion().equals(service.specVersion())
                      && listens(task));
    }

    private boolean listens(Task task) {
      return cluster.hosts().values().stream().anyMatch(host -> host.engine.listens(task.id()));
    }

    private void check() {
      var group = cluster.group();
      for (; checked < group.log().size(); checked++) {
        ClusterInvariants.check(
            group.stateAfter(checked), group.stateAfter(checked + 1), group.log().get(checked));
        service("web").flatMap(Service::updateStatus).ifPresent(update -> seen.add(update.state()));
        if (mustServe) {
          checkServing(service("web").orElseThrow());
        }
      }
    }

    /// Each slot has a good task that gets requests, and none gets any that has never listened.
    private void checkServing(Service web) {
      var state = cluster.committed();
      var slots = new TreeSet<Integer>();
      for (var task : state.tasksOfService(web.id()).values()) {
        if (IngressRouter.isServing(state, task)
            && !task.spec().containerSpec().image().equals("flash")) {
          slots.add(task.slot());
          if (!listens(task)) {
            throw new AssertionError(task.id() + " gets requests too early: " + describe(web));
          }
        }
      }
      if (slots.size() < replicas) {
        throw new AssertionError("only the slots %s serve: %s".formatted(slots, describe(web)));
      }
    }
  }
}
