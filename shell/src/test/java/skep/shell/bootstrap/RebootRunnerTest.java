package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Api;
import skep.common.Pacer;
import skep.model.Node;
import skep.model.NodeDescription.EngineOutage;
import skep.shell.ClientApi;
import skep.shell.Run;
import skep.shell.bootstrap.RebootPlan.RebootHost;
import skep.shell.rehearse.RehearseCommand;

/// The plan and the runner on three managers in virtual time. The third has a project in place.
class RebootRunnerTest implements RebootRunner.Hosts, Pacer {
  @AutoClose private final VirtualSwarm swarm = new VirtualSwarm("manager", "manager");

  /// Each with the containers that ran on the host at that moment.
  private final List<String> reboots = new ArrayList<>();

  private final int[] boots = new int[4];
  private final Set<Integer> off = new TreeSet<>();
  private final Set<Integer> broken = new TreeSet<>();

  private Runnable afterPause = () -> {};
  private Runnable onReboot = () -> {};

  RebootRunnerTest() throws IOException {}

  @Test
  void tasks_without_data_leave_and_all_others_come_back_as_they_were(@TempDir Path directory)
      throws Exception {
    swarm.skep("service create -d --name db --mount src=data,dst=/data busybox").exits(0);
    swarm.container("db");
    swarm.skep("service create -d --name web --replicas 3 busybox").exits(0);
    swarm.skep("service create -d --name idle --replicas 0 busybox").exits(0);
    swarm.skep("service create -d --name stuck --constraint node.labels.a==b busybox").exits(0);
    swarm.shareFiles(3);
    Files.writeString(
        Files.createDirectory(directory.resolve("here")).resolve("compose.yaml"),
        """
            services:
              on: {image: busybox, restart: always}
              off: {image: busybox, restart: always}
              once: {image: busybox, restart: "no"}
            """);
    compose(directory, "up --in-place");
    compose(directory, "compose stop off");
    swarm.skep("node update --availability pause node1").exits(0);
    assertThat(containers(1)).contains("db");

    var plan = plan();
    assertThat(plan.turns().stream().map(turn -> turn.host().name() + " " + turn.costs()))
        .containsExactly(
            "node2 []",
            "node3 [here_on is down, here_once is down, and its restart policy starts nothing again]",
            "node1 [db is down]");
    run(plan);

    assertThat(reboots).containsExactly("node2: ", "node3: here_on here_once", "node1: db");
    assertThat(containers(1)).isEqualTo("db");
    assertThat(containers(3)).contains("here_on").doesNotContain("here_off", "here_once");
    assertThat(swarm.running("web")).hasSize(3);
    assertThat(nodes()).containsExactly("node1 pause {}", "node2 active {}", "node3 active {}");
  }

  @Test
  void a_run_stops_at_a_host_that_does_not_return_and_the_next_one_continues() throws Exception {
    swarm.skep("service create -d --name web --replicas 2 busybox").exits(0);
    swarm.skep("service create -d --name log --mode global busybox").exits(0);
    swarm.await("web runs", () -> swarm.running("web").size() == 2);
    broken.add(3);

    assertThatThrownBy(() -> run(plan()))
        .hasMessage("stopped at node3 after waiting 60 s: it is off");
    assertThat(reboots).containsExactly("node2: log", "node3: log");
    assertThat(swarm.running("web")).hasSize(2);

    boot(3);
    swarm.await("its tasks start without the command", () -> containers(3).equals("log"));
    run(plan());

    assertThat(reboots).containsExactly("node2: log", "node3: log", "node1: log");
    assertThat(nodes()).containsExactly("node1 active {}", "node2 active {}", "node3 active {}");
  }

  @Test
  void a_host_is_not_rebooted_while_a_successor_does_not_serve() throws Exception {
    swarm.skep("service create -d --name web --replicas 3 --health-cmd check busybox").exits(0);
    swarm.await("web runs", () -> swarm.running("web").size() == 3);
    swarm.running("web").forEach(container -> container.run("healthy"));
    swarm.pass(Duration.ofSeconds(5));

    assertThatThrownBy(() -> run(plan())).hasMessageContaining("these tasks are not ready: web.");

    assertThat(reboots).isEmpty();
    assertThat(nodes()).allMatch(node -> node.contains("active {skep.reboot-due=0}"));
  }

