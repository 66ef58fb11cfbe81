package skep.cluster.engine.scripted;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import skep.cluster.engine.Engine.CheckOutcome;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskMounts;
import skep.cluster.engine.embedded.EmbeddedEngine.Timing;
import skep.model.ContainerSpec;
import skep.model.NodeDescription;
import skep.model.PortConfig;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;

/// A container whose behaviour a test decides. It runs its `command` when it starts, and whatever
/// the test passes to [#run] later. Thread-safe.
///
/// | command | effect |
/// |---|---|
/// | `http PORT STATUS[,STATUS…] BODY` | responds to HTTP requests, with the statuses in turn |
/// | `smtp PORT` | sends a mail server's greeting |
/// | `healthy` | its health check passes from now on |
/// | `unhealthy` | its health check has failed too often |
/// | `exit CODE` | exits |
/// | `variable NAME`, `secret NAME`, `config` | runs the command in that variable, that secret or its only config |
/// | `linger` | a stop does not end it: it works on until `exit` |
/// | `ignore-stop` | ignores its stop signal, and is killed after the grace period |
/// | `idle`, or none | runs without listening |
///
/// The health check `[CMD, listens]` passes while the container listens, and `[CMD, passes]`
/// always. The engine runs these two after each interval, until they have passed. `[CMD, slow]`
/// passes only after its first interval.
public final class ScriptedContainer {
  private final Task task;
  private final Map<String, FileSpec> files;
  private final DirectoryVolumes volumes;
  private final IntConsumer exit;
  private final Runnable changed;
  private final Timing timing;
  private final AtomicInteger runs = new AtomicInteger();

  /// By the port inside the container.
  private final Map<Integer, ScriptedPort> ports = new TreeMap<>();

  private volatile Health health = Health.STARTING;
  private volatile boolean isProbed;
  private volatile boolean ignoresStop;
  private volatile Optional<Duration> stopGrace = Optional.empty();
  private volatile CompletableFuture<Void> work = CompletableFuture.completedFuture(null);

  /// @param files secrets and configs, by version id
  /// @param exit ends the container in its engine
  /// @param changed tells the engine's listeners
  ScriptedContainer(
      Task task,
      Map<String, FileSpec> files,
      DirectoryVolumes volumes,
      IntConsumer exit,
      Runnable changed,
      Timing timing) {
    this.timing = timing;
    this.task = task;
    this.files = files;
    this.volumes = volumes;
    this.exit = exit;
    this.changed = changed;
  }

  public Task task() {
    return task;
  }

  private ContainerSpec spec() {
    return task.spec().containerSpec();
  }

  public Optional<String> variable(String name) {
    return spec().env().stream()
        .filter(entry -> entry.startsWith(name + "="))
        .map(entry -> entry.substring(name.length() + 1))
        .findFirst();
  }

  /// The content of `/run/secrets/NAME`.
  public String secret(String name) {
    return spec().secrets().stream()
        .filter(reference -> reference.file().name().equals(name))
        .map(this::text)
        .findFirst()
        .orElseThrow();
  }

  private String text(FileReference reference) {
    return new String(files.get(reference.versionId()).bytes(), UTF_8);
  }

  /// Where this machine has a path that is inside one of the container's mounts.
  public Path file(String path) {
    var inside = Path.of(path);
    var mount =
        spec().mounts().stream()
            .filter(each -> inside.startsWith(each.target()))
            .findFirst()
            .orElseThrow();
    var source =
        mount.type().equals("volume")
            ? volumes
                .directory(mount.source().replace("{{.Task.Slot}}", String.valueOf(task.slot())))
                .orElseThrow()
            : Path.of(mount.source());
    return source.resolve(Path.of(mount.target()).relativize(inside));
  }

  public List<String> volumes() {
    return List.copyOf(TaskMounts.of(task, NodeDescription.UNKNOWN).volumes().keySet());
  }

  /// Whether the agent has asked which ports it listens on.
  public boolean isProbed() {
    return isProbed;
  }

