package skep.shell.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.relay.Multiplexer;
import skep.bootstrap.ssh.Secrets;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.client.DaemonDialer.UnixConnection;
import skep.client.UnreachableException;
import skep.common.UserDirectories;
import skep.shell.FakeApi;
import skep.shell.FakeDaemon;
import skep.shell.Run;
import skep.shell.context.Contexts.Context;
import skep.shell.context.Contexts.Way;
import skep.shell.terminal.Console;

/// Commands and a keeper in one process, with a login that leads to a local daemon.
@Timeout(60)
final class KeptConnectionTest {
  private static final Way WAY = new Way("ssh://ops@m1:2222", "/key", "ops@jump", "", "/config");

  @TempDir Path home;

  private final FakeLogin login = new FakeLogin();
  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private Map<String, String> environment;
  private FakeDaemon daemon;

  @SuppressWarnings("NullAway.Init") // only the tests that start a keeper use it
  private LoginKeeper keeper;

  private final class FakeLogin implements ManagerLogin {
    final List<Multiplexer> relays = new CopyOnWriteArrayList<>();
    Optional<String> password = Optional.empty();
    boolean isSilent;
    boolean isClosed;

    @Override
    public DaemonChannel open(Secrets secrets) throws HostException {
      if (password.isPresent() && !password.equals(secrets.sudo("ops", "").map(String::new))) {
        throw new HostException(Reason.AUTHENTICATION, "sudo refused ops", "");
      }
      var address = UnixDomainSocketAddress.of(home.resolve("wire"));
      try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address)) {
        var client = Multiplexer.client(new UnixConnection(SocketChannel.open(address)));
        var far = new UnixConnection(server.accept());
        if (!isSilent) {
          relays.add(Multiplexer.server(far, DaemonDialer.unix(home.resolve("daemon"))));
        }
        Files.delete(address.getPath());
        return new DaemonChannel(client, true, false, client);
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public boolean responds(Duration timeout) {
      return !isSilent;
    }

    @Override
    public boolean isConnected() {
      return !isClosed;
    }

    @Override
    public List<Path> inputs() {
      return List.of(home.resolve("ssh_config"));
    }

    @Override
    public void close() {
      isClosed = true;
    }
  }

  @BeforeEach
  void start() throws IOException {
    environment = Map.of("HOME", home.toString());
    daemon = new FakeDaemon(home.resolve("daemon"));
    daemon.answer("/nodes", "[1]");
    contexts().write(new Context("prod", List.of(WAY)));
    Files.createDirectories(contexts().places().runtime());
  }

  @AfterEach
  void stop() throws IOException {
    daemon.close();
    if (keeper != null) {
      keeper.retire();
    }
  }

  private Contexts contexts() {
    return new Contexts(UserDirectories.of(environment));
  }

  private KeptConnection connection() {
    return new KeptConnection(WAY, environment, () -> false);
  }

  private void keep() throws Exception {
    keeper = new LoginKeeper(login, connection().socket(), () -> now);
  }

  private static String nodes(DaemonDialer dialer) {
    return ApiClient.over("", "", dialer).withTimeout(Await.LIMIT).get("/nodes").body();
  }

  private DaemonChannel command(Secrets secrets) throws HostException {
    return connection().join(secrets).orElseThrow().channel();
  }

  private Console console() {
    return new Console(System.out, System.err, false, environment, Console.Keyboard.NOBODY);
  }

  private Secrets typing(String password) {
    return new AskedSecrets(this::console, Optional.of(password.toCharArray()));
  }

  /// In steps, because a jump of the clock means that the machine has slept.
  private boolean runsAfter(Duration time) throws InterruptedException {
    var end = now.plus(time);
    boolean runs = true;
    while (runs && now.isBefore(end)) {
      now = now.plusSeconds(5);
      runs = keeper.tick();
    }
    return runs;
  }

