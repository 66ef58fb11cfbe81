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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Logins to one host with a real sshd, PAM and sudo: with passwords and passphrases, through a
/// ProxyCommand, and kept for later commands. `-Dskep.sudo=PATH` gives the host another sudo, such
/// as sudo-rs. Keys and SSH configurations are tested in `ssh-bootstrap`.
@Tag("slow")
@OrderedSteps
final class LoginTest {
  private static final String PASSWORD = " right \\ 'horse' $x";
  private static final String LOG = "/var/log/lab-sshd.log";

  /// Creates the user lab-ops, and servers that take a password in each of the two ways.
  private static final String PREPARE =
      """
      useradd -m -s /bin/sh lab-ops; mkdir /home/lab-ops/.ssh
      printf 'lab-ops:%s\\n' "$1" | chpasswd
      sshd="/usr/sbin/sshd -E $2 -oPidFile=none -oUsePAM=yes -oDisableForwarding=yes"
      $sshd -p 2201 -oPasswordAuthentication=no -oKbdInteractiveAuthentication=yes
      $sshd -p 2202 -oPasswordAuthentication=yes -oKbdInteractiveAuthentication=no
      """;

  @AutoClose private final BareHosts hosts = BareHosts.many(1);
  private final String ops = "lab-ops@" + hosts.host(1).address();

  @AutoClose("disconnect")
  private Operator operator;

  /// Reaches the host as `box`, through a ProxyCommand and so with the system's `ssh`.
  private Operator proxied;

  @BeforeAll
  void prepare(@TempDir Path home, @TempDir Path otherHome) {
    assumeTrue(Screen.isThere(), "no tmux here");
    hosts.host(1).exec("sh", "-ec", PREPARE, "sh", PASSWORD, LOG).ok();
    allowSudo("");
    var sudo = System.getProperty("skep.sudo", "");
    if (!sudo.isEmpty()) {
      hosts.host(1).install(Path.of(sudo), "/usr/local/bin/sudo");
      hosts.sh(1, "chmod 4755 /usr/local/bin/sudo");
    }
    operator = Operator.at(home);
    var lab = operator.sshConfig();
    var config =
        """
        Host box
          HostName %1$s
          HostKeyAlias box
          ProxyCommand ssh -F %2$s -W %%h:%%p root@%1$s
          UserKnownHostsFile %3$s
          StrictHostKeyChecking ask
          IdentityFile %4$s
        Host *
        Include %2$s
        """
            .formatted(
                hosts.host(1).address(),
                lab,
                otherHome.resolve("known_hosts"),
                lab.resolveSibling("key"));
    proxied = new Operator(otherHome, operator.jar(), operator.write("proxied", config));
  }

  @Order(1)
  @ParameterizedTest
  @CsvSource({"2201, keyboard-interactive/pam", "2202, password"})
  void a_password_is_sent_only_to_a_confirmed_host(int port, String method, @TempDir Path home) {
    var newcomer = Operator.at(home).withoutConfig();
    var check = "bootstrap check --password-stdin " + ops + ":" + port;

    assertThat(newcomer.withInput(PASSWORD, check.split(" ")).stdout())
        .contains("its key is new, and logging in takes a password");
    assertThat(hosts.sh(1, "cat " + LOG)).doesNotContain(method + " for lab-ops");

    assertThat(newcomer.withInput(PASSWORD, (check + " --yes").split(" ")).stdout())
        .contains("debian");
    assertThat(hosts.sh(1, "cat " + LOG)).contains("Accepted " + method + " for lab-ops");

    assertThat(newcomer.withInput("wrong", check.split(" ")).stdout())
        .as("the host's key is stored")
        .contains("no login was accepted for " + ops + ":" + port);
  }

  @Test
  @Order(2)
  void a_passphrase_is_asked_for_until_it_is_right(@TempDir Path home) {
    var newcomer = Operator.at(home).withoutConfig();
    var key = generateKey(home.resolve("key"), "secret horse");
    authorize(Path.of(key + ".pub"));
    var file =
        newcomer.write(
            "hosts.yaml",
            "ssh: {identity: %s, user: lab-ops}\nhosts: [{address: %s, role: manager}]"
                .formatted(key, hosts.host(1).address()));

    try (var screen = onTerminal(newcomer, "bootstrap check -f " + file)) {
      screen.shows("Passphrase of .*key:");
      screen.line("wrong").shows("(?s)Passphrase of .*Passphrase of");
      screen.line("secret horse").shows("debian");
      assertThat(screen.text()).doesNotContain("horse").contains("NEW");
    }
  }

