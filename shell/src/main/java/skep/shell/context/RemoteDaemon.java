package skep.shell.context;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.Failures;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.ssh.Secrets;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.common.UserDirectories;
import skep.shell.context.DaemonChannel.Probed;

/// The daemon of the first manager of an endpoint that can be logged in to over SSH, whose daemon
/// answers and belongs to a swarm. Connects when it is first asked something, and again when that
/// link has broken or that host has left its swarm. It prefers a login that is kept. With an armed
/// pin it passes over hosts of other swarms, and reads the context's hosts again before it
/// connects.
public final class RemoteDaemon implements DaemonDialer {
  /// The user may have to type a passphrase.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(60);

  /// How long a host is taken to be in the swarm without being asked again.
  private static final Duration MEMBERSHIP_KNOWN = Duration.ofSeconds(1);

  /// Until then, requests do not wait while it is asked again.
  private static final Duration MEMBERSHIP_LIKELY = Duration.ofSeconds(10);

  private final DaemonEndpoint endpoint;
  private final Map<String, String> environment;
  private final ConnectionConsole console;
  private final SwarmPin pin;
  private final Map<Contexts.Way, KeptConnection> kept = new HashMap<>();

  /// Begins with the one that answered last, because a dead host costs a timeout.
  private volatile List<Contexts.Way> ways;

  private Secrets secrets;
  private boolean startsKeepers = true;
  private volatile Optional<DaemonChannel> connected = Optional.empty();
  private long askedNanos;

  RemoteDaemon(DaemonEndpoint endpoint, ConnectionConsole console, SwarmPin pin) {
    this.endpoint = endpoint;
    this.console = console;
    this.pin = pin;
    this.ways = endpoint.ways();
    this.environment = console.get().environment();
    this.secrets = new AskedSecrets(console, Optional.empty());
  }

  /// A client that connects when it is used.
  public ApiClient client() {
    var name = endpoint.context().isEmpty() ? endpoint.ways().getFirst().url() : endpoint.context();
    return ApiClient.over(
            name,
            endpoint.ways().getFirst().isOfUser()
                ? "an administrator sees keys with `skep user ls`, and logins with `skep doctor`"
                : "see `skep bootstrap status`, or name another swarm: --context",
            this)
        .withConnectTimeout(CONNECT_TIMEOUT);
  }

  /// The host that answered last, or else the first.
  public Contexts.Way way() {
    return ways.getFirst();
  }

  /// The hosts that the context has now. If it is gone or cannot be read, those that were known.
  List<Contexts.Way> savedWays() {
    try {
      return context()
          .map(Contexts.Context::managers)
          .filter(saved -> !saved.isEmpty())
          .orElse(endpoint.ways());
    } catch (IOException _) {
      return endpoint.ways();
    }
  }

  /// Takes the hosts that the context has now, and leaves a host that is no longer among them.
  public synchronized void followContext() {
    var saved = savedWays();
    if (!saved.contains(way())) {
      connected.ifPresent(this::forget);
    }
    ways = Stream.concat(ways.stream().filter(saved::contains), saved.stream()).distinct().toList();
  }

  /// Has a kept login checked now, so that the first request need not wait for that. Does not
  /// block, and never logs in.
  public synchronized void prepare() {
    try {
      if (connected.isEmpty() && keeps()) {
        keptFirst().stream().findFirst().flatMap(this::kept).ifPresent(KeptConnection::prepare);
      }
    } catch (IOException _) {
      // The first request reports it.
    }
  }

  /// For a Tab: asks nobody for a secret, and uses up none of the logins that a firewall allows.
  /// Where no logins are kept, it still logs in.
  public synchronized void stayInBackground() {
    secrets = Secrets.NONE;
    startsKeepers = false;
  }

  @Override
  public Connection dial() throws IOException {
    var channel = channel();
    try {
      return channel.dial();
    } catch (IOException e) {
      // A cancelled request says nothing about the connection, which other requests share.
      if (!Thread.currentThread().isInterrupted()) {
        forget(channel);
      }
      throw e;
    }
  }

  /// Before the first connection it is assumed.
  @Override
  public boolean isMultiplexed() {
    return connected.map(DaemonChannel::isMultiplexed).orElse(true);
  }

  private synchronized void forget(DaemonChannel channel) {
    channel.close();
    connected = connected.filter(current -> !current.equals(channel));
  }

  private synchronized DaemonChannel channel() throws IOException {
    connected.filter(DaemonChannel::isBroken).ifPresent(this::forget);
    long known = System.nanoTime() - askedNanos;
    if (connected.isPresent() && hasChoice() && known > MEMBERSHIP_KNOWN.toNanos()) {
      askedNanos = System.nanoTime();
      var channel = connected.get();
      if (channel.isMultiplexed() && known < MEMBERSHIP_LIKELY.toNanos()) {
        Thread.ofPlatform().daemon().name("skep-membership").start(() -> recheck(channel));
      } else {
        recheck(channel);
      }
    }
    if (connected.isPresent() && !isPinned(connected.get())) {
      forget(connected.get());
    }
    if (connected.isEmpty()) {
      if (pin.isArmed()) {
        followContext();
      }
      connected = Optional.of(connect());
      askedNanos = System.nanoTime();
    }
    return connected.get();
  }

  /// If it is not, the next connection says why.
  private boolean isPinned(DaemonChannel channel) throws InterruptedIOException {
    try {
      pin.check(channel);
      return true;
    } catch (IOException _) {
      if (Thread.currentThread().isInterrupted()) {
        throw Failures.interrupted("interrupted");
      }
      return false;
    }
  }

  private boolean hasChoice() {
    return ways.size() > 1;
  }

