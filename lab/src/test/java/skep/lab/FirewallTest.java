package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// skep reports what a firewall blocks, opens ports on request, and leaves the rules as it found
/// them. One manager has ufw and one firewalld; both are behind 1:1 NAT, under the hardened unit
/// and without ping. `-Dskep.firewalld` names a directory with firewalld's Debian packages.
@Tag("slow")
class FirewallTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String UFW_RULES = "ufw show added";
  private static final String FIREWALLD_RULES =
      "firewall-cmd --list-all; firewall-cmd --permanent --list-all";

  @TempDir static Path home;
  @AutoClose private BareHosts hosts;

  @AutoClose("disconnect")
  private Operator operator;

  private Host ufw;
  private Host firewalld;

  @BeforeEach
  void start() throws IOException {
    var packages = System.getProperty("skep.firewalld", "");
    assumeTrue(!packages.isEmpty(), "needs -Dskep.firewalld=DIRECTORY");
    hosts = BareHosts.many(2, "--apart");
    operator = Operator.at(home);
    ufw = hosts.host(1);
    firewalld = hosts.host(2);
    sh(ufw, "ufw allow 22/tcp"); // This test runs more bootstraps than the limit on SSH allows.
    try (var files = Files.newDirectoryStream(Path.of(packages), "*.deb")) {
      files.forEach(file -> firewalld.install(file, "/root/" + file.getFileName()));
    }
    sh(
        firewalld,
        """
        ufw disable
        for package in /root/*.deb; do dpkg --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C /; done
        cd /usr/share/polkit-1/actions
        ln -sf org.fedoraproject.FirewallD1.server.policy.choice org.fedoraproject.FirewallD1.policy
        systemctl daemon-reload
        systemctl start dbus firewalld
        until firewall-cmd --state; do sleep 1; done
        systemctl restart docker
        """);
  }

  @Test
  void firewalls_are_reported_opened_on_request_and_left_as_they_were() {
    sh(firewalld, "firewall-cmd --add-port=9999/tcp");
    var firewalldBefore = sh(firewalld, FIREWALLD_RULES);

    preflightPrintsTheCommands();
    blockedPortsAreReportedAndNotBypassed();
    var ufwBefore = sh(ufw, UFW_RULES);
    portsAreOpenedForLaterNodesAndServices();
    doctorFindsBrokenPaths();
    unpublishedPortsAreClosed();
    firewalldReportsWhatItBlocks();

    skep("bootstrap reset --confirm skep").ok();
    assertThat(sh(ufw, UFW_RULES)).isEqualTo(ufwBefore);
    assertThat(sh(firewalld, FIREWALLD_RULES)).isEqualTo(firewalldBefore);
  }

  /// As in two clouds, each host finds an SSH server at the other's private address, but with
  /// another host key. That must not count as a private network.
  private void preflightPrintsTheCommands() {
    var redirect = "iptables -t nat -I OUTPUT -p tcp --dport 22 -j REDIRECT -d ";
    sh(ufw, redirect + firewalld.address());
    sh(firewalld, redirect + ufw.address());

    var check =
        skep(
            "bootstrap check ubuntu@%s ubuntu@%s"
                .formatted(ufw.publicAddress(), firewalld.publicAddress()));
    assertThat(check.exit()).isNotZero();
    assertThat(check.stdout())
        .contains(
            "SSH address " + ufw.publicAddress(),
            "sudo ufw allow from ",
            "sudo firewall-cmd --zone=trusted --add-source=",
            "--open-firewall");
  }

  private void blockedPortsAreReportedAndNotBypassed() {
    assertThat(skep("bootstrap apply --yes ubuntu@" + ufw.publicAddress()).ok())
        .contains("sudo ufw allow 80,443/tcp");
    skep("network create app").ok();
    var created =
        skep(
            "service create --name web --mode global --network app -p 8080:80"
                + " -p published=8081,target=80,accelerate=nft --label skep.route.web.test=80/http "
                + hosts.lab().image("nginx"));
    assertThat(created.stderr()).contains("sudo ufw allow 8080/tcp", "sudo ufw allow 80/tcp");
    assertThat(skep("ingress ls").ok()).contains("0/1").doesNotContain("1/1");
    assertThat(skep("route ls").ok()).contains("blocked").doesNotContain("serving");
    var doctor = skep("doctor");
    assertThat(doctor.exit()).isEqualTo(1);
    assertThat(doctor.stdout())
        .contains("sudo ufw allow 8080/tcp")
        .doesNotContain("served by every");
    assertThat(isOpen(ufw, 8081)).isFalse();
    sh(ufw, "systemctl stop skep");
    assertThat(isOpen(ufw, 8080)).isFalse();

    sh(ufw, "systemctl start skep; ufw allow 8080/tcp");
    await("the owner's rule is seen", () -> skep("ingress ls").stdout().contains("1/1"));
    assertThat(isOpen(ufw, 8080)).isTrue();
  }

  private void portsAreOpenedForLaterNodesAndServices() {
    skep("bootstrap apply --yes --open-firewall").ok();
    skep("bootstrap add --yes --role manager --allow-even ubuntu@" + firewalld.publicAddress())
        .ok();
    assertThat(skep("service update --publish-add 8082:80 web").stderr()).doesNotContain("blocks");
    for (var host : hosts.lab().hosts()) {
      for (int port : new int[] {80, 8080, 8081, 8082}) {
        assertThat(isOpen(host, port)).as("%s:%d", host.name(), port).isTrue();
      }
    }
    assertThat(isOpen(ufw, 7800)).isFalse();
    assertThat(skep("bootstrap apply --yes --allow-even").ok()).contains("0 changes");
    assertThat(skep("doctor").ok())
        .contains(
            "full-size packets pass",
            "name resolves",
            "this machine reaches",
            "have their masquerading");
  }

  private void doctorFindsBrokenPaths() {
    sh(
        ufw,
        """
        nft 'add table ip fault; add chain ip fault in { type filter hook input priority -5; }'
        nft 'add rule ip fault in udp dport 51871 meta length > 1400 drop'
        nft 'add rule ip fault in tcp dport 8082 drop'
        iptables -t nat -F POSTROUTING
        """);
    assertThat(skep("doctor").stdout())
        .contains(
            "packets of 1370 bytes are lost",
            "8082/tcp of docker-node01 cannot be reached",
            "this machine cannot reach 8082/tcp",
            "masquerading rules are missing on docker-node01");
    sh(ufw, "nft 'add rule ip fault in udp dport 51871 drop'");
    assertThat(skep("doctor").stdout()).contains("no packet passes", "51871/udp");
    sh(ufw, "nft delete table ip fault");
  }

  private void unpublishedPortsAreClosed() {
    skep("service rm web").ok();
    await("ufw is closed", () -> !sh(ufw, UFW_RULES).contains("8082"));
    await("firewalld is closed", () -> !sh(firewalld, FIREWALLD_RULES).contains("8082"));
    assertThat(sh(ufw, UFW_RULES)).contains("ufw allow 8080/tcp");
  }

  private void firewalldReportsWhatItBlocks() {
    skep("bootstrap apply --yes --allow-even --open-firewall=false").ok();
    var file =
        operator.write(
            "stack.yml",
            "services: {db: {image: '%s', ports: ['8083:80']}}"
                .formatted(hosts.lab().image("nginx")));
    assertThat(skep("stack deploy -d -c " + file + " shop").stderr())
        .contains("sudo ufw allow 8083/tcp", "sudo firewall-cmd --zone=public --add-port=8083/tcp");
    assertThat(isOpen(firewalld, 8083)).isFalse();
  }

  private Result skep(String line) {
    return operator.type(line);
  }

  private static String sh(Host host, String script) {
    return host.exec(TIMEOUT, "sh", "-ec", script).ok();
  }

  private static void await(String what, BooleanSupplier condition) {
    Await.within(TIMEOUT, what, condition);
  }

  private static boolean isOpen(Host host, int port) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(host.publicAddress(), port), 2000);
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