  @Test
  void a_run_that_ends_in_its_last_wait_is_continued_without_a_reboot() throws Exception {
    swarm.skep("service create -d --name db --constraint node.hostname==node1 busybox").exits(0);
    swarm.container("db");
    afterPause = () -> swarm.engine(1).refuseStarts(off.contains(1) || boots[1] > 0 ? "no" : "");
    onReboot = afterPause;

    assertThatThrownBy(() -> run(plan())).hasMessageStartingWith("stopped at node1");
    afterPause = () -> {};
    swarm.engine(1).refuseStarts("");
    swarm.skep("service create -d --name web --replicas 6 busybox").exits(0);
    swarm.await("web runs", () -> swarm.running("web").size() == 6);
    var containers = swarm.running("web");
    assertThat(containers(1)).contains("web");
    run(plan());

    assertThat(swarm.running("web")).containsExactlyInAnyOrderElementsOf(containers);
    assertThat(reboots).containsExactly("node2: ", "node3: ", "node1: db");
    assertThat(nodes()).containsExactly("node1 active {}", "node2 active {}", "node3 active {}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--mount src=data,dst=/data"})
  void a_task_that_has_used_up_its_restarts_outlives_the_reboots(String mount) throws Exception {
    var policy = "--restart-condition on-failure --restart-max-attempts 1";
    swarm
        .skep("service create -d --name app %s busybox".formatted((policy + " " + mount).strip()))
        .exits(0);
    var first = swarm.container("app");
    first.run("exit 1");
    swarm.awaitContainer("app", List.of(first));
    swarm.pass(Duration.ofSeconds(5));

    run(plan());

    assertThat(swarm.running("app")).hasSize(1);
  }

  @Test
  void the_plan_names_a_service_that_stops_before_it_moves(@TempDir Path directory)
      throws Exception {
    var here = Files.createDirectory(directory.resolve("here"));
    Files.writeString(here.resolve("app.conf"), "a file of the project moves with its task");
    Files.writeString(
        here.resolve("compose.yaml"),
        """
            services:
              cache: {image: registry.test/app, restart: always, volumes: ['./app.conf:/app.conf:ro']}
              spread: {image: registry.test/app, restart: always, deploy: {replicas: 3}}
              web: {image: registry.test/app, restart: always, deploy: {update_config: {order: start-first}}}
              routed: {image: registry.test/app, restart: always, command: http 80 200 ok, deploy: {labels: {skep.route.a.test: 80/http}}}
              port: {image: registry.test/app, restart: always, ports: ['2525:25'], deploy: {update_config: {failure_action: rollback}}}
            """);
    compose(directory, "up");

    assertThat(plan().turns().stream().flatMap(turn -> turn.costs().stream()))
        .containsExactly("here_cache is down while it moves");
  }

  @Test
  void a_run_stops_at_a_host_whose_engine_does_not_start() {
    swarm.engine(2).failToStart();

    assertThatThrownBy(() -> run(plan()))
        .hasMessage("stopped at node2 after waiting 60 s: its Docker Engine has not started");

    assertThat(reboots).containsExactly("node2: ");
    assertThat(api(1).swarm().node("node2").isRebooting()).isTrue();
  }

