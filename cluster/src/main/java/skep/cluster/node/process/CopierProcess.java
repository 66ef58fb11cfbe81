package skep.cluster.node.process;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.base.Closeables;
import skep.base.Directories;
import skep.base.Subprocess;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.cluster.data.copier.CopierServer;
import skep.cluster.node.state.NodeSettings;
import skep.ingress.log.DaemonLog;
import skep.text.Failures;

/// The process of the {@link CopierServer}, `skep __copier DIRECTORY INSTANCE`. It is started for
/// the first call: as a transient unit if the daemon is a systemd service, otherwise as a child. It
/// exits when the daemon's first connection closes, which happens when the daemon ends or has had
/// no call for a while.
public final class CopierProcess implements DaemonDialer {
  private static final System.Logger LOG = System.getLogger(CopierProcess.class.getName());
  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

  /// Longer than a task takes to stop, so that the last round of a move finds the process running.
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration END_TIMEOUT = Duration.ofSeconds(10);

  /// Unlike the daemon, it sees all files, sets setuid bits and writes to cgroups. CAP_SYS_ADMIN is
  /// for `trusted.*` attributes, CAP_SYS_PTRACE for the memory maps of containers. Only properties
  /// that systemd 239 knows.
  private static final List<String> UNIT =
      List.of(
          "Description=skep copier of volumes",
          "TimeoutStopSec=10",
          "SuccessExitStatus=143",
          "UMask=0077",
          "NoNewPrivileges=yes",
          "CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_DAC_READ_SEARCH CAP_FOWNER"
              + " CAP_FSETID CAP_MKNOD CAP_SETFCAP CAP_SYS_ADMIN CAP_SYS_PTRACE",
          "LockPersonality=yes",
          "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK",
          "RestrictNamespaces=yes",
          "RestrictRealtime=yes",
          "SystemCallArchitectures=native",
          "SystemCallFilter=~@clock @cpu-emulation @debug @module @mount @obsolete @raw-io @reboot"
              + " @swap",
          "SystemCallErrorNumber=EPERM");

  private final Path directory;
  private final Supplier<String> launcher;
  private final boolean isService;
  private final AtomicInteger calls = new AtomicInteger();
  private volatile long usedNanos;
  private Optional<Running> running = Optional.empty();

  private record Running(Path socket, Connection lifeline) {}

  /// @param daemon its environment
  /// @param launcher the text of `launch.sh`
  public CopierProcess(Map<String, String> daemon, Supplier<String> launcher) {
    this.directory = NodeSettings.helperDirectory(daemon, "copier");
    this.launcher = launcher;
    this.isService =
        "root".equals(System.getProperty("user.name")) && daemon.containsKey("INVOCATION_ID");
  }

  /// If a copier was killed together with its watchdog, starts another, which thaws. Does not
  /// block.
  public void thawLeftovers() {
    if (CopierServer.hasFreeze(directory)) {
      Thread.ofPlatform()
          .daemon()
          .start(() -> {
            try {
              dial().close();
            } catch (IOException e) {
              LOG.log(Level.ERROR, "containers may be frozen: " + Failures.message(e));
            }
          });
    }
  }

