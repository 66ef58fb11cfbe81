package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.SampleRecords;
import skep.core.orchestrator.AwaitedPorts;
import skep.core.orchestrator.LostContact;
import skep.core.orchestrator.UpdateOrder;
import skep.core.overlay.table.OverlayRouter;
import skep.core.routing.IngressRouter;
import skep.core.volumes.VolumeFacts;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.NodeVolumes;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskProbe;
import skep.model.Volume.Storage;

/// How the tasks of a `skep up` service are replaced. Specs are given as JSON with `'` for `"`.
final class HandoverTest {
  private static final Duration MONITOR = Duration.ofSeconds(5);
  private static final String PORT =
      "'EndpointSpec':{'Ports':[{'TargetPort':80,'PublishedPort':80}]}";
  private static final String VOLUME = "'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}]";
  private static final String RESERVED = "'Resources':{'Reservations':{'MemoryBytes':5000000000}}";

  private final World world = new World();

  private static ServiceSpec spec(
      String name, int replicas, String container, String task, String rest) {
    var mode = replicas == 0 ? "'Global':{}" : "'Replicated':{'Replicas':%d}".formatted(replicas);
    var json =
        "{'Name':'%s','Mode':{%s},'TaskTemplate':{'ContainerSpec':{'Image':'v1'%s}%s}%s}"
            .formatted(name, mode, more(container), more(task), more(rest));
    var spec = ModelJson.read(ServiceSpec.class, json.replace('\'', '"'));
    var labels = new TreeMap<>(spec.labels());
    labels.putIfAbsent(ComposeLabels.MARK, "true");
    return spec.withLabels(labels);
  }

  private static String more(String fields) {
    return fields.isEmpty() ? "" : "," + fields;
  }

  private static String hostPort(int port) {
    return "'EndpointSpec':{'Ports':[{'TargetPort':%1$d,'PublishedPort':%1$d,'PublishMode':'host'}]}"
        .formatted(port);
  }

  private void start(int replicas, String container, String task, String rest) {
    world.nodes("n1").put(volumes(new TreeMap<>()));
    world.service(spec("web", replicas, container, task, rest)).settle();
    var copies = new TreeMap<String, VolumeCopy>();
    for (var home : new VolumeFacts(world.state()).homes("d")) {
      copies.put("d", SampleRecords.volumeCopy(Storage.LOCAL, Optional.of(home.marker())));
    }
    world.put(volumes(copies));
    world.run();
    world.measured(new TaskProbe("", List.of("80/tcp"), 100 << 20, 1 << 30));
  }

  private NodeVolumes volumes(SortedMap<String, VolumeCopy> copies) {
    return SampleRecords.nodeVolumes("n1", world.now(), copies);
  }

  private Service web() {
    return world.state().service("web").orElseThrow();
  }

  private UpdateStatus status() {
    return web().updateStatus().orElseThrow();
  }

  private Task task(String id) {
    return world.state().task(id).orElseThrow();
  }

  /// The live tasks: `t1 v1 RUNNING`.
  private String live() {
    return world.state().tasks().values().stream()
        .filter(Task::isLive)
        .map(t -> t.id() + " " + t.spec().containerSpec().image() + " " + t.state())
        .collect(Collectors.joining(", "));
  }

  private void prepare(String successor) {
    world.settle();
    world.report(successor, TaskState.READY, "");
    world.settle();
    world.probe();
    world.settle();
  }

