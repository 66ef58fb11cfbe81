package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Subprocess;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.Script;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;

/// Logins to a real sshd, with plain `ssh` as the oracle. Firewalls count connections, and fail2ban
/// counts failed attempts, so each row states both.
@Timeout(120)
@Tag("lab")
final class LoginTableTest implements Secrets {
  @TempDir Path directory;

  private final List<String> server = new ArrayList<>();
  private final List<String> client = new ArrayList<>();
  private final List<AutoCloseable> running = new ArrayList<>();
  private final List<String> notices = new CopyOnWriteArrayList<>();
  private final AtomicInteger connections = new AtomicInteger();
  private UnaryOperator<String> knownHosts = line -> line;
  private Duration greetingDelay = Duration.ZERO;
  private Optional<char[]> password = Optional.empty();
  private int sudoQuestions;
  private Optional<SshConfig> config = Optional.empty();

  interface Arrangement {
    void make(LoginTableTest test) throws Exception;
  }

  record Cost(boolean logsIn, int connections, long failedAttempts) {}

  record Row(String name, Cost first, Arrangement arrangement) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static Row works(String name, int connections, int failures, Arrangement arrangement) {
    return new Row(name, new Cost(true, connections, failures), arrangement);
  }

  private static Row fails(String name, int connections, int failures, Arrangement arrangement) {
    return new Row(name, new Cost(false, connections, failures), arrangement);
  }

  static List<Row> rows() {
    return List.of(
        works("one key", 1, 0, t -> t.rightKey("ed25519")),
        works(
            "an old RSA key before the right one",
            1,
            1,
            t -> {
              t.server.add("MaxAuthTries 2");
              t.key("old", "rsa");
              t.rightKey("ed25519");
            }),
        works(
            "four named keys in the agent",
            1,
            0,
            t -> {
              t.server.add("MaxAuthTries 3");
              t.agent(
                  t.rightKey("ed25519"),
                  t.key("b", "ecdsa"),
                  t.key("c", "ecdsa"),
                  t.key("d", "ecdsa"));
            }),
        works(
            "the agent's order differs from the files'",
            1,
            0,
            t -> {
              var wrong = t.key("wrong", "ecdsa");
              t.agent(t.rightKey("ed25519"), wrong);
            }),
        works(
            "the eighth key",
            1,
            7,
            t -> {
              t.server.add("MaxAuthTries 10");
              for (int i = 0; i < 7; i++) {
                t.key("wrong" + i, "ed25519");
              }
              t.rightKey("ed25519");
            }),
        works("the server holds the login", 1, 0, t -> t.holdLogin(8)),
        works(
            "a late greeting",
            1,
            0,
            t -> {
              t.rightKey("ed25519");
              t.greetingDelay = Duration.ofSeconds(6);
            }),
        works(
            "damaged lines of other hosts",
            1,
            0,
            t -> {
              t.rightKey("ed25519");
              t.knownHosts =
                  line -> "a ssh-ed25519 AAAAC3Nza\n|1|x ssh-rsa A\n\u00ff\0\n@\n" + line;
            }),
        works(
            "known_hosts with tabs and CRLF",
            1,
            0,
            t -> {
              t.rightKey("ed25519");
              t.knownHosts = line -> "  " + line.replace(" ", " \t").replace("\n", "\r\n");
            }),
        works(
            "a host key stored before the port changed",
            1,
            0,
            t -> {
              t.rightKey("ed25519");
              t.knownHosts = line -> line.replaceFirst("\\S+", "127.0.0.1");
            }),
        works(
            "a damaged key before the right one",
            1,
            0,
            t -> {
              var key = t.key("damaged", "ed25519");
              Files.delete(Path.of(key + ".pub"));
              Files.writeString(key, Files.readString(key).substring(0, 100));
              t.rightKey("ed25519");
            }),
        works(
            "a MAC that JSch lacks",
            2,
            0,
            t -> {
              t.rightKey("ed25519");
              t.server.addAll(List.of("Ciphers aes128-ctr", "MACs umac-128-etm@openssh.com"));
            }),
        works("a signature that JSch does not offer", 2, 1, LoginTableTest::onlySha1),
        works(
            "a key that the configuration rules out",
            2,
            1,
            t -> {
              t.server.add("MaxAuthTries 1");
              t.client.add("PubkeyAcceptedAlgorithms ssh-ed25519");
              t.key("old", "rsa");
              t.rightKey("ed25519");
            }),
        works(
            "jump hosts written as URLs",
            3,
            0,
            t -> {
              t.rightKey("ed25519");
              t.client.addAll(List.of("Host box", "ProxyJump ssh://one,ssh://two"));
            }),
        fails("a wrong key", 2, 2, t -> t.key("wrong", "rsa")),
        fails(
            "a wrong password",
            1,
            2,
            t -> {
              t.key("wrong", "ed25519");
              t.password = Optional.of("not the password".toCharArray());
            }),
        fails(
            "an unknown host key",
            1,
            0,
            t -> {
              t.rightKey("ed25519");
              t.knownHosts = _ -> "";
            }),
        fails(
            "a changed host key",
            1,
            0,
            t -> {
              var other = Files.readString(Path.of(t.rightKey("ed25519") + ".pub"));
              t.knownHosts = line -> line.substring(0, line.indexOf(' ') + 1) + other;
            }));
  }