  @Override
  public synchronized Connection dial() throws IOException {
    if (running.isEmpty()) {
      var started = start();
      running = Optional.of(started);
      Thread.ofVirtual().start(() -> awaitEnd(started));
    }
    var connection = DaemonDialer.unix(running.get().socket()).dial();
    calls.incrementAndGet();
    var isClosed = new AtomicBoolean();
    return new StreamConnection(
        connection.in(),
        connection.out(),
        () -> {
          if (!isClosed.getAndSet(true)) {
            usedNanos = System.nanoTime();
            calls.decrementAndGet();
            CompletableFuture.delayedExecutor(IDLE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .execute(this::endIfIdle);
          }
          connection.close();
        });
  }

  private synchronized void endIfIdle() {
    if (calls.get() == 0 && System.nanoTime() - usedNanos >= IDLE_TIMEOUT.toNanos()) {
      running.ifPresent(this::end);
    }
  }

  private synchronized void end(Running process) {
    running = running.filter(current -> !current.equals(process));
    Closeables.closeQuietly(process.lifeline());
  }

  private void awaitEnd(Running process) {
    try {
      var _ = process.lifeline().in().read();
    } catch (IOException closed) {
      // The same as the end of the stream.
    }
    end(process);
    thawLeftovers();
  }

  private Running start() throws IOException {
    var instance = "%08x".formatted(ThreadLocalRandom.current().nextInt());
    Directories.createPrivate(directory);
    AtomicFile.at(directory.resolve("launch.sh")).write(launcher.get());
    var child = launch(instance);
    var socket = socket(directory, instance);
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (true) {
      try {
        return new Running(socket, DaemonDialer.unix(socket).dial());
      } catch (IOException notYet) {
        if (System.nanoTime() > deadline || child.filter(own -> !own.isAlive()).isPresent()) {
          throw new IOException(
              "the copier process did not start; see "
                  + (child.isEmpty() ? "journalctl -u 'skep-copier-*'" : "the daemon's log"),
              notYet);
        }
      }
      try {
        Thread.sleep(10);
      } catch (InterruptedException e) {
        throw Failures.interrupted("the copy was cancelled");
      }
    }
  }

  /// Returns the child process, unless systemd runs it.
  private Optional<Process> launch(String instance) throws IOException {
    var environment =
        Map.of(
            "PATH",
            "/usr/sbin:/usr/bin:/sbin:/bin",
            "LC_ALL",
            "C.UTF-8",
            "JAVA_HOME",
            System.getProperty("java.home", ""),
            "SKEP_JAR",
            Stream.of(System.getProperty("java.class.path", "").split(File.pathSeparator))
                .map(jar -> new File(jar).getAbsolutePath())
                .collect(Collectors.joining(File.pathSeparator)));
    var script = directory.resolve("launch.sh").toString();
    var program = List.of("/bin/sh", script, "__copier", directory.toString(), instance);
    if (isService) {
      var command = new ArrayList<>(List.of("systemd-run", "--quiet", "--collect"));
      command.add("--unit=skep-copier-" + instance);
      UNIT.forEach(property -> command.add("--property=" + property));
      environment.forEach((name, value) -> command.add("--setenv=" + name + "=" + value));
      command.addAll(program);
      var started = Subprocess.system(command).run();
      if (started.isOk()) {
        return Optional.empty();
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException("the copy was cancelled");
      }
      LOG.log(Level.WARNING, "starting the copier without systemd: " + started.why());
    }
    return Optional.of(
        Subprocess.of(program)
            .in(Path.of("/"))
            .stdin(Subprocess.NO_INPUT)
            .stdout(Redirect.DISCARD)
            .stderr(Redirect.INHERIT)
            .onlyEnvironment(environment)
            .start());
  }

  private static Path socket(Path directory, String instance) {
    return directory.resolve(instance + ".sock");
  }

  /// The process's main method.
  ///
  /// @return the exit code
  public static int run(String directoryName, String instance) {
    DaemonLog.toStandardError();
    var directory = Path.of(directoryName);
    var socket = socket(directory, instance);
    try (var lock = FileChannel.open(directory.resolve("lock"), CREATE, WRITE);
        var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      listener.bind(UnixDomainSocketAddress.of(socket));
      var lifeline = acceptFirst(listener);
      lock.lock();
      serve(new CopierServer(directory), listener, lifeline);
      return 0;
    } catch (IOException | InterruptedException e) {
      LOG.log(Level.ERROR, "the copier ends", e);
      return 1;
    } finally {
      var _ = socket.toFile().delete();
    }
  }

  /// Gives up if the daemon has ended before it could connect.
  private static Connection acceptFirst(ServerSocketChannel listener) throws IOException {
    try (var selector = Selector.open()) {
      listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
      if (selector.select(START_TIMEOUT.toMillis()) == 0) {
        throw new IOException("no daemon has connected");
      }
    }
    listener.configureBlocking(true);
    return new UnixConnection(listener.accept());
  }

  private static void serve(CopierServer server, ServerSocketChannel listener, Connection lifeline)
      throws IOException, InterruptedException {
    var threads = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory());
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            while (true) {
              var connection = new UnixConnection(listener.accept());
              threads.execute(() -> server.serve(connection));
            }
          } catch (IOException | RejectedExecutionException ending) {
            // The main thread ends the process.
          }
        });
    try {
      var _ = lifeline.in().read();
    } finally {
      threads.shutdown();
      var _ = threads.awaitTermination(END_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      ProcessHandle.current().descendants().forEach(ProcessHandle::destroy);
    }
  }
}
