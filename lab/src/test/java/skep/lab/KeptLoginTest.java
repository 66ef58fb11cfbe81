package skep.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// An operator who logs in as a user with sudo, and whose commands share that login.
@Tag("lab")
@Tag("slow")
final class KeptLoginTest {
  private static final String PASSWORD = "right horse";

  @TempDir static Path home;
  private static BareHosts bare;
  private static Host host;
  private static Operator operator;

  @BeforeAll
  static void bootstrap() {
    bare = BareHosts.many(1);
    host = bare.host(1);
    operator = Operator.at(home);
    onHost(
        """
        id ops 2>/dev/null || useradd -m -s /bin/sh ops; echo 'ops:%s' | chpasswd
        cp -r /root/.ssh /home/ops/; chown -R ops /home/ops; mkdir -p /etc/sudoers.d
        """
            .formatted(PASSWORD));
    sudo("NOPASSWD:");
    operator.skep("bootstrap", "apply", "--yes", "ops@" + host.address()).ok();
    var image = bare.lab().image("nginx");
    operator.skep("service", "create", "--name=web", "--update-monitor=1ms", image).ok();
  }

  @AfterAll
  static void cleanUp() {
    if (bare != null) {
      operator.skep("context", "disconnect");
      host.exec("sh", "-c", "pkill -KILL -u ops; rm -f /etc/sudoers.d/ops");
      bare.close();
    }
  }

  @BeforeEach
  void withoutLogin() {
    sudo("NOPASSWD:");
    operator.skep("context", "disconnect").ok();
    Await.within(Skep.SOON, "no login is left", () -> relays().isEmpty());
  }

  private static String onHost(String script) {
    return host.exec("sh", "-ec", script).ok();
  }

  private static void sudo(String tag) {
    onHost("echo 'ops ALL=(ALL) %sALL' >/etc/sudoers.d/ops".formatted(tag));
  }

  private static List<String> relays() {
    return host.exec("pgrep", "-f", "skep[.]Main (__relay|dial-stdio)").stdout().lines().toList();
  }

  private static Result skep(List<String> environment, String... words) {
    return Result.of(Operator.LIMIT, operator.command(environment, words));
  }

  @ParameterizedTest
  @ValueSource(strings = {"SKEP_OPENSSH=0", "SKEP_OPENSSH=1"})
  void commands_share_one_process_on_the_host_until_their_login_is_dead(String client) {
    var environment = List.of(client, "SKEP_COMPLETION_MS=30000");
    skep(environment, "node", "ls").ok();
    var first = relays();

    assertThat(skep(environment, "exec", "web", "echo", "hello").ok()).isEqualTo("hello");
    assertThat(skep(environment, "ps").ok()).contains("web.1");
    assertThat(skep(environment, "__complete", "--", "logs", "w").ok()).contains("web");
    assertThat(relays()).hasSize(1).isEqualTo(first);

    // As after a laptop has slept, the connection is open and nothing arrives.
    onHost("kill -STOP " + first.getFirst());
    assertThat(skep(environment, "ps").ok()).contains("web.1");
    assertThat(relays()).hasSize(2);
    host.exec("kill", "-KILL", first.getFirst());
  }

  @Test
  void nothing_stays_where_it_is_switched_off() {
    assertThat(skep(List.of("SKEP_KEEP_CONNECTION=0"), "ps").ok()).contains("web.1");

    Await.within(Skep.SOON, "the relay has ended", () -> relays().isEmpty());
  }

  @Test
  void bulk_data_passes_both_ways() throws IOException {
    var data = new byte[20_000_000];
    new Random(1).nextBytes(data);
    var sent = Files.write(home.resolve("sent"), data);
    var back = home.resolve("back");
    var line = String.join(" ", operator.command("exec", "-i", "web", "cat"));

    Result.of(Operator.LIMIT, List.of("sh", "-c", line + " <" + sent + " >" + back)).ok();

    assertThat(Files.mismatch(sent, back)).isEqualTo(-1);
  }

  @Test
  void forward_holds_fifty_connections() throws IOException {
    int port;
    try (var free = new ServerSocket(0)) {
      port = free.getLocalPort();
    }
    var log = home.resolve("forward.log");
    var forward =
        new ProcessBuilder(operator.command("forward", "web", port + ":80"))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    var sockets = new ArrayList<Socket>();
    try {
      Await.within(
          Skep.SOON,
          "it listens",
          () ->
              Result.of(Skep.SOON, List.of("curl", "-s", "--noproxy", "*", "127.0.0.1:" + port))
                      .exit()
                  == 0);
      for (int i = 0; i < 50; i++) {
        sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
        sockets.getLast().setSoTimeout((int) Skep.SOON.toMillis());
        sockets.getLast().getOutputStream().write("GET / HTTP/1.0\r\n".getBytes(US_ASCII));
      }
      for (var socket : sockets.reversed()) {
        socket.getOutputStream().write("\r\n".getBytes(US_ASCII));
        assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
            .as(Files.readString(log))
            .contains("index page");
      }
      assertThat(relays()).hasSize(1);
    } finally {
      forward.destroy();
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void removing_a_user_ends_the_access_of_their_kept_login() {
    var key = home.resolve("ann");
    Result.of(Skep.SOON, List.of("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "" + key))
        .ok();
    operator.skep("user", "add", "ann", "--role=admin", "--key", key + ".pub").ok();
    var url = "ssh://skep-access@" + host.address();
    operator.skep("context", "create", "ann", "--host", url, "--identity", key.toString()).ok();
    Await.within(
        Skep.SOON, "ann logs in", () -> operator.skep("--context", "ann", "ps").exit() == 0);
    var before = relays();

    assertThat(operator.skep("--context", "ann", "exec", "web", "echo", "hi").ok()).isEqualTo("hi");
    assertThat(relays()).hasSize(2).isEqualTo(before);

    operator.skep("user", "rm", "ann").ok();
    var refused = operator.skep("--context", "ann", "ps");
    assertThat(refused.exit()).isNotZero();
    assertThat(refused.stdout()).isEmpty();
    assertThat(refused.stderr()).contains("key");
  }

  @Test
  void sudos_password_is_asked_at_each_command_also_with_redirected_output() {
    assumeTrue(Screen.isThere(), "no tmux here");
    sudo("");
    var dump = home.resolve("dump");
    var exec = String.join(" ", operator.command("exec", "web", "echo", "rows"));

    try (var screen = new Screen(150, 30, Map.of(), exec + " >" + dump)) {
      screen.shows(Duration.ofMinutes(1), "sudo password of ops");
      screen.line(PASSWORD).shows(Duration.ofMinutes(1), "ENDED 0");
      assertThat(screen.text()).doesNotContain(PASSWORD);
    }

    assertThat(dump).hasContent("rows");
    Await.within(Skep.SOON, "no channel of root stays", () -> relays().isEmpty());
    assertThat(onHost("pgrep -u ops sshd")).as("the login stays").isNotEmpty();
    var unattended = operator.skep("ps");
    assertThat(unattended.exit()).isEqualTo(7);
    assertThat(unattended.stderr()).contains("sudo refused ops");
  }
}
