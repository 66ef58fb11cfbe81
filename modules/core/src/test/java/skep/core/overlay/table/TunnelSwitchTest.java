package skep.core.overlay.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.core.reconcile.World;
import skep.core.requests.ClusterSecrets;
import skep.core.requests.ControlRequest;
import skep.core.store.StoredObjects;
import skep.model.ClusterSpec;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.NodeDescription.DataPath;
import skep.model.NodeDescription.TunnelReport;
import skep.model.TunnelUse;

/// A swarm of the previous release moves its traffic into the tunnel once that is known to work.
final class TunnelSwitchTest {
  private final World world = new World().nodes("n1", "n2");

  @BeforeEach
  void storeTheSwarmAsThePreviousReleaseDid() {
    world.put(StoredObjects.cluster().withSpec(ClusterSpec.defaults()));
  }

  @Test
  void the_swarm_switches_when_all_nodes_are_upgraded_and_reach_each_other() {
    describe("n2", it -> it.withLevel(Feature.OLDEST_LEVEL));
    assertWaits(TunnelUse.NONE, "the upgrade of n2 is missing");
    assertThat(world.state().cluster().orElseThrow().feature()).isEqualTo(Feature.NONE);

    describe("n2", it -> it.withLevel(Feature.LEVEL));
    report("n1", TunnelReport.NONE);
    assertWaits(TunnelUse.NONE, "n2 has no WireGuard");

    report("n2", TunnelReport.NONE);
    assertWaits(TunnelUse.IDLE, "the tunnel between n1 and n2 is being tested");
    assertThat(OverlayRouter.nodes(world.state())).hasSize(2).allMatch(OverlayNode::testsTunnel);

    report("n1", new TunnelReport("", List.of(2), List.of(), List.of()));
    report("n2", new TunnelReport("", List.of(), List.of(), List.of(1)));
    assertWaits(TunnelUse.IDLE, "between n2 and n1, probably because 51871/udp is blocked");

    report("n2", new TunnelReport("", List.of(), List.of(1), List.of()));
    assertWaits(TunnelUse.IDLE, "large packets do not pass through the tunnel between n2 and n1");

    report("n2", TunnelReport.failed("port in use"));
    assertWaits(TunnelUse.IDLE, "n2 cannot build the tunnel: port in use");

    report("n2", new TunnelReport("", List.of(1), List.of(), List.of()));
    assertThat(world.state().tunnelUse()).isEqualTo(TunnelUse.ALL);
    assertThat(TunnelSwitch.obstacle(world.state())).isEmpty();
    assertThat(OverlayRouter.nodes(world.state())).noneMatch(OverlayNode::testsTunnel);
  }

  @Test
  void the_last_report_of_a_dead_node_proves_nothing() {
    report("n1", TunnelReport.NONE);
    report("n2", new TunnelReport("", List.of(1), List.of(), List.of()));
    var n2 = world.state().node("n2").orElseThrow();
    world.put(n2.withStatus(n2.status().withState(NodeState.DOWN)));

    report("n1", new TunnelReport("", List.of(2), List.of(), List.of()));

    assertWaits(TunnelUse.IDLE, "the tunnel to n2 cannot be tested");
  }

  @Test
  void nothing_falls_back_when_a_node_loses_wireguard_or_an_old_node_joins() {
    world.put(world.state().cluster().orElseThrow().withTunnelUse(TunnelUse.ALL));
    world.nodes("n3");
    describe("n3", it -> it.withLevel(Feature.OLDEST_LEVEL));

    assertThat(world.state().tunnelUse()).isEqualTo(TunnelUse.ALL);
    assertThat(OverlayRouter.nodes(world.state())).hasSize(3).allMatch(OverlayNode::hasPortTunnel);
  }

  @Test
  void one_host_switches_without_wireguard_and_builds_no_tunnel() {
    world.remove(Node.KIND, "n2");
    world.settle();

    assertThat(world.state().tunnelUse()).isEqualTo(TunnelUse.ALL);
    assertThat(OverlayRouter.nodes(world.state())).noneMatch(OverlayNode::hasPortTunnel);
  }

  @Test
  void the_label_prevents_the_switch_and_needs_no_new_format() {
    update("false", Optional.empty());
    report("n1", TunnelReport.NONE);
    report("n2", TunnelReport.NONE);

    assertThat(world.state().tunnelUse()).isEqualTo(TunnelUse.NONE);
    assertThat(world.state().cluster().orElseThrow().feature()).isEqualTo(Feature.NONE);
    assertThat(TunnelSwitch.obstacle(world.state())).isEmpty();
  }

  @Test
  void ports_that_the_previous_release_encrypted_stay_encrypted() {
    var spec = ClusterSpec.defaults().withEncryptPorts(Optional.of(true));
    world.put(world.state().cluster().orElseThrow().withSpec(spec));
    describe("n2", it -> it.withLevel(Feature.OLDEST_LEVEL));

    assertWaits(TunnelUse.PORTS, "the upgrade of n2");
  }

  @ParameterizedTest
  @CsvSource({
    "ALL,true,false,ALL",
    "ALL,false,true,PORTS",
    "ALL,false,false,IDLE",
    "PORTS,true,false,PORTS",
    "PORTS,false,false,IDLE",
    "NONE,false,true,NONE",
    "IDLE,true,true,IDLE"
  })
  void a_request_lowers_the_use_at_once_and_never_raises_it(
      TunnelUse before, String label, boolean ports, TunnelUse after) {
    world.put(world.state().cluster().orElseThrow().withTunnelUse(before));

    update(label, Optional.of(ports));

    assertThat(world.state().tunnelUse()).isEqualTo(after);
  }

  private void update(String label, Optional<Boolean> ports) {
    var cluster = world.state().cluster().orElseThrow();
    var spec =
        cluster
            .spec()
            .withLabels(new TreeMap<>(Map.of(ClusterSpec.ENCRYPT_LABEL, label)))
            .withEncryptPorts(ports);
    world.ask(
        new ControlRequest.UpdateCluster(
            cluster.version().index(), spec, ClusterSecrets.NONE, Optional.empty()));
  }

  private void assertWaits(TunnelUse use, String reason) {
    assertThat(world.state().tunnelUse()).isEqualTo(use);
    assertThat(TunnelSwitch.obstacle(world.state()).orElseThrow().text()).contains(reason);
  }

  private void report(String id, TunnelReport report) {
    var path =
        new DataPath(
            "", 1500, id + "=", List.of(), true, true, Optional.empty(), Optional.of(report));
    describe(id, it -> it.withDataPath(Optional.of(path)));
  }

  private void describe(String id, UnaryOperator<NodeDescription> change) {
    var node = world.state().node(id).orElseThrow();
    world.put(node.withDescription(change.apply(node.description())));
    world.settle();
  }
}
