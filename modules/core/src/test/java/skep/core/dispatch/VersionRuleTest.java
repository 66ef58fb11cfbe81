package skep.core.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.model.SkepVersion.CURRENT;
import static skep.model.SkepVersion.OLDEST;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.store.StoredObjects;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;

class VersionRuleTest {

  @ParameterizedTest
  @CsvSource({"0, 0.1.0", "18, 0.3.0", "46, 0.7.0", "48, 0.9.0"})
  void each_refusal_of_a_node_names_both_versions_and_the_next_step(int level, String version) {
    var versions = List.of("skep " + version, "skep " + CURRENT, "needs " + OLDEST);

    assertThat(VersionRule.joinRefusal(level).orElseThrow())
        .contains(versions)
        .endsWith("and join again");
    assertThat(VersionRule.sessionRefusal(NodeDescription.ofLevel(level)).orElseThrow())
        .contains(versions)
        .contains("`skep bootstrap apply`");
    assertThat(VersionRule.leaderRefusal("10.0.0.1:2377", level).orElseThrow())
        .contains(versions)
        .contains("10.0.0.1:2377", "upgrade the managers to " + OLDEST);
  }

  @ParameterizedTest
  @ValueSource(ints = {Feature.OLDEST_LEVEL, Feature.LEVEL, Feature.LEVEL + 2})
  void the_previous_release_and_all_later_ones_are_accepted(int level) {
    assertThat(VersionRule.joinRefusal(level)).isEmpty();
    assertThat(VersionRule.sessionRefusal(NodeDescription.ofLevel(level))).isEmpty();
    assertThat(VersionRule.leaderRefusal("10.0.0.1:2377", level)).isEmpty();
    assertThat(VersionRule.olderManagers(List.of(node("m1:" + level)), "self")).isEmpty();
  }

  @Test
  void a_client_is_refused_only_if_it_names_an_older_version() {
    assertThat(VersionRule.clientRefusal("0.9.3+f0f34903").orElseThrow())
        .contains("is skep 0.9.3", "needs " + OLDEST, "install skep " + CURRENT);
    assertThat(List.of(OLDEST.toString(), CURRENT.toString(), "99.0.0", "", "latest"))
        .allMatch(header -> VersionRule.clientRefusal(header).isEmpty());
  }

  /// A node is `id:level`. Those whose id begins with `w` have no part in the managers' group.
  @ParameterizedTest
  @CsvSource({
    "m1, m1:0,              ''",
    "m1, m1:48 w1:48 w2:0,  ''",
    "m1, m1:48 m2:48 m3:0,  m2 m3",
    "m1, m1:48 m2:99 m3:48, m3",
    "m1, m2:48,             m2",
    "w1, w1:48 m2:48,       ''"
  })
  void only_the_other_members_of_its_own_group_stop_a_manager(
      String self, String nodes, String older) {
    var all = Stream.of(nodes.split(" ")).map(VersionRuleTest::node).toList();

    var ids = VersionRule.olderManagers(all, self).stream().map(Node::id).toList();

    assertThat(String.join(" ", ids)).isEqualTo(older);
  }

  @Test
  void a_refused_manager_claims_only_what_it_knows_of_the_others() {
    var down = node("m3:47");
    var older = List.of(node("m2:48"), down.withStatus(down.status().withState(NodeState.DOWN)));

    assertThat(VersionRule.startRefusal(older, /* isConfirmed= */ true))
        .contains("skep " + CURRENT, "host-m2 runs 0.9.0 and host-m3 last ran 0.8.0")
        .contains("Put the earlier skep back", "all managers to " + OLDEST, "skep node demote")
        .doesNotContain("recover");
    assertThat(VersionRule.startRefusal(older, /* isConfirmed= */ false))
        .contains(
            "host-m2 last ran 0.9.0", "no other manager reports an upgrade", "skep swarm recover");
    assertThat(VersionRule.groupRefusal(older, "n9"))
        .contains("skep " + CURRENT, "host-m2 runs 0.9.0", "skep node rm --force n9");
  }

  private static Node node(String text) {
    var parts = text.split(":", -1);
    var node = StoredObjects.node(parts[0], NodeRole.MANAGER);
    return node.withDescription(node.description().withLevel(Integer.parseInt(parts[1])))
        .withManagerStatus(
            text.startsWith("w")
                ? Optional.empty()
                : Optional.of(ManagerStatus.of("10.0.0.1:2377", parts[0], "10.0.0.1:7800")));
  }
}
