package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.host.PortScripts.Reach;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.BootstrapPlan.Release.JavaRuntime;
import skep.bootstrap.plan.HostReport.SwarmEncryption;
import skep.bootstrap.plan.Preflight.PortTry;

/// A host is `new` or a `member`, followed by its facts. The run leaves out a host marked `other`.
final class EncryptionPlanTest {
  private static final BootstrapPlan.Release RELEASE =
      Facts.release("0.11.0", "a".repeat(64), 1, new JavaRuntime("own", "amd64", "glibc", 1));

  /// @param swarm `old` as 0.10.0 has stored it, `on`, `off` or `ports`
  private static EncryptionPlan encryption(String hosts, String swarm, String flag) {
    var stored =
        new SwarmEncryption(swarm.matches("old|on"), swarm.equals("ports"), swarm.equals("on"));
    var reports = new ArrayList<HostReport>();
    var chosen = new TreeSet<String>();
    for (var words : hosts.split(";", -1)) {
      var name = "h" + (reports.size() + 1);
      var address = Facts.address(name);
      var facts = Reports.facts(words + " hostname=" + name);
      reports.add(
          words.contains("member")
              ? Reports.of(name, address, Reports.member(facts, address))
                  .withEncryption(Optional.of(stored))
              : Reports.of(name, address, facts));
      if (!words.contains("other")) {
        chosen.add(name);
      }
    }
    return new EncryptionPlan(
        reports, chosen, flag.equals("-") ? Optional.empty() : Optional.of(Boolean.valueOf(flag)));
  }

  private static BootstrapPlan plan(EncryptionPlan encryption) throws InventoryException {
    var inventory =
        HostWords.inventory("skep", encryption.hosts().stream().map(HostReport::name).toList());
    return encryption.addedTo(
        BootstrapPlan.of(inventory, encryption.hosts(), RELEASE).only(encryption.chosen()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          new missing=wg                                        | -     | -     | ''
          member missing=wg                                     | old   | -     | ''
          new missing=wg; new                                   | -     | -     | h1 install wireguard-tools
          new; new missing=wg missing=wireguard-go              | -     | -     | h2 install wireguard-tools and wireguard-go
          new missing=wg; new missing=wg                        | -     | false | h1 create the swarm, without encryption
          member other missing=wg; new                          | on    | -     | h1 install wireguard-tools (optional)
          member other missing=wg; member other; new            | old   | -     | ''
          member missing=wg; member                             | old   | -     | h1 install wireguard-tools (optional)
          member missing=wg; member                             | old   | false | h1 turn off encryption between the nodes
          member; new missing=wg                                | off   | -     | ''
          member; new missing=wg                                | off   | false | ''
          member; new missing=wg                                | ports | -     | h2 install wireguard-tools
          member; member                                        | on    | true  | ''
          member; new missing=wg                                | off   | true  | h1 turn on encryption between the nodes; h2 install wireguard-tools
          """)
  void the_steps_follow_the_hosts_the_swarm_and_the_flag(
      String hosts, String swarm, String flag, String steps) throws InventoryException {
    assertThat(
            plan(encryption(hosts, swarm, flag)).steps().stream()
                .filter(step -> step.title().matches(".*(wireguard|encryption).*"))
                .map(step ->
                    step.host()
                        + " "
                        + step.title()
                        + (step.costOfSkipping().isPresent() ? " (optional)" : ""))
                .collect(Collectors.joining("; ")))
        .isEqualTo(steps);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          member; new missing=wg packages=              | -     | PROBLEM.*install wireguard-tools on h2, or use --encrypt=false.*
          member; new missing=wg packages=              | false | ''
          member; member missing=wireguard-go packages= | -     | NOTE.*install wireguard-go on h2.*
          member; new missing=wireguard-go              | -     | NOTE.*much slower.*
          new missing=wg packages=                      | -     | ''
          """)
  void only_a_new_host_is_refused(String hosts, String flag, String problem) {
    assertThat(
            encryption(hosts, "old", flag).problems().stream()
                .map(one -> one.grade() + " " + one.text() + " " + one.fix())
                .collect(Collectors.joining("\n")))
        .matches(problem);
  }

  @Test
  void a_failed_installation_names_the_package_its_source_and_the_flag() throws InventoryException {
    var step =
        plan(encryption("member; new missing=wg os=rocky8 packages=dnf", "on", "-"))
            .steps()
            .getFirst();

    assertThat(((Work.Shell) step.work()).action())
        .contains("dnf -y install wireguard-tools", "EPEL", "--encrypt=false");
  }

  @Test
  void the_flag_is_stored_before_any_node_is_upgraded() throws InventoryException {
    assertThat(plan(encryption("member; member", "old", "false")).steps())
        .extracting(BootstrapStep::id)
        .startsWith("swarm.encrypt")
        .contains("version.roll");
  }

  @ParameterizedTest
  @CsvSource({
    "member; member, old, -, true",
    "member; member, off, true, true",
    "member; member, old, false, false",
    "member; member, off, -, false",
    "member; member, on, -, false",
    "member, old, -, false",
    "new; new, -, -, false"
  })
  void a_switch_is_announced_with_its_cost(
      String hosts, String swarm, String flag, boolean isAnnounced) throws InventoryException {
    var encryption = encryption(hosts, swarm, flag);

    var text = encryption.announcement(plan(encryption)).orElse("");

    assertThat(text.matches("(?s).*51871/udp.*pause.*CPU.*--encrypt=false.*"))
        .isEqualTo(isAnnounced);
  }

  @Test
  void the_tunnels_port_counts_only_with_encryption() {
    var tries =
        List.of(
            new PortTry(
                "h1",
                "h2",
                PortTry.Purpose.TUNNEL,
                -PortTry.TUNNEL_PORT,
                true,
                Reach.SILENT,
                Optional.empty()));

    assertThat(encryption("new; new", "-", "-").relevant(tries)).isEqualTo(tries);
    assertThat(encryption("new; new", "-", "false").relevant(tries)).isEmpty();
  }
}
