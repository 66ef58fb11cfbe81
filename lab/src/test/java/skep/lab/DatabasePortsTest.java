package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A database does not answer from outside unless it is declared, or 0.9.0 has deployed it. The
/// hosts have ufw, and this machine connects to their public addresses.
@Tag("slow")
final class DatabasePortsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int EARLIER = 6379;
  private static final int NEW = 16379;
  private static final String PING =
      "bash -c 'exec 3<>/dev/tcp/127.0.0.1/%d; echo PING >&3; read -t 20 -n 1 <&3'";

  @AutoClose private BareHosts hosts;

  @AutoClose("disconnect")
  private Operator operator;

  @BeforeEach
  void start(@TempDir Path home) {
    hosts = BareHosts.many(2, "--rough");
    operator = Operator.at(home);
  }

  @Test
  void a_port_that_was_open_stays_open() {
    var all = hosts.lab().hosts();
    // ufw's rate limit for SSH allows too few connections for this test's bootstraps.
    all.forEach(host -> sh(host, "ufw allow 22/tcp"));
    var old = operator.with(new Release(48));
    old.type("bootstrap apply --yes --open-firewall ubuntu@" + hosts.host(1).publicAddress()).ok();
    old.type(up("old", EARLIER, "")).ok();
    assertThat(isOpen(hosts.host(1), EARLIER)).isTrue();

    skep("bootstrap apply --yes").ok();
    skep("bootstrap add --yes --role worker ubuntu@" + hosts.host(2).publicAddress()).ok();
    skep(up("old", EARLIER, "changed=1")).ok();
    await("the earlier port is open", () -> all.stream().allMatch(it -> isOpen(it, EARLIER)));
    await(
        "status knows",
        () ->
            status("old")
                .contains("neither ufw nor firewalld protects it on docker-node01, docker-node02"));
  }

  @Test
  void a_new_port_listens_on_loopback_until_a_label_or_the_owners_rule_declares_it() {
    var all = hosts.lab().hosts();
    var one = hosts.host(1);
    var two = hosts.host(2);
    all.forEach(host -> sh(host, "ufw allow 22/tcp"));
    skep("bootstrap apply --yes --open-firewall ubuntu@%s ubuntu@%s"
            .formatted(one.publicAddress(), two.publicAddress()))
        .ok();

    var first = skep(up("shop", NEW, ""));
    first.ok();
    assertThat(first.stderr())
        .contains("loopback address only", "skep.public-ports=6379")
        .doesNotContain("ufw allow");
    assertThat(all).noneMatch(host -> isOpen(host, NEW));
    all.forEach(host -> sh(host, PING.formatted(NEW)));
    assertThat(status("shop")).doesNotContain("ports gap", "failing");
    assertThat(skep("doctor").ok()).doesNotContain("shop_redis publishes", "allow " + NEW);

    assertThat(skep(up("shop", NEW, "skep.public-ports=6379")).stderr()).doesNotContain("warning");
    assertThat(all).allMatch(host -> isOpen(host, NEW));
    skep(up("shop", NEW, "")).ok();
    await("the port is closed again", () -> all.stream().noneMatch(host -> isOpen(host, NEW)));

    // The hosts see this machine at the address of their gateway.
    var office = one.address().replaceFirst("\\d+$", "1");
    sh(one, "ufw allow from %s to any port %d proto tcp".formatted(office, NEW));
    await("the owner's rule opens the port", () -> isOpen(one, NEW));
    assertThat(isOpen(two, NEW)).isFalse();
    assertThat(status("shop")).doesNotContain("ports gap", "failing");

    all.forEach(host -> sh(host, "ufw disable"));
    await("the port closes with the firewall", () -> !isOpen(one, NEW));
    assertThat(isOpen(two, NEW)).isFalse();

    var onHosts = "mode=host,target=6379,published=" + EARLIER;
    skep("service create --name cache --mode global -p %s %s"
            .formatted(onHosts, hosts.lab().image("redis")))
        .ok();
    assertThat(all).noneMatch(host -> isOpen(host, EARLIER));
    all.forEach(host -> sh(host, PING.formatted(EARLIER)));
    skep("service update --label-add skep.public-ports=6379 cache").ok();
    assertThat(all).allMatch(host -> isOpen(host, EARLIER));
  }

  private String up(String name, int port, String label) {
    var text =
        """
        name: %s
        services:
          redis: {image: '%s', ports: ['%d:6379'], deploy: {labels: [%s]}}
        """
            .formatted(name, hosts.lab().image("redis"), port, label);
    return "up -f " + operator.write(name + ".yaml", text);
  }

  private String status(String project) {
    var lines = "{{range .Lines}}{{.Topic}} {{.State}} {{.Text}}{{println}}{{end}}";
    var shown = operator.skep("status", project, "--format", lines).stdout();
    assertThat(shown).contains("health ok");
    return shown;
  }

  private Result skep(String line) {
    return operator.type(line);
  }

  private static void sh(Host host, String script) {
    host.exec(TIMEOUT, "sh", "-ec", script).ok();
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
