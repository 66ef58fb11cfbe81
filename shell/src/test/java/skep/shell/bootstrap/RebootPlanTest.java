package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.host.RebootNeed;
import skep.client.ReportedProblem;
import skep.common.UserError;
import skep.health.problems.ReportedProblems;
import skep.model.ModelJson;
import skep.model.Node;
import skep.shell.bootstrap.RebootPlan.RebootHost;
import skep.spec.RebootTurn;

/// A host is its name and its traits. `m1` leads, other names with `m` are managers, and each node
/// has the same name as its host.
class RebootPlanTest {
  private static final String TABLE =
      """
      m1 m2 w1 m3                     | w1, m2, m3, m1
      m1 m2:db m3                     | m2 (db is down), m3, m1
      m1:db                           | m1 (the site is down, because this is its only host; db is down)
      m1 w1                           | w1, m1 (the swarm has no quorum, so nothing can be changed)
      m1:unnamed m2 m3:unnamed        | m2
      m1 m2:current m3                | m3, m1, no reboot is required on m2
      m1:current m2:current+away      | no reboot is required on m1, m2
      m1:current m2:unsure m3         | m3, no reboot is required on m1, cannot tell whether a reboot is required on m2: there is no mark
      # what an earlier run has left
      m1:stale m2 m3                  | m2, m3, m1
      m1:current m2:stale+new m3:stale+current | m2, no reboot is required on m1, m3
      m1:current m2:begun+activated+current | no reboot is required on m1, m2
      m1:begun m2 m3                  | m1, m2, m3
      m1 m2:begun+current m3:current  | m2, m1, no reboot is required on m3
      m1 m2:begun+new m3              | m2, m3, m1
      m1 m2:begun+new+away+down+current m3 | m2 only returns, m3, m1, no reboot is required on m2
      m1 m2:begun+silent m3           | the reboot of m2 cannot be continued: no route
      m1 m2:begun+unnamed m3          | the reboot of m2 is not finished
      # refusals
      m1 m2:cut m3:cut                | cannot reboot m1 while a link is broken
      m1:unnamed m2:cut m3:cut w1     | w1, m2, m3
      m1 m2 m3:away+unnamed           | the manager m3 is away
      m1 m2:learner+unnamed w1        | the manager m2 is away
      m1 m2 m3 w1:down                | cannot reboot w1: its node is not ready
      m1 m2 m3 w1:down+unnamed        | m2, m3, m1
      m1 m2 m3 w1:silent              | cannot reboot w1: no route
      m1 m2 m3 w1:copied              | cannot reboot w1: a second host, 192.0.2.9, has the identity of its node
      m1 m2 m3 w1:outside             | cannot reboot w1: it is not a node
      m1:autolock w1                  | autolock would keep the manager m1 locked
      m1:autolock+unnamed w1          | w1
      """;

  @ParameterizedTest
  @CsvSource(textBlock = TABLE, delimiter = '|')
  void order_costs_and_refusals(String swarm, String expected) {
    var hosts = new ArrayList<RebootHost>();
    var nodes = new ArrayList<Node>();
    for (var word : swarm.split(" ")) {
      var traits = List.of(word.split("[:+]"));
      if (!traits.contains("unnamed")) {
        hosts.add(candidate(traits));
      }
      if (!traits.contains("outside")) {
        nodes.add(node(traits));
      }
    }

    var link =
        new ReportedProblem(
            "link-broken", "m2/m3", "m2/m3", false, "", "a link is broken", "", List.of());
    try {
      var plan =
          RebootPlan.of(
                  hosts,
                  nodes,
                  swarm.contains("autolock"),
                  node -> swarm.contains(node.id() + ":db") ? List.of("db is down") : List.of(),
                  Optional.empty())
              .checkLinks(
                  swarm.contains("cut") ? List.of(ReportedProblems.toProblem(link)) : List.of(),
                  nodes);
      var turns = plan.turns().stream().map(RebootPlanTest::text);
      assertThat(
              Stream.concat(
                      turns, plan.notes().stream().map(note -> note.replaceFirst(", and .*", "")))
                  .collect(Collectors.joining(", ")))
          .isEqualTo(expected);
    } catch (UserError e) {
      assertThat(e.getMessage()).startsWith(expected).endsWith("nothing was changed");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # nodes | checks | flag | the plan says
          2 |    |    | does not wait for load balancers (nothing checks its health path)
          2 | 5  |    | waits 60 s
          2 | 15 |    | waits 80 s for load balancers, before and after (its health path is checked at least every 15 s)
          2 | 30 |    | waits 155 s
          1 | 15 |    | does not wait for load balancers (no other node
          1 |    | 90 | waits 90 s for load balancers, before and after (--balancer-wait)
          2 | 15 | 0  | does not wait for load balancers (--balancer-wait)
          """)
  void the_wait_for_load_balancers(int nodes, Integer checks, Integer flag, String text) {
    var node = node(List.of("w1"));
    var description = node.description().withHealthCheckSeconds(Optional.ofNullable(checks));
    var chosen = Optional.ofNullable(flag).map(Duration::ofSeconds);

    assertThat(BalancerWait.of(node.withDescription(description), nodes, chosen).text())
        .startsWith(text);
  }

  private static String text(RebootPlan.Turn turn) {
    return turn.host().name()
        + (turn.reboots() ? "" : " only returns")
        + (turn.costs().isEmpty() ? "" : " (" + String.join("; ", turn.costs()) + ")");
  }

  private static RebootHost candidate(List<String> traits) {
    var name = traits.getFirst();
    return new RebootHost(
        name,
        name,
        name,
        traits.contains("new") ? "second" : "first",
        traits.contains("current")
            ? RebootNeed.NOT_REQUIRED
            : traits.contains("unsure") ? RebootNeed.UNKNOWN : RebootNeed.REQUIRED,
        traits.contains("silent") ? Optional.of("no route") : Optional.empty());
  }

  private static Node node(List<String> traits) {
    var name = traits.getFirst();
    var manager =
        ",\"ManagerStatus\":{\"Leader\":%b,\"Voter\":%b,\"Reachability\":\"%s\"}"
            .formatted(
                name.equals("m1"),
                !traits.contains("learner"),
                traits.contains("away") ? "unreachable" : "reachable");
    var node =
        ModelJson.read(
            Node.class,
            "{\"ID\":\"%s\",\"Spec\":{},\"Status\":{\"State\":\"%s\"}%s}"
                .formatted(
                    name,
                    traits.contains("down") ? "down" : "ready",
                    name.startsWith("m") ? manager : ""));
    var spec =
        traits.contains("begun")
            ? new RebootTurn(node).begun("first", Instant.EPOCH, Set.of())
            : traits.contains("stale")
                ? node.spec().withLabels(new TreeMap<>(Map.of(RebootTurn.EARLIER_LABEL, "first")))
                : node.spec();
    var copies = traits.contains("copied") ? List.of("192.0.2.9") : List.<String>of();
    return node.withStatus(node.status().withCopies(copies))
        .withSpec(
            traits.contains("activated") ? spec.withAvailability(Node.Availability.ACTIVE) : spec);
  }
}
