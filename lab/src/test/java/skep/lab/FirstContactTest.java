package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Hosts as a provider or an earlier use leaves them. Each has a key file of its own, and RHEL's
/// `secure_path`. The first has a Docker that is not enabled, and cannot get restic. The second is
/// in Docker's swarm mode, and later reboots while a stand-in for cloud-init runs.
@Tag("slow")
@OrderedSteps
final class FirstContactTest {
  private static final String DISABLE_DOCKER =
      "systemctl disable docker.service docker.socket; sync -f /";

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(2);

  @AutoClose("disconnect")
  private Operator ann;

  @BeforeAll
  void handOutKeys(@TempDir Path home) throws IOException {
    ann = Operator.at(home).withoutConfig();
    for (int host = 1; host <= 2; host++) {
      Result.of(Operator.LIMIT, List.of("ssh-keygen", "-t", "ed25519", "-N", "", "-f", key(host)))
          .ok();
      hosts.sh(
          host,
          """
          useradd --create-home --skel /dev/null --password '*' lab-ops
          mkdir /home/lab-ops/.ssh
          echo '%s' >/home/lab-ops/.ssh/authorized_keys
          echo 'Defaults secure_path=/sbin:/bin:/usr/sbin:/usr/bin' >/etc/sudoers.d/path
          echo 'lab-ops ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/lab-ops
          printf '#!/bin/sh\\n[ $2 = update ] || { echo E: No such package; exit 100; }' >/usr/bin/apt-get
          sync -f /
          """
              .formatted(Files.readString(Path.of(key(host) + ".pub"))));
    }
  }

  private String key(int host) {
    return ann.home().resolve(host + ".pem").toString();
  }

  private String login(int host) {
    return " -i %s ssh://lab-ops@%s:22".formatted(key(host), hosts.host(host).address());
  }

  @Test
  @Order(1)
  void a_docker_swarm_is_told_what_leaving_costs() {
    var address = hosts.host(2).address();
    hosts.sh(2, "docker swarm init --advertise-addr " + address);
    hosts.sh(2, "docker service create -d --network host " + hosts.lab().image("nginx"));
    hosts.await(2, "docker ps -q | grep -q .");

    var check = ann.type("bootstrap check" + login(2));
    hosts.sh(2, "docker swarm leave --force");

    assertThat(check.stdout())
        .contains(
            "deletes all services, secrets", "from-swarm.md", "1 container not managed by skep")
        .doesNotContain("swarm leave");
    assertThat(check.exit()).isEqualTo(4);
  }

  @Test
  @Order(2)
  void a_login_whose_sudo_was_not_tried_does_not_pass() {
    hosts.sh(1, "mv /etc/sudoers.d/lab-ops /root/");
    var check = ann.type("bootstrap check" + login(1));
    hosts.sh(1, "mv /root/lab-ops /etc/sudoers.d/");

    assertThat(check.stdout()).contains("1 host not fully checked", "sudo rights");
    assertThat(check.exit()).isEqualTo(4);
    ann.type("bootstrap check" + login(1)).ok();
  }

  @Test
  @Order(3)
  void apply_keeps_the_key_enables_docker_and_warns_of_optional_steps() {
    hosts.sh(1, DISABLE_DOCKER + "; rm -f /usr/bin/restic; mkdir -m 700 /home/lab-ops/.docker");
    var engine = hosts.sh(1, "cat /run/docker.pid");

    var apply = ann.type("bootstrap apply --yes" + login(1));

    assertThat(apply.ok()).contains("let Docker start at boot", "1 of 1 nodes ready");
    assertThat(apply.stderr())
        .contains("restic is still missing: E: No such package")
        .containsPattern("warning: .*make the Docker context skep: .*/home/lab-ops/.docker");
    assertThat(hosts.sh(1, "systemctl is-enabled docker")).isEqualTo("enabled");
    assertThat(hosts.sh(1, "cat /run/docker.pid")).isEqualTo(engine);
    assertThat(ann.type("node ls").ok()).contains("docker-node01");
    assertThat(hosts.sh(1, "su lab-ops -c 'sudo skep node ls'")).contains("docker-node01");
  }

  @Test
  @Order(4)
  void optional_steps_are_tried_again_and_change_no_exit_code() {
    hosts.sh(
        1,
        """
        systemd-run --unit=other-apt python3 -c 'import fcntl, time
        fcntl.lockf(file := open("/var/lib/dpkg/lock-frontend", "w"), fcntl.LOCK_EX)
        open("/run/locked", "w"); time.sleep(600)'
        """);
    hosts.await(1, "test -e /run/locked");
    assertThat(ann.type("bootstrap plan --exit-code").ok())
        .contains("install restic (waits for apt's lock)");
    hosts.sh(1, "systemctl stop other-apt");

    var unconfirmed = ann.type("bootstrap apply");
    assertThat(unconfirmed.ok()).contains("0 changes");
    assertThat(unconfirmed.stderr()).contains("use --yes to install restic on docker-node01");

    hosts.sh(1, "chown lab-ops /home/lab-ops/.docker");

    hosts.sh(1, "printf '#!/bin/sh\\ncp /bin/true /usr/bin/restic' >/usr/bin/apt-get");
    ann.type("bootstrap apply --yes").ok();
    assertThat(ann.type("bootstrap plan").ok()).endsWith("0 changes");
  }

