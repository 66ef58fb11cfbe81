package skep.health.problems;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.IngressPort;
import skep.health.problems.SwarmUsage.LoadHistory;
import skep.health.problems.SwarmUsage.TaskLoad;
import skep.protocol.NodeUsage.TaskUsage;

/// The last samples of every task. There may be thousands of tasks, so a sample is a few arrays.
public final class TaskSamples {
  static final TaskSamples NONE = new TaskSamples(List.of(), List.of(), new TreeMap<>());

  /// Unit of memory in a sample: its numbers end at 65,504 and are exact to three digits.
  private static final float MEMORY_UNIT = 1 << 24;

  /// Newest last.
  private final List<Sample> samples;

  /// The newest sample in full, in its order.
  private final List<TaskLoad> loads;

  /// Connections that each task had accepted at the newest sample.
  private final SortedMap<String, Long> accepted;

  private TaskSamples(
      List<Sample> samples, List<TaskLoad> loads, SortedMap<String, Long> accepted) {
    this.samples = samples;
    this.loads = loads;
    this.accepted = accepted;
  }

  /// The numbers of the tasks with these ids, in the same order, as floating-point numbers of 16
  /// bits.
  private static final class Sample {
    private final String[] ids;
    private final short[] cpu;
    private final short[] memory;
    private final short[] connections;

    /// @param ids sorted
    Sample(String[] ids) {
      this.ids = ids;
      this.cpu = new short[ids.length];
      this.memory = new short[ids.length];
      this.connections = new short[ids.length];
    }
  }

  /// @param tasks in any order
  /// @param backends of all published ports; a task may be behind several
  TaskSamples after(Collection<TaskUsage> tasks, List<IngressPort.Backend> backends) {
    var now = new TreeMap<String, Long>();
    backends.forEach(task -> now.merge(task.taskId(), task.accepted(), Long::sum));
    var sorted = tasks.stream().sorted(Comparator.comparing(TaskUsage::taskId)).toList();
    var ids = sorted.stream().map(TaskUsage::taskId).toArray(String[]::new);
    boolean isSame = !samples.isEmpty() && Arrays.equals(ids, samples.getLast().ids);
    var sample = new Sample(isSame ? samples.getLast().ids : ids);
    for (int at = 0; at < ids.length; at++) {
      var task = sorted.get(at);
      long before = accepted.getOrDefault(task.taskId(), Long.MAX_VALUE);
      long more = Math.max(0, now.getOrDefault(task.taskId(), 0L) - before);
      sample.cpu[at] = Float.floatToFloat16((float) task.cpuPercent());
      sample.memory[at] = Float.floatToFloat16(task.memoryBytes() / MEMORY_UNIT);
      sample.connections[at] = Float.floatToFloat16((float) more / SwarmUsage.SECONDS);
    }
    var all = new ArrayList<>(samples);
    all.add(sample);
    var kept = all.subList(Math.max(0, all.size() - LoadHistory.KEPT), all.size());
    return new TaskSamples(List.copyOf(kept), sorted.stream().map(TaskLoad::of).toList(), now);
  }

  /// The newest sample of a task; empty when it is not in it.
  Optional<TaskLoad> load(String taskId) {
    int at = samples.isEmpty() ? -1 : Arrays.binarySearch(samples.getLast().ids, taskId);
    return at < 0 ? Optional.empty() : Optional.of(loads.get(at));
  }

  /// Empty for a task that is not in the newest sample. In per cent of one core, bytes, and
  /// connections per second.
  LoadHistory history(String taskId) {
    if (load(taskId).isEmpty()) {
      return LoadHistory.NONE;
    }
    var cpu = new ArrayList<Double>();
    var memory = new ArrayList<Double>();
    var connections = new ArrayList<Double>();
    for (var sample : samples) {
      int at = Arrays.binarySearch(sample.ids, taskId);
      if (at >= 0) {
        cpu.add((double) Float.float16ToFloat(sample.cpu[at]));
        memory.add((double) MEMORY_UNIT * Float.float16ToFloat(sample.memory[at]));
        connections.add((double) Float.float16ToFloat(sample.connections[at]));
      }
    }
    return new LoadHistory(cpu, memory, connections);
  }
}
