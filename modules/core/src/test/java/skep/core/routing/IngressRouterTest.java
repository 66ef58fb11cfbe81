package skep.core.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.reconcile.World;
import skep.core.store.StoredObjects;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.model.ClusterObject.Version;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription.DataPath;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.PortConfig.IngressOptions;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.spec.ClientAddress;

/// Which tasks a published port leads to, and where they are dialled.
class IngressRouterTest {
  private final World world = new World();

  /// The service web publishes 8080 for 80; its tasks t1 on n1 and t2 on n2 run.
  @BeforeEach
  void web() {
    world.nodes("n1", "n2");
    publish(PortConfig.of("tcp", 80, 8080, "ingress"), PortConfig.of("tcp", 22, 22, "host"));
    world.run();
    runs("t1", 32_001);
    runs("t2", 32_002);
  }

  private void publish(PortConfig... ports) {
    var plain = World.spec("web", ServiceMode.replicated(2));
    world.service(plain.withEndpointSpec(new EndpointSpec("vip", List.of(ports))));
  }

  private Task task(String id) {
    return world.state().task(id).orElseThrow();
  }

  private void runs(String id, int port) {
    var ports =
        List.of(PortConfig.of("udp", 80, 1, "ingress"), PortConfig.of("tcp", 80, port, "ingress"));
    world.put(
        task(id)
            .withStatus(
                TaskStatus.of(world.now(), TaskState.RUNNING, "started")
                    .withPortStatus(
                        Optional.of(
                            new PortStatus(
                                List.of(),
                                Optional.of(new IngressAddress("172.17.0.2", ports)))))));
  }

  private List<String> tasks() {
    var tasks = new ArrayList<String>();
    for (var route : IngressRouter.table(world.state(), 1).routes()) {
      route.backends().forEach(backend -> tasks.add(backend.taskId()));
    }
    return tasks;
  }

  private void address(String node, String address) {
    var found = world.state().node(node).orElseThrow();
    world.put(found.withStatus(new NodeStatus(NodeState.READY, "", address)));
  }

  private void turnsUnhealthy(String id) {
    var container = ContainerStatus.of("c", 1, 0).withUnhealthy(Optional.of("no response"));
    world.put(task(id).withStatus(task(id).status().withContainerStatus(Optional.of(container))));
  }

  @Test
  void a_port_leads_to_unhealthy_tasks_only_while_none_is_healthy() {
    turnsUnhealthy("t1");
    assertThat(tasks()).containsExactly("t2");
    turnsUnhealthy("t2");
    assertThat(tasks()).containsExactly("t1", "t2");
  }

  @Test
  void a_task_behind_a_broken_link_serves_only_while_no_other_does() {
    var down = new NodeStatus(NodeState.DOWN, "", "10.0.0.9");
    var first = world.state().node("n1").orElseThrow();
    world.put(first.withStatus(down.withReachedBy(Optional.of("m2"))));
    assertThat(tasks()).containsExactly("t2");
    world.put(world.state().node("n2").orElseThrow().withStatus(down));
    assertThat(tasks()).containsExactly("t1");
    world.put(world.state().node("n1").orElseThrow().withStatus(down));
    assertThat(tasks()).isEmpty();
  }

  @Test
  void a_port_leads_to_all_tasks_that_run() {
    address("n2", "10.0.0.2");

    assertThat(IngressRouter.table(world.state(), 7))
        .isEqualTo(
            new IngressTable(
                7,
                List.of(
                    new PortRoute(
                        PublishedPort.tcp(8080),
                        "web",
                        "web",
                        80,
                        RouteOptions.NONE,
                        List.of(
                            new Backend(
                                "t1",
                                "n1",
                                "10.0.0.1",
                                32_001,
                                "172.17.0.2",
                                80,
                                ClientAddress.GATEWAY),
                            new Backend(
                                "t2",
                                "n2",
                                "10.0.0.2",
                                32_002,
                                "172.17.0.2",
                                80,
                                ClientAddress.GATEWAY)),
                        0))));
  }

