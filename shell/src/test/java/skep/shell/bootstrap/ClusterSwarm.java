package skep.shell.bootstrap;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.RebootNeed;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Api;
import skep.common.NodesApi;
import skep.common.Pacer;
import skep.shell.ClientApi;
import skep.shell.Operator;
import skep.shell.Run;

/// A virtual swarm whose workers run the project `db`, with the cluster `pg` of three members. It
/// watches the containers: no healthy member may be stopped while another one is unwell.
final class ClusterSwarm implements AutoCloseable {
  /// How the members are written in the Compose file.
  enum Shape {
    REPLICAS,
    NAMED,
    GLOBAL,
    /// Named, and the others depend on the first.
    CHAINED
  }

  private static final String REPLICAS =
      """
      services:
        pg: {<<: *member, volumes: ["pg:/data"], deploy: {replicas: 3, placement: *workers}}
      volumes: {pg: {name: "db_pg{{.Task.Slot}}"}}
      """;

  private static final String NAMED =
      """
      services:
        pg1: {<<: *member, volumes: ["pg1:/data"], deploy: {placement: *workers}}
        pg2: {<<: *member, volumes: ["pg2:/data"], deploy: {placement: *workers}}
        pg3: {<<: *member, volumes: ["pg3:/data"], deploy: {placement: *workers}}
      volumes: {pg1: {}, pg2: {}, pg3: {}}
      """;

  private static final String GLOBAL =
      """
      services:
        pg: {<<: *member, volumes: ["pg:/data"], deploy: {mode: global, placement: *workers}}
      volumes: {pg: {}}
      """;

  /// The leader cannot know of a fault at once.
  static final Duration DETECTION = Duration.ofSeconds(3);

  private static final Duration DETECTION_OF_DEATH = Duration.ofSeconds(8);

  final VirtualSwarm swarm;
  final List<String> violations = new CopyOnWriteArrayList<>();
  final List<String> script = new CopyOnWriteArrayList<>();

  private final Shape shape;
  private final Path project;
  private final int nodes;
  private final Map<String, Instant> unknownUntil = new ConcurrentHashMap<>();

  ClusterSwarm(Path directory, Shape shape, int workers) throws IOException {
    this.shape = shape;
    this.project = Files.createDirectories(directory.resolve("db"));
    this.nodes = workers + 1;
    this.swarm = new VirtualSwarm(Collections.nCopies(workers, "worker").toArray(String[]::new));
    for (int node = 2; node <= nodes; node++) {
      swarm.engine(node).beforeStop(this::judgeStop);
    }
  }

  void write(int version, String command) {
    write(version, command, "skep.cluster: pg", text -> text);
  }

  /// For a cluster with [Replication].
  void write(int version, Replication.Build build, UnaryOperator<String> edit) {
    note("# version %d is %s".formatted(version, build));
    write(
        version,
        "idle",
        "skep.cluster: pg, skep.compose.start-timeout: 1m",
        text ->
            edit.apply(
                text.replace("slow", "manual")
                    .replace("{VERSION", "{BUILD: " + build + ", VERSION")));
  }

