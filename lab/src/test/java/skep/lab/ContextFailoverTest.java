package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A swarm that has grown by promotion stays reachable without its first host. Only `ssh` logs in
/// to the second host.
@Tag("slow")
@OrderedSteps
final class ContextFailoverTest {
  @AutoClose private final BareHosts hosts = BareHosts.three();

  @AutoClose("disconnect")
  private Operator operator;

  @BeforeAll
  void grow(@TempDir Path home) {
    assumeTrue(Screen.isThere(), "no tmux here");
    operator = Operator.at(home);
    hosts.sh(
        2,
        "/usr/sbin/sshd -p 2201 -E /var/log/strict-sshd.log -oPidFile=none -oCiphers=aes128-ctr -oMACs=umac-128-etm@openssh.com");
    operator
        .type(
            "bootstrap apply --yes --ssh-config %s %s"
                .formatted(operator.sshConfig(), hosts.login(1)))
        .ok();
    operator.type("bootstrap add --yes %s:2201 %s".formatted(hosts.login(2), hosts.login(3))).ok();
    operator.type("node promote docker-node02 docker-node03").ok();
    awaitThreeManagers();
  }

  @Test
  @Order(1)
  void commands_pass_over_a_manager_that_is_cut_off_from_the_quorum() {
    operator.type("node ls").ok();
    try (var events =
        new Screen(200, 50, Map.of(), String.join(" ", operator.command("events -f --since 1h")))) {
      events.shows(Skep.SOON, "docker-node03");
      cutOffAndWrite(() -> events.shows(Skep.SOON, "after-the-cut"));
    }
  }

  private void cutOffAndWrite(Runnable check) {
    var others = hosts.host(2).address() + "," + hosts.host(3).address();
    hosts.sh(
        1,
        "iptables -I INPUT -s %1$s -j DROP; iptables -I OUTPUT -d %1$s -j DROP".formatted(others));
    hosts.await(1, "skep swarm status 2>&1 | grep -q 'NO QUORUM'");
    hosts.await(2, "skep node update --label-add probe=1 docker-node02");

    var write = operator.type("network create -d overlay after-the-cut");

    assertThat(write.exit()).as(write.stderr()).isZero();
    check.run();
    hosts.sh(
        1,
        "iptables -D INPUT -s %1$s -j DROP; iptables -D OUTPUT -d %1$s -j DROP".formatted(others));
    awaitThreeManagers();
  }

  @Test
  @Order(2)
  void an_open_dashboard_and_new_commands_outlive_the_first_host() throws IOException {
    Files.delete(operator.home().resolve(".config/skep/contexts/skep.last"));
    try (var screen = new Screen(160, 30, Map.of(), String.join(" ", operator.command("dash")))) {
      screen.shows(Skep.SOON, "via docker-node01");

      hosts.host(1).kill();

      screen.shows(Skep.SOON, "via docker-node0[23]");
    }
    operator.type("node update --label-add dead=yes docker-node03").ok();
    assertThat(operator.type("node ls").ok()).contains("Leader");
    assertThat(hosts.sh(2, "cat /var/log/strict-sshd.log"))
        .as("the context remembers that JSch has failed")
        .containsOnlyOnce("no matching MAC");
  }

  @Test
  @Order(3)
  void a_dashboard_that_finds_no_daemon_stays_below_the_limit_of_ufw() {
    var logins = "grep -c Accepted /var/log/strict-sshd.log";
    hosts.sh(2, "rm /run/skep/skep.sock");
    var dash =
        operator.command(
            List.of("SKEP_KEEP_CONNECTION=0", "SKEP_HOST=ssh://" + hosts.login(2) + ":2201"),
            "dash");
    int before = Integer.parseInt(hosts.sh(2, logins));
    long start = System.nanoTime();

    try (var screen = new Screen(160, 30, Map.of(), String.join(" ", dash))) {
      screen.shows(Skep.SOON, "try [5-9] in");
    }

    long allowed = 1 + Duration.ofNanos(System.nanoTime() - start).toSeconds() / 12;
    assertThat(Long.parseLong(hosts.sh(2, logins)) - before).isBetween(1L, allowed);
  }

  private void awaitThreeManagers() {
    hosts.await(
        1,
        "[ $(skep node ls | grep -cE ' (Leader|Reachable)') = 3 ] && skep swarm status | grep -q HEALTHY");
  }
}
