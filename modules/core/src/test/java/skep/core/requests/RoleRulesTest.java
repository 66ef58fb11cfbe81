package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.SampleGroup;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription;

/// Who may be demoted and removed. Managers are written `NAME[!][?][-][~]`: `!` does not answer,
/// `?` has no vote (learns), `-` is not a member of the group, `~` is to be a worker; upper case:
/// its node is down.
class RoleRulesTest {
  private static final String QUORUM =
      "can't remove member from the raft: this would result in a loss of quorum";
  private static final String LAST = "attempting to demote the last manager of the swarm";

  private final Draft draft = new Draft(ClusterState.EMPTY);
  private final List<GroupView.Member> members = new ArrayList<>();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a b c        | b | ok        |",
        "a b          | b | ok        |",
        "a b          | a | ok        |",
        "a            | a | last      | managers 1 -> 0, can lose 0 -> 0",
        // Another manager that never got a vote does not count.
        "a b?         | a | last      | managers 1 -> 0, can lose 0 -> 0",
        "a B-         | a | last      | managers 1 -> 0, can lose 0 -> 0",
        "a b c!       | b | quorum    | managers 3 -> 2, can lose 0 -> 0 (1 of 2 answer, 2 needed)",
        "a b c!       | c | ok        |",
        "a b!         | b | ok        |",
        // What is on its way out counts as gone, or b would have to wait for c.
        "a b c!~      | b | ok        |",
        "a b c d! e!  | b | quorum    | managers 5 -> 4, can lose 0 -> 0 (2 of 4 answer, 3 needed)",
        "a b c d      | d | ok        |",
        // Half-failed joins: never members, or learners for ever.
        "a B-         | B | ok        |",
        "a B?!        | B | ok        |",
        // Promoted a moment ago: not yet a member.
        "a b-         | b | ok        |",
      })
  void a_manager_is_demoted_unless_the_swarm_could_not_continue(
      String managers, String who, String outcome, String hint) {
    given(managers);

    var refusal = refusal(() -> rules().mayDemote(node(who)));

    var text =
        switch (outcome) {
          case "last" -> "rpc error: code = FailedPrecondition desc = " + LAST;
          case "quorum" -> "rpc error: code = FailedPrecondition desc = " + QUORUM;
          default -> "";
        };
    assertThat(refusal.map(Throwable::getMessage).orElse("")).isEqualTo(text);
    assertThat(refusal.flatMap(ControlException::hint).orElse(null)).isEqualTo(hint);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a b  | b | node b is a cluster manager and is a member of the raft cluster. It must be"
            + " demoted to worker before removal",
        "a b? | b | node b is a cluster manager and is a member of the raft cluster. It must be"
            + " demoted to worker before removal",
        "a b~ | b | node b is a cluster manager and is a member of the raft cluster. It must be"
            + " demoted to worker before removal",
        "a B- | B | node B is a manager but cannot access node information from the raft"
            + " memberlist",
        "a b-~ | b |",
      })
  void a_manager_is_not_removed_before_it_was_demoted(String managers, String who, String text) {
    given(managers);

    var refusal = refusal(() -> rules().mayRemove(node(who)));

    assertThat(refusal.map(Throwable::getMessage).orElse(null))
        .isEqualTo(text == null ? null : "rpc error: code = FailedPrecondition desc = " + text);
    assertThat(refusal.flatMap(ControlException::hint).orElse("skep node demote host-" + who))
        .isEqualTo("skep node demote host-" + who);
  }

  @Test
  void a_worker_that_was_promoted_is_given_one_raft_id_however_often_it_asks() {
    draft.put(
        StoredObjects.node("w", NodeRole.MANAGER)
            .withDescription(NodeDescription.ofLevel(Feature.LEVEL)));

    assertThat(rules().appoint("w", manager("first"), StoredObjects.T)).isEqualTo("first");
    assertThat(rules().appoint("w", manager("second"), StoredObjects.T)).isEqualTo("first");
    assertThat(node("w").managerStatus().map(ManagerStatus::raftId)).contains("first");
  }

  @Test
  void a_worker_is_given_none() {
    draft.put(StoredObjects.node("w", NodeRole.WORKER));

    assertThat(rules().appoint("w", manager("first"), StoredObjects.T)).isEmpty();
    assertThat(node("w").managerStatus()).isEmpty();
  }

  @Test
  void a_raft_id_is_forgotten_only_after_it_was_dismissed() {
    given("a b~");

    rules().forget("b", "raft-b", StoredObjects.T);
    assertThat(node("b").managerStatus()).isPresent();
    rules().dismiss("b", "raft-of-before", StoredObjects.T);
    assertThat(node("b").managerStatus().map(ManagerStatus::leaving)).contains(false);

    rules().dismiss("b", "raft-b", StoredObjects.T);
    rules().forget("b", "raft-b", StoredObjects.T);
    assertThat(node("b").managerStatus()).isEmpty();
  }

  @Test
  void a_manager_that_is_wanted_again_is_not_dismissed() {
    given("a b");

    rules().dismiss("b", "raft-b", StoredObjects.T);

    assertThat(node("b").isWantedManager()).isTrue();
  }

  private void given(String managers) {
    for (var text : managers.trim().split(" +")) {
      var id = text.replaceAll("[^a-zA-Z]", "");
      var role = text.contains("~") ? NodeRole.WORKER : NodeRole.MANAGER;
      var state = Character.isUpperCase(id.charAt(0)) ? NodeState.DOWN : NodeState.READY;
      draft.put(
          StoredObjects.node(id, role)
              .withStatus(new NodeStatus(state, "", "10.0.0.1"))
              .withManagerStatus(Optional.of(manager("raft-" + id))));
      if (!text.contains("-")) {
        members.add(SampleGroup.member("raft-" + id, !text.contains("?"), !text.contains("!")));
      }
    }
  }

  private static ManagerStatus manager(String raftId) {
    return ManagerStatus.of("10.0.0.1:2377", raftId, "10.0.0.1:7800");
  }

  private RoleRules rules() {
    return new RoleRules(
        draft,
        SampleGroup.group(
            "raft-a", RaftRole.LEADER, 1, Optional.of("raft-a"), 1, List.copyOf(members)));
  }

  private Node node(String id) {
    return draft.state().node(id).orElseThrow();
  }

  private static Optional<ControlException> refusal(Runnable asked) {
    try {
      asked.run();
      return Optional.empty();
    } catch (ControlException e) {
      return Optional.of(e);
    }
  }
}
