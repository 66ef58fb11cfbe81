package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A provider's firewall blocks the overlay's port before the first project is deployed.
@Tag("slow")
final class BlockedFromTheStartTest {
  private static final String RULE = "INPUT -p udp --dport 51871 -j DROP";
  private static final String UP = "cd /srv/shop; skep up 2>&1 || echo exit $?";

  @AutoClose private final BareHosts hosts = BareHosts.many(2);

  @Test
  void the_first_up_fails_until_its_advice_is_followed(@TempDir Path home) {
    var ann = Operator.at(home);
    try {
      ann.type("bootstrap apply --yes -f " + ann.write("hosts.yaml", hosts.inventory(1))).ok();
    } finally {
      ann.disconnect();
    }
    hosts.sh(2, "iptables -I " + RULE);
    hosts.sh(
        1,
        """
        mkdir -p /srv/shop; cat >/srv/shop/compose.yaml <<END
        services:
          a: {image: "%1$s", deploy: {placement: {constraints: [node.hostname==docker-node01]}}}
          b: {image: "%1$s", deploy: {placement: {constraints: [node.hostname==docker-node02]}}}
        END
        """
            .formatted(hosts.host(1).address().replaceFirst("\\d+$", "1:5000/test/nginx")));

    assertThat(hosts.sh(1, UP))
        .contains("no packet passes", "51871/udp", "exit 8")
        .doesNotContain("is up");

    hosts.sh(2, "iptables -D " + RULE);
    assertThat(hosts.sh(1, UP)).contains("shop is ").doesNotContain("exit");
  }
}