  /// The server also forbids forwarding.
  @Test
  @Order(3)
  void a_host_behind_a_proxy_command_is_bootstrapped_and_used_with_passwords() {
    var target = " --password-stdin lab-ops@box:2202";
    assertThat(proxied.withInput(PASSWORD, ("bootstrap check" + target).split(" ")).stdout())
        .contains("its key is new");
    assertThat(proxied.withInput(PASSWORD, ("bootstrap apply --yes" + target).split(" ")).ok())
        .contains("1 of 1 nodes ready");

    try (var screen = onTerminal(proxied, "node ls")) {
      screen.shows("lab-ops@.* password:");
      screen.line(PASSWORD).shows("sudo password");
      screen.line(PASSWORD).shows("Leader");
      assertThat(screen.text()).doesNotContain("horse");
    }
    proxied.disconnect();
    assertThat(proxied.type("node ls").stderr()).contains("asked for a password");
    var withoutForwarding = "SKEP_HOST=ssh://" + hosts.login(1) + ":2202";
    assertThat(proxied.type("node ls", withoutForwarding, "SKEP_KEEP_CONNECTION=0").ok())
        .contains("Leader");
  }

  @Test
  @Order(4)
  void a_killed_command_that_keeps_no_login_leaves_nothing() throws IOException {
    var own = List.of("SKEP_HOST=ssh://root@box", "SKEP_KEEP_CONNECTION=0");
    var skep = new ProcessBuilder(proxied.command(own)).start();
    List<ProcessHandle> helpers;
    try {
      skep.outputWriter().append("node ls\n").flush();
      assertThat(skep.inputReader().readLine()).contains("HOSTNAME");
      helpers = skep.descendants().toList();
    } finally {
      skep.destroyForcibly();
    }

    assertThat(helpers).isNotEmpty();
    Await.within(
        Skep.SOON,
        "ssh has ended",
        () -> helpers.stream().allMatch(one -> one.info().command().isEmpty()));
    awaitNoRelay();
  }

  @Test
  @Order(5)
  void a_kept_login_asks_for_sudos_password_at_each_command() {
    hosts.sh(1, "skep service create --name web --update-monitor 1ms " + image());
    authorize(operator.sshConfig().resolveSibling("key.pub"));
    operator.type("context create ops --host ssh://" + ops).ok();
    operator.type("context use ops").ok();
    var dump = operator.home().resolve("dump");

    try (var screen = onTerminal(operator, "exec web echo rows >" + dump)) {
      screen.shows("sudo password of lab-ops");
      screen.line(PASSWORD).shows("ENDED 0");
      assertThat(screen.text()).doesNotContain("horse");
    }

    assertThat(dump).hasContent("rows");
    awaitNoRelay();
    assertThat(hosts.sh(1, "pgrep -u lab-ops sshd")).as("the login stays").isNotEmpty();
    var unattended = operator.type("ps");
    assertThat(unattended.exit()).isEqualTo(7);
    assertThat(unattended.stderr()).contains("sudo refused lab-ops");
  }

  @Order(6)
  @ParameterizedTest
  @ValueSource(strings = {"SKEP_OPENSSH=1", "SKEP_OPENSSH=0"})
  void commands_share_one_process_on_the_host_until_their_login_is_dead(String client) {
    allowSudo("NOPASSWD:");
    operator.disconnect();
    awaitNoRelay();
    assertThat(operator.type("exec web echo hello", client).ok()).isEqualTo("hello");
    var first = relays();

    assertThat(operator.type("__complete -- logs w", client, "SKEP_COMPLETION_MS=30000").ok())
        .contains("web");
    assertThat(relays()).hasSize(1).isEqualTo(first);

    // As after a laptop has slept, the connection is open and nothing arrives.
    hosts.sh(1, "kill -STOP " + first.getFirst());
    assertThat(operator.type("ps", client).ok()).contains("web.1");
    assertThat(relays()).hasSize(2);
    hosts.host(1).exec("kill", "-KILL", first.getFirst());
  }