  @Test
  void a_host_whose_engine_hangs_is_rebooted() throws Exception {
    swarm.skep("service create -d --name web --replicas 3 busybox").exits(0);
    swarm.await("web runs", () -> swarm.running("web").size() == 3);
    swarm.pass(Duration.ofSeconds(5));
    swarm.engine(2).reportOutage(EngineOutage.SILENT);
    swarm.pass(Duration.ofSeconds(5));

    // The successor starts only when the old task's time to stop is over.
    new RebootRunner(this, this, Duration.ofMinutes(3), _ -> {}).run(plan());

    assertThat(reboots).containsExactly("node2: web", "node3: ", "node1: ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"type=bind,src=/srv/db,dst=/data", "src=data,dst=/data"})
  void a_host_that_goes_down_again_keeps_its_turn_and_its_tasks(String mount) {
    swarm.skep("node update --availability pause node1").exits(0);
    swarm.skep("node update --availability pause node3").exits(0);
    swarm.skep("service create -d --name db --mount " + mount + " busybox").exits(0);
    swarm.container("db");
    swarm.skep("node update --availability active node3").exits(0);
    afterPause =
        () -> {
          if (boots[2] > 0 && containers(2).equals("db")) {
            shutDown(2);
          }
        };

    assertThatThrownBy(() -> run(plan())).hasMessageStartingWith("stopped at node2");

    swarm.pass(Duration.ofMinutes(1));
    assertThat(api(1).swarm().node("node2").isRebooting()).isTrue();
    assertThat(swarm.running("db")).isEmpty();
  }

  @Test
  void a_host_is_rebooted_only_when_a_task_that_starts_first_has_left(@TempDir Path directory)
      throws Exception {
    Files.writeString(
        Files.createDirectory(directory.resolve("here")).resolve("compose.yaml"),
        """
            services:
              web:
                image: registry.test/app
                restart: always
                deploy: {replicas: 3, update_config: {order: start-first, monitor: 20s}}
            """);
    compose(directory, "up");

    var plan = plan();
    assertThat(plan.turns()).allMatch(turn -> turn.costs().isEmpty());
    run(plan);

    assertThat(reboots).containsExactly("node2: ", "node3: ", "node1: ");
  }

  private Run compose(Path directory, String line) throws IOException {
    var path = directory.toRealPath().resolve("here").toString();
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", path), line).exits(0);
  }

  private String containers(int node) {
    return swarm.engine(node).running().stream()
        .map(container -> container.task().serviceName())
        .sorted()
        .collect(Collectors.joining(" "));
  }

  private List<String> nodes() {
    return api(1).swarm().nodes().stream()
        .map(
            node ->
                node.name() + " " + node.spec().availability().wire() + " " + node.spec().labels())
        .sorted()
        .toList();
  }

  private RebootPlan plan() {
    var api = api(1);
    var hosts =
        IntStream.rangeClosed(1, 3)
            .mapToObj(number -> candidate(api.swarm().node("node" + number), boots[number]))
            .toList();
    var costs = new RebootCosts(RehearseCommand.copy(api), api.swarm().tasks());
    return RebootPlan.of(hosts, api.swarm().nodes(), false, costs::of);
  }

  private static RebootHost candidate(Node node, int boot) {
    return new RebootHost(node.name(), node.name(), node.id(), "" + boot, true, Optional.empty());
  }

  private void run(RebootPlan plan) throws HostException, InterruptedException {
    new RebootRunner(this, this, Duration.ofMinutes(1), _ -> {}).run(plan);
  }

  private static int number(RebootHost host) {
    return Integer.parseInt(host.name().replace("node", ""));
  }

  private Api api(int node) {
    // The simulated managers do not choose a successor themselves.
    return new ClientApi(
        swarm.client(node),
        request -> {
          if (request.contains("transfer-leader")) {
            swarm.transferLeadership(2);
          }
        });
  }

  @Override
  public Api manager(RebootHost host) {
    return api(number(host) == 1 ? 2 : 1);
  }

  @Override
  public void reboot(RebootHost host) {
    int number = number(host);
    var node = manager(host).swarm().node(host.nodeId());
    assertThat(node.managerStatus().orElseThrow().leader()).isFalse();
    assertThat(off).isEmpty();
    reboots.add(host.name() + ": " + containers(number));
    shutDown(number);
    onReboot.run();
  }

  private void shutDown(int number) {
    off.add(number);
    try {
      swarm.shutDownHost(number);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String bootId(RebootHost host) throws HostException {
    if (broken.contains(number(host))) {
      throw new HostException(Reason.UNREACHABLE, "it is off", "");
    }
    boot(number(host));
    return "" + boots[number(host)];
  }

  private void boot(int number) {
    broken.remove(number);
    if (off.remove(number)) {
      boots[number]++;
      swarm.startDaemon(number);
    }
  }

  @Override
  public Instant now() {
    return swarm.now();
  }

  @Override
  public void pause(Duration length) {
    swarm.pass(length);
    afterPause.run();
  }

  @Override
  public Watch onInterrupt(Runnable farewell) {
    return () -> {};
  }
}
