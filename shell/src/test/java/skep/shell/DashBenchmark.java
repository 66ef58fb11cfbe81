package skep.shell;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.client.SwarmStatus;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeBuilder;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpecBuilder;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskBuilder;
import skep.model.TaskSpec;
import skep.protocol.NodeUsage;
import skep.protocol.NodeUsage.TaskUsage;
import skep.protocol.NodeUsage.UsageReport;

/// The dashboard's own process in a pseudo-terminal (of `script`), over a daemon that only tells:
/// how long it takes from start to first frame, from key to drawing, from change to screen, and
/// what it costs. Prints one line for each.
@Tag("slow")
@Tag("long")
@Timeout(600)
final class DashBenchmark {
  private static final int NODES = 100;
  private static final int TASKS = 5000;
  private static final int SERVICES = 200;
  private static final int CHANGES_PER_SECOND = 50;
  private static final int SAMPLES = 60;
  private static final Duration WATCHED = Duration.ofSeconds(10);

  /// Letters that no other text on the screen has, so that each is seen when it is drawn.
  private static final int FIRST_LETTER = 'Ā';

  @Test
  void what_the_dashboard_costs(@TempDir Path directory) throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "needs util-linux's script");
    try (var daemon = daemon(directory.resolve("s"), 7, 41)) {
      long began = System.nanoTime();
      try (var dash = dash(directory.resolve("s"), 100, 30)) {
        dash.await("HEALTHY");
        dash.await("Projects");
        long first = System.nanoTime() - began;
        print("start to first full frame", first);
        settle(daemon);
        dash.quiet();
        var keys = new ArrayList<Long>();
        for (int i = 0; i < SAMPLES; i++) {
          awaitMidSecond();
          keys.add(
              dash.redrawAfter(
                  () -> dash.type(2 * (dash.typed() / 2) == dash.typed() ? "j" : "k")));
        }
        print("key to redraw, p95", p95(keys));
        var events = new ArrayList<Long>();
        for (int i = 0; i < SAMPLES; i++) {
          awaitMidSecond();
          int slot = i % 41;
          var state = i / 41 % 2 == 0 ? TaskState.STARTING : TaskState.RUNNING;
          events.add(dash.redrawAfter(() -> tell(daemon, slot, 7, state, "")));
        }
        print("cluster event to screen, p95", p95(events));
        double idle = dash.cpu(() -> pause(WATCHED));
        System.out.printf("idle CPU: %.1f %% of a core%n", idle);
        System.out.printf("memory, 7 nodes: %d MB%n", dash.memory() >> 20);
      }
    }
    large(directory.resolve("l"));
  }

  private static Pty dash(Path socket, int width, int height) throws IOException {
    return new Pty(socket, width, height, Pty.skep("dash"));
  }

  /// Keys and changes are timed while everything else goes on changing.
  private static void large(Path socket) throws IOException {
    try (var daemon = daemon(socket, NODES, TASKS);
        var dash = dash(socket, 200, 60)) {
      dash.await("HEALTHY");
      settle(daemon);
      System.out.printf(
          "%d nodes, %d tasks, %d changes/s, 200x60:%n", NODES, TASKS, CHANGES_PER_SECOND);
      var views = new TreeMap<>(Map.of("1", "overview", "4", "tasks", "9", "map"));
      for (var view : views.entrySet()) {
        dash.type(view.getKey());
        pause(Duration.ofSeconds(2));
        double busy = dash.cpu(() -> changes(daemon, WATCHED));
        System.out.printf(
            "  %s: %.1f %% of a core, %d MB%n", view.getValue(), busy, dash.memory() >> 20);
      }
      dash.type("4");
      var isOver = new AtomicBoolean();
      var others = Thread.ofPlatform().start(() -> changes(daemon, isOver::get));
      var events = new ArrayList<Long>();
      var keys = new ArrayList<Long>();
      for (int i = 0; i < SAMPLES; i++) {
        var error = Character.toString(FIRST_LETTER + i);
        events.add(dash.seenAfter(() -> tell(daemon, 0, NODES, TaskState.STARTING, error), error));
        pause(Duration.ofMillis(37));
      }
      dash.type(":");
      for (int i = 0; i < SAMPLES; i++) {
        var letter = Character.toString(FIRST_LETTER + SAMPLES + i);
        keys.add(dash.seenAfter(() -> dash.type(letter), letter));
        pause(Duration.ofMillis(37));
      }
      isOver.set(true);
      others.join();
      print("  change to screen, p95", p95(events));
      print("  key to screen, p95", p95(keys));
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static void changes(FakeDaemon daemon, Duration length) {
    long end = System.nanoTime() + length.toNanos();
    changes(daemon, () -> System.nanoTime() >= end);
  }

  /// All tasks but the first change in turn.
  private static void changes(FakeDaemon daemon, BooleanSupplier isOver) {
    long began = System.nanoTime();
    for (int i = 0; !isOver.getAsBoolean(); i++) {
      var state = i / (TASKS - 1) % 2 == 0 ? TaskState.STARTING : TaskState.RUNNING;
      tell(daemon, 1 + i % (TASKS - 1), NODES, state, "");
      long next = began + (i + 1) * 1_000_000_000L / CHANGES_PER_SECOND;
      LockSupport.parkNanos(next - System.nanoTime());
    }
  }

  private static void settle(FakeDaemon daemon) {
    while (daemon.followers() == 0) {
      pause(Duration.ofMillis(20));
    }
    pause(Duration.ofSeconds(2));
  }

  /// Once a second the clock is drawn: between that a drawing is due to something else.
  private static void awaitMidSecond() {
    do {
      pause(Duration.ofMillis(20));
    } while (System.currentTimeMillis() % 1000 < 150 || System.currentTimeMillis() % 1000 > 550);
  }

  private static void pause(Duration length) {
    LockSupport.parkNanos(length.toNanos());
  }

  private static void tell(FakeDaemon daemon, int slot, int nodes, TaskState state, String error) {
    var task = task(slot, nodes, state, error, daemon.revision() + 1);
    daemon.tell("task", task.id(), task);
  }

  private static long p95(List<Long> nanos) {
    var sorted = new ArrayList<>(nanos);
    Collections.sort(sorted);
    return sorted.get(sorted.size() * 95 / 100);
  }

  private static void print(String what, long nanos) {
    System.out.printf("%s: %d ms%n", what, TimeUnit.NANOSECONDS.toMillis(nanos));
  }

  static FakeDaemon daemon(Path socket, int nodes, int tasks) throws IOException {
    var daemon = new FakeDaemon(socket);
    var allNodes = new ArrayList<Node>();
    for (int i = 0; i < nodes; i++) {
      allNodes.add(node(i));
    }
    var allServices = new ArrayList<Service>();
    for (int i = 0; i < SERVICES; i++) {
      allServices.add(service(i, tasks));
    }
    var allTasks = new ArrayList<Task>();
    for (int i = 0; i < tasks; i++) {
      allTasks.add(task(i, nodes, TaskState.RUNNING, "", 1));
    }
    daemon.answer("/nodes", ModelJson.write(allNodes));
    daemon.answer("/services", ModelJson.write(allServices));
    daemon.answer("/tasks", ModelJson.write(allTasks));
    daemon.answer("/swarm", ModelJson.write(DashRunTest.cluster()));
    daemon.when(
        "/skep/status",
        () -> daemon.answer("/skep/status", ModelJson.write(status(daemon.revision()))));
    daemon.answer("/skep/stats", ModelJson.write(usage(nodes, allTasks)));
    return daemon;
  }

  /// Each node runs every task whose number has the same rest.
  private static UsageReport usage(int nodes, List<Task> tasks) {
    var used = new ArrayList<NodeUsage>();
    for (int i = 0; i < nodes; i++) {
      var own = new ArrayList<TaskUsage>();
      for (int k = i; k < tasks.size(); k += nodes) {
        var task = tasks.get(k);
        var name = task.serviceName() + "." + task.slot();
        own.add(
            new TaskUsage(
                task.id(),
                name,
                task.serviceId(),
                k % 90,
                (long) k << 16,
                1L << 33,
                k,
                k,
                k,
                k,
                3));
      }
      used.add(
          NodeUsage.of(Instant.now(), i % 100, 1L << 33, 1L << 34, i, i, List.of())
              .of("n" + i, "node-" + i, own));
    }
    return new UsageReport(Instant.now(), used);
  }

  private static SwarmStatus status(long revision) {
    return new SwarmStatus(
        "c",
        "node-0",
        Instant.now(),
        Instant.now(),
        true,
        revision,
        "HEALTHY",
        "r",
        "leader",
        1,
        Optional.of("r"),
        0,
        9,
        9,
        3,
        3,
        2,
        1,
        true,
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty());
  }

  private static Node node(int number) {
    return NodeBuilder.builder()
        .id("n" + number)
        .version(new Version(1))
        .createdAt(Instant.now())
        .updatedAt(Instant.now())
        .spec(new NodeSpec("node-" + number, new TreeMap<>(), NodeRole.WORKER, Availability.ACTIVE))
        .status(new NodeStatus(NodeState.READY, "", "192.0.2.1"))
        .build();
  }

  private static Service service(int number, int tasks) {
    var spec =
        ServiceSpecBuilder.builder()
            .name("service-" + number)
            .taskTemplate(spec(number))
            .mode(ServiceMode.replicated(Math.max(1, tasks / SERVICES)))
            .build();
    return Service.created("s" + number, Instant.now(), spec, new Version(1));
  }

  /// With as much in it as services have that people run.
  private static TaskSpec spec(int service) {
    var labels = new TreeMap<String, String>();
    var variables = new ArrayList<String>();
    for (int i = 0; i < 12; i++) {
      labels.put("com.example.team.setting-" + i, "a value of the label");
      variables.add("SETTING_%d=https://backend-%d.example.com:8443/path".formatted(i, service));
    }
    var container = ContainerSpec.ofImage("registry.example.com/image:" + service);
    return TaskSpec.of(container.withLabels(labels).withEnv(variables));
  }

  private static Task task(int number, int nodes, TaskState state, String error, long version) {
    int service = number % SERVICES;
    return TaskBuilder.builder()
        .id("t" + number)
        .version(new Version(version))
        .updatedAt(Instant.now())
        .serviceId("s" + service)
        .serviceName("service-" + service)
        .slot(1 + number / SERVICES)
        .nodeId(Optional.of("n" + number % nodes))
        .spec(spec(service))
        .specVersion(new Version(1))
        .status(TaskStatus.of(Instant.now(), state, "").withErr(error))
        .build();
  }
}