  @Test
  @Order(5)
  void a_selected_docker_context_does_not_hide_the_engine() {
    hosts.sh(1, "HOME=/root docker context use skep");

    assertThat(ann.type("bootstrap apply").ok()).contains("0 changes").doesNotContain("swarm mode");
  }

  @Test
  @Order(6)
  void add_waits_through_the_reboot_of_cloud_init_and_each_host_keeps_its_key() {
    // The probe calls `ss` after it has looked for cloud-init. Its third call is during the wait.
    hosts.sh(
        2,
        """
        mkdir /run/cloud-init; touch /run/cloud-init/status.json
        printf '#!/bin/sh\\necho >>/tmp/probes' >/usr/bin/ss
        mv /usr/sbin/nft /root/
        """);
    var add = CompletableFuture.supplyAsync(() -> ann.type("bootstrap add --yes" + login(2)));
    hosts.await(2, "[ $(wc -l </tmp/probes) -ge 3 ]");
    hosts.sh(2, "mv /root/nft /usr/sbin/; rm /tmp/probes");
    hosts.host(2).shutDown();
    hosts.host(2).start();

    assertThat(add.join().ok()).contains("2 of 2 nodes ready").doesNotContain("cloud-init");
    assertThat(add.join().stderr()).contains("for cloud-init to finish on docker-node02");
    assertThat(ann.type("bootstrap apply").ok()).contains("0 changes");
  }

  @Test
  @Order(7)
  void rm_takes_a_url_and_removes_the_link_and_the_selected_context() {
    hosts.sh(2, "test -L /usr/bin/skep; HOME=/root docker context use skep");

    ann.type("bootstrap rm --yes" + login(2)).ok();

    hosts.sh(2, "test ! -L /usr/bin/skep; HOME=/root docker info");
    assertThat(hosts.leftovers(2)).isEmpty();
  }

  @Test
  @Order(8)
  void a_refusal_of_sudo_is_no_dead_host_and_a_corrected_login_counts() {
    hosts.sh(1, "mv /etc/sudoers.d/lab-ops /root/");
    var apply = ann.type("bootstrap apply --yes");
    hosts.sh(1, "mv /root/lab-ops /etc/sudoers.d/");
    assertThat(apply.stdout() + apply.stderr())
        .contains("sudo refused lab-ops", "--password-stdin")
        .doesNotContain("host away", "bootstrap rm");

    hosts.sh(2, "useradd -m -p '*' lab-plain; cp -r /home/lab-ops/.ssh /home/lab-plain/");
    var add = ann.type("bootstrap add --yes" + login(2).replace("lab-ops@", "lab-plain@"));
    assertThat(add.stderr()).as(add.stdout()).contains("sudo refused lab-plain");
    assertThat(ann.type("bootstrap add --yes" + login(2).replace("2.pem", ".cache/../2.pem")).ok())
        .contains("2 of 2 nodes ready");
    assertThat(ann.type("context show").ok()).contains(key(2)).doesNotContain("lab-plain@");
    assertThat(ann.type("bootstrap rm docker-node02 -i " + key(2) + ".pub").stderr())
        .contains("no login was accepted");
    ann.type("bootstrap rm --yes docker-node02").ok();
  }

  @Test
  @Order(9)
  void a_disabled_docker_is_named_before_and_during_the_outage() {
    hosts.sh(1, DISABLE_DOCKER);
    assertThat(hosts.host(1).exec("skep", "doctor").stdout())
        .contains("nothing starts Docker after a reboot", "sudo systemctl enable docker");
    assertThat(ann.type("bootstrap reboot --dry-run").stderr())
        .contains("nothing starts Docker at boot");

    hosts.sh(1, "systemctl stop skep docker.socket docker; systemctl start skep");
    hosts.await(1, "skep node ls 2>&1 | grep -q 'Docker Engine'");
    assertThat(hosts.sh(1, "skep node ls 2>&1")).doesNotContain("install --service");

    assertThat(ann.type("bootstrap apply --yes").ok()).contains("1 of 1 nodes ready");
    assertThat(hosts.host(1).exec("skep", "doctor").stdout()).contains("Docker starts at boot");
  }
}
