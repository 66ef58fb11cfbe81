package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The addresses that bootstrap chooses for two hosts behind 1:1 NAT, whose firewalls allow SSH
/// only.
@Tag("slow")
@DeletesHosts
final class NatBootstrapTest {
  @TempDir Path home;

  @Test
  void private_addresses_are_used_if_they_connect_and_members_keep_theirs() {
    var lab = Lab.recreate(2, "--rough");
    try {
      var operator = Operator.at(home);
      var first = lab.host(1);
      var second = lab.host(2);
      var hosts = " ubuntu@%s ubuntu@%s".formatted(first.publicAddress(), second.publicAddress());
      var check = ("bootstrap check" + hosts).split(" ");
      assertThat(operator.skep(check).stdout())
          .contains("private address " + first.address(), "private address " + second.address());

      // As in two clouds: the private address leads to another machine, with another host key.
      var redirect = "iptables -t nat %s OUTPUT -d " + second.address() + " -j REDIRECT";
      first.exec("sh", "-c", redirect.formatted("-I")).ok();
      assertThat(operator.skep(("bootstrap apply --yes --open-firewall" + hosts).split(" ")).ok())
          .contains("SSH address " + first.publicAddress(), "2 of 2 nodes ready");

      first.exec("sh", "-c", redirect.formatted("-D")).ok();
      assertThat(operator.skep("bootstrap", "apply").ok())
          .contains("0 changes")
          .doesNotContain("private address");
    } finally {
      Skep.scrap(lab);
      Operator.at(home).disconnect();
    }
  }
}
