package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;
import static skep.cluster.manager.ProjectPlacementTest.labelled;
import static skep.cluster.manager.ProjectPlacementTest.marked;
import static skep.cluster.manager.ProjectPlacementTest.reserving;
import static skep.cluster.manager.ProjectPlacementTest.updated;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.core.SampleRecords;
import skep.core.requests.ControlRequest;
import skep.core.requests.SampleDeploys;
import skep.core.volumes.TieWarnings;
import skep.model.ClusterObject;
import skep.model.ComposeOrder;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;
import skep.spec.DevicePaths;
import skep.spec.DiscoveryRole;
import skep.spec.SharedNetwork;
import skep.spec.SoftMemoryLimit;
import skep.text.Value;

/// Services that must share a node, and those that need its devices.
class TiedServicesTest {
  private static final ServiceSpec PROXY = role(DiscoveryRole.WATCHER, spec("proxy", 1));
  private static final ServiceSpec VPN = spec("vpn", 1);
  private static final ServiceSpec APP = inNetworkOf("vpn", spec("app", 1));

  private DataWorld swarm = new DataWorld();

  private static ServiceSpec role(DiscoveryRole role, ServiceSpec spec) {
    return labelled(spec, DiscoveryRole.LABEL, role.wire());
  }

  private static ServiceSpec target(ServiceSpec spec) {
    return role(DiscoveryRole.TARGET, spec);
  }

  private static ServiceSpec in(String network, ServiceSpec spec) {
    var target = SampleRecords.networkTarget(network);
    return spec.withTaskTemplate(spec.taskTemplate().withNetworks(List.of(target)));
  }

  private static ServiceSpec inNetworkOf(String owner, ServiceSpec spec) {
    var template = spec.taskTemplate();
    var container =
        template.containerSpec().withLabels(new TreeMap<>(Map.of(SharedNetwork.LABEL, owner)));
    return in("none", spec.withTaskTemplate(template.withContainerSpec(container)));
  }

  private static ServiceSpec withDevice(String path, boolean isPrivileged, ServiceSpec spec) {
    var device = Value.noFields().with("PathOnHost", path);
    var options =
        Value.noFields()
            .with("Devices", new Value.Items(List.of(device)))
            .with("Privileged", isPrivileged);
    var template = spec.taskTemplate();
    return spec.withTaskTemplate(
        template.withContainerSpec(template.containerSpec().withOptions(options)));
  }

  private void devices(String node, String... paths) {
    var all = Stream.concat(Stream.of("/dev/null"), Stream.of(paths)).toList();
    swarm.change(node, each -> each.withDescription(each.description().withDevices(all)));
    swarm.run();
  }

  private String up(ServiceSpec... specs) {
    return swarm.deploy(marked(specs));
  }

  private String places(String... services) {
    return String.join(" | ", Stream.of(services).map(swarm::places).toList());
  }

  private List<String> splits() {
    return TieWarnings.splits(swarm.world.state()).stream().map(TieWarnings.Split::text).toList();
  }

  private Task task(String service) {
    return swarm.live(service).getFirst();
  }

  private void move(String volume, String node) {
    swarm.ask(
        new ControlRequest.MoveVolume(volume, Optional.of(node), Optional.empty(), List.of()));
    new CopyingNodes(swarm).finishAll();
  }

  private void assertJoined() {
    assertThat(task("app").state()).isEqualTo(TaskState.RUNNING);
    assertThat(task("app").nodeId()).isEqualTo(task("vpn").nodeId());
    assertThat(task("app").networkOf()).contains(task("vpn").id());
  }

  @Test
  void a_watcher_runs_with_all_replicas_of_its_targets_and_other_replicas_spread() {
    up(PROXY, on("n2", target(spec("web", 3))), spec("worker", 3));
    assertThat(places("proxy", "web")).isEqualTo("n2 | n2 n2 n2");
    assertThat(swarm.places("worker").split(" ", -1)).containsExactlyInAnyOrder("n1", "n2", "n3");
    assertThat(splits()).isEmpty();
  }

