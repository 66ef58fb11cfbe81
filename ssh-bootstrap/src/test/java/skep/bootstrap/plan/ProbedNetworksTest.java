package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.host.Script.Outcome;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.plan.BootstrapPlan.Release;
import skep.bootstrap.run.AddressProber;
import skep.bootstrap.run.HostProber;

/// The probes and preflight together, on two hosts with a public, an anchor and a private address.
class ProbedNetworksTest {
  private static final Release RELEASE =
      Facts.release(
          "1", "a".repeat(64), 1, new Release.JavaRuntime("java-25", "amd64", "glibc", 1));
  private static final Map<String, String> SSH = Map.of("h1", "192.0.2.1", "h2", "192.0.2.2");

  private final List<String> scans = new CopyOnWriteArrayList<>();

  /// A host without listeners, whose connections succeed to the `address:port` that match `open`.
  private final class Peer implements RemoteHost {
    private final String open;

    Peer(String open) {
      this.open = open;
    }

    @Override
    public Outcome run(Script script) {
      var text = script.text();
      var out = new StringBuilder(text.contains("SSH_CONNECTION") ? "22 ed25519 KEY\n" : "");
      for (var address : found("ssh-keyscan .* -t \\S+ (\\S+)", text)) {
        scans.add(address);
        out.append((address + ":22").matches(open) ? address + " KEY\n" : "");
      }
      for (var targets : found("TARGETS=\"(.+)\"", text)) {
        for (var target : targets.split(" ", -1)) {
          out.append(target).append(target.matches(open) ? " ok\n" : " silent\n");
        }
      }
      return new Outcome(0, out.toString(), "");
    }

    @Override
    public Stream start(Script script) throws HostException {
      throw new HostException(HostException.Reason.FAILED, "no listener", "");
    }

    @Override
    public void upload(Path file, String path, LongConsumer progress) {
      throw new AssertionError("a probe uploads nothing");
    }

    @Override
    public Stream dial(String socket) {
      throw new AssertionError("a probe asks no daemon");
    }

    @Override
    public void close() {}
  }

  private static List<String> found(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(one -> one.group(1)).toList();
  }

  private static HostReport droplet(Inventory inventory, int number) {
    var facts =
        "hostname=h%1$d address.eth0=192.0.2.%1$d address.eth0=10.19.0.%1$d address.eth1=10.114.0.%1$d"
                .formatted(number)
            + " disk.state_kb=999999 disk.programs_kb=999999 disk.temporary_kb=999999"
            + " skep.firewall=ufw";
    return Reports.of(inventory.hosts().get(number - 1), Optional.of(Reports.facts(facts)));
  }

  /// The problems of adding h2 to h1.
  private String problems(String advertised, String open, boolean opensFirewall) throws Exception {
    var inventory = HostWords.inventory("skep", List.of("h1", "h2"));
    var first = droplet(inventory, 1);
    var member =
        first.withFacts(Optional.of(Reports.member(first.facts().orElseThrow(), advertised)));
    var hosts = Map.of("h1", new Peer(".*"), "h2", new Peer(open));
    var reports =
        AddressProber.addressed(
            inventory.network(), List.of(member, droplet(inventory, 2)), hosts, SSH);
    var tries = new HostProber(InstantSource.system()).ports(inventory, reports, hosts, SSH);
    var firewalls = FirewallPlan.of(reports, SSH.keySet(), Optional.of(opensFirewall));
    return Preflight.faults(
            inventory, reports, firewalls.relevant(tries), RELEASE, true, Set.of("h2"))
        .stream()
        .filter(Preflight.HostProblem::isBlocking)
        .map(problem -> problem.host() + " " + problem.text() + " | " + problem.fix())
        .collect(Collectors.joining("\n"));
  }

  @Test
  void a_member_that_is_reached_only_at_another_address_is_told_to_change_it() throws Exception {
    assertThat(problems("10.19.0.1", "10.114.*|192.*", false))
        .isEqualTo(
            "h2 reaches h1 at 10.114.0.1, but not at 10.19.0.1, which h1 advertises | fix on h1:"
                + " sudo skep swarm readdress --advertise-addr 10.114.0.1; or let h2 reach 10.19.0.1");
    assertThat(problems("10.114.0.1", "192.*", true)).contains("--advertise-addr 192.0.2.1;");
  }

  @Test
  void the_firewall_is_blamed_only_if_no_address_is_reached() throws Exception {
    assertThat(problems("10.114.0.1", "none", false))
        .contains("sudo ufw allow from")
        .doesNotContain("readdress");
    assertThat(problems("10.114.0.1", "10.114.*", false)).isEmpty();
  }

  @Test
  void behind_closed_firewalls_one_ssh_connection_to_each_peer_confirms_the_private_network()
      throws Exception {
    var inventory = HostWords.inventory("skep", List.of("h1", "h2"));
    var hosts = Map.of("h1", new Peer(".*:22"), "h2", new Peer(".*:22"));
    var reports = List.of(droplet(inventory, 1), droplet(inventory, 2));

    assertThat(AddressProber.addressed(inventory.network(), reports, hosts, SSH))
        .extracting(report -> report.entry().advertise())
        .containsExactly("10.114.0.1", "10.114.0.2");
    assertThat(scans).containsExactlyInAnyOrder("10.114.0.1", "10.114.0.2");
  }
}