  private void recheck(DaemonChannel channel) {
    try {
      if (channel.probe(true).result().isOutsider()) {
        forget(channel);
      }
    } catch (HostException e) {
      // Another manager would refuse the key too, and the request itself says why.
      if (e.reason() != Reason.AUTHENTICATION && !Thread.currentThread().isInterrupted()) {
        forget(channel);
      }
    }
  }

  /// Tries one manager after the other; says so when it is not the first that answers. A host that
  /// is in no swarm serves only if no other host answers.
  private DaemonChannel connect() throws IOException {
    boolean keeps = keeps();
    var passed = new StringBuilder();
    var outsider = Optional.<DaemonChannel>empty();
    for (var way : keeps ? keptFirst() : ways) {
      try {
        var probed = open(way, keeps);
        if (!probed.isOutsider()) {
          requirePinned(probed.channel());
          outsider.ifPresent(DaemonChannel::close);
          if (!passed.isEmpty()) {
            console.get().warn("note: " + way.url() + " answers, not" + passed);
          }
          if (keeps && !probed.channel().isOfUser()) {
            linkForLauncher(way);
          }
          var rotated = new ArrayList<>(ways);
          Collections.rotate(rotated, -ways.indexOf(way));
          ways = List.copyOf(rotated);
          return probed.channel();
        }
        passed
            .append("\n      ")
            .append(way.url())
            .append(": it is in no swarm, or cannot take part in its own");
        if (outsider.isEmpty()) {
          outsider = Optional.of(probed.channel());
        } else {
          probed.channel().close();
        }
      } catch (HostException e) {
        passed.append("\n      ").append(way.url()).append(": ").append(e.text());
      }
    }
    if (outsider.isPresent()) {
      console
          .get()
          .warn("note: no host of " + endpoint.title() + " that answers is in a swarm" + passed);
      return outsider.get();
    }
    throw new IOException("no manager can be reached" + passed);
  }

  private void requirePinned(DaemonChannel channel) throws HostException {
    try {
      pin.check(channel);
    } catch (IOException e) {
      channel.close();
      throw new HostException(Reason.FAILED, Failures.message(e), "");
    }
  }

  private Contexts contexts() {
    return new Contexts(UserDirectories.of(environment));
  }

  private Optional<Contexts.Context> context() throws IOException {
    return endpoint.context().isEmpty() ? Optional.empty() : contexts().read(endpoint.context());
  }

  private boolean keeps() throws IOException {
    return !environment.getOrDefault(KeptConnection.VARIABLE, "").equals("0")
        && context().map(Contexts.Context::isKept).orElse(true);
  }

  private Optional<KeptConnection> kept(Contexts.Way way) {
    return way.url().startsWith(DaemonEndpoint.UNIX)
        ? Optional.empty()
        : Optional.of(
            kept.computeIfAbsent(way, _ -> new KeptConnection(way, environment, this::hasChoice)));
  }

  private List<Contexts.Way> keptFirst() {
    var first = ways.stream().filter(way -> kept(way).filter(KeptConnection::exists).isPresent());
    return Stream.concat(first, ways.stream()).distinct().toList();
  }

  /// Not if the context has changed since this process read it, or a variable takes part in
  /// choosing the host.
  private void linkForLauncher(Contexts.Way way) throws IOException {
    boolean isCurrent = context().filter(saved -> saved.managers().contains(way)).isPresent();
    if (isCurrent && way.configFile(environment).equals(way.configFile(Map.of()))) {
      kept(way)
          .filter(KeptConnection::exists)
          .ifPresent(connection -> connection.link(contexts().file(endpoint.context())));
    }
  }

  private Probed open(Contexts.Way way, boolean keeps) throws HostException {
    var connection = kept(way);
    if (connection.isEmpty()) {
      return unix(way);
    }
    if (keeps) {
      var probed = connection.get().join(secrets);
      if (probed.isEmpty()) {
        requireLoginWanted();
        probed = connection.get().start(secrets);
      }
      if (probed.isPresent()) {
        return probed.get();
      }
      requireLoginWanted();
    }
    var login = SshLogin.connect(way, environment, secrets);
    try {
      return login.open(secrets).closing(login).probe(hasChoice()).result();
    } catch (HostException e) {
      login.close();
      throw e;
    }
  }

  private void requireLoginWanted() throws HostException {
    if (Thread.currentThread().isInterrupted()) {
      throw new HostException(Reason.FAILED, "interrupted", "");
    }
    if (!startsKeepers) {
      throw new HostException(Reason.UNREACHABLE, "no login is kept", "");
    }
  }

  private Probed unix(Contexts.Way way) throws HostException {
    var dialer = DaemonDialer.unix(Path.of(way.url().substring(DaemonEndpoint.UNIX.length())));
    var channel = new DaemonChannel(dialer, false, false, () -> {});
    try (var _ = dialer.dial()) {
      return hasChoice() ? channel.probe(true).result() : new Probed(channel, false);
    } catch (IOException e) {
      throw new HostException(Reason.UNREACHABLE, Failures.message(e), "");
    }
  }

  /// The API of a host's daemon, each call through a channel of the SSH connection: no port is
  /// opened on either side.
  public static final class ApiOverSsh {
    static final String SOCKET = "/run/skep/skep.sock";

    private ApiOverSsh() {}

    public static ApiClient client(String name, RemoteHost host) {
      return ApiClient.over(
              name, "is its daemon running? see `skep bootstrap status`", () -> dial(host))
          .withConnectTimeout(CONNECT_TIMEOUT);
    }

    static DaemonDialer.Connection dial(RemoteHost host) throws IOException {
      try {
        var stream = host.dial(SOCKET);
        return new StreamConnection(stream.in(), stream.out(), stream);
      } catch (HostException e) {
        throw new IOException(e.text(), e);
      }
    }
  }
}
