package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.sim.Application.Reply;
import skep.cluster.sim.SimCluster.Host;
import skep.core.urls.ProbeReply;
import skep.model.Task;

/// What really happens in an [OperatorRun]: the programs of the project `shop`, its data, and what
/// its visitors get through the proxy's own counting code. `web` needs `db` for every request.
final class ShopSite implements SimProxy.Tasks {
  static final String DB = "db";
  static final String MIGRATE = "migrate";
  static final String WEB = "web";

  private static final double FAILING_SHARE = 0.6;
  private static final double ERROR_PAGE_SHARE = 0.25;

  /// A version counts as seen to fail when so many visitors have got an error from it.
  private static final int WITNESSES = 10;

  final WriteLedger ledger = new WriteLedger();

  /// The versions of `web` that are bad now.
  final Map<Integer, Flaw> flaws = new TreeMap<>();

  /// Hosts that neither visitors nor other hosts reach.
  final Set<String> isolated = new TreeSet<>();

  boolean isDbCrashing;
  boolean isOutsideFailing;
  boolean isHomeFailing;
  boolean hasErrorPage;

  /// Whether a migration fails on the schema of a later one, as Alembic does.
  boolean rejectsNewerSchema;

  private final SimScheduler world;
  private final SimCluster cluster;
  private final UserScript script;
  private final Random random;
  private final Map<String, Program> byContainer = new TreeMap<>();
  private final Map<String, Program> byTask = new TreeMap<>();
  private final Map<String, SimProxy> proxies = new TreeMap<>();
  private final Map<Integer, Integer> failures = new TreeMap<>();
  private final List<Request> requests = new ArrayList<>();
  private Consumer<Program> onStart = _ -> {};
  private int schema;

  enum Flaw {
    ERRORS,
    CRASHES
  }

  private record Request(Instant endedAt, boolean hasFailed) {}

  /// The process in one container.
  static final class Program {
    final Host host;
    final String containerId;
    final String service;
    final int version;
    boolean isRunning;
    boolean isServing;
    int runs;

    private Program(Host host, String containerId, Task task) {
      var image = task.spec().containerSpec().image();
      this.host = host;
      this.containerId = containerId;
      this.service = SimProject.shortName(task.serviceName());
      this.version = Integer.parseInt(image.substring(image.lastIndexOf(':') + 1));
    }

    @Override
    public String toString() {
      return "%s:%d on %s".formatted(service, version, host.name);
    }
  }

  ShopSite(SimScheduler world, SimCluster cluster, UserScript script) {
    this.world = world;
    this.cluster = cluster;
    this.script = script;
    this.random = new Random(world.random("shop").nextLong());
    cluster.hosts().values().forEach(this::equip);
  }

  /// Call it whenever a host's daemon has started.
  void equip(Host host) {
    host.engine.run(new OfHost(host));
    var proxy = new SimProxy(world, SimCluster.nodeId(host.name), this);
    host.ingress().serveWith(proxy);
    proxies.put(host.name, proxy);
  }

  void cutPower(Host host) {
    var running = all(host).filter(it -> it.isRunning).toList();
    host.die(true);
    running.forEach(it ->
        host.engine.all().computeIfPresent(it.containerId, (_, ended) -> ended.interrupted()));
  }

  void onStart(Consumer<Program> listener) {
    onStart = listener;
  }

  void open() {
    visit();
    work();
  }

  Stream<Program> running(String service) {
    return byContainer.values().stream().filter(it -> it.isRunning && it.service.equals(service));
  }

  Stream<Program> all(Host host) {
    return byContainer.values().stream().filter(it -> it.host.equals(host));
  }

  /// The databases that run on a host, with those of Docker Compose.
  long writers(Host host) {
    return running(DB).filter(it -> it.host.equals(host)).count() + (hasForeignDb(host) ? 1 : 0);
  }

  private static boolean hasForeignDb(Host host) {
    return host.engine.foreign.containsKey("shop/" + DB);
  }

  List<Integer> seenToFail() {
    return failures.keySet().stream()
        .filter(it -> failures.getOrDefault(it, 0) >= WITNESSES)
        .toList();
  }

  /// The share of the requests of the last seconds that have failed.
  double failedShare(int seconds) {
    var since = world.now().minusSeconds(seconds);
    return requests.reversed().stream()
        .takeWhile(request -> request.endedAt().isAfter(since))
        .mapToInt(request -> request.hasFailed() ? 1 : 0)
        .average()
        .orElse(0);
  }

