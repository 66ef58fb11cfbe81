package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.sim.Application.Life;
import skep.cluster.sim.Application.Reply;
import skep.cluster.sim.Application.Trait;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable.OverlayTask;
import skep.core.urls.ProbeReply;
import skep.model.Task;

/// Plays an [Application] and the services around it in the engines, and responds to requests.
final class AppTasks implements SimProxy.Tasks {
  private static final String PROBE = "skep";
  private static final Duration NGINX_TIMEOUT = Duration.ofSeconds(60);

  private final SimScheduler world;
  private final SimCluster cluster;
  private final Application row;
  private Broken broken;
  private final Random random;
  private final Map<String, Program> byTask = new TreeMap<>();
  private Optional<Instant> newVersionAt = Optional.empty();
  private List<String> behindName = List.of();
  private long behindNameRevision;
  private Optional<Instant> firstReleaseAt = Optional.empty();
  private boolean hasOldVersionReturned;
  private int probes;
  private final Map<String, Supplier<Life>> livesByImage = new TreeMap<>();

  AppTasks(SimScheduler world, SimCluster cluster, Application row, Broken broken) {
    this.broken = broken;
    this.world = world;
    this.cluster = cluster;
    this.row = row;
    this.random = new Random(world.random("application").nextLong());
    cluster.hosts().values().forEach(host -> host.engine.run(new OfHost(host.engine)));
  }

  void endFirstRelease() {
    firstReleaseAt = Optional.of(world.now());
  }

  /// The version of each task of the service that runs and was not told to stop.
  List<Integer> versions(String service) {
    return byTask.values().stream()
        .filter(it -> it.isRunning && it.service.equals(service))
        .map(it -> it.version)
        .toList();
  }

  /// Whether a task of the old `web` has started after one of the new.
  boolean hasOldVersionReturned() {
    return hasOldVersionReturned;
  }

  /// Makes each task of `image` take its behaviour from `life` when it starts.
  void script(String image, Supplier<Life> life) {
    livesByImage.put(image, life);
  }

  boolean listens(String service) {
    return byTask.values().stream()
        .anyMatch(it -> it.service.equals(service) && it.isRunning && it.isListening);
  }

  /// Gives the service's tasks work for `time`, which they finish before they exit.
  void keepBusy(String service, Duration time) {
    byTask.values().stream()
        .filter(it -> it.service.equals(service))
        .forEach(it -> it.busyUntil = world.now().plus(time));
  }

  private Life life(Program program, Life usual) {
    return livesByImage.getOrDefault(program.service + ":" + program.version, () -> usual).get();
  }

  /// How many requests skep itself has sent.
  int probes() {
    return probes;
  }

  @Override
  public boolean accepts(String taskId) {
    var program = byTask.get(taskId);
    return program != null && program.isRunning && program.isListening;
  }

  /// Sends a request to a task that [#accepts] it.
  ///
  /// @param then is called once, when the task responds or closes the connection
  @Override
  public void send(String taskId, String path, String client, Consumer<Reply> then) {
    var program = Objects.requireNonNull(byTask.get(taskId));
    switch (program.service) {
      case AppShape.NGINX -> forward(path, client, then);
      case AppShape.WEB -> {
        var page = path.equals(Broken.PATH) ? Application.HOME : path;
        var reply = row.behaviour().apply(new WebCall(program, page, client));
        program.respond(reply.isGood() && isBroken(path) ? Reply.status(500) : reply, then);
      }
      case AppShape.ADMIN ->
          program.respond(isBroken(Broken.PATH) ? Reply.status(500) : Reply.OK, then);
      default -> program.respond(Reply.OK, then);
    }
  }

  private boolean isBroken(String path) {
    return switch (broken) {
      case NOTHING -> false;
      case ONE_PAGE -> path.equals(Application.PAGE);
      case THIS_URL -> firstReleaseAt.isPresent() && path.equals(Application.HOME);
      case OTHER_URL, OTHER_SERVICE -> firstReleaseAt.isPresent() && path.equals(Broken.PATH);
    };
  }

  /// What was broken works from now on.
  void repair() {
    broken = Broken.NOTHING;
  }

  /// A request of skep's own.
  CompletableFuture<ProbeReply> probe(String taskId, String path, Duration timeout) {
    probes++;
    if (!accepts(taskId)) {
      return CompletableFuture.completedFuture(new ProbeReply.NoConnection("Connection refused"));
    }
    var result = new CompletableFuture<ProbeReply>();
    var timer = world.schedule(timeout, () -> result.complete(new ProbeReply.Silent()));
    send(
        taskId,
        path,
        PROBE,
        reply -> {
          timer.cancel();
          result.complete(
              switch (reply) {
                case Reply.Status status -> new ProbeReply.Status(status.code(), false);
                case Reply.Streams _ -> new ProbeReply.Status(200, false);
                case Reply.Closes _, Reply.Hangs _ -> new ProbeReply.Closed();
              });
        });
    return result;
  }

  /// The project's nginx knows one upstream address, so it repeats no request.
  private void forward(String path, String client, Consumer<Reply> then) {
    var tasks = behindName();
    var task = tasks.isEmpty() ? "" : tasks.get(random.nextInt(tasks.size()));
    if (!accepts(task)) {
      world.schedule(Reply.QUICK, () -> then.accept(Reply.status(502)));
      return;
    }
    var waiting = new ArrayList<>(List.of(then));
    var timer =
        world.schedule(NGINX_TIMEOUT, () -> waiting.removeFirst().accept(Reply.status(504)));
    send(
        task,
        path,
        client,
        reply -> {
          if (!waiting.isEmpty()) {
            timer.cancel();
            then.accept(reply instanceof Reply.Closes ? Reply.status(502) : reply);
          }
        });
  }