  /// The keeper notices on another thread that a command has left.
  private void awaitEnd() throws InterruptedException {
    while (keeper.tick()) {
      Thread.sleep(1);
    }
    assertThat(login.isClosed).isTrue();
  }

  @Test
  void a_login_in_the_background_takes_the_terminal_only_for_a_question() throws Exception {
    login.password = Optional.of("secret");
    keep();
    assertThat(stepsOfLogin()).containsExactly("terminal", "end", "[1]");

    login.password = Optional.empty();
    assertThat(stepsOfLogin()).containsExactly("end", "[1]");
  }

  private List<String> stepsOfLogin() {
    var person =
        new Console.Keyboard() {
          @Override
          public boolean isAttended() {
            return true;
          }

          @Override
          public char[] secret(String prompt) {
            return "secret".toCharArray();
          }
        };
    var steps = new CopyOnWriteArrayList<String>();
    var endpoint = DaemonEndpoint.of(List.of("--context", "prod"), environment);
    var remote = new RemoteDaemon(endpoint, new ConnectionConsole(console()), new SwarmPin("test"));
    remote.beginLogin(
        () -> {
          steps.addIfAbsent("terminal");
          return console().with(person);
        },
        () -> steps.add("end"));
    steps.add(nodes(remote));
    return steps;
  }