  /// Visitors try the next address if a host does not answer.
  private void visit() {
    var entrances =
        cluster.hosts().values().stream()
            .filter(host -> host.isRunning() && !isolated.contains(host.name))
            .toList();
    Objects.requireNonNull(proxies.get(entrances.get(random.nextInt(entrances.size())).name))
        .request(
            AppVisitors.Client.withoutCookies("visitor " + requests.size()),
            "/cart",
            reply -> requests.add(new Request(world.now(), !reply.isGood())));
    world.schedule(Duration.ofMillis(random.nextInt(150, 450)), this::visit);
  }

  /// Every database takes a write, also one that is cut off, and broken programs crash.
  private void work() {
    for (var host : cluster.hosts().values()) {
      if (running(DB).anyMatch(it -> it.isServing && it.host.equals(host)) || hasForeignDb(host)) {
        ledger.write(host, world.now());
      }
    }
    Stream.concat(
            running(DB).filter(_ -> isDbCrashing),
            running(WEB).filter(it -> flaws.get(it.version) == Flaw.CRASHES))
        .toList()
        .forEach(this::crash);
    world.schedule(Duration.ofSeconds(2), this::work);
  }

  private void crash(Program program) {
    if (program.service.equals(WEB) && program.isServing) {
      failures.merge(program.version, WITNESSES, Integer::sum);
    }
    program.host.engine.end(program.containerId, 1);
  }

  @Override
  public boolean accepts(String taskId) {
    var program = byTask.get(taskId);
    return program != null && isReachable(program);
  }

  private boolean isReachable(Program program) {
    return program.isServing && !isolated.contains(program.host.name);
  }

  @Override
  public void send(String taskId, String path, String client, Consumer<Reply> then) {
    int version = Objects.requireNonNull(byTask.get(taskId)).version;
    boolean isBad = flaws.get(version) == Flaw.ERRORS && random.nextDouble() < FAILING_SHARE;
    if (isBad) {
      failures.merge(version, 1, Integer::sum);
    }
    var reply =
        isBad
                || isOutsideFailing
                || (hasErrorPage && random.nextDouble() < ERROR_PAGE_SHARE)
                || running(DB).noneMatch(this::isReachable)
            ? Reply.status(500)
            : Reply.OK;
    world.schedule(Reply.QUICK, () -> then.accept(reply));
  }

  /// The home page, which skep asks for, needs neither the database nor the flawed code.
  CompletableFuture<ProbeReply> probe(String taskId) {
    return CompletableFuture.completedFuture(
        accepts(taskId)
            ? new ProbeReply.Status(isHomeFailing ? 500 : 200, false)
            : new ProbeReply.NoConnection("Connection refused"));
  }

  private final class OfHost implements SimEngine.Programs {
    private final Host host;

    OfHost(Host host) {
      this.host = host;
    }

    @Override
    public void created(String id, Task task) {
      var program = new Program(host, id, task);
      byContainer.put(id, program);
      byTask.put(task.id(), program);
    }

    @Override
    public void started(String id) {
      var program = Objects.requireNonNull(byContainer.get(id));
      int run = ++program.runs;
      program.isRunning = true;
      script.detail(program + " starts");
      onStart.accept(program);
      if (!program.service.equals(MIGRATE)) {
        host.engine.setHealth(id, Health.STARTING);
      }
      world.schedule(
          Duration.ofMillis(random.nextInt(500, 2_000)),
          () -> {
            if (program.isRunning && program.runs == run) {
              settle(program);
            }
          });
    }

    private void settle(Program program) {
      if (program.service.equals(MIGRATE)) {
        boolean fails = rejectsNewerSchema && program.version < schema;
        schema = Math.max(schema, program.version);
        host.engine.end(program.containerId, fails ? 1 : 0);
      } else if (program.service.equals(DB) && isDbCrashing) {
        crash(program);
      } else {
        program.isServing = true;
        host.engine.listen(program.containerId);
        host.engine.setHealth(program.containerId, Health.HEALTHY);
      }
    }

    @Override
    public Optional<Duration> signalled(String id) {
      Objects.requireNonNull(byContainer.get(id)).isServing = false;
      return Optional.of(Duration.ofMillis(random.nextInt(100, 1_500)));
    }

    @Override
    public void ended(String id, int exitCode) {
      var program = Objects.requireNonNull(byContainer.get(id));
      script.detail(program + " exits with " + exitCode);
      program.isRunning = false;
      program.isServing = false;
    }
  }
}
