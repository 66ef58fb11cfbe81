package skep.cluster.node;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import skep.cluster.node.agent.SimulatedLoad;
import skep.cluster.stats.Measures;
import skep.cluster.stats.Quantity;
import skep.cluster.stats.StatsEncoder;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.StatsRow;
import skep.cluster.stats.StatsStore;
import skep.cluster.stats.SwarmRecord;
import skep.cluster.stats.SwarmRecord.RecordedHealth;
import skep.cluster.stats.SwarmRecord.RecordedObjects;
import skep.cluster.stats.SwarmRecord.RecordedProblem;
import skep.core.store.ClusterState;
import skep.health.Problem.Subject;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.problems.PastMinute.PastNode;
import skep.health.problems.PastMinute.PastService;
import skep.health.problems.PastProblem;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.model.ClusterObject;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.Author;
import skep.model.HistoryEntry.EntryType;
import skep.model.Node;
import skep.model.Service;
import skep.text.ImageName;

/// The made-up day before the demo's start. In its night an update leaks memory, its tasks are
/// killed twice, requests fail, somebody rolls it back, and a worker is down for a while.
///
/// Numbers and history come from one script, and are stored like real ones.
final class DemoNight {
  private static final int DAY = 24 * 60;
  private static final LocalTime END = LocalTime.of(4, 0);

  // Minutes before the night's end.
  private static final int DEPLOY = 170;
  private static final List<Integer> KILLS = List.of(116, 62);
  private static final int BURST_END = 53;
  private static final int ROLLBACK = 45;
  private static final int DOWN = 22;
  private static final int BACK = 8;

  /// Minutes for which a kill is a problem.
  private static final int KILL_SHOWN = 10;

  private static final String ROUTE = "shop.localhost";
  private static final String OUT_OF_MEMORY = "out of memory (limit 64MiB)";

  /// What the demo's clients send.
  private static final int REQUESTS_PER_MINUTE = 800;

  private static final long TASK_BYTES = 8L << 20;
  private static final long LIMIT_BYTES = 64L << 20;

  private final List<Node> nodes;
  private final List<Service> services;
  private final Service front;
  private final Service leaking;
  private final ZoneId zone;
  private final long start;
  private final long end;

  /// @param front name of the service with the requests
  /// @param leaking name of the one that is updated; it has a memory limit of 64 MiB
  DemoNight(ClusterState state, String front, String leaking, Instant now, ZoneId zone) {
    this.nodes = state.nodes().values().stream().sorted(Comparator.comparing(Node::name)).toList();
    this.services =
        state.services().values().stream().sorted(Comparator.comparing(Service::name)).toList();
    this.front = named(front);
    this.leaking = named(leaking);
    this.zone = zone;
    this.start = StatsFrame.minuteOf(now);
    // For somebody who is up at that hour, the night has just ended.
    var today = now.atZone(zone).with(END).toInstant();
    this.end = Math.min(StatsFrame.minuteOf(today), start - 10);
  }

  private Service named(String name) {
    return services.stream().filter(service -> service.name().equals(name)).findAny().orElseThrow();
  }

  Instant begin() {
    return StatsFrame.startOf(start - DAY);
  }

  /// The night as `skep changes` shows it, oldest first.
  List<HistoryEntry> entries() {
    var entries = new ArrayList<HistoryEntry>();
    entries.add(change(DEPLOY, "update", image(leaking) + " -> " + badImage()));
    var hosts = IntStream.range(0, replicas(leaking)).mapToObj(slot -> home(leaking, slot).name());
    var names = hosts.distinct().toList();
    for (int kill : KILLS) {
      entries.add(
          entry(kill, EntryType.FAILURE, leaking, "task failed", OUT_OF_MEMORY)
              .withCount(replicas(leaking))
              .withNodes(names));
    }
    entries.add(change(ROLLBACK, "roll back", badImage() + " -> " + image(leaking)));
    entries.add(entry(DOWN, EntryType.FAILURE, nodes.getLast(), "down", "heartbeat failure"));
    entries.add(entry(BACK, EntryType.INFO, nodes.getLast(), "back"));
    return entries;
  }