  public void run(String command) {
    var words = command.split(" ", 4);
    switch (words[0]) {
      case "http" ->
          port(Integer.parseInt(words[1])).serveHttp(List.of(words[2].split(",")), words[3]);
      case "smtp" -> port(Integer.parseInt(words[1])).greet("220 hello\r\n");
      case "healthy", "unhealthy" -> {
        health = words[0].equals("healthy") ? Health.HEALTHY : Health.UNHEALTHY;
        changed.run();
      }
      case "exit" -> {
        closePorts();
        exit.accept(Integer.parseInt(words[1]));
        work.complete(null);
      }
      case "variable" -> run(variable(words[1]).orElseThrow());
      case "secret" -> run(secret(words[1]));
      case "config" -> run(text(spec().configs().getFirst()));
      case "linger" -> work = new CompletableFuture<>();
      case "ignore-stop" -> ignoresStop = true;
      case "idle", "" -> {}
      default -> throw new IllegalArgumentException("unknown command: " + command);
    }
  }

  public boolean isHealthy() {
    return health == Health.HEALTHY;
  }

  public boolean isToldToStop() {
    return stopGrace.isPresent();
  }

  /// The grace period of the last stop that the engine was asked for.
  public Optional<Duration> stopGrace() {
    return stopGrace;
  }

  public void forgetStop() {
    stopGrace = Optional.empty();
  }

  /// @return completes when the container may end
  CompletableFuture<Void> stop(Duration grace) {
    stopGrace = Optional.of(grace);
    closePorts();
    if (ignoresStop) {
      work = new CompletableFuture<>();
      timing.scheduler().accept(grace, () -> run("exit 137"));
    }
    return work;
  }

  void start() {
    if (hasCheck("listens") || hasCheck("passes") || hasCheck("slow")) {
      health = Health.STARTING;
      planCheck(runs.incrementAndGet());
    }
    run(String.join(" ", spec().args()));
  }

  private boolean hasCheck(String name) {
    return spec().healthcheck().filter(it -> it.test().equals(List.of("CMD", name))).isPresent();
  }

  private void planCheck(int number) {
    var interval = spec().healthcheck().orElseThrow().interval().orElse(Duration.ofSeconds(30));
    Runnable check =
        () -> {
          if (number == runs.get() && health == Health.STARTING) {
            if (passes() || hasCheck("slow")) {
              run("healthy");
            } else {
              planCheck(number);
            }
          }
        };
    timing.scheduler().accept(interval, check);
  }

  private synchronized boolean passes() {
    return hasCheck("passes")
        || (hasCheck("listens") && ports.values().stream().anyMatch(ScriptedPort::isListening));
  }

  CheckOutcome runHealthCheck() {
    if (spec().healthcheck().filter(check -> check.startInterval().isEmpty()).isEmpty()) {
      return CheckOutcome.LEFT_TO_ENGINE;
    }
    return passes() ? CheckOutcome.PASSED : CheckOutcome.NOT_PASSED;
  }

  private synchronized ScriptedPort port(int number) {
    return ports.computeIfAbsent(number, _ -> new ScriptedPort());
  }

  synchronized void closePorts() {
    runs.incrementAndGet();
    ports.values().forEach(ScriptedPort::close);
  }

  synchronized List<String> probePorts() {
    isProbed = true;
    return ports.entrySet().stream()
        .filter(port -> port.getValue().isListening())
        .map(port -> port.getKey() + "/tcp")
        .toList();
  }

  /// The embedded engine's report, with this container's ports and health.
  TaskContainer describe(TaskContainer embedded) {
    var published =
        embedded.ports().stream()
            .map(each ->
                PortConfig.of(
                    each.protocol(),
                    each.targetPort(),
                    port(each.targetPort()).number(),
                    each.publishMode()))
            .toList();
    var described = embedded.withPorts(published);
    boolean isChecked =
        spec().healthcheck().filter(check -> !check.test().equals(List.of("NONE"))).isPresent();
    if (embedded.phase() != Phase.RUNNING || !isChecked) {
      return described;
    }
    return described
        .withHealth(health)
        .withFailedCheck(health == Health.UNHEALTHY ? "the check failed" : "");
  }
}
