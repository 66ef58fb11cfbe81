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
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Obeys;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RebootNeed;
import skep.client.ApiPath;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Api;
import skep.common.NodesApi;
import skep.common.Pacer;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeDescription.EngineOutage;
import skep.shell.ClientApi;
import skep.shell.Run;
import skep.shell.bootstrap.RebootPlan.RebootHost;
import skep.shell.ingress.RouteNames.SingleNode;
import skep.shell.rehearse.RehearseCommand;
import skep.spec.RebootTurn;
import skep.text.JsonText;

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

  /// Runs before each line of progress, each write, and each call to a host.
  private Runnable onStep = () -> {};

  private List<SingleNode> singleNames = List.of();

  @TempDir Path home;

  /// Ends the command as a closed laptop does: no handler runs.
  private static final class ClosedLaptop extends Error {
    private static final long serialVersionUID = 1;
  }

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
        .hasMessage("stopped at node3 after waiting 60 s: it is off")
        .extracting(error -> ((UserError) error).hint())
        .asString()
        .contains("if node3 stays paused, `skep bootstrap reboot --if-required node3`")
        .endsWith("to continue, run the command again for node1");
    assertThat(reboots).containsExactly("node2: log", "node3: log");
    assertThat(swarm.running("web")).hasSize(2);

    boot(3);
    swarm.await("its tasks start without the command", () -> containers(3).equals("log"));
    swarm.await("its turn ends without the command", () -> !node(3).isRebooting());
    run(plan(RebootNeed.REQUIRED, 1));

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
    assertThat(nodes()).allMatch(node -> node.endsWith("active {}"));
  }

  @Test
  void a_run_that_ends_in_its_last_wait_leaves_nothing_to_do() throws Exception {
    swarm.skep("service create -d --name db --constraint node.hostname==node1 busybox").exits(0);
    swarm.container("db");
    afterPause = () -> swarm.engine(1).refuseStarts(off.contains(1) || boots[1] > 0 ? "no" : "");
    onReboot = afterPause;

    assertThatThrownBy(() -> run(plan())).hasMessageStartingWith("stopped at node1");
    afterPause = () -> {};
    swarm.engine(1).refuseStarts("");
    swarm.skep("service create -d --name web --replicas 6 busybox").exits(0);
    swarm.await("web runs", () -> swarm.running("web").size() == 6);
    assertThat(containers(1)).contains("web");

    assertThat(plan(RebootNeed.NOT_REQUIRED, 1, 2, 3).turns()).isEmpty();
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
    assertThat(api(1).get(NodesApi.get("node2")).isRebooting()).isTrue();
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
    assertThat(api(1).get(NodesApi.get("node2")).isRebooting()).isTrue();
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

  /// The leader has a database and a task that has used up its restarts.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void the_command_may_end_at_any_step(boolean reportsBootId) throws Exception {
    var onFirst =
        "--constraint node.hostname==node1 --restart-condition on-failure --restart-max-attempts 1";
    swarm
        .skep(
            "service create -d --name db --mount src=data,dst=/data %s busybox".formatted(onFirst))
        .exits(0);
    var first = swarm.container("db");
    first.run("exit 1");
    swarm.awaitContainer("db", List.of(first));
    swarm.skep("service create -d --name web --replicas 3 busybox").exits(0);
    swarm.await("web runs", () -> swarm.running("web").size() == 3);
    if (!reportsBootId) {
      swarm.hideBootId(1);
      run(plan(RebootNeed.REQUIRED, 1));
    }
    var outcomes = new TreeSet<String>();

    for (int step = 1; ; step++) {
      swarm.transferLeadership(1);
      int before = boots[1];
      if (!endsAt(step)) {
        break;
      }
      boot(1);
      swarm.pass(Duration.ofSeconds(30));
      boolean hadBegun = node(1).isRebooting() || boots[1] > before;
      var outcome =
          (boots[1] > before ? "rebooted, " : "not rebooted, ")
              + (node(1).isRebooting() ? "advised" : "healthy");
      if (node(1).isRebooting()) {
        assertThat(doctor()).doesNotContain("reboot");
        backdate(1);
        assertThat(doctor())
            .contains(
                "X nodes: node1 has been paused", "skep bootstrap reboot --if-required node1");
        run(plan(RebootNeed.NOT_REQUIRED, 1));
      }

      outcomes.add(outcome);
      assertThat(boots[1] - before).as("reboots after step " + step).isEqualTo(hadBegun ? 1 : 0);
      assertThat(nodes()).as("after step " + step).allMatch(node -> node.endsWith("active {}"));
      assertThat(doctor()).containsPattern("nodes +ok");
      assertThat(containers(1)).contains("db");
      assertThat(swarm.running("web")).hasSize(3);
    }

    assertThat(outcomes)
        .contains("not rebooted, healthy", "not rebooted, advised", "rebooted, healthy")
        .hasSize(reportsBootId ? 3 : 4);
  }

  /// Reboots the first host, and returns whether the command had that many steps.
  private boolean endsAt(int step) throws Exception {
    var plan = plan(RebootNeed.REQUIRED, 1);
    var steps = new AtomicInteger();
    onStep =
        () -> {
          if (steps.incrementAndGet() == step) {
            throw new ClosedLaptop();
          }
        };
    try {
      run(plan);
      return false;
    } catch (ClosedLaptop _) {
      return true;
    } finally {
      onStep = () -> {};
    }
  }

  /// Moves the start of a node's turn to before its deadline, which is cheaper than waiting.
  private void backdate(int number) {
    var label = node(number).spec().labels().getOrDefault(Node.REBOOT_LABEL, "");
    var earlier = label.replaceFirst("since=\\S+", "since=" + now().minus(RebootTurn.LIMIT));
    swarm.skep("node label node%d '%s=%s'".formatted(number, Node.REBOOT_LABEL, earlier)).exits(0);
  }

  private String doctor() {
    var environment = Map.of("HOME", "/nowhere", "DOCKER_HOST", "unix://" + home.resolve("none"));
    return swarm.skep(environment, "doctor").out();
  }

  @ParameterizedTest
  @ValueSource(strings = {"activate", "drain"})
  void the_operator_ends_a_turn_and_its_host_is_not_rebooted(String verb) {
    afterPause =
        () -> {
          if (node(2).isRebooting()) {
            swarm.skep("node %s node2".formatted(verb)).exits(0);
          }
        };

    assertThatThrownBy(() -> run(plan()))
        .hasMessage("stopped at node2: it is no longer paused for its reboot");

    assertThat(reboots).isEmpty();
    assertThat(nodes()).contains("node2 %s {}".formatted(verb.equals("drain") ? verb : "active"));
  }

  @Test
  void a_host_that_has_the_labels_of_an_old_run_is_rebooted_today() throws Exception {
    swarm.skep("node update --label-add skep.reboot-due=old node2").exits(0);

    run(plan());

    assertThat(reboots).containsExactly("node2: ", "node3: ", "node1: ");
    assertThat(nodes()).allMatch(node -> node.endsWith("active {}"));
  }

  @Test
  void balancers_get_their_time_before_and_after_each_reboot() throws Exception {
    swarm.reportHealthChecks(15);
    swarm.pass(Duration.ofSeconds(25));
    var changes = new ArrayList<>(List.of(node(1).updatedAt()));
    var events = new ArrayList<>(List.of("start"));
    Consumer<String> note =
        event -> {
          events.add(event);
          changes.add(now());
        };
    var avoided = new AtomicReference<>(List.<String>of());
    onStep =
        () -> {
          var drained = swarm.ingressTable().httpPorts().drained();
          if (!drained.equals(avoided.getAndSet(drained))) {
            note.accept(drained.isEmpty() ? "200" : "503");
          }
        };
    afterPause = onStep;
    onReboot = () -> note.accept("reboot");

    run(plan(RebootNeed.REQUIRED, 2, 3));
    note.accept("end");

    assertThat(events)
        .containsExactly("start", "503", "reboot", "200", "503", "reboot", "200", "end");
    for (int i = 1; i < events.size(); i++) {
      if (!events.get(i).equals("200")) {
        assertThat(Duration.between(changes.get(i - 1), changes.get(i)))
            .as("before event %d", i)
            .isBetween(Duration.ofSeconds(75), Duration.ofSeconds(100));
      }
    }
  }

  @Test
  void a_turn_waits_for_a_host_before_it_that_knew_of_no_balancer() throws Exception {
    var turns = plan(RebootNeed.REQUIRED, 2, 3).turns();
    var second = turns.getLast();
    var wait = new BalancerWait(Duration.ofSeconds(80), "");
    var lines = new ArrayList<String>();

    new RebootRunner(this, this, Duration.ofMinutes(1), lines::add)
        .run(
            new RebootPlan(
                List.of(
                    turns.getFirst(), new RebootPlan.Turn(second.host(), true, List.of(), wait)),
                List.of()));

    assertThat(lines)
        .anyMatch(line -> line.matches("node3  waiting [78]\\d s .* see the other nodes"));
  }

  @Test
  void the_limit_of_a_turn_begins_again_at_the_reboot() throws Exception {
    var isOnTime = new ArrayList<Boolean>();
    var isOld = new AtomicBoolean();
    afterPause =
        () -> {
          if (node(2).isRebooting() && !isOld.getAndSet(true)) {
            backdate(2);
          }
        };
    onReboot = () -> isOnTime.add(new RebootTurn(node(2)).isOnTime(now()));

    run(plan(RebootNeed.REQUIRED, 2));

    assertThat(isOnTime).containsExactly(true);
  }

  @Test
  void the_forgotten_turn_of_a_drained_node_ends_and_holds_up_no_other_reboot() throws Exception {
    swarm.skep("node drain node3").exits(0);
    var label = "%s=drain boot=0 since=%s".formatted(Node.REBOOT_LABEL, now().minusSeconds(870));
    swarm.skep("node label node3 '%s'".formatted(label)).exits(0);
    assertThatThrownBy(() -> plan(RebootNeed.REQUIRED, 2)).hasMessageContaining("not finished");

    swarm.pass(Duration.ofMinutes(1));

    assertThat(nodes()).contains("node3 drain {}");
    assertThat(plan(RebootNeed.REQUIRED, 2).turns()).hasSize(1);
  }

  @Test
  void the_plan_names_a_route_whose_name_leads_to_one_host() {
    singleNames =
        List.of(
            new SingleNode("node2", List.of("a.test"), true),
            new SingleNode("node3", List.of("b.test"), false));

    assertThat(plan().turns().stream().map(turn -> turn.host().name() + " " + turn.costs()))
        .containsExactly(
            "node2 [a.test is down, because it leads only to this host]",
            "node3 [b.test is down, unless its address is a floating one]",
            "node1 []");
  }

  @Obeys("removal-unfinished")
  @Test
  void a_node_that_an_interrupted_removal_has_drained_becomes_a_problem() {
    var spec = SwarmOverSsh.drained(JsonText.read(ModelJson.write(node(2).spec())));
    var path = ApiPath.of("nodes", node(2).id(), "update");
    api(1).post(path.with("version", "" + node(2).version().index()), JsonText.write(spec));
    swarm.skep("node drain node3").exits(0);
    assertThat(doctor()).doesNotContain("removal");

    swarm.pass(Duration.ofMinutes(16));
    assertThat(doctor())
        .contains("node2 was drained by a removal", "skep node activate node2")
        .doesNotContain("node3 was");
    swarm.skep("node activate node2").exits(0);

    assertThat(nodes()).contains("node2 active {}");
    assertThat(doctor()).doesNotContain("removal");
  }

  private Node node(int number) {
    return api(number == 1 ? 2 : 1).get(NodesApi.get("node" + number));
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
    return api(1).get(NodesApi.list()).stream()
        .map(node ->
            node.name() + " " + node.spec().availability().wire() + " " + node.spec().labels())
        .sorted()
        .toList();
  }

  private RebootPlan plan() {
    return plan(RebootNeed.REQUIRED, 1, 2, 3);
  }

  private RebootPlan plan(RebootNeed need, int... numbers) {
    var api = api(1);
    var hosts =
        IntStream.of(numbers)
            .mapToObj(number -> candidate(node(number), boots[number], need))
            .toList();
    var costs = new RebootCosts(RehearseCommand.copy(api), api.get(TasksApi.list()), singleNames);
    return RebootPlan.of(hosts, api.get(NodesApi.list()), false, costs::of, Optional.empty());
  }

  private static RebootHost candidate(Node node, int boot, RebootNeed need) {
    return new RebootHost(node.name(), node.name(), node.id(), "" + boot, need, Optional.empty());
  }

  private void run(RebootPlan plan) throws InterruptedException {
    new RebootRunner(this, this, Duration.ofMinutes(1), _ -> onStep.run()).run(plan);
  }

  private static int number(RebootHost host) {
    return Integer.parseInt(host.name().replace("node", ""));
  }

  private Api api(int node) {
    // The simulated managers do not choose a successor themselves.
    return new ClientApi(
        swarm.client(node),
        request -> {
          if (request.startsWith("POST")) {
            onStep.run();
          }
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
    onStep.run();
    int number = number(host);
    var node = manager(host).get(NodesApi.get(host.nodeId()));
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
    onStep.run();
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
    for (var rest = length; rest.isPositive(); rest = rest.minusSeconds(2)) {
      swarm.pass(Collections.min(List.of(rest, Duration.ofSeconds(2))));
      afterPause.run();
    }
  }

  @Override
  public Pacer.Watch onInterrupt(Runnable farewell) {
    return () -> {};
  }
}