  @ParameterizedTest
  @MethodSource("rows")
  void skep_logs_in_where_ssh_does(Row row) throws Exception {
    row.arrangement().make(this);
    start();
    var ssh = Subprocess.of("ssh", "-F" + path("client_config"), "-oBatchMode=yes", "box", "true");
    var oracle = cost(ssh.noTimeout().run().isOk());

    assertThat(oracle.logsIn()).isEqualTo(row.first().logsIn());
    assertThat(logIn(HostKeyPolicy.STRICT, "")).isEqualTo(row.first());
    if (oracle.logsIn() && !oracle.equals(row.first())) {
      assertThat(logIn(HostKeyPolicy.STRICT, ""))
          .as("with the remembered client")
          .isEqualTo(oracle);
    }
  }

  @ParameterizedTest
  @CsvSource({"ACCEPT_NEW, ''", "PIN, host_ed25519.pub"})
  void the_second_client_takes_one_connection_for_a_new_or_pinned_key(
      HostKeyPolicy policy, String pinned) throws Exception {
    onlySha1();
    knownHosts = _ -> "";
    start();

    assertThat(logIn(policy, fingerprint(pinned))).isEqualTo(new Cost(true, 2, 1));
    assertThat(path(".ssh/known_hosts")).isEmptyFile();
  }

  @ParameterizedTest
  @CsvSource({
    "STRICT, '', its key is not known",
    "ACCEPT_NEW, right.pub, NOT the one that is pinned"
  })
  void the_second_client_keeps_the_policy_and_the_pin(
      HostKeyPolicy policy, String pinned, String error) throws Exception {
    rightKey("ed25519");
    server.addAll(List.of("Ciphers aes128-ctr", "MACs umac-128-etm@openssh.com"));
    client.add("StrictHostKeyChecking no");
    knownHosts = line -> pinned.isEmpty() ? "" : line;
    start();

    var trust = new SshTarget.Trust(policy, fingerprint(pinned));
    assertThatThrownBy(() -> connect("0", trust)).hasMessageContaining(error);
    assertThat(path("choices")).doesNotExist();
  }

