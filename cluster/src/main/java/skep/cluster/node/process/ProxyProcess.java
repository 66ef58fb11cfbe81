package skep.cluster.node.process;

import static java.util.function.Predicate.not;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.ingress.RequestLog.Unseen;
import skep.ingress.control.ProxyConnection;
import skep.ingress.control.ProxyFiles;
import skep.ingress.control.ProxyRequest;
import skep.ingress.control.ProxyRequest.RequestLogQuery;
import skep.ingress.linux.ListenerOffer;
import skep.ingress.linux.ListeningSockets;
import skep.model.ModelJson;
import skep.text.Failures;

/// This node's proxy process as the daemon sees it: finds the one that runs, starts one of this
/// build, and drains the others. Thread-safe.
public final class ProxyProcess {
  private static final System.Logger LOG = System.getLogger(ProxyProcess.class.getName());

  /// How long {@link #connect} waits for a proxy that it has started.
  private static final Duration START_WAIT = Duration.ofSeconds(15);

  /// A proxy that has served no table by then is replaced. Slow hosts take a minute to start a JVM.
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration DRAIN_REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL = Duration.ofMillis(20);

  /// Instance name under which the daemon offers the sockets that systemd has passed to it.
  private static final String DAEMON = "daemon";

  private final ProxyFiles files;
  private final Supervisor supervisor;
  private final Map<String, String> environment;
  private final ListeningSockets fromSystemd = new ListeningSockets();
  private Optional<ListenerOffer> offer = Optional.empty();

  /// The connections for the access log, by proxy instance. They are kept open because a draining
  /// proxy no longer has a socket file to connect to.
  private final Map<String, ProxyConnection> logging = new ConcurrentHashMap<>();

  /// When a proxy was started that has served no table since.
  private Optional<Long> startedNanos = Optional.empty();

  /// Starts and kills instances.
  public interface Supervisor {
    /// Differs between daemons that would start different proxies.
    String build();

    void start(String instance) throws IOException;

    void kill(String instance);

    /// Where people find the proxy's log.
    String logHint();
  }

  public ProxyProcess(Path directory, Supervisor supervisor, Map<String, String> environment) {
    this.files = new ProxyFiles(directory);
    this.supervisor = supervisor;
    this.environment = environment;
    fromSystemd.inheritFromSystemd(environment);
  }

  /// Connects to the proxy of this build and node, and starts one if there is none.
  ///
  /// @throws IOException saying why there is none, for people
  synchronized ProxyConnection connect(String nodeId) throws IOException {
    var prefix = "%08x-".formatted((supervisor.build() + nodeId).hashCode());
    var instance = files.currentInstance();
    var connection =
        instance.startsWith(prefix) ? open(instance) : Optional.<ProxyConnection>empty();
    boolean isStarting =
        startedNanos.filter(time -> System.nanoTime() - time < START_TIMEOUT.toNanos()).isPresent();
    if (connection.isEmpty() && !isStarting) {
      if (startedNanos.isPresent()) {
        killCurrent(); // it may hold the lock
      }
      connection = start(prefix + "%04x".formatted(ThreadLocalRandom.current().nextInt(1 << 16)));
    }
    if (connection.isEmpty()) {
      throw new IOException("it has not started");
    }
    return connection.get();
  }

  private Optional<ProxyConnection> start(String instance) throws IOException {
    Directories.createPrivate(files.directory());
    if (fromSystemd.hasInherited() && offer.isEmpty()) {
      offer = Optional.of(new ListenerOffer(files.listeners(DAEMON)));
      offer.get().start(fromSystemd);
    }
    AtomicFile.at(files.current()).write(instance);
    supervisor.start(instance);
    long started = System.nanoTime();
    startedNanos = Optional.of(started);
    var connection = open(instance);
    while (connection.isEmpty()
        && System.nanoTime() - started < START_WAIT.toNanos()
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(POLL.toNanos());
      connection = open(instance);
    }
    return connection;
  }

  /// Another connection to the current proxy, if it runs. Does not wait for other calls.
  Optional<ProxyConnection> openCurrent() {
    try {
      return open(files.currentInstance());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /// Takes the waiting lines of the access log from all proxies. For one thread at a time.
  List<Unseen> takeLines() {
    // A proxy of a release without an access log reads this as a query that finds nothing.
    var request = ProxyRequest.of(new RequestLogQuery(Long.MAX_VALUE, 0, true));
    var taken = new ArrayList<Unseen>();
    try {
      files.instances().stream().filter(not(logging::containsKey)).forEach(this::connectForLog);
      for (var connection : logging.values()) {
        connection.call(request, DRAIN_REQUEST_TIMEOUT).log().ifPresent(taken::add);
      }
    } catch (IOException gone) {
      // A broken connection removes itself, and the next call asks the other proxies.
    }
    return taken;
  }

  private void connectForLog(String instance) {
    Optional.ofNullable(logging.computeIfAbsent(instance, _ -> open(instance).orElse(null)))
        .ifPresent(opened -> opened.onEnd(() -> logging.remove(instance, opened)));
  }

  private Optional<ProxyConnection> open(String instance) {
    try {
      return Optional.of(ProxyConnection.open(files.control(instance)));
    } catch (IOException notListening) {
      return Optional.empty();
    }
  }

  /// Saves a table or certificates for a proxy that restarts while the daemon is away. Private keys
  /// are saved only where they stay in memory.
  synchronized void save(ProxyRequest request) {
    try {
      Directories.createPrivate(files.directory());
      if (request.table().isPresent()) {
        files.write(files.table(), ModelJson.bytes(request));
      } else if (Files.getFileStore(files.directory()).type().equals("tmpfs")) {
        files.write(files.certificates(), ModelJson.bytes(request));
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, "a proxy that restarts will need the daemon: " + e);
      delete(files.table());
    }
  }

  /// Drains all proxies but the current one, which has taken their ports.
  synchronized void drainOthers() {
    startedNanos = Optional.empty();
    if (fromSystemd.hasInherited()) {
      offer.ifPresent(ListenerOffer::close);
      delete(files.listeners(DAEMON));
      fromSystemd.releaseToSystemd(environment);
    }
    try {
      var current = files.currentInstance();
      files.instances().stream().filter(other -> !other.equals(current)).forEach(this::drain);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot look for earlier proxies: " + e);
    }
  }

  /// Closes all ports. The proxies exit when their connections have ended.
  public synchronized void drainAll() {
    List.of(files.current(), files.table(), files.certificates()).forEach(this::delete);
    drainOthers();
  }

  private void drain(String instance) {
    connectForLog(instance);
    var found = open(instance);
    if (found.isPresent()) {
      try (var connection = found.get()) {
        connection.call(ProxyRequest.DRAIN, DRAIN_REQUEST_TIMEOUT);
      } catch (IOException e) {
        LOG.log(Level.WARNING, "killing proxy %s: %s".formatted(instance, Failures.message(e)));
        supervisor.kill(instance);
      }
    }
    delete(files.control(instance));
    delete(files.listeners(instance));
  }

  /// For a proxy that hangs.
  synchronized void killCurrent() {
    startedNanos = Optional.empty();
    try {
      var instance = files.currentInstance();
      delete(files.current());
      supervisor.kill(instance);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot kill the proxy: " + e);
    }
  }

  String logHint() {
    return supervisor.logHint();
  }

  private void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot delete " + file + ": " + e);
    }
  }
}