  @ParameterizedTest
  @CsvSource({"SHUTDOWN", "REMOVE"})
  void a_task_that_is_to_stop_is_out_at_once(TaskState desired) {
    world.put(task("t1").withDesiredState(desired));

    assertThat(tasks()).containsExactly("t2");
  }

  @ParameterizedTest
  @CsvSource({"COMPLETE", "FAILED", "SHUTDOWN", "ORPHANED"})
  void a_task_that_ended_is_out(TaskState state) {
    world.report("t1", state, "");

    assertThat(tasks()).containsExactly("t2");
  }

  @ParameterizedTest
  @CsvSource({"DOWN, 1", "DISCONNECTED, 2", "UNKNOWN, 2"})
  void only_a_node_that_is_down_loses_its_tasks(NodeState state, int left) {
    world.nodeState("n1", state);

    assertThat(tasks()).hasSize(left);
  }

  @Test
  void a_drained_node_s_task_is_out_as_soon_as_it_is_to_move() {
    world.availability("n1", Availability.DRAIN);
    world.settle();

    assertThat(tasks()).containsExactly("t2");
    assertThat(IngressRouter.httpPorts(world.state()).drained()).containsExactly("n1");
  }

  @Test
  void load_balancers_avoid_a_rebooting_node_but_not_one_that_is_only_paused() {
    world.label("n1", Node.REBOOT_LABEL, "active");
    world.availability("n1", Availability.PAUSE);
    world.availability("n2", Availability.PAUSE);

    assertThat(IngressRouter.httpPorts(world.state()).drained()).containsExactly("n1");
  }

  @Test
  void a_task_whose_node_gave_it_no_port_is_not_reached() {
    world.put(task("t1").withStatus(TaskStatus.of(world.now(), TaskState.RUNNING, "started")));

    assertThat(tasks()).containsExactly("t2");
  }

  @Test
  void a_port_without_tasks_is_held_all_the_same() {
    world.scale("web", 0);
    world.settle();

    assertThat(IngressRouter.table(world.state(), 1).byPort())
        .containsOnlyKeys(PublishedPort.tcp(8080));
    assertThat(tasks()).isEmpty();
  }

  @Test
  void a_removed_service_has_no_routes() {
    world.remove(Service.KIND, "web");

    assertThat(IngressRouter.table(world.state(), 1).routes()).isEmpty();
    assertThat(IngressRouter.routes(world.state(), "web")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.9:2377, 10.0.0.9",
    "'[fd00::9]:2377', fd00::9",
    "manager1.example:2377, 10.0.0.1",
    "'', 10.0.0.1"
  })
  void a_manager_is_dialled_where_it_says_it_is(String advertised, String dialled) {
    var node = world.state().node("n1").orElseThrow();
    world.put(node.withManagerStatus(Optional.of(ManagerStatus.of(advertised, "n1", advertised))));

    var backend = IngressRouter.routes(world.state(), "web").getFirst().backends().getFirst();

    assertThat(backend.addressFrom("n2")).isEqualTo(dialled);
    assertThat(backend.portFrom("n2")).isEqualTo(32_001);
    assertThat(backend.addressFrom("n1")).isEqualTo("172.17.0.2");
    assertThat(backend.portFrom("n1")).isEqualTo(80);
  }

  @Test
  void an_encrypted_port_leads_through_the_tunnel_or_nowhere() {
    var n1 = world.state().node("n1").orElseThrow();
    var path =
        new DataPath("", 1500, "key=", List.of(), true, true, Optional.empty(), Optional.empty());
    world.put(n1.withNumber(3).withDescription(n1.description().withDataPath(Optional.of(path))));
    var cluster = StoredObjects.cluster();
    world.put(cluster.withSpec(cluster.spec().withEncryptPorts(Optional.of(false))));
    assertThat(backends()).hasSize(2);

    world.put(cluster.withSpec(cluster.spec().withEncryptPorts(Optional.of(true))));
    assertThat(backends()).extracting(Backend::address).containsExactly("198.18.0.3");
    assertThat(backends().getFirst().nodeAddress()).isEqualTo(n1.address());
  }

