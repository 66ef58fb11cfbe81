package skep.core.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.reconcile.World;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RecentRequests;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Node.NodeState;

final class PortWaitTest {
  private final World world = new World().nodes("n1");
  private PortWait wait = PortWait.NONE;

  /// The newest table has version 2.
  private static IngressFacts report(long version, PortFault... faults) {
    var node =
        new NodeFacts(
            version,
            List.of(faults),
            List.of(),
            new TreeMap<>(),
            List.of(),
            List.of(),
            RecentRequests.NONE);
    return new IngressFacts(2, new TreeMap<>(Map.of("n1", node)), new TreeMap<>());
  }

  private boolean holds(IngressFacts facts) {
    wait = wait.next(world.state(), facts, world.now());
    return wait.holdsOrders(world.now());
  }

  @ParameterizedTest
  @CsvSource({
    "80,  PENDING,        opening 80/tcp in ufw,           true",
    "80,  OTHER,          the proxy does not run: timeout, true",
    "443, PENDING,        opening 443/tcp in ufw,          false",
    "80,  BLOCKED,        ufw blocks 80/tcp,               false",
    "80,  ADDRESS_IN_USE, nginx has it,                    false",
    "80,  DEGRADED,       the firewall may block it,       false"
  })
  void orders_wait_for_a_fault_that_may_pass(int port, String kind, String text, boolean holds) {
    var fault = new PortFault(PublishedPort.tcp(port), kind, text);

    assertThat(holds(report(2, fault))).isEqualTo(holds);
  }

  @Test
  void orders_wait_until_each_ready_node_serves_the_newest_table() {
    assertThat(holds(new IngressFacts(0, new TreeMap<>(), new TreeMap<>())))
        .as("no session")
        .isTrue();
    assertThat(holds(report(1))).isTrue();
    assertThat(holds(report(2))).isFalse();
    world.nodeState("n1", NodeState.DOWN);
    assertThat(holds(new IngressFacts(0, new TreeMap<>(), new TreeMap<>()))).isFalse();
  }

  @Test
  void a_node_that_never_opens_the_port_costs_a_minute() {
    assertThat(holds(report(1))).isTrue();
    world.pass(Duration.ofSeconds(59));
    assertThat(holds(report(1))).isTrue();
    world.pass(Duration.ofSeconds(1));
    assertThat(holds(report(1))).isFalse();
    world.pass(Duration.ofMinutes(5));
    assertThat(holds(report(1))).as("the next step of that order").isFalse();
    world.pass(Duration.ofDays(1));
    assertThat(holds(report(1))).as("another route").isTrue();
  }
}
