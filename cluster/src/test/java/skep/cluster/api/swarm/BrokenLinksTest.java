package skep.cluster.api.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.api.SampleSwarm.T;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.api.SampleSwarm;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.protocol.ManagerReport;
import skep.protocol.ManagerReport.HeardNodes;

class BrokenLinksTest {
  /// The manager a leads.
  @ParameterizedTest
  @CsvSource({
    "abc,   ac,       60, 60, 1, 0, transfer-leader b",
    "abc,   bc,       60, 60, 1, 0, firewalls",
    "abc,   ac,        6, 60, 0, 1, ''",
    "abc,   ac,       60,  3, 0, 1, ''",
    "abcde, ab,       60, 60, 1, 2, transfer-leader c",
    "abcde, ab ac,    60, 60, 2, 1, transfer-leader d",
    "abcde, ab cd ce, 60, 60, 3, 1, firewalls"
  })
  void a_link_is_broken_after_long_silence_between_managers_that_run_steadily(
      String managers,
      String cuts,
      long silentSeconds,
      long runningSeconds,
      int count,
      int tolerance,
      String fix) {
    var ids = List.of(managers.split(""));
    var draft = new Draft(ClusterState.EMPTY);
    var reports = new ArrayList<ManagerReport>();
    for (var id : ids) {
      draft.put(SampleSwarm.node(id, id, "manager", true));
      var members = new ArrayList<ManagerReport.Member>();
      var linked = new TreeMap<String, Long>();
      for (var other : ids) {
        boolean isCut = cuts.contains(id + other) || cuts.contains(other + id);
        members.add(
            new ManagerReport.Member(
                other,
                !isCut,
                Optional.empty(),
                Optional.of(isCut ? silentSeconds * 1000 : 0),
                false));
        linked.put(other, isCut ? 0 : runningSeconds * 1000);
      }
      reports.add(
          new ManagerReport(
              id,
              id.equals("a") ? "leader" : "follower",
              "led",
              1,
              Optional.of("a"),
              1,
              1,
              T,
              T,
              T,
              members,
              Optional.empty(),
              List.of(),
              new HeardNodes(linked, new TreeMap<>())));
    }

    var links = BrokenLinks.of(draft.state(), reports);

    assertThat(links.problems(true)).hasSize(count).allMatch(it -> it.fix().contains(fix));
    assertThat(links.tolerance(ids, ids.size() / 2 + 1)).isEqualTo(tolerance);
  }
}