  private List<Backend> backends() {
    return IngressRouter.table(world.state(), 1).routes().getFirst().backends();
  }

  @Test
  void options_reach_the_data_path() {
    var options = new IngressOptions(Optional.of("v2"), Optional.empty(), Optional.of("nft"));
    world.update(
        "web",
        spec ->
            spec.withEndpointSpec(
                new EndpointSpec(
                    "vip",
                    List.of(
                        new PortConfig(
                            "", "tcp", 80, 0, "ingress", Optional.of(options), List.of())))));
    world.settle();

    var route = IngressRouter.routes(world.state(), "web").getFirst();

    assertThat(route.published()).isEqualTo(PublishedPort.tcp(30_000));
    assertThat(route.options())
        .isEqualTo(new RouteOptions(true, false, true, List.of(), false, false));
    assertThat(tasks()).as("no task is replaced for that").containsExactly("t1", "t2");
  }

  private void label(Map<String, String> labels) {
    world.update("web", spec -> spec.withLabels(new TreeMap<>(labels)));
  }

  private List<String> httpRoutes() {
    return IngressRouter.httpRoutes(world.state()).stream()
        .map(route -> route.match() + " " + route.backends().stream().map(Backend::taskId).toList())
        .toList();
  }

  @Test
  void a_route_leads_to_all_tasks_that_run() {
    label(Map.of("skep.route.a.test", "80"));

    assertThat(httpRoutes()).containsExactly("a.test [t1, t2]");
  }

  private List<List<String>> versions() {
    return IngressRouter.httpRoutes(world.state()).getFirst().versions().stream()
        .map(version -> version.backends().stream().map(Backend::taskId).toList())
        .toList();
  }

  /// The task t3 of a new image runs in the slot of t1.
  private void startNewVersion() {
    label(Map.of("skep.route.a.test", "80"));
    world.image("web", "web:2");
    var service = world.state().service(task("t1").serviceId()).orElseThrow();
    world.put(
        task("t1")
            .withId("t3")
            .withSpec(service.taskSpec())
            .withSpecVersion(service.specVersion()));
  }

  @Test
  void tasks_of_one_template_are_one_version_whatever_their_spec_versions() {
    label(Map.of("skep.route.a.test", "80"));
    world.put(task("t2").withId("t4").withSpecVersion(new Version(999)));
    assertThat(versions()).isEmpty();

    startNewVersion();
    assertThat(versions()).containsExactly(List.of("t1", "t2", "t4"), List.of("t3"));
  }

  @Test
  void a_leaving_task_offers_files_only_as_the_last_of_its_version_and_beside_its_successor() {
    startNewVersion();
    world.put(task("t1").withDesiredState(TaskState.SHUTDOWN));
    assertThat(versions()).containsExactly(List.of("t2"), List.of("t3"));

    world.put(task("t2").withDesiredState(TaskState.SHUTDOWN));
    assertThat(versions()).containsExactly(List.of("t1"), List.of("t3"));

    world.put(task("t1").withDesiredState(TaskState.REMOVE));
    assertThat(versions()).isEmpty();
  }

  @Test
  void unhealthy_tasks_and_those_of_a_node_that_is_down_offer_no_files() {
    startNewVersion();
    world.nodeState("n2", NodeState.DOWN);
    assertThat(versions()).containsExactly(List.of("t1"), List.of("t3"));

    turnsUnhealthy("t3");
    assertThat(versions()).isEmpty();
  }

  @Test
  void routes_sleep_while_a_service_publishes_their_port() {
    label(Map.of("traefik.frontend.rule", "Host:a.test", "traefik.port", "80"));
    assertThat(httpRoutes()).containsExactly("a.test [t1, t2]");

    var proxy = PortConfig.of("tcp", 80, 443, "host");
    world.service(
        World.spec("proxy", ServiceMode.replicated(1))
            .withEndpointSpec(new EndpointSpec("vip", List.of(proxy))));

    assertThat(httpRoutes()).isEmpty();
  }
}