  /// The swarm's state in every minute, and the numbers of the last hour: all that the dashboard
  /// reads when it opens.
  void writeRecent(StatsStore store) throws IOException {
    var made = new HashMap<SwarmRecord, StatsFrame>();
    var frames = new ArrayList<StatsFrame>();
    for (long minute = start - DAY; minute < start; minute++) {
      var frame =
          made.computeIfAbsent(
              swarm(end - minute),
              swarm ->
                  StatsEncoder.ofSwarm(
                      0, nodes.get(1).id(), swarm, node -> node.state().equals("ready")));
      frames.add(frame.at(minute));
    }
    store.append(frames);
    writeNumbers(store, start - 60, start);
  }

  /// The other numbers, which take a second or two.
  void writeRest(StatsStore store) throws IOException {
    for (long until = start - 60; until > start - DAY; until -= 60) {
      writeNumbers(store, until - 60, until);
    }
  }

  private void writeNumbers(StatsStore store, long first, long until) throws IOException {
    var frames = new ArrayList<StatsFrame>();
    for (long minute = first; minute < until; minute++) {
      for (var node : nodes) {
        if (!isDown(node, end - minute)) {
          frames.add(numbers(node, minute));
        }
      }
    }
    store.append(frames);
  }

  private SwarmRecord swarm(long ago) {
    var problems = new ArrayList<RecordedProblem>();
    if (isBurst(ago)) {
      var cause = "38% of the requests failed with 502";
      problems.add(problem(Subject.ROUTE, ROUTE, true, cause, List.of(front.name())));
    }
    if (isDown(nodes.getLast(), ago)) {
      var name = nodes.getLast().name();
      problems.add(problem(Subject.NODE, name, true, "DOWN: heartbeat failure", List.of()));
    }
    if (KILLS.stream().anyMatch(kill -> ago <= kill && ago > kill - KILL_SHOWN)) {
      var cause = "a task was killed: " + OUT_OF_MEMORY;
      problems.add(problem(Subject.SERVICE, leaking.name(), false, cause, List.of(leaking.name())));
    }
    return new SwarmRecord(
        new RecordedHealth(nodes.get(1).name(), problems),
        new RecordedObjects(
            nodes.stream().map(node -> past(node, ago)).toList(),
            services.stream().map(service -> past(service, ago)).toList()));
  }

  private RecordedProblem problem(
      Subject subject, String name, boolean isError, String cause, List<String> affected) {
    return new RecordedProblem(
        new PastProblem(subject.word(), name, isError, cause, affected),
        affected.isEmpty() ? "" : front.stack());
  }

  private PastNode past(Node node, long ago) {
    var role = nodes.indexOf(node) == 1 ? "leader" : node.spec().role().wire();
    int tasks = services.stream().mapToInt(service -> tasks(service, node, ago)).sum();
    var state = isDown(node, ago) ? "down" : "ready";
    return new PastNode(node.id(), node.name(), role, state, "active", tasks);
  }

  private PastService past(Service service, long ago) {
    var state = replicas(service) == 0 ? ServiceState.SCHEDULED : ServiceState.RUNNING;
    boolean isChanged = service.equals(leaking) && (ago == DEPLOY || ago == ROLLBACK);
    return new PastService(
        service.name(),
        service.stack(),
        (isChanged ? ServiceState.UPDATING : state).name(),
        replicas(service),
        replicas(service),
        isLeaking(service, ago) ? badImage() : image(service));
  }

  private StatsFrame numbers(Node node, long minute) {
    long ago = end - minute;
    var random = new SplittableRandom(minute);
    // The past ends at the load with which the present begins.
    double load = daily(minute) / daily(start);
    load *= 0.97 + 0.08 * Math.sin(minute / 4.0) + random.nextDouble(0.06);
    int containers = services.stream().mapToInt(service -> tasks(service, node, ago)).sum();
    var rows = new ArrayList<StatsRow>();
    for (var service : services) {
      int tasks = tasks(service, node, ago);
      boolean isKilled = service.equals(leaking) && KILLS.contains((int) ago);
      if (tasks > 0) {
        var measures =
            new Measures()
                .set(Quantity.CPU, Math.round(tasks * load * Quantity.CORE / 100))
                .set(Quantity.MEMORY, tasks * memory(service, ago))
                .set(Quantity.MEMORY_LIMIT, service.equals(leaking) ? tasks * LIMIT_BYTES : 0)
                .set(Quantity.RESTARTS, isKilled ? tasks : 0)
                .set(Quantity.MEMORY_KILLS, isKilled ? tasks : 0);
        rows.add(StatsRow.ofService(service.name(), service.stack(), measures));
      }
    }
    if (node.equals(nodes.getFirst())) {
      rows.add(StatsRow.ofRoute(ROUTE, front.stack(), front.name(), requests(ago, load)));
    }
    long capacity = Runtime.getRuntime().availableProcessors() * Quantity.CORE;
    var host =
        new Measures()
            .set(
                Quantity.CPU,
                Math.round(capacity * Math.min(1, load * SimulatedLoad.cpu(containers))))
            .set(Quantity.CPU_CAPACITY, capacity)
            .set(Quantity.MEMORY, SimulatedLoad.usedBytes(containers))
            .set(Quantity.MEMORY_LIMIT, SimulatedLoad.TOTAL_BYTES);
    return StatsEncoder.ofNode(minute, node.id(), node.name(), host, rows);
  }