  @Test
  void ssh_waits_for_a_late_greeting_too() throws Exception {
    rightKey("ed25519");
    greetingDelay = Duration.ofSeconds(6);
    start();

    assertThat(connect("1").isConnected()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void a_login_that_waits_shows_the_banner(String openSsh) throws Exception {
    holdLogin(4);
    server.add(
        "Banner " + Files.writeString(path("banner"), "Visit https://login.test/a\n\033[2J\n"));
    start();

    connect(openSsh);

    assertThat(notices)
        .containsOnlyOnce("box: Visit https://login.test/a")
        .noneMatch(line -> line.contains("\033"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void a_refusal_quotes_the_server(String openSsh) throws Exception {
    key("wrong", "ed25519");
    server.add("MaxAuthTries 1");
    server.add("Banner " + Files.writeString(path("banner"), "System is booting up.\n"));
    start();

    assertThatThrownBy(() -> connect(openSsh))
        .hasMessageContaining("Too many authentication failures");
    assertThat(notices).containsExactly("box: System is booting up.");
  }

  @ParameterizedTest
  @CsvSource({"yes, administratively prohibited", "no, connect failed"})
  void a_jump_host_is_quoted(String isForbidden, String reason) throws Exception {
    rightKey("ed25519");
    server.add("DisableForwarding " + isForbidden);
    try (var unused = new Socket()) {
      unused.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0));
      client.addAll(List.of("Host box", "ProxyJump gate", "Port " + unused.getLocalPort()));
      start();

      assertThatThrownBy(() -> connect("0"))
          .hasMessageContaining("jump host 127.0.0.1 says: " + reason);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void a_missing_passphrase_is_named(String openSsh) throws Exception {
    Sshd.run("ssh-keygen", "-q", "-p", "-N", "locked", "-f", rightKey("ed25519").toString());
    start();

    assertThatThrownBy(() -> connect(openSsh)).hasMessageContaining("needs its passphrase");
  }

  @Test
  void a_command_waits_for_a_free_session() throws Exception {
    rightKey("ed25519");
    server.add("MaxSessions 1");
    start();
    var host = connect("0");
    host.start(Script.asUser("sleep 1; exit")).out().close();

    assertThat(host.run(Script.asUser("echo in")).out()).isEqualTo("in\n");
  }

  @ParameterizedTest
  @CsvSource({"ops is not in the sudoers file., 1", "sudo: 1 incorrect password attempt, 3"})
  void a_refusal_of_sudo_is_quoted(String message, int questions) throws Exception {
    rightKey("ed25519");
    program("id", "echo 1000");
    program(
        "sudo",
        "[ $1 = -n ] || printf '%s\\n' '"
            + message
            + "' 'This incident has been reported.' >&2; exit 1");
    server.add("ForceCommand PATH=" + directory + ":$PATH; eval \"$SSH_ORIGINAL_COMMAND\"");
    start();

    assertThatThrownBy(() -> connect("0").run(Script.asRoot("true"))).hasMessageEndingWith(message);
    assertThat(sudoQuestions).isEqualTo(questions);
  }

  @ParameterizedTest
  @CsvSource({"7.4p1, false", "8.4p1, false", "8.5p1, true", "10.0p2, true"})
  void the_version_of_ssh_is_read_from_its_standard_error(String version, boolean hasAskpass)
      throws IOException {
    program("ssh", "echo OpenSSH_" + version + " >&2");

    assertThat(SshConfig.hasAskpass(path("ssh").toString())).isEqualTo(hasAskpass);
  }

  @BeforeEach
  void requireOpenSsh() {
    assumeTrue(Sshd.isThere(), "no OpenSSH here");
  }

  @AfterEach
  void stop() throws Exception {
    for (var resource : running.reversed()) {
      resource.close();
    }
  }

  private Path path(String name) {
    return directory.resolve(name);
  }

  private void program(String name, String script) throws IOException {
    Files.writeString(path(name), "#!/bin/sh\n" + script);
    Files.setPosixFilePermissions(path(name), PosixFilePermissions.fromString("rwx------"));
  }

  private String fingerprint(String file) throws Exception {
    return file.isEmpty()
        ? ""
        : Sshd.run("ssh-keygen", "-lf", path(file).toString()).split(" ", -1)[1];
  }

  private Path key(String name, String kind) throws Exception {
    Sshd.generate(kind, "", path(name));
    client.add("IdentityFile " + path(name));
    return path(name);
  }

  private Path rightKey(String kind) throws Exception {
    var key = key("right", kind);
    Files.copy(path("right.pub"), path("authorized_keys"));
    return key;
  }

  private void onlySha1() throws Exception {
    rightKey("rsa");
    server.add("PubkeyAcceptedAlgorithms ssh-rsa");
    client.add("PubkeyAcceptedAlgorithms ssh-rsa");
  }

  /// sshd runs the command twice in a login, and the first run waits.
  private void holdLogin(int seconds) throws Exception {
    key("right", "ed25519");
    program(
        "hold",
        "cd %s; if ! rm held; then sleep %d; touch held; fi; cat right.pub"
            .formatted(directory, seconds));
    server.add("AuthorizedKeysCommand /bin/sh " + path("hold"));
    server.add("AuthorizedKeysCommandUser " + System.getProperty("user.name"));
  }

  private void agent(Path... keys) throws Exception {
    var agent = new ProcessBuilder("ssh-agent", "-D", "-a" + path("agent")).start();
    running.add(agent::destroy);
    while (!Files.exists(path("agent"))) {
      assertThat(agent.waitFor(20, TimeUnit.MILLISECONDS)).isFalse();
    }
    for (var key : keys) {
      Sshd.run("env", "SSH_AUTH_SOCK=" + path("agent"), "ssh-add", "-q", key.toString());
    }
    client.add("IdentityAgent " + path("agent"));
  }

  /// Starts sshd behind a relay that counts the connections.
  private void start() throws Exception {
    server.addAll(List.of("LogLevel VERBOSE", "KbdInteractiveAuthentication no"));
    var sshd = Sshd.start(directory, server, "ed25519");
    var relay = new ServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1"));
    running.addAll(List.of(sshd, relay));
    Thread.startVirtualThread(() -> accept(relay, sshd.port()));
    var line =
        "[127.0.0.1]:%d %s"
            .formatted(relay.getLocalPort(), Files.readString(path("host_ed25519.pub")));
    Files.writeString(sshd.knownHosts(), knownHosts.apply(line), ISO_8859_1);
    client.addAll(List.of("Host *", "HostName 127.0.0.1", "Port " + relay.getLocalPort()));
    config =
        Optional.of(sshd.config(true, client.toArray(String[]::new)).remembering(path("choices")));
  }

  private void accept(ServerSocket relay, int port) {
    try {
      while (true) {
        var near = relay.accept();
        connections.incrementAndGet();
        Thread.sleep(greetingDelay);
        var far = new Socket(relay.getInetAddress(), port);
        Thread.startVirtualThread(() -> copy(near, far));
        Thread.startVirtualThread(() -> copy(far, near));
      }
    } catch (IOException | InterruptedException _) {
      // The test has ended.
    }
  }

  private static void copy(Socket from, Socket to) {
    try (to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // The other direction has closed the socket.
    }
  }

  private SshHost connect(String openSsh) throws HostException {
    return connect(openSsh, new SshTarget.Trust(HostKeyPolicy.STRICT, ""));
  }

  private SshHost connect(String openSsh, SshTarget.Trust trust) throws HostException {
    var connector = new SshConnector(config.orElseThrow(), this, Map.of("SKEP_OPENSSH", openSsh));
    running.add(connector);
    var host = connector.connect("box", Login.BY_CONFIGURATION, trust);
    running.add(host);
    return host;
  }

  private Cost logIn(HostKeyPolicy policy, String pin) throws IOException {
    try {
      return cost(connect("0", new SshTarget.Trust(policy, pin)).run(Script.asUser("true")).isOk());
    } catch (HostException _) {
      return cost(false);
    }
  }

  /// What the server has seen since the last call.
  private Cost cost(boolean logsIn) throws IOException {
    long failed =
        Files.readAllLines(path("sshd.log")).stream()
            .filter(line -> line.startsWith("Failed p") || line.contains("not in PubkeyAccepted"))
            .count();
    Files.writeString(path("sshd.log"), "");
    return new Cost(logsIn, connections.getAndSet(0), failed);
  }

  @Override
  public Optional<char[]> passphrase(Path key, Check check) {
    return Optional.empty();
  }

  @Override
  public Optional<char[]> password(String login, String question, int attempt) {
    return attempt == 0 ? password : Optional.empty();
  }

  @Override
  public Optional<char[]> sudo(String user, String host) {
    sudoQuestions++;
    return Optional.of("secret".toCharArray());
  }

  @Override
  public void notice(String text) {
    notices.add(text);
  }
}