  @Test
  void commands_and_the_launcher_share_one_channel() throws Exception {
    keep();
    var endpoint = DaemonEndpoint.of(List.of("--context", "prod"), environment);

    for (int i = 0; i < 3; i++) {
      var remote =
          new RemoteDaemon(endpoint, new ConnectionConsole(console()), new SwarmPin("test"));
      remote.prepare();
      assertThat(nodes(remote)).isEqualTo("[1]");
    }
    var file = contexts().file("prod");
    var link =
        "%s-%d.sock"
            .formatted(
                Files.getAttribute(file, "unix:ino"),
                Files.getLastModifiedTime(file).toInstant().getEpochSecond());

    assertThat(nodes(DaemonDialer.unix(connection().socket().resolveSibling(link))))
        .isEqualTo("[1]");
    assertThat(login.relays).hasSize(1);
    assertThat(Files.getPosixFilePermissions(connection().socket()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void it_ends_after_ten_idle_minutes() throws Exception {
    keep();

    assertThat(runsAfter(Duration.ofSeconds(595))).isTrue();
    assertThat(runsAfter(Duration.ofSeconds(5))).isFalse();

    assertThat(login.isClosed).isTrue();
    assertThat(connection().socket()).doesNotExist();
  }

  @Test
  void after_an_hour_it_serves_only_the_commands_that_run() throws Exception {
    keep();
    var running = command(Secrets.NONE);

    assertThat(runsAfter(Duration.ofMinutes(59))).isTrue();
    command(Secrets.NONE).close();
    now = now.plus(Duration.ofMinutes(1));

    assertThat(connection().join(Secrets.NONE)).isEmpty();
    assertThat(keeper.tick()).isTrue();
    assertThat(nodes(running)).isEqualTo("[1]");
    running.close();
    awaitEnd();
  }

  @Test
  void a_dead_login_is_given_up_before_a_request_is_sent() throws Exception {
    login.isSilent = true;
    keep();
    now = now.plusSeconds(5);

    assertThat(connection().join(Secrets.NONE)).isEmpty();

    awaitEnd();
  }

  @Test
  void after_a_sleep_a_running_command_is_told_that_its_login_is_dead() throws Exception {
    login.password = Optional.of("secret");
    keep();
    var running = command(typing("secret"));

    login.isSilent = true;
    now = now.plus(Duration.ofMinutes(5));

    assertThat(keeper.tick()).isFalse();
    assertThat(login.isClosed).isTrue();
    running.close();
  }

  @Test
  void a_missing_daemon_costs_no_new_login() throws Exception {
    keep();
    daemon.close();
    Files.delete(home.resolve("daemon"));

    assertThatThrownBy(() -> command(Secrets.NONE)).hasMessageContaining("no answer at");

    daemon = new FakeDaemon(home.resolve("daemon"));
    assertThat(nodes(command(Secrets.NONE))).isEqualTo("[]");
    assertThat(login.relays).hasSize(1);
  }

  @Test
  void nothing_passes_without_sudos_password_and_no_root_channel_stays() throws Exception {
    login.password = Optional.of("secret");
    keep();

    try (var channel = command(typing("secret"))) {
      assertThat(nodes(channel)).isEqualTo("[1]");
      assertThatThrownBy(() -> command(Secrets.NONE)).hasMessage("sudo refused ops");
      assertThatThrownBy(() -> command(typing("wrong"))).hasMessage("sudo refused ops");
      assertThatThrownBy(() -> nodes(DaemonDialer.unix(connection().socket())))
          .isInstanceOf(UnreachableException.class);
    }

    assertThat(login.relays).hasSize(1);
    assertThat(login.relays.getFirst().awaitEnd(Await.LIMIT)).isTrue();
    assertThat(nodes(command(typing("secret")))).isEqualTo("[1]");
  }

  @Test
  void a_changed_configuration_of_ssh_ends_it() throws Exception {
    keep();

    Files.writeString(home.resolve("ssh_config"), "Host m1\n  HostName elsewhere\n");

    assertThat(connection().join(Secrets.NONE)).isEmpty();
    awaitEnd();
  }

  @Test
  void another_key_or_agent_gets_another_login() {
    var sockets = new ArrayList<Path>();
    for (var way : List.of(WAY, new Way(WAY.url(), "/other", WAY.jump(), "", WAY.config()))) {
      for (var agent : List.of("/a", "/b")) {
        var own = Map.of("HOME", home.toString(), "SSH_AUTH_SOCK", agent);
        sockets.add(new KeptConnection(way, own, () -> false).socket());
      }
    }

    assertThat(sockets).doesNotHaveDuplicates();
  }

  @Test
  void commands_switch_it_off() throws Exception {
    for (var line :
        List.of(
            "disconnect", "disconnect prod", "update prod --keep-connection=false", "rm prod")) {
      login.isClosed = false;
      keep();

      Run.live(environment, ApiClient.unix(home.resolve("daemon")), "context " + line).exits(0);

      assertThat(keeper.tick()).as(line).isFalse();
    }
  }

  @Test
  void a_tab_never_logs_in() {
    var endpoint = DaemonEndpoint.of(List.of("--context", "prod"), environment);
    var remote = new RemoteDaemon(endpoint, new ConnectionConsole(console()), new SwarmPin("test"));

    remote.stayInBackground();

    assertThatThrownBy(remote::dial).hasMessageEndingWith("no login is kept");
  }

  @Test
  void nothing_is_kept_at_a_path_that_no_socket_can_have() throws HostException {
    var deep = Map.of("HOME", home.resolve("a".repeat(100)).toString());

    assertThat(new KeptConnection(WAY, deep, () -> false).start(Secrets.NONE)).isEmpty();
  }

  @Test
  void a_context_that_does_not_say_is_kept() throws IOException {
    for (var keeps : Arrays.asList(null, true, false)) {
      var context = new Context("prod", List.of(WAY), Optional.empty(), Optional.ofNullable(keeps));
      contexts().write(context);

      assertThat(contexts().read("prod")).contains(context);
      assertThat(context.isKept()).isEqualTo(keeps == null || keeps);
    }
  }

  @Test
  void only_ssh_connections_can_be_kept() {
    Run.of(new FakeApi(), "context create a --host unix:///run/a.sock --keep-connection")
        .exits(2)
        .complains(
            """
            error: there is no SSH connection to unix:///run/a.sock
            hint:  leave --keep-connection out
            """);
  }
}
