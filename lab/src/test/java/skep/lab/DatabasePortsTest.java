package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `--open-firewall` opens no database to the internet, except one that 0.9.0 has deployed. The
/// hosts have ufw, and this machine connects to their public addresses.
@Tag("slow")
final class DatabasePortsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int EARLIER = 6379;
  private static final int NEW = 16379;

  @AutoClose private BareHosts hosts;

  @AutoClose("disconnect")
  private Operator operator;

  @BeforeEach
  void start(@TempDir Path home) {
    hosts = BareHosts.many(2, "--rough");
    operator = Operator.at(home);
  }

  @Test
  void a_databases_port_stays_closed_unless_it_is_public_or_was_open() {
    var all = hosts.lab().hosts();
    // ufw's rate limit for SSH allows too few connections for this test's bootstraps.
    all.forEach(host -> sh(host, "ufw allow 22/tcp"));
    var old = operator.with(new Release(48));
    old.type("bootstrap apply --yes --open-firewall ubuntu@" + hosts.host(1).publicAddress()).ok();
    old.type(up("old", EARLIER, "")).ok();
    assertThat(isOpen(hosts.host(1), EARLIER)).isTrue();

    skep("bootstrap apply --yes").ok();
    skep("bootstrap add --yes --role worker ubuntu@" + hosts.host(2).publicAddress()).ok();
    var again = skep(up("old", EARLIER, "changed=1"));
    again.ok();
    assertThat(again.stderr())
        .contains("old_redis publishes Redis's port 6379", "127.0.0.1:6379:6379");
    await("the earlier port is open", () -> all.stream().allMatch(it -> isOpen(it, EARLIER)));
    await(
        "status knows",
        () ->
            status("old")
                .contains("neither ufw nor firewalld protects it on docker-node01, docker-node02"));

    var first = skep(up("shop", NEW, ""));
    first.ok();
    assertThat(first.stderr())
        .contains("the firewall blocks port 6379 of shop_redis on docker-node01, docker-node02")
        .doesNotContain("ufw allow");
    assertThat(all).noneMatch(host -> isOpen(host, NEW));
    assertThat(status("shop"))
        .contains("ports gap", "the firewall blocks it")
        .doesNotContain("failing");
    assertThat(skep("doctor").ok())
        .contains("shop_redis publishes")
        .doesNotContain("allow " + NEW, "allow " + EARLIER);

    assertThat(skep(up("shop", NEW, "skep.public-ports=6379")).stderr()).doesNotContain("warning");
    assertThat(all).allMatch(host -> isOpen(host, NEW));
    assertThat(status("shop")).doesNotContain("ports gap");

    assertThat(skep(up("shop", NEW, "")).stderr()).contains("the firewall blocks port 6379");
    assertThat(all).noneMatch(host -> isOpen(host, NEW));

    var rules = List.of("allow from 203.0.113.0/24 to any port %d proto tcp", "deny %d/tcp");
    sh(hosts.host(1), "ufw " + rules.getFirst().formatted(NEW));
    await(
        "one rule is seen",
        () -> status("shop").contains("your own rule restricts it on docker-node01"));
    sh(hosts.host(2), "ufw " + rules.getLast().formatted(NEW));
    await("the gap ends", () -> !status("shop").contains("ports gap"));
    assertThat(skep(up("shop", NEW, "")).stderr()).doesNotContain("warning");

    sh(hosts.host(2), "ufw disable");
    await(
        "the gap returns",
        () -> status("shop").contains("neither ufw nor firewalld protects it on docker-node02"));
    assertThat(isOpen(hosts.host(2), NEW)).isTrue();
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
