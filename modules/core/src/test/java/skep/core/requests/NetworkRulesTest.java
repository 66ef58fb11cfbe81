package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.SampleGroup;
import skep.core.SampleRecords;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable.OverlayContainer;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.Network.NetworkSpec;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription;
import skep.model.NodeDescription.AttachedContainer;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;

/// Which networks can be made, who can be in them, and what is chosen for them.
class NetworkRulesTest {
  private static final GroupView GROUP =
      SampleGroup.group("n1", RaftRole.LEADER, 1, Optional.of("n1"), 1, List.of());

  private final Draft draft = new Draft(ClusterState.EMPTY);
  private int ids;
  private final ControlHandler handler =
      new ControlHandler(draft, StoredObjects.T, () -> "id" + ++ids, GROUP);

  NetworkRulesTest() {
    draft.put(StoredObjects.cluster());
    var node = StoredObjects.node("n1", NodeRole.WORKER);
    draft.put(
        node.withDescription(
            node.description().withAddresses(List.of("10.0.2.7/24", "fd00::7/64"))));
  }

  private Network create(String json) {
    var spec = ModelJson.read(NetworkSpec.class, json);
    var id = handler.handle(new ControlRequest.CreateNetwork(spec));
    return draft.state().object(Network.KIND, id).orElseThrow();
  }

  private static String subnet(String subnet, String range, String gateway) {
    return """
    {"Name":"other","IPAMOptions":{"Configs":[{"Subnet":"%s","Range":"%s","Gateway":"%s"}]}}\
    """
        .formatted(subnet, range, gateway);
  }

  private static ServiceSpec web(String... networks) {
    var spec = StoredObjects.spec("web", 1);
    var targets = Arrays.stream(networks).map(name -> SampleRecords.networkTarget(name)).toList();
    return spec.withTaskTemplate(spec.taskTemplate().withNetworks(targets));
  }

