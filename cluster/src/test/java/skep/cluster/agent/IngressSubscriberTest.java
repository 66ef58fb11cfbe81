package skep.cluster.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import skep.cluster.session.AgentMessage.FromAgent;
import skep.cluster.session.AgentMessage.IngressRoutes;
import skep.cluster.session.AgentMessage.IngressServed;
import skep.cluster.session.AgentMessage.IngressTraffic;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpChange;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.model.RouteSpec.Match;

class IngressSubscriberTest {
  private static final PortFault FAULT =
      new PortFault(PublishedPort.tcp(80), "ADDRESS_IN_USE", "another program has the port");

  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop loop = world.process("n1");
  private final FakeIngress ingress = new FakeIngress();
  private final List<FromAgent> sent = new ArrayList<>();
  private final IngressSubscriber clerk = new IngressSubscriber(loop, ingress, sent::add);

  IngressSubscriberTest() {
    clerk.connected();
    clerk.start();
  }

  /// Takes 100 ms to serve a table.
  private final class FakeIngress implements Ingress {
    final List<IngressTable> served = new ArrayList<>();
    List<PortFault> faults = List.of();
    List<PortCounters> traffic = List.of();
    List<RouteCounters> routes = List.of();
    final List<Guard> guards = new ArrayList<>();

    @Override
    public List<RouteCounters> routes() {
      return routes;
    }

    @Override
    public CompletableFuture<Optional<String>> guard(Guard guard) {
      guards.add(guard);
      return Ingress.super.guard(guard);
    }

    @Override
    public CompletableFuture<List<PortFault>> serve(IngressTable table) {
      var done = new CompletableFuture<List<PortFault>>();
      world.schedule(
          Duration.ofMillis(100),
          () -> {
            served.add(table);
            done.complete(faults);
          });
      return done;
    }

    @Override
    public List<PortCounters> traffic() {
      return traffic;
    }
  }

  private static PortRoute route(int port) {
    return new PortRoute(PublishedPort.tcp(port), "s1", "web", 80, RouteOptions.NONE, List.of(), 0);
  }

  private static IngressRoutes whole(long version, int... ports) {
    return change(version, 0, ports);
  }

  private static IngressRoutes change(long version, long base, int... ports) {
    return new IngressRoutes(version, base, 1, 1, routes(ports), List.of(), HttpChange.NONE);
  }

  private static List<PortRoute> routes(int... ports) {
    return java.util.Arrays.stream(ports).mapToObj(IngressSubscriberTest::route).toList();
  }

  private void settle() {
    world.runFor(Duration.ofMillis(500));
  }

  @Test
  void a_version_is_acknowledged_once_it_is_served() {
    assertThat(clerk.received(whole(7, 80))).isTrue();
    world.runFor(Duration.ofMillis(50));
    assertThat(sent).isEmpty();

    settle();

    assertThat(ingress.served).containsExactly(new IngressTable(7, routes(80)));
    assertThat(sent).containsExactly(new IngressServed(7, List.of(), List.of()));
  }

  @Test
  void changes_add_to_what_is_known() {
    clerk.received(whole(7, 80, 81));
    clerk.received(
        new IngressRoutes(
            9, 7, 1, 1, routes(443), List.of(PublishedPort.tcp(81)), HttpChange.NONE));
    settle();

    assertThat(ingress.served.getLast()).isEqualTo(new IngressTable(9, routes(80, 443)));
    assertThat(sent).contains(new IngressServed(9, List.of(), List.of()));
  }

  @Test
  void a_table_in_parts_is_served_when_the_last_is_there() {
    clerk.received(new IngressRoutes(7, 0, 1, 2, routes(80), List.of(), HttpChange.NONE));
    settle();
    assertThat(ingress.served).isEmpty();

    clerk.received(new IngressRoutes(7, 0, 2, 2, routes(81), List.of(), HttpChange.NONE));
    settle();

    assertThat(ingress.served).containsExactly(new IngressTable(7, routes(80, 81)));
  }

  @Test
  void what_does_not_follow_is_refused() {
    assertThat(clerk.received(change(8, 7, 80))).isFalse();
    clerk.received(whole(7, 80));
    assertThat(clerk.received(change(10, 9, 80))).isFalse();
    assertThat(clerk.received(new IngressRoutes(8, 7, 2, 2, List.of(), List.of(), HttpChange.NONE)))
        .isFalse();
    clerk.received(new IngressRoutes(8, 7, 1, 2, List.of(), List.of(), HttpChange.NONE));
    assertThat(clerk.received(new IngressRoutes(9, 7, 2, 2, List.of(), List.of(), HttpChange.NONE)))
        .isFalse();
  }

  @Test
  void a_whole_table_that_comes_twice_does_not_bring_back_old_routes() {
    clerk.received(whole(7, 80));
    clerk.received(
        new IngressRoutes(8, 7, 1, 1, routes(), List.of(PublishedPort.tcp(80)), HttpChange.NONE));

    assertThat(clerk.received(whole(7, 80))).isFalse();
    settle();

    assertThat(ingress.served.getLast()).isEqualTo(new IngressTable(8, List.of()));
  }

