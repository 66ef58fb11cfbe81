package skep.shell.context;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.ssh.SshConfig;
import skep.bootstrap.ssh.SshConnector;
import skep.bootstrap.ssh.SshHost;
import skep.bootstrap.ssh.SshTarget;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.client.UnreachableException;
import skep.project.kit.UserDirectories;
import skep.shell.kit.Console;
import skep.text.JsonText;

/// The daemon of the first manager of an endpoint that can be logged in to over SSH, whose daemon
/// answers and belongs to a swarm. Connects when it is first asked something, and again when that
/// link has broken or that host has left its swarm. Hosts whose keys are not known are refused: a
/// fingerprint cannot be confirmed in the middle of a command.
public final class RemoteDaemon implements DaemonDialer {
  /// The user may have to type a passphrase.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(60);

  private static final Duration INFO_TIMEOUT = Duration.ofSeconds(5);

  /// How long a host is taken to be in the swarm without being asked again.
  private static final Duration MEMBERSHIP_KNOWN = Duration.ofSeconds(1);

  private final DaemonEndpoint endpoint;
  private final Console console;
  private final ConnectionNotes notes;
  private final AskedSecrets secrets;

  /// Begins with the one that answered last, because a dead host costs a timeout.
  private final List<Contexts.Way> ways;

  private Optional<Entrance> connected = Optional.empty();
  private long askedNanos;

  RemoteDaemon(DaemonEndpoint endpoint, Console console, ConnectionNotes notes) {
    this.endpoint = endpoint;
    this.notes = notes;
    this.ways = new ArrayList<>(endpoint.ways());
    this.console = console;
    this.secrets = new AskedSecrets(console, Optional.empty());
  }

  /// A client that connects when it is used.
  public static ApiClient client(DaemonEndpoint endpoint, Console console, ConnectionNotes notes) {
    var name = endpoint.context().isEmpty() ? endpoint.ways().getFirst().url() : endpoint.context();
    return ApiClient.over(
            name,
            endpoint.ways().getFirst().isOfUser()
                ? "an administrator sees keys with `skep user ls`, and logins with `skep doctor`"
                : "see `skep bootstrap status`, or name another swarm: --context",
            new RemoteDaemon(endpoint, console, notes))
        .withConnectTimeout(CONNECT_TIMEOUT);
  }

  /// A manager that has answered.
  private sealed interface Entrance {
    Connection dial() throws IOException;

    void close();

    record Ssh(SshHost host) implements Entrance {
      @Override
      public Connection dial() throws IOException {
        try {
          return ApiOverSsh.connection(host.dial(ApiOverSsh.SOCKET));
        } catch (HostException e) {
          throw new IOException(e.text(), e);
        }
      }

      @Override
      public void close() {
        host.close();
      }
    }

    record Relay(RelayLogins logins) implements Entrance {
      @Override
      public Connection dial() throws IOException {
        return logins.dial();
      }

      @Override
      public void close() {
        logins.close();
      }
    }

    record Unix(DaemonDialer dialer) implements Entrance {
      @Override
      public Connection dial() throws IOException {
        return dialer.dial();
      }

      @Override
      public void close() {}
    }
  }

  @Override
  public Connection dial() throws IOException {
    var entrance = entrance();
    try {
      return entrance.dial();
    } catch (IOException e) {
      // A cancelled request says nothing about the connection, which other requests share.
      if (!Thread.currentThread().isInterrupted()) {
        forget(entrance);
      }
      throw e;
    }
  }

  private synchronized void forget(Entrance entrance) {
    entrance.close();
    connected = connected.filter(current -> !current.equals(entrance));
  }

  private synchronized Entrance entrance() throws IOException {
    boolean hasOthers = endpoint.ways().size() > 1;
    long known = System.nanoTime() - askedNanos;
    if (connected.isPresent() && hasOthers && known > MEMBERSHIP_KNOWN.toNanos()) {
      askedNanos = System.nanoTime();
      if (isOutsider(connected.get())) {
        forget(connected.get());
      }
    }
    if (connected.isEmpty()) {
      connected = Optional.of(connect());
      askedNanos = System.nanoTime();
    }
    return connected.get();
  }