  @Test
  void a_subnet_is_chosen_that_neither_networks_nor_nodes_use() {
    assertThat(create("{\"Name\":\"a\"}").ipam().configs().getFirst().subnet())
        .isEqualTo("10.0.1.0/24");
    var second = create("{\"Name\":\"b\"}");

    assertThat(second.ipam().configs().getFirst().subnet()).isEqualTo("10.0.3.0/24");
    assertThat(second.ipam().configs().getFirst().gateway()).isEqualTo("10.0.3.1");
    assertThat(second.vxlanId()).isGreaterThanOrEqualTo(10_000).isNotEqualTo(4096);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      emptyValue = "",
      value = {
        "10.0.1.128/25 | '' | '' | subnet 10.0.1.128/25 overlaps network a (10.0.1.0/24)",
        "10.0.0.0/16 | '' | '' | subnet 10.0.0.0/16 overlaps network ingress (10.0.0.0/24)",
        "10.0.2.0/24 | '' | '' | subnet 10.0.2.0/24 overlaps 10.0.2.7/24 of node host-n1",
        "10.9.0.0 | '' | '' | ipam configuration: invalid subnet 10.9.0.0",
        "10.9.0.0/31 | '' | '' | ipam configuration: invalid subnet 10.9.0.0/31",
        "moon/24 | '' | '' | ipam configuration: invalid subnet moon/24",
        "10.9.0.0/24 | 10.8.0.0/25 | '' | ipam configuration: subnet 10.9.0.0/24 does not contain"
            + " range 10.8.0.0/25",
        "10.9.0.0/24 | '' | 10.8.0.1 | ipam configuration: subnet 10.9.0.0/24 does not contain"
            + " gateway 10.8.0.1",
        "'' | '' | 10.8.0.1 | every ip-range or gateway must have a corresponding subnet"
      })
  void a_subnet_that_cannot_work_is_refused(
      String subnet, String range, String gateway, String why) {
    create("{\"Name\":\"a\"}");

    assertThatThrownBy(() -> create(subnet(subnet, range, gateway)))
        .hasMessage("rpc error: code = InvalidArgument desc = " + why);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'DriverConfiguration':{'Name':'overlay','Options':{'color':'red'}}"
            + " | network option 'color' is not supported by skep",
        "'DriverConfiguration':{'Name':'overlay','Options':{'com.docker.network.driver.mtu':'9'}}"
            + " | invalid MTU '9': must be between 576 and 65535",
        "'IPAMOptions':{'Driver':{'Name':'dhcp'}}"
            + " | IPAM drivers and their options are not supported by skep"
      })
  void an_option_that_would_do_nothing_is_refused(String field, String why) {
    assertThatThrownBy(() -> create("{'Name':'a',%s}".formatted(field).replace('\'', '"')))
        .hasMessageEndingWith(why);
    assertThat(draft.state().all(Network.KIND)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"host, false", "none, false", "bridge, true"})
  void a_service_in_a_network_of_its_node_publishes_only_what_the_engine_can(
      String network, boolean canPublish) {
    var port = "{\"Ports\":[{\"TargetPort\":80,\"PublishedPort\":8080}]}";
    var spec = web(network).withEndpointSpec(ModelJson.read(EndpointSpec.class, port));
    if (canPublish) {
      handler.handle(new ControlRequest.CreateService(spec));
    } else {
      assertThatThrownBy(() -> handler.handle(new ControlRequest.CreateService(spec)))
          .hasMessageEndingWith("a service in network " + network + " cannot publish ports");
    }
  }

  @Test
  void the_first_subnet_is_ipv4() {
    var both =
        "{\"Name\":\"six\",\"IPAMOptions\":{\"Configs\":[{\"Subnet\":\"fd01::/64\"},{\"Subnet\":\"10.9.0.0/24\"}]}}";

    assertThat(create(both).ipam().configs())
        .map(IpamConfig::subnet)
        .containsExactly("10.9.0.0/24", "fd01::/64");
  }

  @Test
  void a_name_is_taken_once() {
    create("{\"Name\":\"a\"}");

    for (var name : List.of("a", "ingress")) {
      assertThatThrownBy(() -> create("{\"Name\":\"" + name + "\"}"))
          .hasMessage("network with name " + name + " already exists");
    }
    assertThatThrownBy(() -> create("{\"Name\":\"host\"}"))
        .hasMessage("host is a pre-defined network and cannot be created");
  }

  @Test
  void a_service_is_in_networks_by_name_and_keeps_them_from_being_removed() {
    var network = create("{\"Name\":\"app\"}");
    var id = handler.handle(new ControlRequest.CreateService(web("app")));

    assertThat(draft.state().service(id).orElseThrow().uses()).containsExactly(network.id());
    assertThatThrownBy(() -> handler.handle(new ControlRequest.Remove(Network.KIND, "app")))
        .hasMessage(
            "rpc error: code = FailedPrecondition desc = network app is in use by service web");
    handler.handle(new ControlRequest.Remove(Service.KIND, "web"));
    handler.handle(new ControlRequest.Remove(Network.KIND, "app"));
    assertThat(draft.state().all(Network.KIND)).isEmpty();
  }

  @Test
  void a_container_that_somebody_attached_has_a_name_and_keeps_its_network() {
    var network = create("{\"Name\":\"tools\",\"Attachable\":true}");
    var container =
        new AttachedContainer(
            "0123456789ab", network.id(), List.of("pg", "db"), List.of("10.9.9.9"));
    var node = draft.state().node("n1").orElseThrow();
    var path =
        new NodeDescription.DataPath(
            "192.0.2.1",
            1500,
            "",
            List.of(container),
            false,
            false,
            Optional.empty(),
            Optional.empty());
    draft.put(node.withDescription(node.description().withDataPath(Optional.of(path))));

    assertThat(OverlayRouter.table(draft.state()).networks().getFirst().containers())
        .containsExactly(
            new OverlayContainer("0123456789ab", "n1", List.of("pg", "db"), List.of("10.9.9.9")));
    assertThatThrownBy(() -> handler.handle(new ControlRequest.Remove(Network.KIND, "tools")))
        .hasMessageEndingWith("network tools is in use by container pg on node " + node.name());

    draft.put(
        draft.state().node("n1").orElseThrow().withStatus(new NodeStatus(NodeState.DOWN, "", "")));
    handler.handle(new ControlRequest.Remove(Network.KIND, "tools"));
    assertThat(draft.state().all(Network.KIND)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "moon | network moon not found",
        "app,app | service is already attached to network app",
        "host,app | network host is the node's own and cannot be combined with others",
        "ingress | Service cannot be explicitly attached to the ingress network \"ingress\""
      })
  void a_service_that_cannot_be_in_its_networks_is_refused(String networks, String why) {
    create("{\"Name\":\"app\"}");

    assertThatThrownBy(
            () -> handler.handle(new ControlRequest.CreateService(web(networks.split(",")))))
        .hasMessageEndingWith(why);
  }
}
