package skep.cluster.stats;

import static skep.cluster.stats.Quantity.CPU;
import static skep.cluster.stats.Quantity.CPU_CAPACITY;
import static skep.cluster.stats.Quantity.ERRORS;
import static skep.cluster.stats.Quantity.MEMORY;
import static skep.cluster.stats.Quantity.MEMORY_LIMIT;
import static skep.cluster.stats.Quantity.REQUESTS;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import skep.base.DiskBudget;
import skep.base.Inodes;
import skep.cluster.stats.SwarmRecord.RecordedHealth;
import skep.cluster.stats.SwarmRecord.RecordedObjects;
import skep.cluster.stats.SwarmRecord.RecordedProblem;
import skep.health.problems.PastMinute.PastNode;
import skep.health.problems.PastMinute.PastService;
import skep.health.problems.PastProblem;

/// Frames of a swarm whose nodes are `a`, `b` and so on, with ids equal to their names.
public final class SampleFrames {
  private SampleFrames() {}

  /// A store on a disk with room.
  public static StatsStore store(Path directory, InstantSource clock) {
    return new StatsStore(
        directory,
        clock,
        StatsStore.BYTES_MAX,
        () -> new DiskBudget(1L << 40, 1L << 39, 0, Inodes.UNLIMITED));
  }

  /// A node with two cores, of which one is busy.
  public static StatsFrame node(long minute, String node, StatsRow... rows) {
    var host =
        new Measures()
            .set(CPU, Quantity.CORE)
            .set(CPU_CAPACITY, 2 * Quantity.CORE)
            .set(MEMORY, 500);
    return StatsEncoder.ofNode(minute, node, node, host, List.of(rows));
  }

  static StatsRow web(long cpuPercent, long memory, long limit) {
    var measures =
        new Measures().set(CPU, cpuPercent * 100).set(MEMORY, memory).set(MEMORY_LIMIT, limit);
    return StatsRow.ofService("shop_web", "shop", measures);
  }

  /// @param fast responses within 1 ms
  /// @param slow responses within 100 ms
  public static StatsRow route(long fast, long slow, long errors) {
    var measures =
        new Measures()
            .set(REQUESTS, fast + slow)
            .set(ERRORS, errors)
            .countLatencies(List.of(fast, 0L, 0L, 0L, 0L, 0L, slow));
    return StatsRow.ofRoute("shop.test", "shop", "shop_web", measures);
  }

  /// The frame of a manager that expects all `nodes`.
  ///
  /// @param leader empty: none
  public static StatsFrame swarm(
      long minute, String leader, List<String> nodes, PastProblem... problems) {
    return swarm(minute, leader, nodes, List.of("shop_web"), List.of(problems));
  }

  private static StatsFrame swarm(
      long minute,
      String leader,
      List<String> nodes,
      List<String> services,
      List<PastProblem> problems) {
    var swarm =
        new SwarmRecord(
            new RecordedHealth(
                leader, problems.stream().map(one -> new RecordedProblem(one, "shop")).toList()),
            new RecordedObjects(
                nodes.stream()
                    .map(name -> new PastNode(name, name, "manager", "ready", "active", 1))
                    .toList(),
                services.stream()
                    .map(name -> new PastService(name, "shop", "RUNNING", 2, 2, name + ":1"))
                    .toList()));
    return StatsEncoder.ofSwarm(minute, leader.isEmpty() ? "z" : leader, swarm, _ -> true);
  }

  /// Writes two weeks of three nodes that each run `shop_s1` to `shop_s30` and serve five routes.
  ///
  /// @param words the directory
  public static void main(String[] words) throws IOException {
    var nodes = List.of("a", "b", "c");
    var services = IntStream.rangeClosed(1, 30).mapToObj(number -> "shop_s" + number).toList();
    var random = new Random(1);
    long now = StatsFrame.minuteOf(Instant.now());
    var store = store(Path.of(words[0]), InstantSource.system());
    for (long minute = now - StatsStore.RETENTION.toMinutes(); minute < now; minute++) {
      var frames = new ArrayList<>(List.of(swarm(minute, "a", nodes, services, List.of())));
      for (var node : nodes) {
        var rows = new ArrayList<StatsRow>();
        for (var service : services) {
          var used = web(random.nextInt(100), random.nextLong(1 << 28), 1 << 28).measures();
          rows.add(StatsRow.ofService(service, "shop", used));
        }
        for (var service : services.subList(0, 5)) {
          var served = route(random.nextInt(5_000), random.nextInt(500), 0).measures();
          rows.add(StatsRow.ofRoute(service + ".test", "shop", service, served));
        }
        frames.add(node(minute, node, rows.toArray(StatsRow[]::new)));
      }
      store.append(frames);
    }
  }
}
