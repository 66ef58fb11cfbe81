package skep.cluster.api.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.firewall.Ufw;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.RecentRequests;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Node.NodeRole;
import skep.protocol.BlockedPort;

class BlockedPortsTest {
  private static ClusterState withRoute(String route) {
    var draft = new Draft(ClusterState.EMPTY);
    draft.put(StoredObjects.node("n1", NodeRole.MANAGER));
    draft.put(StoredObjects.node("n2", NodeRole.WORKER));
    var web = StoredObjects.service("s1", "web");
    draft.put(
        web.withSpec(web.spec().withLabels(new TreeMap<>(Map.of("skep.route.a.test", route)))));
    return draft.state();
  }

  private static NodeFacts blocking(int port) {
    var faults = Ufw.parse("", "", "eth0").fault(PublishedPort.tcp(port)).stream().toList();
    return new NodeFacts(
        1, faults, List.of(), new TreeMap<>(), List.of(), List.of(), RecentRequests.NONE);
  }

  private static IngressFacts facts(long version, int onFirst, int onSecond) {
    return new IngressFacts(
        version,
        new TreeMap<>(Map.of("n1", blocking(onFirst), "n2", blocking(onSecond))),
        new TreeMap<>());
  }

  @ParameterizedTest
  @CsvSource({
    "80/http,80,80,blocked",
    "80/http,80,9,partly blocked",
    "80/http,443,443,serving",
    "80,443,443,blocked"
  })
  void a_route_is_serving_only_if_no_node_blocks_its_ports(
      String route, int onFirst, int onSecond, String state) {
    var routes = new RouteView(withRoute(route), facts(1, onFirst, onSecond)).routes(Instant.EPOCH);

    assertThat(routes.getFirst().state()).isEqualTo(state);
  }

  @Test
  void a_node_with_an_older_table_may_still_block() {
    assertThat(new BlockedPorts(withRoute("80/http"), facts(2, 80, 9)).all())
        .containsExactly(
            new BlockedPort(
                "s1",
                "web",
                "80/tcp",
                "host-n1",
                "blocked",
                "ufw blocks 80/tcp",
                "sudo ufw allow 80/tcp"),
            new BlockedPort("s1", "web", "80/tcp", "host-n2", "behind", "", ""));
  }
}
