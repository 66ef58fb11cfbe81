package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.LeftBehind;
import skep.common.UserError;

/// A host is a letter and its epoch: `M` is a manager with a quorum, `m` one without, and `w` a
/// worker. `2a` and `2b` are two recoveries.
final class SideChoiceTest {
  @ParameterizedTest
  @CsvSource({
    "M2a M2b m1,  '', --keep h1.*--keep h2",
    "M2a m2b,     '', --keep h1.*--keep h2",
    "M2a M2b w2b, h3, --keep h1.*--keep h2",
    "M2a M2b,     h9, --keep h1.*--keep h2",
    "M2a w2b,     '', --keep h1.*first start",
    "M2a M1 M1,   '', --keep h1.*leave --force` on h1",
    "M3a M2b,     h2, --keep h1.*leave --force` on h1"
  })
  void a_split_swarm_needs_a_valid_choice(String words, String keep, String hint) {
    assertThatThrownBy(() -> marked(words, keep))
        .isInstanceOfSatisfying(
            UserError.class, error -> assertThat(error.hint()).containsPattern(hint));
  }

  @ParameterizedTest
  @CsvSource({
    "M1 M1 w0,           '', ''",
    "M2a m1 w1,          '', h2 h3",
    "M2a M2b m1 w2a w2b, h2, h1 h3 h4",
    "M2a M1 M1,          h1, h2 h3",
    "M2a w2a,            h1, ''"
  })
  void all_other_sides_rejoin(String words, String keep, String rejoining) throws HostException {
    var names =
        marked(words, keep).stream()
            .filter(host -> host.member().orElseThrow().standing().lapse().isPresent())
            .map(HostReport::name)
            .toList();

    assertThat(String.join(" ", names)).isEqualTo(rejoining);
  }

  @Test
  void a_side_whose_node_was_removed_is_not_left_running_in_silence() throws HostException {
    var hosts = marked("M2a M2b", "h1");

    SideChoice.requireNodes(hosts, _ -> true);
    assertThatThrownBy(() -> SideChoice.requireNodes(hosts, "h1"::equals))
        .hasMessageContaining("no node for h2");
  }

  @ParameterizedTest
  @CsvSource({"M2a M2b w2b, h1", "M2a m1 w1, ''"})
  void preflight_calls_no_manager_a_worker(String words, String keep) throws HostException {
    var rows = PreflightText.table(marked(words, keep), List.of(), 0).lines().toList();

    assertThat(rows.get(1)).contains("manager").doesNotContain("old");
    assertThat(rows.get(2)).contains("old manager");
    assertThat(rows.get(3)).contains("worker");
  }

  @Test
  void only_a_choice_between_sides_warns_of_what_is_given_up() throws HostException {
    assertThat(SideChoice.warning(marked("M2a M2b w2b w2a", "h1")).orElseThrow())
        .contains("the side of h2, h3 is given up");
    assertThat(SideChoice.warning(marked("M2a m1 w1", ""))).isEmpty();
  }

  private static List<HostReport> marked(String words, String keep) throws HostException {
    var hosts = new ArrayList<HostReport>();
    for (var word : words.split(" ", -1)) {
      var name = "h" + (hosts.size() + 1);
      boolean isManager = !word.startsWith("w");
      var standing =
          new MemberStanding(
              word.charAt(1) - '0',
              word.substring(2),
              isManager,
              word.startsWith("M"),
              Optional.empty());
      hosts.add(
          LocalHosts.report(
              name,
              new SwarmMembership(
                  "active",
                  name,
                  "swarm",
                  isManager,
                  "1",
                  "",
                  new TreeMap<>(),
                  "",
                  PoolSettings.DEFAULT,
                  standing)));
    }
    return LeftBehind.marked(hosts, SideChoice.kept(hosts, keep));
  }
}