  /// Tries one manager after the other; says so when it is not the first that answers. A host that
  /// is in no swarm serves only if no other host answers.
  private Entrance connect() throws IOException {
    var kept = kept();
    var open = kept.flatMap(KeptConnection::dialer);
    if (open.isPresent()) {
      return new Entrance.Unix(open.get());
    }
    var passed = new StringBuilder();
    var outsider = Optional.<Entrance>empty();
    for (var way : List.copyOf(ways)) {
      try {
        var entrance = way.url().startsWith(DaemonEndpoint.UNIX) ? unix(way) : ssh(way);
        if (endpoint.ways().size() == 1 || !isOutsider(entrance)) {
          outsider.ifPresent(Entrance::close);
          if (!passed.isEmpty()) {
            notes.print(way.url() + " answers, not" + passed);
          } else if (way.equals(endpoint.ways().getFirst())) {
            kept.ifPresent(KeptConnection::reopen);
          }
          Collections.rotate(ways, -ways.indexOf(way));
          return entrance;
        }
        passed.append("\n      ").append(way.url()).append(": it is in no swarm");
        if (outsider.isEmpty()) {
          outsider = Optional.of(entrance);
        } else {
          entrance.close();
        }
      } catch (HostException e) {
        passed.append("\n      ").append(way.url()).append(": ").append(e.text());
      }
    }
    if (outsider.isPresent()) {
      notes.print("no host of " + endpoint.title() + " that answers is in a swarm" + passed);
      return outsider.get();
    }
    throw new IOException("no manager can be reached" + passed);
  }

  /// The connection that this context keeps, open or not; empty when it keeps none.
  private Optional<KeptConnection> kept() throws IOException {
    if (endpoint.context().isEmpty()) {
      return Optional.empty();
    }
    var environment = console.environment();
    return new Contexts(UserDirectories.of(environment))
        .read(endpoint.context())
        .filter(Contexts.Context::isKept)
        .map(context -> new KeptConnection(context, environment));
  }

  /// Whether the host's daemon says that it is in no swarm, or serves users no more.
  private static boolean isOutsider(Entrance entrance) {
    try {
      var info =
          ApiClient.over("", "", entrance::dial).withTimeout(INFO_TIMEOUT).get("/info").body();
      return JsonText.read(info).at("Swarm.LocalNodeState").text().equals("inactive");
    } catch (ApiException e) {
      // A demoted manager refuses users.
      return e.kind().filter("NOT_A_MANAGER"::equals).isPresent();
    } catch (UnreachableException e) {
      // A relay starts even without a daemon. Otherwise the command itself will say what is wrong.
      return entrance instanceof Entrance.Relay && !e.isSlow();
    }
  }

  private static Entrance unix(Contexts.Way way) throws HostException {
    var dialer = DaemonDialer.unix(Path.of(way.url().substring(DaemonEndpoint.UNIX.length())));
    try (var _ = dialer.dial()) {
      return new Entrance.Unix(dialer);
    } catch (IOException e) {
      throw new HostException(HostException.Reason.UNREACHABLE, String.valueOf(e.getMessage()), "");
    }
  }

  private Entrance ssh(Contexts.Way way) throws HostException {
    var environment = console.environment();
    var home = UserDirectories.of(environment).home();
    var path = environment.getOrDefault("PATH", "");
    var config = SshConfig.ofSystem(home, way.configFile(environment), path);
    var connector = new SshConnector(config, secrets, environment);
    var host = connect(way, connector);
    // refused at once where no daemon answers, so that the next manager is tried
    if (host.target().user().equals(SshHost.RELAY_ACCOUNT)) {
      return new Entrance.Relay(new RelayLogins(host, () -> connect(way, connector)));
    }
    try {
      host.requireDaemon(ApiOverSsh.SOCKET);
      return new Entrance.Ssh(host);
    } catch (HostException e) {
      host.close();
      throw e;
    }
  }

  private static SshHost connect(Contexts.Way way, SshConnector connector) throws HostException {
    try {
      return connector.connect(
          way.host(), way.login(), new SshTarget.Trust(HostKeyPolicy.STRICT, way.hostKey()));
    } catch (HostException e) {
      if (e.reason() == HostException.Reason.AUTHENTICATION && way.isOfUser()) {
        var why = "; the key is unknown, removed or expired, or the host is no manager";
        throw new HostException(e.reason(), e.text() + why, e.hint());
      }
      if (e.reason() == HostException.Reason.KEY_UNKNOWN) {
        var fix = "; check this host key, then add it to your known_hosts file (ssh-keyscan)";
        throw new HostException(e.reason(), e.text() + fix, e.hint());
      }
      throw e;
    }
  }

  /// The API of a host's daemon, each call through a channel of the SSH connection: no port is
  /// opened on either side.
  public static final class ApiOverSsh {
    static final String SOCKET = "/run/skep/skep.sock";

    private ApiOverSsh() {}

    public static ApiClient client(String name, RemoteHost host) {
      return ApiClient.over(
              name,
              "is its daemon running? see `skep bootstrap status`",
              () -> {
                try {
                  return connection(host.dial(SOCKET));
                } catch (HostException e) {
                  throw new IOException(e.text(), e);
                }
              })
          .withConnectTimeout(CONNECT_TIMEOUT);
    }

    static DaemonDialer.Connection connection(RemoteHost.Stream stream) {
      return new DaemonDialer.Connection() {
        @Override
        public InputStream in() {
          return stream.in();
        }

        @Override
        public OutputStream out() {
          return stream.out();
        }

        @Override
        public void close() throws IOException {
          stream.close();
        }
      };
    }
  }
}