  @Test
  void without_targets_a_watcher_sees_all_services_that_do_not_opt_out() {
    up(PROXY, spec("web", 2), role(DiscoveryRole.OFF, spec("worker", 3)));
    assertThat(places("proxy", "web")).isEqualTo("n1 | n1 n1");
    assertThat(swarm.places("worker").split(" ", -1)).containsExactlyInAnyOrder("n1", "n2", "n3");
  }

  @Test
  void a_target_of_another_project_joins_the_watcher_of_its_network() {
    swarm.world.network("front", "10.1.0.0/24", false);
    up(in("front", PROXY));
    var blog = labelled(target(in("front", spec("blog", 2))), ClusterObject.STACK_LABEL, "other");
    swarm.ask(
        SampleDeploys.of("other", List.of(), List.of(), List.of(), List.of(marked(blog)), true));
    assertThat(places("proxy", "blog")).isEqualTo("n1 | n1 n1");
  }

  @Test
  void a_group_without_data_leaves_a_node_as_one() {
    up(PROXY, target(spec("web", 2)));
    swarm.set("n1", NodeState.DOWN);
    assertThat(places("proxy", "web")).isEqualTo("n2 | n2 n2");
    swarm.set("n2", Availability.DRAIN);
    assertThat(places("proxy", "web")).isEqualTo("n3 | n3 n3");
  }

  @Test
  void a_group_with_data_waits_for_its_node_as_one() {
    up(PROXY, target(spec("web", 1, "data")));
    var before = task("proxy").id();
    swarm.set("n1", NodeState.DOWN);
    swarm.set("n1", NodeState.READY);
    assertThat(task("proxy").id()).isEqualTo(before);
    swarm.set("n1", Availability.DRAIN);
    assertThat(swarm.places("proxy"))
        .startsWith("volume data is on n1, which is drained")
        .endsWith("it must run with web");
    swarm.set("n1", Availability.ACTIVE);
    assertThat(places("proxy", "web")).isEqualTo("n1 | n1");
  }

  @Test
  void a_move_takes_the_group_and_all_of_its_volumes() {
    var once = new RestartPolicy(RestartCondition.NONE, Optional.empty(), 0, Optional.empty());
    var api = target(spec("api", 2));
    up(
        role(DiscoveryRole.WATCHER, spec("proxy", 1, "acme")),
        target(spec("vpn", 1, "data")),
        api.withTaskTemplate(api.taskTemplate().withRestartPolicy(once)),
        APP,
        spec("cron", 1));
    move("data", "n3");
    assertThat(swarm.homes("acme")).containsExactly("n3");
    assertThat(places("proxy", "vpn", "api", "cron")).isEqualTo("n3 | n3 | n3 n3 | n1");
    assertJoined();
  }

  @Test
  void a_move_that_a_tied_service_cannot_follow_is_refused() {
    up(on("n1", PROXY), target(spec("web", 1, "data")));
    assertThatThrownBy(() -> move("data", "n2"))
        .hasMessageContaining("node.hostname==n1 of proxy excludes n2");
  }

  @Test
  void a_running_split_is_reported_with_the_command_that_ends_it() {
    swarm.deploy(spec("proxy", 1), spec("web", 1));
    var before = List.of(task("proxy").id(), task("web").id());
    assertThat(up(PROXY, target(spec("web", 1))))
        .contains("and so not web on n2: `skep restart web` brings them together");
    assertThat(List.of(task("proxy").id(), task("web").id())).isEqualTo(before);
    swarm.redeploy("web");
    assertThat(places("proxy", "web")).isEqualTo("n1 | n1");
    assertThat(splits()).isEmpty();
  }