  /// Between 0.3 at four in the morning and 1 in the afternoon.
  private double daily(long minute) {
    double hour = StatsFrame.startOf(minute).atZone(zone).toLocalTime().toSecondOfDay() / 3600.0;
    return 0.65 - 0.35 * Math.cos((hour - 4) * Math.PI / 12);
  }

  private Measures requests(long ago, double load) {
    long count = Math.round(REQUESTS_PER_MINUTE * load);
    long failed = isBurst(ago) ? count * 38 / 100 : 0;
    // Responses slow down as the memory fills.
    int slowest = isBurst(ago) ? 9 : 4 + (int) (4 * memory(leaking, ago) / (LIMIT_BYTES + 1));
    slowest += ago % 13 == 0 ? 1 : 0;
    var latencies = new ArrayList<>(Collections.nCopies(RouteCounters.LIMITS_MILLIS.size(), 0L));
    latencies.set(3, count - count / 4);
    latencies.set(slowest, count / 4);
    return new Measures()
        .set(Quantity.REQUESTS, count)
        .set(Quantity.ERRORS, failed + (ago == DOWN ? count / 30 : 0))
        .countLatencies(latencies);
  }

  /// Of one task. The leak reaches the limit in the minute of each kill.
  private long memory(Service service, long ago) {
    int period = DEPLOY - KILLS.getFirst();
    return isLeaking(service, ago) && ago < DEPLOY
        ? TASK_BYTES + (LIMIT_BYTES - TASK_BYTES) * ((DEPLOY - ago - 1) % period + 1) / period
        : TASK_BYTES;
  }

  /// The tasks of the node that went down have moved to the one before it.
  private int tasks(Service service, Node node, long ago) {
    return (int)
        IntStream.range(0, replicas(service))
            .mapToObj(slot -> home(service, slot))
            .map(home -> isDown(home, ago) ? nodes.get(nodes.size() - 2) : home)
            .filter(home -> home.id().equals(node.id()))
            .count();
  }

  private Node home(Service service, int slot) {
    return nodes.get((services.indexOf(service) + 1 + slot) % nodes.size());
  }

  private boolean isLeaking(Service service, long ago) {
    return service.id().equals(leaking.id()) && ago <= DEPLOY && ago > ROLLBACK;
  }

  private static boolean isBurst(long ago) {
    return ago <= KILLS.getLast() && ago > BURST_END;
  }

  private boolean isDown(Node node, long ago) {
    return node.id().equals(nodes.getLast().id()) && ago <= DOWN && ago > BACK;
  }

  private static int replicas(Service service) {
    return service.spec().mode().isJob() ? 0 : (int) service.spec().mode().replicas();
  }

  private static String image(Service service) {
    return ServiceHealth.image(service.spec().taskTemplate().containerSpec().image());
  }

  private String badImage() {
    return ImageName.repository(image(leaking)) + ":2.2";
  }

  private HistoryEntry change(int ago, String action, String images) {
    return entry(ago, EntryType.CHANGE, leaking, action, "Image: " + images)
        .withAuthor(Optional.of(Author.of("ann", "", nodes.getFirst().name())));
  }

  private HistoryEntry entry(
      int ago, EntryType type, ClusterObject about, String action, String... details) {
    var time = StatsFrame.startOf(end - ago).plus(Duration.ofSeconds(12));
    return HistoryEntry.of(time, type, about, action, List.of(details));
  }
}
