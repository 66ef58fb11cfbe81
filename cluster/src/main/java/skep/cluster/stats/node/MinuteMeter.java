package skep.cluster.stats.node;

import static skep.cluster.stats.Quantity.CPU;
import static skep.cluster.stats.Quantity.MEMORY;
import static skep.cluster.stats.Quantity.MEMORY_LIMIT;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.cluster.agent.TaskTally.TalliedTask;
import skep.cluster.agent.TaskTally.TallyReading;
import skep.cluster.containers.UsageSampler.HostLoad;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.stats.Measures;
import skep.cluster.stats.Quantity;
import skep.cluster.stats.StatsEncoder;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.StatsRow;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.model.RouteSpec.Match;
import skep.protocol.NodeDisks.DiskSpace;

/// Turns readings of a node's counters into the frame of a minute. The first reading of each source
/// is only the base for the next: containers and the proxy outlive a daemon. Not thread-safe.
final class MinuteMeter {
  private final int cores;

  // The latest readings.
  private Optional<HostLoad.Counters> host = Optional.empty();
  private Optional<Instant> containersReadAt = Optional.empty();
  private final Map<String, Long> cpuNanos = new HashMap<>();
  private Optional<Map<Match, RouteCounters>> counters = Optional.empty();

  // The open minute.
  private Measures own = new Measures();
  private long busy;
  private long available;
  private long containerNanos;
  private final Map<String, Long> serviceNanos = new HashMap<>();
  private final Map<String, Measures> services = new TreeMap<>();
  private final Map<String, StatsRow> routes = new TreeMap<>();

  MinuteMeter(int cores) {
    this.cores = cores;
  }

  /// Something of this minute could not be measured.
  void missed() {
    own.set(Quantity.PARTIAL, 1);
  }

  void host(HostLoad.Counters now) {
    host.ifPresent(before -> {
      busy += now.busy() - before.busy();
      available += now.total() - before.total();
    });
    host = Optional.of(now);
    peak(own, new Measures().set(MEMORY, now.usedBytes()).set(MEMORY_LIMIT, now.totalBytes()));
  }

  void disks(List<DiskSpace> disks) {
    disks.stream()
        .min(Comparator.comparingLong(DiskSpace::free))
        .ifPresent(disk ->
            own.addPart(
                new Measures()
                    .set(Quantity.DISK_FREE, disk.free())
                    .set(Quantity.DISK_SIZE, disk.size())));
  }

  void events(TallyReading tally) {
    tally.restarts().forEach((name, count) -> service(name).count(Quantity.RESTARTS, count));
    tally.memoryKills().forEach((name, count) -> service(name).count(Quantity.MEMORY_KILLS, count));
  }

  void containers(Instant now, List<ContainerUsage> usages, Map<String, TalliedTask> tasks) {
    long elapsed = containersReadAt.map(then -> Duration.between(then, now).toNanos()).orElse(0L);
    containersReadAt = Optional.of(now);
    containerNanos += Math.max(0, elapsed);
    var before = new HashMap<>(cpuNanos);
    cpuNanos.keySet().retainAll(tasks.keySet());
    var memory = new HashMap<String, Measures>();
    for (var usage : usages) {
      cpuNanos.put(usage.taskId(), usage.cpuNanos());
      var task = tasks.get(usage.taskId());
      if (task == null) {
        // After a restart, only a leader can say whose it is.
        missed();
        continue;
      }
      // A new container counts from zero, unless it cannot have used so much since the last time.
      long used = usage.cpuNanos() - before.getOrDefault(usage.taskId(), 0L);
      boolean isPlausible = before.containsKey(usage.taskId()) || used <= elapsed * cores;
      serviceNanos.merge(task.service(), isPlausible ? Math.max(0, used) : 0, Long::sum);
      memory
          .computeIfAbsent(task.service(), _ -> new Measures())
          .addPart(
              new Measures()
                  .set(MEMORY, usage.memoryBytes())
                  .set(MEMORY_LIMIT, task.memoryLimit()));
    }
    memory.forEach((name, sum) -> peak(service(name), sum));
  }

  private static void peak(Measures highest, Measures now) {
    long used = now.get(MEMORY).orElseThrow();
    if (used >= highest.get(MEMORY).orElse(0L)) {
      highest.set(MEMORY, used).set(MEMORY_LIMIT, now.get(MEMORY_LIMIT).orElseThrow());
    }
  }

  /// @param owners the name of each route's service
  void routes(List<RouteCounters> now, Map<Match, String> owners) {
    var latest = new HashMap<Match, RouteCounters>();
    for (var route : now) {
      latest.put(route.match(), route);
      var before =
          counters
              .map(known -> known.getOrDefault(route.match(), RouteCounters.none(route)))
              .orElse(route);
      var counted = route.since(before);
      var owner = owners.getOrDefault(route.match(), "");
      routes
          .computeIfAbsent(
              route.match().toString(), name -> StatsRow.ofRoute(name, "", owner, new Measures()))
          .measures()
          .count(Quantity.REQUESTS, counted.requests())
          .count(Quantity.ERRORS, counted.errors())
          .countLatencies(counted.times());
    }
    counters = Optional.of(latest);
  }

  private Measures service(String name) {
    return services.computeIfAbsent(name, _ -> new Measures());
  }

  /// Ends the open minute. The managers add the node's name and the stacks.
  StatsFrame close(long minute) {
    if (available > 0) {
      long capacity = cores * Quantity.CORE;
      own.set(CPU, capacity * busy / available).set(Quantity.CPU_CAPACITY, capacity);
    }
    if (containerNanos > 0) {
      serviceNanos.forEach((name, nanos) ->
          service(name).set(CPU, Math.round((double) nanos / containerNanos * Quantity.CORE)));
    }
    var rows = new ArrayList<>(routes.values());
    services.forEach((name, measures) -> rows.add(StatsRow.ofService(name, "", measures)));
    var frame = StatsEncoder.ofNode(minute, "", "", own, rows);
    own = new Measures();
    busy = 0;
    available = 0;
    containerNanos = 0;
    serviceNanos.clear();
    services.clear();
    routes.clear();
    return frame;
  }
}