  @Test
  void tables_that_come_faster_than_they_are_served_are_skipped() {
    clerk.received(whole(7, 80));
    clerk.received(change(8, 7, 81));
    clerk.received(change(9, 8, 82));
    settle();

    assertThat(ingress.served).extracting(IngressTable::version).containsExactly(7L, 9L);
    assertThat(ingress.served.getLast().routes()).isEqualTo(routes(80, 81, 82));
  }

  @Test
  void a_new_session_begins_with_a_whole_table_and_hears_nothing_of_the_old_one() {
    clerk.received(whole(7, 80));
    clerk.connected();
    settle();

    assertThat(sent).isEmpty();
    assertThat(clerk.received(change(8, 7, 80))).isFalse();
    assertThat(clerk.received(whole(3, 81))).isTrue();
    settle();
    assertThat(ingress.served.getLast()).isEqualTo(new IngressTable(3, routes(81)));
    assertThat(sent).containsExactly(new IngressServed(3, List.of(), List.of()));
  }

  @Test
  void a_port_that_cannot_be_opened_is_reported_and_tried_again() {
    ingress.faults = List.of(FAULT);
    clerk.received(whole(7, 80));
    settle();
    assertThat(sent).containsExactly(new IngressServed(7, List.of(FAULT), List.of()));

    ingress.faults = List.of();
    world.runFor(Duration.ofSeconds(3));

    assertThat(sent.getLast()).isEqualTo(new IngressServed(7, List.of(), List.of()));
    sent.clear();
    world.runFor(Duration.ofSeconds(10));
    assertThat(sent).isEmpty();
  }

  @Test
  void the_rules_stay_while_the_leader_knows_no_addresses() {
    var nodes = new TreeSet<>(List.of("192.0.2.1"));
    var more = new TreeSet<>(List.of(PublishedPort.tcp(32768), PublishedPort.tcp(32769)));
    clerk.taskPorts(new TreeSet<>(List.of(PublishedPort.tcp(32768))));
    clerk.nodes(nodes);

    clerk.nodes(new TreeSet<>());
    clerk.taskPorts(more);

    assertThat(ingress.guards.stream().skip(1)).allMatch(guard -> guard.nodes().equals(nodes));
    assertThat(ingress.guards).last().isEqualTo(new Ingress.Guard(more, nodes));
  }

  @Test
  void the_rules_of_the_last_daemon_stay_until_the_ports_of_tasks_are_known() {
    var nodes = new TreeSet<>(List.of("192.0.2.1"));

    clerk.nodes(nodes);
    assertThat(ingress.guards).isEmpty();

    clerk.taskPorts(new TreeSet<>());
    assertThat(ingress.guards).containsExactly(new Ingress.Guard(new TreeSet<>(), nodes));
  }

  @Test
  void host_ports_of_tasks_are_closed_before_the_nodes_are_known_and_after_leaving() {
    var ports = new TreeSet<>(List.of(PublishedPort.tcp(32768)));
    var nodes = new TreeSet<>(List.of("192.0.2.1"));
    var closed = new Ingress.Guard(ports, new TreeSet<>());

    clerk.taskPorts(new TreeSet<>());
    clerk.taskPorts(ports);
    clerk.nodes(nodes);
    clerk.clear();
    assertThat(ingress.guards).containsExactly(closed, new Ingress.Guard(ports, nodes), closed);

    clerk.taskPorts(new TreeSet<>());
    assertThat(ingress.guards).last().isEqualTo(Ingress.Guard.NONE);
  }

  @Test
  void counters_are_reported_when_they_move() {
    ingress.traffic = List.of(new PortCounters(PublishedPort.tcp(80), 1, 0, 0, 9, 9, List.of()));
    world.runFor(Duration.ofSeconds(10));

    assertThat(sent).containsExactly(new IngressTraffic(ingress.traffic, List.of(), List.of()));
  }

  @Test
  void the_first_report_of_a_session_tells_since_when_a_route_fails() {
    for (long i = 0; i < 20; i++) {
      var answers = List.of(0L, 6 * i, 0L, 0L, 2 * i);
      ingress.routes =
          List.of(
              new RouteCounters(
                  new Match("a.test", "/"), 0, answers, 0, 0, 0, List.of(), Optional.empty()));
      world.runFor(Duration.ofSeconds(2));
    }
    assertThat(((IngressTraffic) sent.getLast()).routes()).isEqualTo(ingress.routes);

    clerk.connected();
    world.runFor(Duration.ofSeconds(2));

    var spell = ((IngressTraffic) sent.getLast()).routes().getFirst().spell().orElseThrow();
    assertThat(spell.ageMillis()).isBetween(36_000L, 40_000L);
    assertThat(spell.requests()).isBetween(3 * spell.failed(), 5 * spell.failed());
  }

  @Test
  void a_node_that_leaves_answers_nothing() {
    clerk.received(whole(7, 80));
    settle();
    sent.clear();

    clerk.clear();
    settle();

    assertThat(ingress.served.getLast().routes()).isEmpty();
    assertThat(sent).isEmpty();
  }
}