  void write(int version, String command, String labels, UnaryOperator<String> edit) {
    var services =
        switch (shape) {
          case REPLICAS -> REPLICAS;
          case NAMED -> NAMED;
          case GLOBAL -> GLOBAL;
          case CHAINED ->
              NAMED.replaceAll(
                  "(pg[23]: \\{<<: \\*member,)",
                  "$1 depends_on: {pg1: {condition: service_healthy}},");
        };
    note("# version %d runs `%s`".formatted(version, command));
    var anchors =
        """
        x-member: &member
          image: registry.test/pg
          command: %s
          environment: {VERSION: "%d"}
          healthcheck: {test: [CMD, slow], interval: 3s, timeout: 1s, retries: 2}
          labels: {%s}
        x-workers: &workers {constraints: [node.role==worker]}
        """
            .formatted(command, version, labels);
    try {
      Files.writeString(project.resolve("compose.yaml"), edit.apply(anchors + services));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Run skep(String line) {
    return script(line, Operator.AGREES);
  }

  Run skep(Api api, String line) {
    return script(api, line, Operator.AGREES);
  }

  /// @param typed the answers to questions; without any, the command cannot ask
  Run script(String line, String... typed) {
    return script(new ClientApi(swarm.client(1)), line, typed);
  }

  private Run script(Api api, String line, String... typed) {
    var environment = Map.of("HOME", "/nowhere", "PWD", project.toString(), "RESTIC", "secret");
    var run = swarm.skep(environment, api, line, typed);
    note("skep %s\n%s%s# exit %d".formatted(line, run.out(), run.err(), run.exit()));
    return run;
  }

  void note(String line) {
    script.add(swarm.now() + " " + line);
  }

  Operator operator() {
    return new Operator(
        new Operator.Terminal() {
          @Override
          public Operator.Screen type(String line) {
            var run = skep(line);
            return new Operator.Screen(line, run.exit(), run.out() + run.err());
          }

          @Override
          public void pause(Duration length) {
            swarm.pass(length);
          }
        });
  }

  /// The running containers of all members, in the order of their nodes.
  List<ScriptedContainer> members() {
    return IntStream.rangeClosed(2, nodes).mapToObj(this::on).flatMap(List::stream).toList();
  }

  List<ScriptedContainer> on(int node) {
    return swarm.engine(node).running();
  }

  List<String> versions() {
    return members().stream().map(member -> member.variable("VERSION").orElseThrow()).toList();
  }

  void awaitHealthy() {
    swarm.await(
        () -> "three healthy members\n" + skep("ps").out(),
        () -> members().stream().filter(ScriptedContainer::isHealthy).count() == 3);
    swarm.pass(Duration.ofSeconds(15));
  }

  /// Judges the stop of a container, by its agent or by a reboot.
  void judgeStop(ScriptedContainer stopped) {
    var name = stopped.task().name();
    var well = new TreeSet<>(List.of(name));
    members().stream()
        .filter(other -> other.isHealthy() && !other.isToldToStop())
        .forEach(other -> well.add(other.task().name()));
    unknownUntil.forEach((other, until) -> {
      if (swarm.now().isBefore(until)) {
        well.add(other);
      }
    });
    note("# stops %s, which is %s".formatted(name, stopped.isHealthy() ? "healthy" : "unwell"));
    if (stopped.isHealthy() && !stopped.isToldToStop() && well.size() < 3) {
      violations.add(
          "%s: %s was stopped, and only %s were well".formatted(swarm.now(), name, well));
    }
  }

  void sicken(ScriptedContainer member) {
    note("# %s turns unhealthy".formatted(member.task().name()));
    unknownUntil.put(member.task().name(), swarm.now().plus(DETECTION));
    member.run("unhealthy");
  }

  void cutPower(int node) {
    note("# node%d loses its power".formatted(node));
    try {
      swarm.killDaemon(node);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    for (var member : on(node)) {
      unknownUntil.put(member.task().name(), swarm.now().plus(DETECTION_OF_DEATH));
      member.run("exit 255");
    }
  }

  /// Reboots a worker with the real runner.
  ///
  /// @param meanwhile runs after each of its pauses
  void reboot(int node, boolean ignoresClusters, Runnable meanwhile)
      throws InterruptedException, HostException {
    var machine = new Machine(node, ignoresClusters, meanwhile);
    var api = machine.api();
    var name = "node" + node;
    var id = api.get(NodesApi.get(name)).id();
    var host =
        new RebootPlan.RebootHost(name, name, id, "before", RebootNeed.REQUIRED, Optional.empty());
    var plan =
        RebootPlan.of(
            List.of(host),
            api.get(NodesApi.list()),
            false,
            _ -> List.of(),
            Optional.of(Duration.ZERO));
    new RebootRunner(machine, machine, Duration.ofSeconds(40), line -> note("# " + line)).run(plan);
  }

  private final class Machine implements RebootRunner.Hosts, Pacer {
    private final int node;
    private final boolean ignoresClusters;
    private final Runnable meanwhile;

    Machine(int node, boolean ignoresClusters, Runnable meanwhile) {
      this.node = node;
      this.ignoresClusters = ignoresClusters;
      this.meanwhile = meanwhile;
    }

    Api api() {
      return new ClientApi(swarm.client(1));
    }

    @Override
    public Api manager(RebootPlan.RebootHost host) {
      return api();
    }

    @Override
    public boolean ignoresClusters() {
      return ignoresClusters;
    }

    @Override
    public void reboot(RebootPlan.RebootHost host) {
      on(node).forEach(ClusterSwarm.this::judgeStop);
      try {
        swarm.shutDownHost(node);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public String bootId(RebootPlan.RebootHost host) {
      pause(Duration.ofSeconds(10));
      swarm.startDaemon(node);
      return "after";
    }

    @Override
    public Instant now() {
      return swarm.now();
    }

    @Override
    public void pause(Duration length) {
      swarm.pass(length);
      meanwhile.run();
    }

    @Override
    public Pacer.Watch onInterrupt(Runnable farewell) {
      return () -> {};
    }
  }

  @Override
  public void close() throws IOException {
    swarm.close();
  }
}