  private void finish() {
    for (int i = 0; i < 6; i++) {
      world.run();
      world.pass(MONITOR);
    }
    assertThat(world.reconcileAll()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          1 | ""                                                         | ""                               | ""                                                                        | stop-first: it has no route, published port or second replica
          0 | ""                                                         | ""                               | ""                                                                        | stop-first: it has no route, published port or second replica
          2 | ""                                                         | ""                               | ""                                                                        | start-first: it has several replicas
          1 | ""                                                         | ""                               | 'EndpointSpec':{'Ports':[{'TargetPort':80}]}                              | start-first: it has a published port
          1 | ""                                                         | ""                               | 'Labels':{'skep.route.host':'a.test','skep.route.port':'80'}                | start-first: it has a route
          1 | "" | "" | 'Labels':{'skep.compose.in-place':'/s'},'EndpointSpec':{'Ports':[{'TargetPort':80}]} | stop-first: it runs in place
          1 | "" | "" | 'Labels':{'skep.compose.in-place':'/s','skep.route.host':'a.test','skep.route.port':'80'} | start-first: it has a route
          1 | "" | "" | 'Labels':{'skep.compose.in-place':'/s'},'UpdateConfig':{'Order':'start-first'} | start-first: its file says so
          2 | "" | "" | 'Labels':{'skep.compose.in-place':'/s'} | start-first: it has several replicas
          2 | ""                                                         | ""                               | 'UpdateConfig':{'Order':'stop-first'}                                     | stop-first: its file says so
          2 | ""                                                         | ""                               | 'UpdateConfig':{},'Labels':{'skep.compose.update-order':'auto'}           | start-first: it has several replicas
          1 | ""                                                         | ""                               | 'UpdateConfig':{'Order':'start-first'}                                    | start-first: its file says so
          2 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}]    | ""                               | ""                                                                        | stop-first: it has a writable volume
          1 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}]    | ""                               | 'UpdateConfig':{'Order':'start-first'}                                    | stop-first: it has a writable volume
          2 | 'Mounts':[{'Type':'bind','Source':'/srv/d','Target':'/d'}] | ""                               | ""                                                                        | stop-first: it has a writable volume
          2 | 'Mounts':[{'Type':'bind','Source':'/srv','ReadOnly':true}] | ""                               | ""                                                                        | start-first: it has several replicas
          2 | 'SkepOptions':{'Devices':[{'PathOnHost':'/dev/dri'}]}      | ""                               | ""                                                                        | stop-first: it has a device
          2 | ""                                                         | 'Networks':[{'Target':'host'}]   | ""                                                                        | stop-first: it is in the host's network
          1 | ""                                                         | ""                               | 'EndpointSpec':{'Ports':[{'TargetPort':80,'PublishMode':'host'}]}         | stop-first: it has a host port
          1 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}] | "" | 'Labels':{'skep.volume-writers':'many','skep.route.a.test':'80'} | start-first: it has a route
          2 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}] | "" | 'Labels':{'skep.volume-writers':'MANY','skep.route.a.test':'80'} | start-first: it has a route
          1 | 'Mounts':[{'Type':'bind','Source':'/srv/d','Target':'/d'}] | "" | 'Labels':{'skep.volume-writers':'many','skep.route.a.test':'80'} | start-first: it has a route
          1 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}] | "" | 'Labels':{'skep.volume-writers':'many','skep.route.a.test':'80'},'EndpointSpec':{'Ports':[{'TargetPort':80}]} | start-first: it has a published port
          1 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}] | "" | 'Labels':{'skep.volume-writers':'one','skep.route.a.test':'80'} | stop-first: it has a writable volume
          2 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}] | "" | 'Labels':{'skep.volume-writers':'many'} | stop-first: it has a writable volume
          1 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}] | "" | 'Labels':{'skep.volume-writers':'many','skep.route.a.test':'80'},'UpdateConfig':{'Order':'stop-first'} | stop-first: its file says so
          1 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}],'SkepOptions':{'Devices':[{'PathOnHost':'/dev/dri'}]} | "" | 'Labels':{'skep.volume-writers':'many','skep.route.a.test':'80'} | stop-first: it has a device
          1 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}] | 'Networks':[{'Target':'host'}] | 'Labels':{'skep.volume-writers':'many','skep.route.a.test':'80'} | stop-first: it is in the host's network
          1 | 'Mounts':[{'Type':'volume','Source':'d','Target':'/d'}] | "" | 'Labels':{'skep.volume-writers':'many','skep.route.a.test':'80'},'EndpointSpec':{'Ports':[{'TargetPort':81,'PublishMode':'host'}]} | stop-first: it has a host port
          """)
  void the_order_follows_from_the_spec(
      int replicas, String container, String task, String rest, String order) {
    world.nodes("n1").service(spec("web", replicas, container, task, rest)).settle();

    assertThat(UpdateOrder.planned(world.state(), web(), task("t1")).text()).isEqualTo(order);
    if (!rest.contains("start-first")) {
      assertThat(UpdateOrder.alwaysStopsFirst(web())).isEqualTo(order.startsWith("stop-first"));
    }
  }

  @Test
  void the_old_task_serves_until_its_successor_has_run_for_the_monitor_time() {
    start(2, "", "", "'UpdateConfig':{'Parallelism':1,'Order':'start-first'}");
    world.image("web", "v2");
    prepare("t3");
    assertThat(task("t3").desiredState()).isEqualTo(TaskState.RUNNING);

    world.run();
    assertThat(live()).isEqualTo("t1 v1 RUNNING, t2 v1 RUNNING, t3 v2 RUNNING");
    world.pass(MONITOR);
    world.run();
    assertThat(live()).isEqualTo("t2 v1 RUNNING, t3 v2 RUNNING, t4 v2 RUNNING");
    finish();

    assertThat(live()).isEqualTo("t3 v2 RUNNING, t4 v2 RUNNING");
    assertThat(status().state()).isEqualTo(UpdateStatus.COMPLETED);
  }

  private void startExclusive(String kind) {
    switch (kind) {
      case "volume" -> start(1, VOLUME, "", PORT);
      case "host port" -> start(1, "", "", hostPort(80));
      case "global" -> start(0, "", "", hostPort(80));
      case "reservation" -> start(1, "", RESERVED, PORT);
      case "limit" -> start(1, "", "'Placement':{'MaxReplicas':1}", PORT);
      default -> start(1, VOLUME, RESERVED, hostPort(80));
    }
  }

  private Task successor() {
    world.settle();
    return world.state().tasks().values().stream()
        .filter(task -> task.specVersion().equals(web().specVersion()))
        .findFirst()
        .orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(strings = {"volume", "host port", "global", "reservation", "limit", "all"})
  void a_task_that_must_stop_first_stops_when_its_successor_is_prepared(String kind) {
    startExclusive(kind);
    world.image("web", "v2");
    var next = successor().id();
    world.pass(Duration.ofMinutes(10));
    world.settle();
    assertThat(live()).isEqualTo("t1 v1 RUNNING, " + next + " v2 ASSIGNED");

    prepare(next);
    assertThat(task("t1").desiredState()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(task(next).desiredState()).isEqualTo(TaskState.READY);
    finish();

    assertThat(live()).isEqualTo(next + " v2 RUNNING");
    assertThat(status().state()).isEqualTo(UpdateStatus.COMPLETED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"volume", "host port", "global", "reservation", "limit", "all"})
  void a_failure_to_prepare_costs_no_task_and_is_not_retried(String kind) {
    startExclusive(kind);
    world.broken(List.of("n1"));
    world.image("web", "v2");
    finish();
    world.broken(List.of());
    finish();

    assertThat(live()).isEqualTo("t1 v1 RUNNING");
    assertThat(status().state()).isEqualTo(UpdateStatus.PAUSED);
  }

  @Test
  void the_host_port_stays_taken_when_a_successor_is_given_up() {
    startExclusive("host port");
    world.broken(List.of("n1"));
    world.image("web", "v2");
    finish();

    world.service(spec("other", 1, "", "", hostPort(80))).settle();

    assertThat(world.tasks()).contains("other.1 - PENDING");
  }

  @Test
  void files_that_do_not_arrive_fail_the_update() {
    start(1, "", "", "");
    world.image("web", "v2");
    world.settle();
    world.report("t2", TaskState.PREPARING, "waiting for the files of /app: no node has them");
    world.settle();

    world.pass(Duration.ofMinutes(1));
    world.run();

    assertThat(status().message())
        .startsWith("update paused: web.1 cannot be prepared: waiting for the files of /app");
    assertThat(live()).isEqualTo("t1 v1 RUNNING");
  }

  @Test
  void a_successor_that_fits_nowhere_leaves_the_old_task() {
    start(1, "", "", "");
    world.update("web", _ -> spec("web", 1, "", RESERVED.replace("5000", "9000"), ""));
    finish();

    assertThat(live()).isEqualTo("t1 v1 RUNNING, t2 v1 PENDING");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_old_version_outlives_its_task_when_the_successor_fits_nowhere(boolean isNodeLost) {
    start(1, "", "", "");
    world.nodes("n2");
    world.update("web", _ -> spec("web", 1, "", RESERVED.replace("5000", "9000"), ""));
    finish();

    if (isNodeLost) {
      world.nodeState("n1", NodeState.DOWN);
    } else {
      world.report("t1", TaskState.FAILED, "task: non-zero exit (1)");
    }
    finish();
    assertThat(live()).isEqualTo("t3 v1 RUNNING");
    assertThat(status().message()).startsWith("update paused: web.1 finds no node");
  }

  @Test
  void an_update_that_waits_for_a_label_goes_on_when_the_label_moves() {
    var constraint = "'Placement':{'Constraints':['node.labels.%s==1']}";
    world.nodes("n1", "n2").label("n1", "a", "1");
    world.service(spec("web", 1, "", constraint.formatted("a"), "")).run();
    world.update("web", _ -> spec("web", 1, "", constraint.formatted("b"), ""));
    finish();

    world.label("n1", "a", "0");
    world.label("n2", "b", "1");
    finish();
    assertThat(live()).isEqualTo("t2 v1 RUNNING");
  }

  @Test
  void two_services_swap_their_host_ports() {
    start(1, "", "", hostPort(80));
    world.service(spec("other", 1, "", "", hostPort(81))).run();

    world.update("web", _ -> spec("web", 1, "'User':'a'", "", hostPort(81)));
    world.update("other", _ -> spec("other", 1, "'User':'a'", "", hostPort(80)));
    finish();

    assertThat(live()).isEqualTo("t3 v1 RUNNING, t4 v1 RUNNING");
  }

  @Test
  void replicas_are_spread_after_an_update() {
    world.nodes("n1", "n2").service(spec("web", 2, "", "", "")).run();

    for (var image : List.of("v2", "v3")) {
      world.image("web", image);
      finish();
      assertThat(world.tasks()).contains(" n1 RUNNING", " n2 RUNNING");
    }
  }

  @Test
  void a_successor_takes_another_node_rather_than_stop_the_old_task_first() {
    start(1, "", RESERVED, PORT);
    world.nodes("n2").image("web", "v2");
    world.run();

    assertThat(world.tasks()).contains("n1 RUNNING -> RUNNING t1", "n2 RUNNING -> RUNNING t2");
  }

  @Test
  void a_node_without_memory_stops_first_and_the_status_says_so() {
    start(1, "", "", PORT);
    world.measured(new TaskProbe("", List.of(), 400 << 20, 300 << 20));
    world.image("web", "v2");
    prepare("t2");

    assertThat(live()).isEqualTo("t2 v2 READY");
    assertThat(status().message())
        .isEqualTo(
            "web.1 stops before its successor starts: n1 has 300MiB of memory available, and the task uses 400MiB");
  }

  @ParameterizedTest
  @ValueSource(strings = {"FAILED", "COMPLETE"})
  void a_server_that_ends_within_the_monitor_time_replaces_nothing(TaskState end) {
    start(2, "", "'RestartPolicy':{'Condition':'on-failure'}", "");
    world.image("web", "v2");
    world.run();
    world.pass(MONITOR.minusSeconds(1));

    world.report("t3", end, "");
    finish();

    assertThat(live()).isEqualTo("t1 v1 RUNNING, t2 v1 RUNNING");
    assertThat(status().state()).isEqualTo(UpdateStatus.PAUSED);
  }

  @Test
  void after_a_failed_update_an_old_task_is_replaced_by_the_old_version() {
    start(1, "", "", PORT);
    failUpdate();

    world.report("t1", TaskState.FAILED, "boom");
    finish();
    assertThat(live()).matches("t\\d+ v1 RUNNING");

    world.nodes("n2").availability("n1", Availability.DRAIN);
    finish();
    assertThat(live()).matches("t\\d+ v1 RUNNING");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void after_a_failed_update_a_reboot_brings_the_old_version_back(int replicas) {
    start(replicas, "", "", PORT);
    failUpdate();
    world.nodeState("n1", NodeState.DOWN);
    finish();
    assertThat(live()).isEqualTo("t1 v1 RUNNING");

    world.nodeState("n1", NodeState.READY);
    var ended = TaskStatus.of(world.now(), TaskState.FAILED, "");
    world.put(LostContact.reported(world.state(), task("t1"), ended).withUpdatedAt(world.now()));
    finish();

    assertThat(live()).matches("t\\d+ v1 RUNNING");
  }

  @Test
  void the_old_task_keeps_its_traffic_when_the_target_ports_change() {
    var route = ",'Labels':{'skep.route.host':'a.test','skep.route.port':'81'}";
    start(1, "", "", PORT.replace("'PublishedPort':80", "'PublishedPort':8080") + route);
    var bound =
        List.of(
            PortConfig.of("tcp", 80, 40080, "ingress"), PortConfig.of("tcp", 81, 40081, "ingress"));
    var ports = new PortStatus(List.of(), Optional.of(new IngressAddress("172.17.0.2", bound)));
    world.put(task("t1").withStatus(task("t1").status().withPortStatus(Optional.of(ports))));

    var moved = "'EndpointSpec':{'Ports':[{'TargetPort':90,'PublishedPort':8080}]}";
    world.update("web", _ -> spec("web", 1, "'User':'a'", "", moved + route.replace("81", "91")));
    world.settle();

    assertThat(IngressRouter.routes(world.state(), "web").getFirst().backends())
        .singleElement()
        .asString()
        .contains("40080");
    assertThat(IngressRouter.httpRoutes(world.state()).getFirst().backends())
        .singleElement()
        .asString()
        .contains("40081");
  }

  private static String network(String name, String alias) {
    return "'Networks':[{'Target':'%s','Aliases':['%s']}]".formatted(name, alias);
  }

  /// For each network its aliases and virtual addresses: `a [old] [10.0.1.2]`.
  private List<String> names() {
    return OverlayRouter.places(world.state(), "web").entrySet().stream()
        .map(e -> e.getKey() + " " + e.getValue().aliases() + " " + e.getValue().virtualIps())
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a | a [new, old] [10.0.1.2] | a [new] [10.0.1.2]",
        "b | a [old] [10.0.1.2]      | b [new] [10.0.2.2]"
      })
  void the_old_version_keeps_its_names_until_it_is_replaced(String to, String kept, String last) {
    world.network("a", "10.0.1.0/24", false).network("b", "10.0.2.0/24", false);
    start(1, "", network("a", "old"), PORT);
    world.update("web", _ -> spec("web", 1, "", network(to, "new"), PORT));
    world.report(successor().id(), TaskState.FAILED, "boom");
    finish();
    assertThat(names()).contains(kept);

    world.report("t1", TaskState.FAILED, "boom");
    finish();
    assertThat(names()).contains(kept);

    world.image("web", "v3");
    finish();
    assertThat(names()).containsExactly(last);
    assertThat(web().endpoint().orElseThrow().virtualIps()).hasSize(1);
  }

  @Test
  void after_a_failed_update_a_new_replica_gets_the_version_that_serves() {
    start(1, "", "", PORT);
    failUpdate();

    world.put(web().withSpec(web().spec().withMode(ServiceMode.replicated(2))));
    finish();
    assertThat(live()).isEqualTo("t1 v1 RUNNING, t3 v1 RUNNING");

    world.image("web", "v3");
    finish();
    assertThat(live()).matches("t\\d+ v3 RUNNING, t\\d+ v3 RUNNING");
  }

  @Test
  void after_a_failed_update_a_global_slot_gets_the_version_that_serves() {
    start(0, "", "", PORT);
    failUpdate();
    finish();

    world.availability("n1", Availability.DRAIN);
    finish();
    world.availability("n1", Availability.ACTIVE);
    finish();
    assertThat(live()).isEqualTo("t3 v1 RUNNING");

    world.nodes("n2");
    finish();
    assertThat(live()).isEqualTo("t3 v1 RUNNING, t4 v1 RUNNING");
  }

  @Test
  void a_node_that_only_the_old_task_excludes_gets_the_version_that_serves() {
    start(0, "", "'Placement':{'Constraints':['node.id==n1']}", PORT);
    world.update("web", _ -> spec("web", 0, "", "", PORT));
    failUpdate();

    world.nodes("n2");
    finish();
    assertThat(live()).isEqualTo("t1 v1 RUNNING, t3 v1 RUNNING");
  }

  private void timeOut(String successor) {
    world.report(successor, TaskState.STARTING, "");
    world.settle();
    world.pass(Duration.ofMinutes(15));
    world.report(successor, TaskState.FAILED, "not ready within 15m0s");
    finish();
    assertThat(status().state()).isEqualTo(UpdateStatus.PAUSED);
  }

  @ParameterizedTest
  @CsvSource({"crash, v1", "node, v1", "data, v2", "stop-first, v2"})
  void an_old_task_that_died_returns_when_its_successor_fails(String kind, String version) {
    start(1, kind.equals("data") ? VOLUME : "", "", kind.equals("stop-first") ? "" : PORT);
    world.nodes("n2").image("web", "v2");
    if (kind.equals("node")) {
      world.availability("n1", Availability.PAUSE);
    }
    var next = successor().id();
    world.pass(MONITOR);
    prepare(next);

    switch (kind) {
      case "node" -> world.nodeState("n1", NodeState.DOWN);
      case "stop-first" -> world.report("t1", TaskState.SHUTDOWN, "");
      default -> world.report("t1", TaskState.FAILED, "boom");
    }
    world.settle();
    timeOut(next);

    assertThat(live()).matches("t\\d+ " + version + " RUNNING");
  }

  @Test
  void a_version_that_keeps_crashing_does_not_return() {
    start(1, "", "", PORT);
    world.report("t1", TaskState.FAILED, "boom");
    finish();
    world.image("web", "v2");
    prepare("t3");
    world.pass(MONITOR);

    world.report("t2", TaskState.FAILED, "boom");
    world.settle();
    timeOut("t3");

    assertThat(live()).isEqualTo("t4 v2 RUNNING");
  }

  private void failUpdate() {
    world.image("web", "v2");
    world.report(successor().id(), TaskState.FAILED, "boom");
    world.settle();
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 1", "true, 0", "false, 0"})
  void a_rollback_keeps_the_task_that_has_the_wanted_spec(boolean isOfUp, int replicas) {
    var labels = "'Labels':{'skep.compose':'%s'},".formatted(isOfUp);
    start(replicas, "", "", labels + "'UpdateConfig':{'Order':'start-first'}");
    failUpdate();

    world.image("web", "v1");
    finish();
    assertThat(live()).isEqualTo("t1 v1 RUNNING");

    world.image("web", "v3");
    world.settle();
    assertThat(task("t1").isLive()).isTrue();
    finish();
    assertThat(live()).matches("t\\d+ v3 RUNNING");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void an_automatic_rollback_keeps_it_too_and_shows_its_cause(boolean isOfUp) {
    var labels = "'Labels':{'skep.compose':'%s'},".formatted(isOfUp);
    start(1, "", "", labels + "'UpdateConfig':{'Order':'start-first','FailureAction':'rollback'}");
    failUpdate();
    assertThat(status().state()).isEqualTo(UpdateStatus.ROLLING_BACK);

    finish();

    assertThat(live()).isEqualTo("t1 v1 RUNNING");
    assertThat(status().state()).isEqualTo(UpdateStatus.ROLLED_BACK);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          8000/tcp          | 0    | 0    | x                           | 8000/tcp
          ''                | 8000 | 8000 | x                           | ''
          45123/udp         | 0    | 0    | x                           | ''
          53/udp 45123/udp  | 0    | 0    | x                           | 53/udp
          50051/tcp         | 0    | 0    | x                           | any
          8000/tcp 9100/tcp | 0    | 0    | x                           | 8000/tcp 9100/tcp
          8000/tcp 9100/tcp | 8000 | 8000 | x                           | 8000/tcp
          8000/tcp          | 8000 | 9000 | x                           | 9000/tcp
          8000/tcp          | 0    | 9000 | x                           | 8000/tcp 9000/tcp
          8000/tcp          | 0    | 0    | skep.compose.expose=90/tcp  | 8000/tcp 90/tcp
          8000/tcp          | 8000 | 8000 | skep.compose.ready=started  | ''
          """)
  void the_awaited_ports_follow_from_the_predecessor(
      String listened, int oldTarget, int newTarget, String label, String awaited) {
    UnaryOperator<String> port =
        target ->
            target.equals("0") ? "" : "'EndpointSpec':{'Ports':[{'TargetPort':" + target + "}]}";
    start(1, "", "", port.apply("" + oldTarget));
    world.measured(new TaskProbe("", words(listened), 0, 0));
    var labels =
        "'Labels':{'%s'}".formatted((label.contains("=") ? label : "a=b").replace("=", "':'"));
    world.update(
        "web", _ -> spec("web", 1, "'User':'a'", "", labels + more(port.apply("" + newTarget))));
    prepare("t2");

    assertThat(AwaitedPorts.of(world.state(), web(), task("t2")).ports()).isEqualTo(words(awaited));
  }

  private static List<String> words(String text) {
    return Stream.of(text.split(" ")).filter(word -> !word.isEmpty()).toList();
  }

  @Test
  void a_rollback_awaits_the_port_that_its_version_had() {
    start(2, "", "", "'UpdateConfig':{'Parallelism':0,'Order':'start-first'}");
    world.image("web", "v2");
    finish();
    world.measured(new TaskProbe("", List.of("90/tcp"), 0, 0));

    world.image("web", "v1");
    world.put(web().withUpdateStatus(Optional.of(UpdateStatus.rollingBack(world.now(), ""))));
    prepare("t5");

    assertThat(AwaitedPorts.of(world.state(), web(), task("t5")).ports()).containsExactly("80/tcp");
  }
}
