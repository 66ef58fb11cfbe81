package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.MemberStanding.Lapse;
import skep.bootstrap.host.HostFacts.SkepFacts;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.plan.BootstrapPlan.Release;
import skep.bootstrap.plan.HostReport.ListedNode;
import skep.model.SkepVersion;

/// A host is `NAME:VERSION:TRAIT...`, and the names of managers begin with `m`.
///
/// - `new`: is in no swarm. `unlisted`: is not in the inventory. `unchosen`: is only inspected.
/// - `off`: its daemon does not run. `away`: SSH does not reach it. `down`: its node is not ready.
/// - `behind`: has to rejoin. `was0.9.0`: its node has stored that version.
class VersionChecksTest {
  private static final Release.JavaRuntime JAVA =
      new Release.JavaRuntime("java-25", "amd64", "glibc", 1);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          m1:0.12.0 m2:0.12.0 w3:0.11.0     | X skep 0.11.0 is older than skep 0.12.0 on m1, m2, and skep never installs an older version; run this command with skep 0.12.0 or newer, and without the --jar of an older one
          m1:0.11.1                         | X skep 0.11.0 is older than skep 0.11.1 on m1
          m1:0.12.0:off                     | X skep 0.11.0 is older than skep 0.12.0 on m1
          m1:0.11.0 w2:0.12.0:unlisted      | X skep 0.11.0 is older than skep 0.12.0 on w2
          m1:0.11.0 w2:0.12.0:new           | X skep 0.11.0 is older than skep 0.12.0 on w2
          m1:0.12.0:unchosen w2::new        | X skep 0.11.0 is older than skep 0.12.0 on m1
          m1:unknown:off                    | X has a skep that does not tell its version, and may be newer
          m1:0.10.0 m2:0.9.0 m3:0.8.0       | X skep 0.11.0 shares a swarm only with 0.10.0 or newer, but the manager m2 runs 0.9.0, the manager m3 runs 0.8.0; first upgrade the swarm with `skep bootstrap apply` of skep 0.10.0
          m1:0.10.0 m2:0.9.0:unlisted       | but the manager m2 runs 0.9.0; first upgrade the swarm
          m1:0.9.0 w2:0.9.0:unlisted        | but the manager m1 runs 0.9.0; first upgrade the swarm
          m1:0.9.0:off w2:0.9.0:off         | but the manager m1 runs 0.9.0; first upgrade the swarm
          m1:0.1.0-SNAPSHOT:was0.3.0 w2:0.10.0 | but the manager m1 runs 0.3.0;
          m1:0.1.0-SNAPSHOT:off w2:0.10.0   | but the manager m1 runs 0.4.0 or older;
          m1:0.9.0:unchosen w2::new         | but the manager m1 runs 0.9.0; first upgrade that host alone
          m1:0.9.0:unlisted w2:0.9.0        | X the worker w2 runs skep 0.9.0, and no manager tells
          m1:0.10.0 w2:0.9.0:away           | X the worker w2 runs skep 0.9.0, which managers of 0.11.0 refuse, and this run does not upgrade it; upgrade it with
          m1:0.10.0 w2:0.9.0:away:down      | i the worker w2 runs skep 0.9.0
          m1:0.11.0 w2:0.9.0:away:down      | i the worker w2 runs skep 0.9.0
          m1:0.10.0:unchosen w2:0.9.0:unchosen w3::new      | i the worker w2 runs skep 0.9.0
          m1:0.10.0:unchosen w2:0.9.0:unchosen m3::new      | X the worker w2 runs skep 0.9.0
          m1:0.11.0:unchosen w2:0.9.0:unchosen:down w3::new | X the worker w2 runs skep 0.9.0
          """)
  void preflight_names_the_versions_and_the_next_step(String hosts, String expected)
      throws InventoryException {
    assertThat(Swarm.of(hosts).faults("0.11.0+aaaa")).singleElement().asString().contains(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0.10.0            | skep 0.10.0 is older than skep 0.11.0 on m1
          0.1.0-SNAPSHOT    | the jar to install does not tell its release
          development build | the jar to install does not tell its release
          """)
  void another_jar_is_judged_by_its_own_version(String jar, String expected)
      throws InventoryException {
    assertThat(Swarm.of("m1:0.11.0").faults(jar)).singleElement().asString().contains(expected);
  }

  /// `restart` does not wait for the swarm's health, as `roll` does.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          m1:0.11.0+bbbb                               | roll m1
          m1:0.1.0-SNAPSHOT                            | roll m1
          m1:0.9.0:off                                 | start m1
          m1:0.9.0 w2::new                             | start w2, roll m1, join w2
          m1:0.11.0:was0.9.0 w2:0.10.0:was0.9.0        | roll w2, roll m1
          m1:0.10.0:was0.12.0 m2:0.10.0                | roll m1, roll m2
          m1:0.10.0 w2:0.9.0                           | roll w2, roll m1
          m1:0.10.0 w2:0.9.0:down                      | roll w2, roll m1
          m1:0.11.0 w2:0.10.0:down                     | roll w2, roll m1
          m1:0.11.0 w2:0.10.0 w3:0.9.0:down w4:0.8.0   | restart w3, restart w4, roll w2, roll m1
          m1:0.11.0 m2:0.10.0 w3:0.9.0 w4:0.9.0:down   | restart w4, roll w3, roll m1, roll m2
          m1:0.11.0 w2:0.9.0:off:down                  | start w2, roll m1
          m1:0.11.0 w2:0.9.0:behind:down               | restart w2, rejoin w2, roll m1
          """)
  void refused_workers_are_upgraded_before_any_step_waits_for_them(String hosts, String steps)
      throws InventoryException {
    var swarm = Swarm.of(hosts);

    assertThat(swarm.faults("0.11.0+aaaa")).isEmpty();
    assertThat(String.join(", ", swarm.steps())).isEqualTo(steps);
  }

  private record Swarm(Inventory inventory, List<HostReport> reports, Set<String> chosen) {
    static Swarm of(String text) throws InventoryException {
      var reports = new ArrayList<HostReport>();
      var nodes = new ArrayList<ListedNode>();
      var chosen = new HashSet<String>();
      for (var word : text.split(" +", -1)) {
        var parts = List.of(word.split(":", -1));
        var name = parts.getFirst();
        var stored = parts.stream().filter(it -> it.startsWith("was")).findAny();
        if (!parts.contains("new")) {
          SkepVersion.parse(stored.map(it -> it.substring(3)).orElse(parts.get(1)))
              .map(it ->
                  new ListedNode(name, name, name.startsWith("m"), !parts.contains("down"), it))
              .ifPresent(nodes::add);
        }
        if (!parts.contains("unlisted")) {
          reports.add(report(name, parts.get(1), parts));
        }
        if (!parts.contains("unlisted") && !parts.contains("unchosen")) {
          chosen.add(name);
        }
      }
      reports.replaceAll(it -> it.name().startsWith("m") ? it.withNodes(nodes) : it);
      var entries = reports.stream().map(HostReport::entry).toList();
      return new Swarm(
          HostWords.inventory("skep", List.of("h1")).withHosts(entries), reports, chosen);
    }

    private static HostReport report(String name, String version, List<String> traits) {
      var role = name.startsWith("m") ? Role.MANAGER : Role.WORKER;
      var entry =
          new HostEntry(
              name, name, role, HostEntry.Login.BY_CONFIGURATION, "", "", new TreeMap<>());
      if (traits.contains("away")) {
        return HostReport.unseen(
            entry, new HostException(HostException.Reason.UNREACHABLE, "no route", ""));
      }
      var files = new TreeMap<String, String>();
      if (!version.isEmpty()) {
        files.put("program", version);
      }
      files.put("member", traits.contains("new") ? "" : "yes");
      var facts = Facts.of(name, Facts.DOCKER, new SkepFacts(files, false, Optional.empty()));
      if (!traits.contains("new") && !traits.contains("off")) {
        var member = Facts.membership(name, role == Role.MANAGER, version);
        facts =
            facts.withMembership(
                traits.contains("behind") ? member.leftBehind(Lapse.EARLIER_EPOCH) : member);
      }
      return Reports.of(entry, Optional.of(facts));
    }

    private static Release release(String version) {
      return Facts.release(version, "a".repeat(64), 1, JAVA);
    }

    List<String> faults(String version) {
      return Preflight.faults(inventory, reports, List.of(), release(version), true, chosen)
          .stream()
          .filter(it -> it.grade() != Preflight.HostProblem.Grade.AWAY)
          .map(it -> (it.isBlocking() ? "X " : "i ") + it.text() + "; " + it.fix())
          .toList();
    }

    List<String> steps() {
      return BootstrapPlan.of(inventory, reports, release("0.11.0")).steps().stream()
          .filter(step -> step.id().matches(".*\\.(roll|start|join|rejoin)"))
          .map(step ->
              (step.id().equals("version.roll") && step.work() instanceof Work.Shell
                      ? "restart"
                      : step.id().replaceFirst(".*\\.", ""))
                  + " "
                  + step.host())
          .toList();
    }
  }
}
