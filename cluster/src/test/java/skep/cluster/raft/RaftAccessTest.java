package skep.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.api.SampleSwarm;
import skep.core.dispatch.HostRule.PeerHost;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;

class RaftAccessTest {
  private static final Instant WRITTEN = SampleSwarm.T;
  private static final ClusterState STATE =
      state(
          manager("a", "ra"),
          manager("legacy", ""),
          worker("demoted", WRITTEN),
          leaving("leaving", "rl"),
          SampleSwarm.node("promoted", "promoted", "manager", false).withUpdatedAt(WRITTEN));

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case | node | certificate's age at the record, s | leader | leaderless, s | members | refused
          demoted                                  | demoted  | 60  | ra  | 0 | ra     | true
          demoted within a second of its promotion | demoted  | 0   | ra  | 0 | ra     | true
          demoted, during an election              | demoted  | 60  |     | 4 | ra     | true
          promoted again                           | demoted  | -1  | ra  | 0 | ra     | false
          promoted again, wrong clock, no leader   | demoted  | 60  |     | 5 | ra     | false
          promoted again, wrong clock, leads       | demoted  | 60  | new | 0 | ra     | false
          promoted again, wrong clock, in the log  | demoted  | 60  | ra  | 0 | ra new | false
          not known yet                            | new      | 60  | ra  | 0 | ra     | false
          still in the group                       | leaving  | 60  | ra  | 0 | ra     | false
          promoted, without a raft id yet          | promoted | 60  | ra  | 0 | ra     | false
          a manager                                | a        | 60  | ra  | 0 | ra     | false
          """)
  void a_node_is_refused_only_when_it_is_known_to_be_demoted(
      String description,
      String node,
      int age,
      String leader,
      int leaderless,
      String members,
      boolean isRefused) {
    var group = group(Optional.ofNullable(leader), leaderless, members.split(" "));
    var access = new RaftAccess(() -> STATE, () -> Optional.of(group));

    assertThat(access.isDemoted(node, WRITTEN.minusSeconds(age)))
        .as(description)
        .isEqualTo(isRefused);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case | state | address | leaderless, s | it answers | accepted
          its own address                  | READY   | 10.0.0.1 | 0 | true  | true
          another, while it answers        | READY   | 10.0.0.2 | 0 | true  | false
          another, while it restarts       | READY   | 10.0.0.2 | 0 | false | false
          another, during an election      | UNKNOWN | 10.0.0.2 | 4 | false | false
          another, once it is down         | DOWN    | 10.0.0.2 | 0 | false | true
          down, but its manager answers    | DOWN    | 10.0.0.2 | 0 | true  | false
          another, and no leader for long  | READY   | 10.0.0.2 | 5 | false | true
          no leader for long, and answers  | READY   | 10.0.0.2 | 5 | true  | false
          """)
  void a_manager_is_accepted_at_another_address_only_when_it_is_gone(
      String description,
      NodeState state,
      String address,
      int leaderless,
      boolean answers,
      boolean isAccepted) {
    var node = manager("a", "ra").withStatus(new NodeStatus(state, "", "10.0.0.1"));
    var leader = Optional.of("rb").filter(_ -> leaderless == 0);
    // The first member is the one that decides, and always answers.
    var group = group(leader, leaderless, answers ? "ra" : "rb");
    var access = new RaftAccess(() -> state(node), () -> Optional.of(group));

    assertThat(access.isOwnHost("a", PeerHost.of(address, false)))
        .as(description)
        .isEqualTo(isAccepted);
  }

  @Test
  void a_recorded_copy_is_refused_even_if_its_vote_is_needed() {
    var status = new NodeStatus(NodeState.DOWN, "", "10.0.0.1").withCopies(List.of("10.0.0.2"));
    var state = state(manager("a", "ra").withStatus(status));
    var access = new RaftAccess(() -> state, () -> Optional.of(group(Optional.empty(), 60, "rb")));

    assertThat(access.isOwnHost("a", PeerHost.of("10.0.0.2", false))).isFalse();
    assertThat(access.isCopy("a", PeerHost.of("10.0.0.2", false))).isTrue();
    assertThat(access.isCopy("a", PeerHost.of("10.0.0.1", false))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "rb ra, 192.168.0.1/24, true",
    "rb ra, 10.0.0.1/24, false",
    "ra rb, 192.168.0.1/24, false",
    "rb ra rc, 192.168.0.1/24, false"
  })
  void only_the_other_of_two_managers_may_change_its_nat_without_a_wait(
      String members, String ownAddress, boolean isAccepted) {
    var node = manager("a", "ra").withStatus(new NodeStatus(NodeState.READY, "", "10.0.0.1"));
    var state = state(node.withDescription(node.description().withAddresses(List.of(ownAddress))));
    var group = group(Optional.of("rb"), 0, members.split(" "));
    var access = new RaftAccess(() -> state, () -> Optional.of(group));

    assertThat(access.isOwnHost("a", PeerHost.of("10.0.0.2", false))).isEqualTo(isAccepted);
  }

  @Test
  void a_demoted_node_is_refused_while_the_group_starts() {
    assertThat(new RaftAccess(() -> STATE, Optional::empty).isDemoted("demoted", WRITTEN)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "ra, a, false",
    "ra, leaving, true",
    "ra, unknown, true",
    "rl, a, true",
    "legacy, legacy, false",
    "legacy, a, true",
    "next, a, false",
    "next, unknown, false"
  })
  void a_known_raft_id_is_only_for_its_node(String raftId, String node, boolean isForeign) {
    assertThat(new RaftAccess(() -> STATE, Optional::empty).belongsToAnother(raftId, node))
        .isEqualTo(isForeign);
  }

  static ClusterState state(Node... nodes) {
    var draft = new Draft(ClusterState.EMPTY);
    List.of(nodes).forEach(draft::put);
    return draft.state();
  }

  static Node worker(String id, Instant since) {
    return SampleSwarm.node(id, id, "worker", false).withUpdatedAt(since);
  }

  static Node manager(String id, String raftId) {
    return SampleSwarm.node(id, id, "manager", false)
        .withManagerStatus(Optional.of(ManagerStatus.of("", raftId, "")));
  }

  static Node leaving(String id, String raftId) {
    return worker(id, Instant.now())
        .withManagerStatus(Optional.of(ManagerStatus.of("", raftId, "").withLeaving(true)));
  }

  static GroupView group(Optional<String> leader, int leaderlessSeconds, String... members) {
    return new GroupView(
        members[0],
        RaftRole.FOLLOWER,
        1,
        leader,
        Duration.ofSeconds(leaderlessSeconds),
        1,
        1,
        Stream.of(members)
            .map(id ->
                new GroupView.Member(
                    id, true, true, Optional.empty(), Optional.empty(), Optional.empty(), false))
            .toList(),
        Optional.empty());
  }
}
