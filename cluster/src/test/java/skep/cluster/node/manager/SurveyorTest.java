package skep.cluster.node.manager;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.api.SampleSwarm;
import skep.core.SampleGroup;
import skep.core.requests.ControlException;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.model.Epoch;

class SurveyorTest {
  /// The first manager asks the others.
  @ParameterizedTest
  @CsvSource({
    "alone silent silent,               true,  true",
    "alone led silent,                  false, false",
    "alone alone silent,                false, false",
    "alone led silent silent silent,    false, false",
    "alone longer silent silent silent, false, true",
    "led,                               false, true"
  })
  void both_commands_refuse_while_a_majority_works(
      String managers, boolean recovers, boolean forces) {
    assertThat(surveyor(managers).permitRecovery(false).isCompletedExceptionally())
        .isNotEqualTo(recovers);
    assertThat(surveyor(managers).permitForcedCluster().isCompletedExceptionally())
        .isNotEqualTo(forces);
  }

  private static Surveyor surveyor(String managers) {
    var draft = new Draft(ClusterState.EMPTY);
    var members = new ArrayList<GroupView.Member>();
    var reports = new ArrayDeque<CompletableFuture<PeerReport>>();
    for (var word : managers.split(" ")) {
      var id = "m" + members.size();
      boolean isLed = word.equals("led");
      draft.put(SampleSwarm.node(id, id, "manager", true));
      members.add(SampleGroup.member(id, true, false));
      var report =
          new PeerReport(
              id,
              id,
              Epoch.FIRST,
              "follower",
              1,
              1,
              word.equals("longer") ? 9 : 5,
              isLed ? id : "",
              isLed);
      reports.add(
          word.equals("silent")
              ? CompletableFuture.failedFuture(ControlException.noLeader())
              : completedFuture(report));
    }
    var group = SampleGroup.group("m0", RaftRole.FOLLOWER, 1, Optional.empty(), 5, members);
    return new Surveyor(group, draft.state(), Epoch.FIRST, reports::remove, _ -> reports.remove());
  }
}
