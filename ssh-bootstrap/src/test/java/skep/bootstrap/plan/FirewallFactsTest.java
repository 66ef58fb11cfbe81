package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostException;

/// From a firewall's own output, through the host's script, to what preflight says.
class FirewallFactsTest {
  /// `iptables -S INPUT` on Oracle Cloud's Ubuntu images.
  private static final String ORACLE =
      """
      -P INPUT ACCEPT
      -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
      -A INPUT -p icmp -j ACCEPT
      -A INPUT -i lo -j ACCEPT
      -A INPUT -p tcp -m state --state NEW -m tcp --dport 22 -j ACCEPT
      -A INPUT -j REJECT --reject-with icmp-host-prohibited
      """;

  @TempDir Path root;

  /// Runs the script as a user with sudo, with files below `root` and stand-ins for the programs.
  private FirewallPlan plan(String inputChain, String otherFacts)
      throws IOException, InterruptedException, HostException {
    var rules = Files.writeString(root.resolve("input"), inputChain);
    var script =
        "ufw() { :; }; nft() { grep -q \"^$2 $3 $4$\" '%1$s'; }; iptables() { cat '%1$s'; }; as_root() { \"$@\"; }\n"
                .formatted(rules)
            + FactsScript.resource("firewall-facts.sh").replaceAll("/(etc|proc)/", root + "/");
    var output = Subprocess.of("/bin/sh", "-s").input(script).run().requireExit().stdout();
    var facts = FactsScript.read(output + otherFacts + "\nend=yes\n", Instant.EPOCH, Instant.EPOCH);
    return FirewallPlan.of(
        List.of(Reports.of("h1", "192.0.2.1", facts)), Set.of("h1"), Optional.of(true));
  }

  private static List<String> notes(FirewallPlan plan) {
    return plan.notes().stream().map(note -> note.text() + " | " + note.fix()).toList();
  }

  @Test
  void a_rejecting_input_chain_is_named_with_the_rules_that_open_it() throws Exception {
    var plan = plan(ORACLE, "");

    assertThat(notes(plan))
        .singleElement(STRING)
        .contains(
            "-A INPUT -j REJECT --reject-with icmp-host-prohibited",
            "--open-firewall does not change",
            "sudo iptables -I INPUT -p tcp -m multiport --dports 80,443 -j ACCEPT");
    assertThat(FirewallPlan.fix(plan.hosts(), "h1", "10.0.0.2"))
        .contains("sudo iptables -I INPUT -s 10.0.0.2 -j ACCEPT");
  }

  @ParameterizedTest
  @CsvSource({
    "-P INPUT ACCEPT, 0",
    "-P INPUT DROP, 1",
    "-P INPUT ACCEPT;-A INPUT -j DROP, 1",
    "-P INPUT ACCEPT;-A INPUT -m comment --comment \"all others\" -j DROP, 1",
    "-P INPUT ACCEPT;-A INPUT -s 203.0.113.9/32 -j DROP, 0",
    "-P INPUT DROP;-A INPUT -j ACCEPT;-A INPUT -j DROP, 0"
  })
  void only_the_first_rule_for_all_packets_counts(String chain, int count) throws Exception {
    assertThat(notes(plan(chain.replace(';', '\n') + "\n", ""))).hasSize(count);
  }

  @ParameterizedTest
  @CsvSource({
    "table ip docker-bridges;-P FORWARD DROP, PROBLEM",
    "table ip docker-bridges;-P FORWARD DROP;-A ufw-before-forward -p icmp -j ACCEPT, PROBLEM",
    "table ip docker-bridges;-P FORWARD DROP;-A ufw-user-forward -i docker0 -j ACCEPT, NOTE",
    "table ip docker-bridges;-P FORWARD DROP;-A DOCKER-USER -i sk-+ -j ACCEPT, PROBLEM",
    "table ip docker-bridges;-P FORWARD ACCEPT, ''",
    "-P FORWARD DROP, ''"
  })
  void a_forward_policy_that_overrides_the_nftables_backend_is_named(String rules, String grade)
      throws Exception {
    Files.writeString(
        Files.createDirectory(root.resolve("ufw")).resolve("ufw.conf"), "ENABLED=yes");

    assertThat(
            plan(rules.replace(';', '\n') + "\n", "").notes().stream()
                .filter(note -> note.fix().contains("sudo ufw default allow routed"))
                .map(note -> note.grade().name())
                .findAny()
                .orElse(""))
        .isEqualTo(grade);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "limit tcp 22 0.0.0.0/0 any 0.0.0.0/0 in; listen.22=; true",
        "limit_log tcp 22 0.0.0.0/0 any 0.0.0.0/0 OpenSSH - in; listen.22=sshd; true",
        "limit tcp 80,2222 0.0.0.0/0 any 0.0.0.0/0 in; listen.2222=sshd; true",
        "limit tcp 20:25 0.0.0.0/0 any 0.0.0.0/0 in; listen.22=sshd; true",
        "limit tcp 22 0.0.0.0/0 any 0.0.0.0/0 in; listen.2222=sshd; false",
        "limit udp 22 0.0.0.0/0 any 0.0.0.0/0 in; listen.22=sshd; false",
        "limit tcp 22 0.0.0.0/0 any 0.0.0.0/0 out; listen.22=sshd; false",
        "allow tcp 22 0.0.0.0/0 any 0.0.0.0/0 in; listen.22=sshd; false"
      })
  void a_limit_on_the_ssh_port_is_noted(String tuple, String listener, boolean isNoted)
      throws Exception {
    var ufw = Files.createDirectory(root.resolve("ufw"));
    Files.writeString(ufw.resolve("ufw.conf"), "ENABLED=yes\n");
    Files.writeString(ufw.resolve("user.rules"), "*filter\n### tuple ### " + tuple + "\n");

    assertThat(notes(plan("-P INPUT DROP\n", listener)))
        .noneMatch(note -> note.contains("iptables"))
        .filteredOn(note -> note.contains("sixth SSH connection"))
        .hasSize(isNoted ? 1 : 0);
  }
}