  /// The tasks to which the name `web` leads.
  private List<String> behindName() {
    var state = cluster.committed();
    if (state.revision() != behindNameRevision) {
      behindNameRevision = state.revision();
      behindName =
          OverlayRouter.table(state).networks().stream()
              .flatMap(network -> network.services().stream())
              .filter(service -> service.name().equals(SimProject.fullName(AppShape.WEB)))
              .flatMap(service -> service.backends().stream())
              .map(OverlayTask::id)
              .toList();
    }
    return behindName;
  }

  private double secondsSince(Instant time) {
    return Duration.between(time, world.now()).toNanos() / 1e9;
  }

  /// The process in one container.
  private final class Program {
    final String service;
    final int version;
    final List<Consumer<Reply>> open = new ArrayList<>();
    final Map<String, Bucket> buckets = new HashMap<>();
    Instant startedAt = Instant.EPOCH;
    Instant busyUntil = Instant.EPOCH;
    boolean isRunning;
    boolean isListening;
    boolean hasHadRequest;
    boolean isFirstNewTask;

    Program(Task task) {
      var image = task.spec().containerSpec().image();
      service = SimProject.shortName(task.serviceName());
      version = Integer.parseInt(image.substring(image.lastIndexOf(':') + 1));
    }

    void respond(Reply reply, Consumer<Reply> then) {
      hasHadRequest = true;
      open.add(then);
      if (reply instanceof Reply.Hangs) {
        return;
      }
      var latency = reply instanceof Reply.Status status ? status.latency() : Reply.QUICK;
      if (world.now().plus(latency).isAfter(busyUntil)) {
        busyUntil = world.now().plus(latency);
      }
      world.schedule(
          latency,
          () -> {
            if (open.remove(then)) {
              then.accept(reply);
            }
          });
    }
  }

  /// @param excess the requests of one client beyond its rate
  private record Bucket(Instant at, double excess) {}

  private final class WebCall implements Application.Call {
    private final Program program;
    private final String path;
    private final String client;

    WebCall(Program program, String path, String client) {
      this.program = program;
      this.path = path;
      this.client = client;
    }

    @Override
    public boolean isToNewVersion() {
      return program.version > 1;
    }

    @Override
    public String path() {
      return path;
    }

    @Override
    public double age() {
      return secondsSince(program.startedAt);
    }

    @Override
    public boolean isFirst() {
      return !program.hasHadRequest;
    }

    @Override
    public boolean isToFirstNewTask() {
      return program.isFirstNewTask;
    }

    @Override
    public double sinceFirstRelease() {
      return firstReleaseAt.map(AppTasks.this::secondsSince).orElse(-1.0);
    }

    @Override
    public double sinceNewVersion() {
      return newVersionAt.map(AppTasks.this::secondsSince).orElse(-1.0);
    }

    @Override
    public boolean exceeds(double perSecond, int burst) {
      var last = program.buckets.get(client);
      double excess =
          last == null ? 0 : Math.max(0, last.excess() - perSecond * secondsSince(last.at()) + 1);
      if (excess <= burst) {
        program.buckets.put(client, new Bucket(world.now(), excess));
      }
      return excess > burst;
    }

    @Override
    public boolean happens(double probability) {
      return random.nextDouble() < probability;
    }
  }

  private final class OfHost implements SimEngine.Programs {
    private final SimEngine engine;
    private final Map<String, Program> byId = new TreeMap<>();

    OfHost(SimEngine engine) {
      this.engine = engine;
    }

    private Program get(String id) {
      return Objects.requireNonNull(byId.get(id));
    }

    @Override
    public void created(String id, Task task) {
      var program = new Program(task);
      byId.put(id, program);
      byTask.put(task.id(), program);
    }

    @Override
    public void started(String id) {
      var program = get(id);
      program.isRunning = true;
      program.startedAt = world.now();
      switch (program.service) {
        case AppShape.MIGRATE -> world.schedule(Duration.ofSeconds(1), () -> engine.end(id, 0));
        case AppShape.WORKER -> {}
        case AppShape.WEB -> startWeb(id, program);
        default -> live(id, life(program, Life.USUAL));
      }
    }

    private void startWeb(String id, Program program) {
      boolean isNew = program.version > 1;
      hasOldVersionReturned |= !isNew && newVersionAt.isPresent();
      if (isNew && newVersionAt.isEmpty()) {
        newVersionAt = Optional.of(world.now());
        program.isFirstNewTask = true;
      }
      if (row.has(Trait.BLIND_HEALTH_CHECK)) {
        engine.setHealth(id, Health.STARTING);
        world.schedule(Duration.ofSeconds(1), () -> engine.setHealth(id, Health.HEALTHY));
      }
      live(id, life(program, isNew ? row.life() : Life.USUAL));
    }

    private void live(String id, Life life) {
      life.listensAt().ifPresent(age -> world.schedule(age, () -> listen(id)));
      life.crashesAt().ifPresent(age -> world.schedule(age, () -> engine.end(id, 1)));
    }

    private void listen(String id) {
      get(id).isListening = true;
      engine.listen(id);
    }

    /// A program closes its port at once, and finishes the requests that do not hang.
    @Override
    public Optional<Duration> signalled(String id) {
      var program = get(id);
      program.isRunning = false;
      var rest = Duration.between(world.now(), program.busyUntil);
      return Optional.of((rest.isNegative() ? Duration.ZERO : rest).plusMillis(200));
    }

    @Override
    public void ended(String id, int exitCode) {
      var program = get(id);
      program.isRunning = false;
      var open = List.copyOf(program.open);
      program.open.clear();
      open.forEach(then -> then.accept(new Reply.Closes()));
    }
  }
}
