package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;

/// sshd blocks an address whose logins keep failing.
@Timeout(90)
class SshPenaltiesTest {
  @TempDir Path directory;

  @BeforeEach
  void requireOpenSsh() {
    assumeTrue(Sshd.isThere(), "no OpenSSH here");
  }

  private HostException failure(int port, String openSsh, String pin) throws IOException {
    var lines =
        List.of(
            "UserKnownHostsFile " + directory.resolve("known_hosts"),
            "IdentitiesOnly yes",
            "IdentityAgent none",
            "IdentityFile " + directory.resolve("key"),
            "GSSAPIAuthentication yes", // Debian's default
            "ConnectTimeout 30");
    var file = Files.write(directory.resolve("client_config"), lines);
    var config = new SshConfig(directory, Optional.of(file), true);
    var login = new Login(System.getProperty("user.name"), port, "", "");
    var trust = new SshTarget.Trust(HostKeyPolicy.ACCEPT_NEW, pin);
    try (var connector = new SshConnector(config, Secrets.NONE, Map.of("SKEP_OPENSSH", openSsh))) {
      return catchThrowableOfType(
          HostException.class, () -> connector.connect("127.0.0.1", login, trust));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, '', false, ''",
    "0, Not allowed at this time, false, SHA256:pin",
    "0, '', true, ''",
    "1, '', false, ''",
    "1, Not allowed at this time, false, SHA256:pin",
    "1, '', true, ''"
  })
  void a_server_that_closes_before_its_greeting_is_asked_once_and_its_penalty_named(
      String openSsh, String words, boolean resets, String pin) throws IOException {
    var connections = new AtomicInteger();
    try (var server = new ServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1"))) {
      Thread.startVirtualThread(() -> {
        while (!server.isClosed()) {
          try (var client = server.accept()) {
            connections.incrementAndGet();
            var _ = client.getInputStream().read(new byte[256]);
            client.setSoLinger(resets, 0);
            client.getOutputStream().write(words.replaceAll(".+", "$0\r\n").getBytes(UTF_8));
          } catch (IOException _) {
            // The test has ended.
          }
        }
      });

      assertThat(failure(server.getLocalPort(), openSsh, pin).text())
          .contains("PerSourcePenalties", "wait 30 s");
      assertThat(connections).hasValue(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"0", "1"})
  void a_refused_connection_may_be_a_firewalls_ban_but_is_no_penalty(String openSsh)
      throws IOException {
    int port;
    try (var closed = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      port = closed.getLocalPort();
    }

    var failure = failure(port, openSsh, "");

    assertThat(failure.text()).contains("refused").doesNotContain("PerSourcePenalties");
    assertThat(failure.hint()).contains("ufw", "fail2ban");
  }

  @Test
  void a_wrong_key_costs_one_failed_login_of_each_client_and_a_banner_does_not_hide_the_cause()
      throws Exception {
    Sshd.generate("ed25519", "", directory.resolve("key"));
    var banner = Files.writeString(directory.resolve("banner"), "Authorized use only.\n");
    var settings = List.of("LogLevel VERBOSE", "PasswordAuthentication no", "Banner " + banner);
    try (var sshd = Sshd.start(directory, settings, "ed25519")) {
      Files.writeString(
          directory.resolve("known_hosts"),
          "[127.0.0.1]:%d %s"
              .formatted(sshd.port(), Files.readString(directory.resolve("host_ed25519.pub"))));

      assertThat(failure(sshd.port(), "0", "").reason()).isEqualTo(Reason.AUTHENTICATION);
      assertThat(Files.readAllLines(directory.resolve("sshd.log")))
          .filteredOn(line -> line.contains("Failed publickey"))
          .hasSize(2);
      assertThat(failure(sshd.port(), "1", "").text())
          .contains("Permission denied")
          .doesNotContain("Authorized");
    }
  }
}
