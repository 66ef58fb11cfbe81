package skep.shell.context;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import skep.base.LoginProgress;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.ssh.Secrets;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.shell.context.DaemonChannel.Fitness;
import skep.shell.context.DaemonChannel.Probed;
import skep.shell.context.ManagerSearch.ReachedHost;
import skep.shell.terminal.Console;
import skep.text.Failures;

/// The daemon of one of an endpoint's managers. Connects when it is first asked something, and
/// again when that link has broken. It looks for another manager once its own has lost its role or
/// its quorum. With an armed pin it passes over hosts of other swarms, and reads the context's
/// hosts again before it connects.
public final class RemoteDaemon implements DaemonDialer {
  /// The user may have to type a passphrase, and a server may hold a login for two minutes.
  private static final Duration CONNECT_TIMEOUT = Duration.ofMinutes(3);

  /// A person who waits this long is told which hosts are tried.
  private static final Duration QUIET = Duration.ofSeconds(3);

  /// How long a host is taken to be in the swarm without being asked again.
  private static final Duration MEMBERSHIP_KNOWN = Duration.ofSeconds(1);

  /// Until then, requests do not wait while it is asked again.
  private static final Duration MEMBERSHIP_LIKELY = Duration.ofSeconds(10);

  private final DaemonEndpoint endpoint;
  private final ConnectionConsole console;
  private final SwarmPin pin;
  private final ContextHosts hosts;

  /// Held during a search. A search in the background does not hold this object's monitor.
  private final ReentrantLock searching = new ReentrantLock();

  private final AtomicReference<Optional<ReachedHost>> connected =
      new AtomicReference<>(Optional.empty());

  private volatile LoginProgress progress = LoginProgress.NONE;
  private volatile Secrets secrets;

  /// Where a login asks its questions and shows its notices.
  private volatile Supplier<Console> questions;

  private long askedNanos;

  RemoteDaemon(DaemonEndpoint endpoint, ConnectionConsole console, SwarmPin pin) {
    this.endpoint = endpoint;
    this.console = console;
    this.pin = pin;
    this.hosts = new ContextHosts(endpoint, console.get().environment());
    this.questions = console;
    this.secrets = new AskedSecrets(() -> questions.get(), Optional.empty());
  }

  /// A client that connects when it is used.
  public ApiClient client() {
    var name = endpoint.context().isEmpty() ? endpoint.ways().getFirst().url() : endpoint.context();
    return ApiClient.over(
            name,
            endpoint.ways().getFirst().isOfUser()
                ? "an administrator sees keys with `skep user ls`, and logins with `skep doctor`"
                : "see `skep bootstrap status`, or choose another swarm of `skep context ls`",
            this)
        .withConnectTimeout(CONNECT_TIMEOUT);
  }

  /// The host that answered last, or else the first.
  public Contexts.Way way() {
    return hosts.first();
  }

  /// The hosts that are being tried now. Does not block.
  public LoginProgress progress() {
    return progress;
  }

  /// The managers that the context has now.
  List<Contexts.Way> savedWays() {
    return hosts.saved().managers();
  }

  /// Takes the hosts that the context has now, and leaves a host that is no longer among them.
  public void followContext() {
    var listed = hosts.reload();
    current().filter(it -> !listed.contains(it.way())).ifPresent(this::forget);
  }

  /// Has a kept login checked now, so that the first request need not wait for that. Does not
  /// block, and never logs in.
  public void prepare() {
    if (current().isEmpty()) {
      hosts.prepare();
    }
  }

  /// Logs in on a thread of its own. Requests wait for this login, and report its failure.
  ///
  /// @param terminal is called only when the login has a question or a notice
  /// @param onEnd runs when the login will ask nothing more
  public void beginLogin(Supplier<Console> terminal, Runnable onEnd) {
    if (!way().url().startsWith(DaemonEndpoint.UNIX)) {
      var _ = way().login(); // An invalid URL is the caller's error.
    }
    var begun = new CompletableFuture<Void>();
    Thread.ofPlatform().daemon().start(() -> logIn(terminal, begun, onEnd));
    begun.join();
  }

  private synchronized void logIn(
      Supplier<Console> terminal, CompletableFuture<Void> begun, Runnable onEnd) {
    questions = terminal;
    begun.complete(null);
    try {
      var _ = manager();
    } catch (IOException _) {
      // The hosts remember why their logins have failed.
    } finally {
      questions = console;
      onEnd.run();
    }
  }

  /// For a Tab: asks nobody for a secret, and uses up none of the logins that a firewall allows.
  /// Where no logins are kept, it still logs in.
  public void stayInBackground() {
    secrets = Secrets.NONE;
    hosts.stayInBackground();
  }

  @Override
  public Connection dial() throws IOException {
    var manager = manager();
    try {
      return manager.channel().dial();
    } catch (IOException e) {
      // A cancelled request says nothing about the connection, which other requests share.
      if (!Thread.currentThread().isInterrupted()) {
        forget(manager);
      }
      throw e;
    }
  }

  /// Before the first connection it is assumed.
  @Override
  public boolean isMultiplexed() {
    return current().map(it -> it.channel().isMultiplexed()).orElse(true);
  }

  private Optional<ReachedHost> current() {
    return Objects.requireNonNull(connected.get());
  }

