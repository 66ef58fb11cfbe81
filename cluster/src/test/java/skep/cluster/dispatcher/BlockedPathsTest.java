package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Test;
import skep.cluster.overlay.Overlay;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.OverlayServed;
import skep.cluster.session.AgentMessage.PathsPinged;
import skep.cluster.session.SessionLink;
import skep.cluster.sim.SimScheduler;
import skep.core.overlay.table.PathPing;
import skep.core.reconcile.World;
import skep.core.store.StoredObjects;
import skep.model.Network;
import skep.model.Node.NodeState;
import skep.model.TunnelUse;
import skep.protocol.NetworkProblem;

/// Three nodes in one network report their pings to the leader, every 10 s.
class BlockedPathsTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  private final SimScheduler world = new SimScheduler(1);
  private final OverlayPublisher publisher = new OverlayPublisher();
  private final World cluster = new World().onCommit(publisher::applied);
  private final String network;
  private List<String> flushed = List.of();

  BlockedPathsTest() {
    cluster.nodes("n1", "n2", "n3").network("app", "10.0.1.0/24", false);
    cluster.service(World.in("app", "web", 3)).run();
    network = cluster.state().all(Network.KIND).firstKey();
    publisher.restart(cluster.state());
    NODES.forEach(this::connect);
    rounds(1, (_, _) -> false);
  }

  @Test
  void a_path_that_has_never_worked_is_a_problem_after_one_round() {
    NODES.forEach(this::connect);
    assertThat(rounds(1, (from, to) -> from.equals("n1") || to.equals("n1")))
        .containsExactly(
            "no packet passes between n1 and the other nodes, probably because 4789/udp is blocked");

    NODES.forEach(this::connect);
    assertThat(rounds(1, (from, to) -> !from.equals("n1") && !to.equals("n1")))
        .containsExactly(
            "no packet passes between n2 and n3, probably because 4789/udp is blocked");
  }

  @Test
  void a_node_that_builds_a_new_network_before_its_peers_raises_no_alarm() {
    NODES.forEach(this::connect);

    assertThat(rounds(1, (from, _) -> from.equals("n1"))).isEmpty();
  }

  @Test
  void a_blocked_tunnel_is_named_for_networks_and_for_published_ports() {
    cluster.put(StoredObjects.cluster().withTunnelUse(TunnelUse.ALL));
    for (var node : cluster.state().nodes().values()) {
      cluster.put(
          node.withDescription(node.description().withDataPath(Overlay.SIMULATED.dataPath())));
    }

    publisher.pinged(
        cluster.state(),
        "n1",
        new PathsPinged(List.of(new PathPing("n2", "", true, false)), false));
    assertThat(problems()).isEmpty();
    publisher.pinged(
        cluster.state(),
        "n2",
        new PathsPinged(List.of(new PathPing("n1", "", true, false)), false));

    assertThat(problems()).extracting(NetworkProblem::network).containsExactly("app", "ingress");
    assertThat(problems())
        .extracting(NetworkProblem::text)
        .containsOnly("no packet passes between n1 and n2, probably because 51871/udp is blocked");
  }

  private static boolean hasN3(String from, String to) {
    return from.equals("n3") || to.equals("n3");
  }

  private void connect(String node) {
    var _ =
        new FakeLink(
            node,
            world.process(node),
            new SessionLink.SessionHandler() {
              @Override
              public void opened(SessionLink opened) {
                publisher.opened(opened, cluster.state());
              }

              @Override
              public void received(SessionLink from, AgentMessage message) {}

              @Override
              public void closed(SessionLink closed) {}
            });
    world.runFor(Duration.ofMillis(50));
    publisher.served(node, new OverlayServed(1, new TreeMap<>()));
  }

  /// Plays `count` rounds of pings, and returns the text of each problem that appeared meanwhile.
  private List<String> rounds(int count, BiPredicate<String, String> isBlocked) {
    var seen = new TreeSet<String>();
    for (int round = 0; round < count; round++) {
      for (var from : NODES) {
        var pings =
            NODES.stream()
                .filter(to -> !to.equals(from))
                .map(to -> new PathPing(to, network, false, !isBlocked.test(from, to)))
                .toList();
        publisher.pinged(cluster.state(), from, new PathsPinged(pings, flushed.contains(from)));
        problems().forEach(problem -> seen.add(problem.text()));
      }
    }
    return List.copyOf(seen);
  }

  private List<NetworkProblem> problems() {
    return publisher.problems(cluster.state()).stream()
        .filter(NetworkProblem::isBlockedPath)
        .toList();
  }

  @Test
  void a_node_that_reaches_nobody_is_one_problem_until_a_ping_passes() {
    assertThat(rounds(4, BlockedPathsTest::hasN3)).isEmpty();
    assertThat(rounds(8, BlockedPathsTest::hasN3)).hasSize(1);

    assertThat(problems())
        .containsExactly(
            new NetworkProblem(
                "n3",
                "n3",
                "app",
                "no packet passes between n3 and the other nodes, probably because 4789/udp is blocked",
                "allow 4789/udp between the nodes in your provider's firewall and in the hosts' own rules",
                List.of("web")));

    rounds(1, (_, _) -> false);
    assertThat(problems()).isEmpty();
  }

  @Test
  void the_end_of_a_block_shows_no_other_problem_whichever_node_reports_it_first() {
    rounds(12, (from, to) -> from.equals("n1") || to.equals("n1"));

    assertThat(rounds(2, (_, _) -> false)).isEmpty();
  }

  @Test
  void two_nodes_that_reach_only_a_third_are_one_problem() {
    assertThat(rounds(12, (from, to) -> !from.equals("n1") && !to.equals("n1")))
        .containsExactly(
            "no packet passes between n2 and n3, probably because 4789/udp is blocked");
    assertThat(problems()).hasSize(1);
  }

  @Test
  void lost_rules_of_docker_are_named_instead_of_the_port() {
    flushed = List.of("n3");

    assertThat(rounds(12, BlockedPathsTest::hasN3))
        .singleElement()
        .asString()
        .endsWith("are missing on n3");
    assertThat(problems().getFirst().fix()).startsWith("on n3: sudo systemctl restart docker");
  }

  @Test
  void a_node_that_answers_now_and_then_raises_no_alarm() {
    for (int i = 0; i < 10; i++) {
      assertThat(rounds(4, BlockedPathsTest::hasN3)).isEmpty();
      assertThat(rounds(1, (_, _) -> false)).isEmpty();
    }
  }

  @Test
  void a_node_that_was_down_raises_no_alarm_when_it_returns() {
    publisher.nodes.remove("n3");
    assertThat(rounds(30, BlockedPathsTest::hasN3)).isEmpty();

    connect("n3");
    assertThat(rounds(3, BlockedPathsTest::hasN3)).isEmpty();
  }

  @Test
  void a_node_without_its_engine_raises_no_alarm() {
    cluster.nodeState("n3", NodeState.DOWN);

    assertThat(rounds(30, BlockedPathsTest::hasN3)).isEmpty();
  }

  @Test
  void a_node_that_could_not_build_the_network_has_only_that_problem() {
    publisher.served("n3", new OverlayServed(1, new TreeMap<>(Map.of(network, "no bridge"))));

    assertThat(rounds(30, BlockedPathsTest::hasN3)).isEmpty();
  }
}
