package skep.cluster.ingress.nft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.plan.Preflight.PortTry;
import skep.core.overlay.plan.Tunnel;

/// Bootstrap cannot depend on the daemon's modules, so it has copies of what it tests on hosts.
final class GuardPreflightTest {
  private static Set<String> words(String text) {
    return new TreeSet<>(List.of(text.replaceAll("\"[^\"\n]*\"", "").split("\\W+")));
  }

  @Test
  void preflight_tries_every_nftables_feature_of_the_guard() {
    var used = words(TaskPortGuard.rules(new TreeSet<>(), new TreeSet<>()));
    used.removeAll(List.of("add", "flush", "rule", "skep"));

    assertThat(words(FactsScript.GUARD_CHECK)).as("guard-check.sh").containsAll(used);
  }

  @Test
  void preflight_tries_the_tunnels_port() {
    assertThat(PortTry.TUNNEL_PORT).isEqualTo(Tunnel.PORT);
  }
}
