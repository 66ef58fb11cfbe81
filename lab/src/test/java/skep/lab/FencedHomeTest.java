package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The link between a manager and a volume's home fails, while the operator's SSH reaches both.
/// After the promotion, the old home takes no write.
@Tag("slow")
final class FencedHomeTest {
  private static final String WRITERS = "docker ps -q --filter name=db.1";
  private static final String ROWS =
      "wc -l <$(docker volume inspect -f '{{.Mountpoint}}' data)/rows";

  @AutoClose private final BareHosts hosts = BareHosts.many(2);

  @Test
  void a_promotion_stops_the_old_home_over_the_login_of_the_operator(@TempDir Path home) {
    var ann = Operator.at(home);
    try {
      ann.type("bootstrap apply --yes -f " + ann.write("hosts.yaml", hosts.inventory(1))).ok();
      promote(ann);
    } finally {
      ann.disconnect();
    }
  }

  private void promote(Operator ann) {
    var image = hosts.host(1).address().replaceFirst("\\d+$", "1:5000/test/nginx");
    hosts.sh(
        1,
        """
        skep volume create --node docker-node02 data
        skep service create --name db --stop-grace-period 1s --mount src=data,dst=/data \\
          --entrypoint sh %s -c 'while echo row >>/data/rows; do sleep 0.2; done'
        skep volume update --standby 1h data
        """
            .formatted(image));
    hosts.await(1, "skep volume inspect --pretty data | grep ' old;'");
    var link = "INPUT -s %s -j DROP".formatted(hosts.host(1).address());
    hosts.sh(2, "iptables -I " + link);
    hosts.await(1, "skep volume promote --dry-run data");

    var asked = ann.type("volume promote data");
    assertThat(asked.exit()).isEqualTo(9);
    assertThat(asked.stderr()).contains("docker-node02 responds over SSH");
    assertThat(hosts.sh(2, WRITERS)).isNotEmpty();

    ann.type("volume promote --confirm data data").ok();
    assertThat(hosts.sh(2, WRITERS)).isEmpty();
    assertThat(hosts.sh(1, WRITERS)).isNotEmpty();
    var rows = hosts.sh(2, ROWS);

    hosts.sh(2, "/etc/init.d/skep stop; /etc/init.d/skep start");
    hosts.await(2, "skep info");
    assertThat(hosts.sh(2, WRITERS)).isEmpty();

    hosts.sh(2, "iptables -D " + link);
    hosts.await(
        1, "skep volume old-copies --format '{{.Kind}} {{.Reachable}}' | grep 'diverged true'");
    assertThat(hosts.sh(2, WRITERS)).isEmpty();
    assertThat(hosts.sh(2, ROWS)).isEqualTo(rows);
  }
}
