package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.cluster.session.AgentMessage.OverlayNetworks;
import skep.cluster.session.AgentMessage.OverlayServed;
import skep.cluster.session.SessionLink;
import skep.cluster.sim.SimScheduler;
import skep.core.reconcile.World;
import skep.model.Network;
import skep.protocol.NetworkProblem;

class OverlayPublisherTest {
  private final SimScheduler world = new SimScheduler(1);
  private final OverlayPublisher publisher = new OverlayPublisher();
  private final World cluster = new World().onCommit(publisher::applied);

  /// Node n1 is in a network with one service.
  OverlayPublisherTest() {
    cluster.nodes("n1").network("app", "10.0.1.0/24", false).service(World.in("app", "web", 1));
    cluster.run().nodes("n2");
    publisher.restart(cluster.state());
  }

  private FakeLink joined(String nodeId) {
    var link =
        new FakeLink(
            nodeId,
            world.process(nodeId),
            new SessionLink.SessionHandler() {
              @Override
              public void opened(SessionLink opened) {
                publisher.opened(opened, cluster.state());
              }

              @Override
              public void received(SessionLink from, skep.cluster.session.AgentMessage message) {}

              @Override
              public void closed(SessionLink closed) {}
            });
    world.runFor(Duration.ofMillis(50));
    return link;
  }

  private void addService(String name) {
    cluster.service(World.in("app", name, 0));
    publisher.flush(cluster.state());
  }

  private static List<OverlayNetworks> sentTo(FakeLink link) {
    return link.received().stream().map(OverlayNetworks.class::cast).toList();
  }

  @Test
  void a_node_is_sent_its_own_networks_and_then_what_changes_in_them() {
    var member = joined("n1");
    var other = joined("n2");
    assertThat(sentTo(member).getFirst().change().networks()).hasSize(1);
    assertThat(sentTo(other).getFirst().change().isEmpty()).isTrue();

    addService("shop");

    var change = sentTo(member).getFirst().change();
    assertThat(change.base()).isPositive();
    assertThat(change.networks().getFirst().settings()).isEmpty();
    assertThat(change.networks().getFirst().services().getFirst().name()).isEqualTo("shop");
    assertThat(other.received()).isEmpty();
  }

  @Test
  void a_node_serves_the_newest_table_once_it_has_what_concerns_it() {
    joined("n1");
    joined("n2");
    for (var node : List.of("n1", "n2")) {
      publisher.served(
          node, new OverlayServed(publisher.version(cluster.state()), new TreeMap<>()));
    }

    addService("shop");

    assertThat(publisher.served(publisher.node("n1").orElseThrow()))
        .isLessThan(publisher.version(cluster.state()));
    assertThat(publisher.served(publisher.node("n2").orElseThrow()))
        .isEqualTo(publisher.version(cluster.state()));
    publisher.served("n1", new OverlayServed(publisher.version(cluster.state()), new TreeMap<>()));
    assertThat(publisher.served(publisher.node("n1").orElseThrow()))
        .isEqualTo(publisher.version(cluster.state()));
  }

  @Test
  void what_a_node_reports_of_its_networks_is_kept_until_its_next_report() {
    joined("n1");
    var app = cluster.state().all(Network.KIND).firstKey();
    var problems =
        new TreeMap<>(Map.of("", "nft is missing", app, "no bridge", "gone", "no route"));

    publisher.served("n1", new OverlayServed(publisher.version(cluster.state()), problems));
    assertThat(publisher.problems(cluster.state()))
        .containsExactly(
            new NetworkProblem("n1", "n1", "", "nft is missing", "", List.of()),
            new NetworkProblem("n1", "n1", "app", "no bridge", "", List.of()));

    publisher.served("n1", new OverlayServed(publisher.version(cluster.state()), new TreeMap<>()));
    assertThat(publisher.problems(cluster.state())).isEmpty();
  }
}