  private void forget(ReachedHost manager) {
    manager.channel().close();
    leave(manager);
  }

  /// Sends no further request to this host.
  private void leave(ReachedHost manager) {
    connected.updateAndGet(now -> now.filter(it -> !it.equals(manager)));
  }

  /// Returns a test of whether another host has taken the place of the present one. The test also
  /// checks the present host, because a command that only follows a stream sends no requests.
  BooleanSupplier movedOn() {
    var before = way();
    return () -> {
      if (isMultiplexed()) {
        recheckIfDue();
      }
      return !way().equals(before);
    };
  }

  private synchronized void recheckIfDue() {
    long known = System.nanoTime() - askedNanos;
    var before = current();
    if (before.isPresent() && hosts.hasChoice() && known > MEMBERSHIP_KNOWN.toNanos()) {
      askedNanos = System.nanoTime();
      if (before.get().channel().isMultiplexed() && known < MEMBERSHIP_LIKELY.toNanos()) {
        Thread.ofPlatform().daemon().name("skep-membership").start(() -> recheck(before.get()));
      } else {
        recheck(before.get());
      }
    }
  }

  private synchronized ReachedHost manager() throws IOException {
    current().filter(it -> it.channel().isBroken()).ifPresent(this::forget);
    recheckIfDue();
    var checked = current();
    if (checked.isPresent()) {
      if (isPinned(checked.get().channel())) {
        return checked.get();
      }
      forget(checked.get());
    }
    try {
      searching.lockInterruptibly();
    } catch (InterruptedException _) {
      throw Failures.interrupted("interrupted");
    }
    try {
      var found = current();
      return found.isPresent() ? found.get() : connect(Optional.empty());
    } finally {
      askedNanos = System.nanoTime();
      searching.unlock();
    }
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

  /// Moves to a fitter manager, if there is one. Running requests keep their connection.
  private void recheck(ReachedHost manager) {
    try {
      var now = new ReachedHost(manager.way(), manager.channel().probe(true).result());
      // A single command stays with a slow manager, because its own upload may be the cause.
      boolean stays =
          hosts.isGoodEnough(now) || (now.fitness() == Fitness.SILENT && !pin.isArmed());
      if (now.fitness() == Fitness.OUTSIDER) {
        forget(manager);
      } else if (now.fitness() == Fitness.WORKER && manager.fitness() != Fitness.WORKER) {
        leave(manager);
      } else if (!stays && searching.tryLock()) {
        try {
          if (current().equals(Optional.of(manager))) {
            var _ = connect(Optional.of(now));
          }
        } finally {
          searching.unlock();
        }
      }
    } catch (HostException e) {
      // Another manager would refuse the key too, and the request itself says why.
      if (e.reason() != Reason.AUTHENTICATION && !Thread.currentThread().isInterrupted()) {
        forget(manager);
      }
    } catch (IOException _) {
      // The search was interrupted.
    }
  }

  /// Searches for the fittest daemon, and says so if that is not the first host's.
  ///
  /// @param held the present connection, which stays unless another one is fitter
  private ReachedHost connect(Optional<ReachedHost> held) throws IOException {
    if (pin.isArmed()) {
      followContext();
    }
    var order = new ArrayList<>(hosts.inOrder());
    held.ifPresent(it -> order.remove(it.way()));
    var search = new ManagerSearch(order, this::open, secrets);
    var found = run(search);
    if (held.isPresent()
        && found.filter(it -> it.fitness().isBetterThan(held.get().fitness())).isEmpty()) {
      found.ifPresent(it -> it.channel().close());
      hosts.remember(held.get());
      return held.get();
    }
    var chosen =
        found.orElseThrow(() -> new IOException("no manager can be reached" + search.report()));
    var passed =
        held.map(it -> ManagerSearch.line(it.way(), it.fitness().text)).orElse("")
            + search.passedOver();
    if (chosen.fitness() == Fitness.OUTSIDER) {
      console
          .get()
          .warn(
              "note: no host of "
                  + endpoint.title()
                  + " that answers is in a swarm"
                  + search.report());
    } else {
      if (!passed.isEmpty()) {
        console.get().warn("note: " + chosen.way().url() + " answers, not" + passed);
      }
      hosts.remember(chosen);
    }
    connected.set(found);
    return chosen;
  }

  private Optional<ReachedHost> run(ManagerSearch search) throws IOException {
    long start = System.nanoTime();
    var named = new HashSet<String>();
    try {
      return search.run(
          hosts::isGoodEnough,
          now -> {
            progress = now;
            if (System.nanoTime() - start > QUIET.toNanos()
                && console.get().keyboard().canAskSecret()
                && now.hosts().size() > 1
                && named.addAll(now.hosts())) {
              console.get().warn(now.text() + " ...");
            }
          });
    } finally {
      progress = LoginProgress.NONE;
    }
  }

  private Probed open(Contexts.Way way, Secrets asked) throws HostException {
    var probed = hosts.open(way, asked, console.get().keyboard().canAskSecret());
    try {
      if (probed.fitness() != Fitness.OUTSIDER) {
        pin.check(probed.channel());
      }
      return probed;
    } catch (IOException e) {
      probed.channel().close();
      throw new HostException(Reason.FAILED, Failures.message(e), "");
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
