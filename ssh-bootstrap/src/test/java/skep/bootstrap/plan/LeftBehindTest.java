package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.PoolSettings;

final class LeftBehindTest {
  private static final BootstrapPlan.Release RELEASE =
      Facts.release(
          "1",
          "a".repeat(64),
          1,
          new BootstrapPlan.Release.JavaRuntime("java-25", "amd64", "glibc", 1));

  /// A host is a letter and its epoch: `M` is a manager, `m` has a manager's log and is listed as a
  /// worker, `w` is a worker, and `o` is a manager of another swarm. `x` marks an expired
  /// certificate. Epoch 0 is a version that does not tell.
  @ParameterizedTest
  @CsvSource({
    "M2 m1 m1,       h2 h3,    h2 h3",
    "M2 m1,          h2,       ''",
    "M2 m1 w1,       h2 h3,    ''",
    "M2 m1 m1 m1,    h2 h3 h4, h2 h3",
    "M2 M2 m1,       h3,       h3",
    "M2 M2 M2 m1 m1, h4 h5,    ''",
    "M1 w1x,         h2,       ''",
    "M1 M1 M1,       '',       ''",
    "M2 w2 w0,       '',       ''",
    "M1x w1x,        '',       ''",
    "o2 m1,          '',       ''",
  })
  void nodes_rejoin_and_former_managers_fill_an_odd_number(
      String hosts, String rejoining, String promoted) throws Exception {
    var words = hosts.split(" ");
    var reports = new ArrayList<HostReport>();
    for (var word : words) {
      reports.add(report("h" + (reports.size() + 1), word));
    }
    var marked = LeftBehind.marked(reports, Optional.empty());
    var listed =
        HostWords.inventory("skep", List.of("h1"))
            .withHosts(marked.stream().map(HostReport::entry).toList());
    var all = marked.stream().map(HostReport::name).collect(Collectors.toSet());

    var inventory = LeftBehind.withFormerManagers(listed, marked, all);

    var steps =
        BootstrapPlan.of(inventory, marked, RELEASE).steps().stream()
            .filter(step -> step.id().equals(BootstrapPlan.REJOIN));
    assertThat(steps.map(BootstrapPlan.BootstrapStep::host).collect(Collectors.joining(" ")))
        .isEqualTo(rejoining);
    assertThat(
            inventory.managers().stream()
                .filter(host -> !listed.managers().contains(host))
                .map(HostEntry::name)
                .collect(Collectors.joining(" ")))
        .isEqualTo(promoted);
  }

  private static HostReport report(String name, String word) {
    char kind = word.charAt(0);
    var standing =
        new MemberStanding(
            word.charAt(1) - '0', word.substring(1, 2), kind != 'w', kind == 'M', Optional.empty());
    var member =
        new SwarmMembership(
            "active",
            name,
            kind == 'o' ? "other" : "own",
            kind != 'w',
            "1",
            "",
            new TreeMap<>(),
            "",
            PoolSettings.DEFAULT,
            standing);
    var entry =
        new HostEntry(
            name,
            name,
            kind == 'M' || kind == 'o' ? Role.MANAGER : Role.WORKER,
            HostEntry.Login.BY_CONFIGURATION,
            "",
            "",
            new TreeMap<>());
    var facts =
        Facts.of(name, Facts.DOCKER, Facts.NO_SKEP)
            .withMembership(
                word.endsWith("x") ? member.leftBehind(MemberStanding.Lapse.EXPIRED) : member);
    return Reports.of(entry, Optional.of(facts));
  }
}