  @Test
  void services_with_data_on_two_nodes_keep_running_until_one_volume_is_moved() {
    var proxy = spec("proxy", 1, "acme");
    var web = spec("web", 1, "data");
    swarm.deploy(on("n1", proxy), on("n2", web));
    assertThat(up(role(DiscoveryRole.WATCHER, updated(proxy)), target(updated(web))))
        .contains("`skep volume mv data n1`");
    assertThat(places("proxy", "web")).isEqualTo("n1 | n2");
    move("data", "n1");
    assertThat(places("proxy", "web")).isEqualTo("n1 | n1");
    assertThat(splits()).isEmpty();
  }

  @Test
  void constraints_win_over_discovery() {
    assertThat(up(on("n1", PROXY), on("n2", target(spec("web", 1)))))
        .contains("no node suits both");
    assertThat(places("proxy", "web")).isEqualTo("n1 | n2");
  }

  @Test
  void a_new_target_waits_for_room_but_one_that_ran_apart_keeps_running() {
    var proxy = reserving(6, on("n1", spec("proxy", 1)));
    var old = reserving(4, spec("old", 1));
    swarm.deploy(proxy);
    swarm.deploy(proxy, old);
    up(
        role(DiscoveryRole.WATCHER, proxy),
        target(updated(old)),
        target(reserving(4, spec("web", 1))));
    assertThat(swarm.places("old")).isEqualTo("n2");
    assertThat(swarm.places("web"))
        .isEqualTo(
            "no suitable node (must run with old, proxy, so not on 2 nodes; insufficient resources on 1 node)");
  }

  @Test
  void a_task_follows_the_owner_of_its_network_into_each_new_namespace() {
    up(APP, VPN);
    assertJoined();
    swarm.observe("vpn", TaskState.FAILED, "crash");
    swarm.run();
    assertJoined();
    up(APP, on("n3", VPN));
    assertThat(swarm.places("app")).isEqualTo("n3");
    assertJoined();

    var owner = task("vpn").id();
    up(updated(APP), on("n3", VPN));
    assertThat(task("vpn").id()).isEqualTo(owner);
    assertJoined();
  }

  @Test
  void an_owner_with_a_port_stops_first_because_its_users_cannot_run_in_two_namespaces() {
    var port = PortConfig.of("tcp", 80, 8080, "ingress");
    var vpn = VPN.withEndpointSpec(new EndpointSpec(EndpointSpec.NONE.mode(), List.of(port)));
    var app = labelled(labelled(APP, ComposeOrder.AFTER, "vpn"), ComposeOrder.RESTART_WITH, "vpn");
    up(app, vpn);
    assertThat(up(app, updated(vpn))).contains("stop-first: it shares");
    swarm.run();
    assertJoined();
  }

  @Test
  void without_its_owner_a_task_stops_and_waits() {
    up(APP, VPN);
    up(APP, spec("vpn", 0));
    assertThat(swarm.places("app")).isEqualTo("waits for vpn to start");
    up(APP, VPN);
    assertJoined();
    assertThat(up(APP)).contains("app waits for the network of vpn, which is not deployed");
    assertThat(swarm.places("app")).isEqualTo("waits for vpn to start");
  }

  @Test
  void the_owner_goes_where_the_data_and_constraints_of_its_users_are() {
    swarm.deploy(on("n3", spec("app", 1, "data")));
    up(inNetworkOf("vpn", spec("app", 1, "data")), VPN);
    assertThat(places("vpn", "app")).isEqualTo("n3 | n3");
    up(on("n2", APP), updated(VPN));
    assertThat(places("vpn", "app")).isEqualTo("n2 | n2");
    assertJoined();
  }

  @Test
  void an_owner_follows_a_new_constraint_of_its_user_only_when_restarted() {
    up(APP, VPN);
    assertThat(up(on("n2", APP), VPN)).contains("`skep restart vpn` brings them together");
    swarm.redeploy("vpn");
    assertThat(places("vpn", "app")).isEqualTo("n2 | n2");
  }

