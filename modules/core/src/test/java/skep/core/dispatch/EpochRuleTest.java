package skep.core.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.dispatch.EpochRule.Reaction;
import skep.core.dispatch.EpochRule.Sighting;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// A manager of epoch 2/a meets another one. A member's recorded address is its name.
class EpochRuleTest {
  private static final List<String> MEMBERS = List.of("self", "present", "missing", "learner");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # leader | leaderless | node    | address   | epoch | reaction
          self     | 0          | missing | missing   | 3 | b | YIELD
          self     | 0          | missing | elsewhere | 3 | b | TWO_SWARMS
          self     | 0          | present | present   | 3 | b | TWO_SWARMS
          self     | 0          | learner | learner   | 3 | b | TWO_SWARMS
          self     | 0          | drill   | missing   | 3 | b | TWO_SWARMS
          self     | 0          | missing | missing   | 2 | b | TWO_SWARMS
          self     | 0          | missing | missing   | 2 | a | IGNORE
          self     | 0          | missing | missing   | 1 | b | IGNORE
          present  | 0          | missing | missing   | 3 | b | TELL_LEADER
          present  | 0          | drill   | missing   | 3 | b | TWO_SWARMS
          none     | 1          | missing | missing   | 3 | b | YIELD
          none     | 1          | drill   | missing   | 3 | b | TWO_SWARMS
          none     | 60         | drill   | missing   | 3 | b | YIELD
          none     | 60         | missing | missing   | 2 | b | TWO_SWARMS
          none     | 60         | removed | missing   | 3 | b | TWO_SWARMS
          """)
  void a_side_with_a_leader_yields_only_to_a_missing_voter_at_its_address(
      String leader,
      int seconds,
      String node,
      String address,
      int number,
      String id,
      Reaction expected) {
    var group =
        new GroupView(
            "self",
            leader.equals("self") ? RaftRole.LEADER : RaftRole.FOLLOWER,
            1,
            Optional.of(leader).filter(MEMBERS::contains),
            Duration.ofSeconds(seconds),
            0,
            0,
            MEMBERS.stream().map(EpochRuleTest::member).toList(),
            Optional.empty());
    var met = new Sighting(new Epoch(number, id), node, address);

    assertThat(EpochRule.reaction(new Epoch(2, "a"), group, state(), met)).isEqualTo(expected);
  }

  private static GroupView.Member member(String id) {
    var heard = Optional.of(id.equals("present") ? Duration.ZERO : Duration.ofHours(1));
    return new GroupView.Member(
        id, !id.equals("learner"), true, heard, heard, Optional.of(0L), false);
  }

  private static ClusterState state() {
    var draft = new Draft(ClusterState.EMPTY);
    draft.put(StoredObjects.rootKey().shuttingOut("removed", Optional.empty(), StoredObjects.T));
    for (var id : MEMBERS) {
      var status = Optional.of(ManagerStatus.of(id, id, id));
      draft.put(StoredObjects.node(id, NodeRole.MANAGER).withManagerStatus(status));
    }
    return draft.state();
  }
}