  @Test
  @Order(7)
  void bulk_data_passes_a_kept_login_both_ways() throws IOException {
    var data = new byte[20_000_000];
    new Random(1).nextBytes(data);
    var sent = Files.write(operator.home().resolve("sent"), data);
    var back = operator.home().resolve("back");
    var line = String.join(" ", operator.command("exec", "-i", "web", "cat"));

    Result.of(Operator.LIMIT, List.of("sh", "-c", line + " <" + sent + " >" + back)).ok();

    assertThat(Files.mismatch(sent, back)).isEqualTo(-1);
  }

  @Test
  @Order(8)
  void a_kept_login_forwards_fifty_connections() throws IOException {
    int port;
    try (var free = new ServerSocket(0)) {
      port = free.getLocalPort();
    }
    var before = relays();
    var log = operator.home().resolve("forward.log");
    var forward =
        new ProcessBuilder(operator.command("forward", "web", port + ":80"))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    var sockets = new ArrayList<Socket>();
    try {
      var request = List.of("curl", "-s", "--noproxy", "*", "127.0.0.1:" + port);
      Await.within(Skep.SOON, "it listens", () -> Result.of(Skep.SOON, request).exit() == 0);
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
      assertThat(before).containsAll(relays());
    } finally {
      forward.destroy();
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  @Order(9)
  void removing_a_user_ends_the_access_of_their_kept_login() {
    operator.disconnect();
    awaitNoRelay();
    var key = generateKey(operator.home().resolve("ann"), "");
    operator.type("user add ann --role admin --key " + key + ".pub").ok();
    var url = "ssh://skep-access@" + hosts.host(1).address();
    operator.type("context create ann --host " + url + " --identity " + key).ok();
    Await.within(Skep.SOON, "ann logs in", () -> operator.type("--context ann ps").exit() == 0);
    var before = relays();
    assertThat(operator.type("--context ann exec web echo hi").ok()).isEqualTo("hi");
    assertThat(relays()).hasSize(2).isEqualTo(before);

    operator.type("user rm ann").ok();

    var refused = operator.type("--context ann ps");
    assertThat(refused.exit()).isNotZero();
    assertThat(refused.stdout()).isEmpty();
    assertThat(refused.stderr()).contains("key");
  }

  @Test
  @Order(10)
  void the_launcher_reads_through_a_kept_login_without_java() {
    // The launcher is given no login whose configuration a variable has chosen.
    operator
        .type(
            "context create kept --keep-connection --ssh-config %s --host ssh://%s"
                .formatted(operator.sshConfig(), hosts.login(1)))
        .ok();
    var script =
        "install -D /bin/false \"$0/bin/java\"; HOME=$0 JAVA_HOME=$0 SKEP_AOT=0 SKEP_JAR=$1"
            + " sh ../shell/target/launch.sh --context kept node ls";
    var command =
        List.of("sh", "-c", script, operator.home().toString(), operator.jar().toString());

    // The launcher gives up after 2 s, which a daemon's first command may need on a busy machine.
    Await.within(
        Skep.SOON,
        "the launcher alone lists the nodes",
        () -> Result.of(Operator.LIMIT, command).stdout().contains("Leader"));
  }

  private String image() {
    return hosts.lab().image("nginx");
  }

  private void allowSudo(String tag) {
    hosts.sh(
        1,
        "echo 'lab-ops ALL=(ALL:ALL) %sALL' | install -m 440 /dev/stdin /etc/sudoers.d/lab-ops"
            .formatted(tag));
  }

  private void authorize(Path publicKey) {
    hosts.host(1).install(publicKey, "/home/lab-ops/.ssh/authorized_keys");
    hosts.sh(1, "chown -R lab-ops /home/lab-ops");
  }

  private static Path generateKey(Path file, String passphrase) {
    var keygen = List.of("ssh-keygen", "-qt", "ed25519", "-N", passphrase, "-f", file.toString());
    Result.of(Skep.SOON, keygen).ok();
    return file;
  }

  private static Screen onTerminal(Operator who, String line) {
    return new Screen(150, 30, Map.of(), String.join(" ", who.command(line)));
  }

  /// The ids of the host's processes that connect a login to the daemon.
  private List<String> relays() {
    var pattern = "skep[.]Main (__relay|dial-stdio)";
    return hosts.host(1).exec("pgrep", "-f", pattern).stdout().lines().toList();
  }

  private void awaitNoRelay() {
    Await.within(Skep.SOON, "no relay is left", () -> relays().isEmpty());
  }
}