  @Test
  void a_service_in_a_shared_network_cannot_get_another() {
    assertThatThrownBy(() -> up(in("host", APP), VPN))
        .hasMessageContaining("has no networks, ports or routes of its own");
  }

  @Test
  void ties_hold_through_any_sequence_of_faults_and_changes() {
    for (int seed = 0; seed < 12; seed++) {
      var random = new Random(seed);
      swarm = new DataWorld();
      var web = seed % 2 == 0 ? spec("web", 2) : spec("web", 2, "data");
      up(PROXY, target(web), target(VPN), APP);
      for (int step = 0; step < 6; step++) {
        var node = "n" + (1 + random.nextInt(3));
        var service = List.of("proxy", "web", "vpn", "app").get(random.nextInt(4));
        switch (random.nextInt(4)) {
          case 0 -> {
            swarm.set(node, NodeState.DOWN);
            swarm.set(node, NodeState.READY);
          }
          case 1 -> {
            swarm.set(node, Availability.DRAIN);
            swarm.set(node, Availability.ACTIVE);
          }
          case 2 -> swarm.redeploy(service);
          default -> swarm.observe(service, TaskState.FAILED, "crash");
        }
        swarm.run();
        assertThat(places("proxy", "web", "vpn", "app"))
            .as("seed %d, step %d", seed, step)
            .matches("(n.) \\| \\1 \\1 \\| \\1 \\| \\1");
        assertJoined();
      }
    }
  }

  @Test
  void a_device_chooses_the_node_of_its_project() {
    devices("n1");
    devices("n2");
    devices("n3", "/dev/ttyUSB0");
    up(spec("a", 1), withDevice("/dev/ttyUSB0", false, spec("zigbee", 1)));
    assertThat(places("a", "zigbee")).isEqualTo("n3 | n3");
    var before = task("zigbee").id();
    swarm.set("n3", NodeState.DOWN);
    assertThat(task("zigbee").id()).isEqualTo(before);
  }

  @Test
  void a_task_waits_for_its_device_unless_docker_would_start_it_without() {
    List.of("n1", "n2", "n3").forEach(this::devices);
    var result =
        up(
            withDevice("/dev/ttyUSB0", false, spec("zigbee", 1)),
            withDevice("/dev/dri", true, spec("privileged", 1)),
            withDevice("/dev/loop7", false, spec("unlisted", 1)));
    assertThat(result).containsOnlyOnce("no node has the device /dev/ttyUSB0, so zigbee waits");
    assertThat(places("zigbee", "privileged", "unlisted"))
        .isEqualTo("no suitable node (device /dev/ttyUSB0 missing on 3 nodes) | n1 | n1");
    devices("n2", "/dev/ttyUSB0");
    assertThat(swarm.places("zigbee")).isEqualTo("n2");
  }

  @Test
  void a_device_that_nodes_do_not_list_is_where_up_found_it() {
    var serial = withDevice("/dev/ttyS0", false, spec("serial", 1));
    assertThat(up(labelled(serial, DevicePaths.LACKING_LABEL, "n1,n2,n3")))
        .contains("no node has the device /dev/ttyS0, so serial waits; run `skep up` again");
    up(labelled(serial, DevicePaths.LACKING_LABEL, "n1,n2"));
    assertThat(swarm.places("serial")).isEqualTo("n3");
  }

  @Test
  void a_stack_ignores_devices() {
    List.of("n1", "n2", "n3").forEach(this::devices);
    swarm.deploy(withDevice("/dev/ttyUSB0", false, spec("zigbee", 1)));
    assertThat(swarm.places("zigbee")).isEqualTo("n1");
  }

  @Test
  void an_earlier_reservation_for_mem_reservation_excludes_no_node() {
    up(labelled(reserving(64, spec("big", 1)), SoftMemoryLimit.LABEL, "64000000000"));
    assertThat(swarm.places("big")).isEqualTo("n1");
  }
}
