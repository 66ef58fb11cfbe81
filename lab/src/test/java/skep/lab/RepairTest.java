package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `bootstrap apply` on a host with systemd whose daemon no longer starts.
@Tag("slow")
@DeletesHosts
final class RepairTest {
  @TempDir Path home;
  private Lab lab;
  private Operator operator;

  @BeforeEach
  void bootstrap() {
    lab = Lab.recreate(1, "--systemd", "--no-java");
    operator = Operator.at(home);
    operator.skep("bootstrap", "apply", "--yes", "root@" + lab.host(1).address()).ok();
  }

  @AfterEach
  void scrap() {
    if (lab != null) {
      Skep.scrap(lab);
    }
  }

  private void rebootAfter(String script) {
    var host = lab.host(1);
    host.exec("sh", "-ec", "systemctl stop skep; " + script).ok();
    host.sync();
    host.kill();
    host.start();
  }

  /// Damages the files as a power cut did after a release up to level 18 had installed them.
  @Test
  void empty_files_are_replaced_and_the_swarm_stays() {
    var node = operator.skep("node", "ls", "-q").ok();
    rebootAfter(
        """
        truncate -s 0 /opt/skep/current/skep.jar /opt/skep/current/java/.complete \
          /opt/skep/current/java/lib/libnet.so /usr/local/bin/skep \
          /etc/systemd/system/skep-netns.service /root/.docker/contexts/meta/*/meta.json
        """);

    operator.skep("bootstrap", "apply", "--yes").ok();

    assertThat(operator.skep("node", "ls", "-q").ok()).isEqualTo(node);
    assertThat(lab.host(1).exec("docker", "--context", "skep", "node", "ls", "-q").ok())
        .isEqualTo(node);
    assertThat(lab.host(1).exec("systemctl", "is-active", "skep-netns").ok()).isEqualTo("active");
    assertThat(operator.skep("bootstrap", "apply").ok()).contains("0 changes");
  }

  @Test
  void the_message_of_a_daemon_that_does_not_start_is_shown() {
    rebootAfter("echo JDK_JAVA_OPTIONS=-XX:+NoSuchOption >/etc/default/skep");
    lab.host(1).exec("systemctl", "stop", "skep").ok();

    var apply = operator.skep("bootstrap", "apply", "--yes");

    assertThat(apply.exit()).isNotZero();
    assertThat(apply.stderr()).contains("journalctl -u skep", "NoSuchOption");
  }
}
