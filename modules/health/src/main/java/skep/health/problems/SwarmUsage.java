package skep.health.problems;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.IngressPort;
import skep.protocol.NodeUsage;
import skep.protocol.NodeUsage.TaskUsage;
import skep.protocol.NodeUsage.UsageReport;

/// Resource usage of nodes and tasks, with the last samples of nodes and services.
///
/// @param nodes those that answered, by node id, without their tasks
/// @param histories by the id of a node or service; [#SWARM]: all together
/// @param samples of single tasks
public record SwarmUsage(
    SortedMap<String, NodeUsage> nodes,
    SortedMap<String, LoadHistory> histories,
    TaskSamples samples) {

  /// Stands for the whole swarm in place of an id.
  public static final String SWARM = "";

  /// Time between two samples.
  public static final int SECONDS = 2;

  public static final SwarmUsage NONE =
      new SwarmUsage(new TreeMap<>(), new TreeMap<>(), TaskSamples.NONE);

  public SwarmUsage {
    nodes = Collections.unmodifiableSortedMap(nodes);
    histories = Collections.unmodifiableSortedMap(histories);
  }

  /// What a task uses now.
  ///
  /// @param cpuPercent of one core
  /// @param bytesPerSecond received and sent
  public record TaskLoad(double cpuPercent, long memoryBytes, long bytesPerSecond) {
    static TaskLoad of(TaskUsage task) {
      return new TaskLoad(
          task.cpuPercent(), task.memoryBytes(), task.receivedPerSecond() + task.sentPerSecond());
    }
  }

  /// The last samples of a node, service or task, newest last.
  ///
  /// @param cpu in per cent: of a node's cores, else of one core
  /// @param memory in per cent for a node, else in bytes
  /// @param connections new ones per second through published ports
  public record LoadHistory(List<Double> cpu, List<Double> memory, List<Double> connections) {
    /// Five minutes.
    public static final int KEPT = 150;

    public static final LoadHistory NONE = new LoadHistory(List.of(), List.of(), List.of());

    public LoadHistory {
      cpu = List.copyOf(cpu);
      memory = List.copyOf(memory);
      connections = List.copyOf(connections);
    }

    private LoadHistory after(double newCpu, double newMemory, double newConnections) {
      return new LoadHistory(
          plus(cpu, newCpu), plus(memory, newMemory), plus(connections, newConnections));
    }

    private static List<Double> plus(List<Double> values, double value) {
      var all = new ArrayList<>(values);
      all.add(value);
      return all.subList(Math.max(0, all.size() - KEPT), all.size());
    }
  }

  /// Sum over the tasks of a service.
  private record TaskSum(double cpu, double memory) {
    TaskSum plus(TaskUsage task) {
      return new TaskSum(cpu + task.cpuPercent(), memory + task.memoryBytes());
    }
  }

  /// The usage after a new report. Nodes, services and tasks that are not in it are dropped.
  SwarmUsage after(UsageReport report, List<IngressPort> ports) {
    var connections = connections(ports);
    var nextNodes = new TreeMap<String, NodeUsage>();
    var tasks = new ArrayList<TaskUsage>();
    var next = new TreeMap<String, LoadHistory>();
    var services = new LinkedHashMap<String, TaskSum>();
    double busy = 0;
    double used = 0;
    double total = 0;
    for (var node : report.nodes()) {
      if (!node.error().isEmpty()) {
        continue;
      }
      var id = node.nodeId();
      nextNodes.put(id, node.of(id, node.node(), List.of()));
      var history =
          history(id)
              .after(
                  node.cpuPercent(),
                  percent((double) node.memoryBytes(), (double) node.memoryTotalBytes()),
                  connections.getOrDefault(id, 0.0));
      next.put(id, history);
      for (var task : node.tasks()) {
        tasks.add(task);
        services.merge(task.serviceId(), new TaskSum(0, 0).plus(task), (sum, _) -> sum.plus(task));
      }
      busy += node.cpuPercent();
      used += node.memoryBytes();
      total += node.memoryTotalBytes();
    }
    for (var service : services.entrySet()) {
      var id = service.getKey();
      var sum = service.getValue();
      next.put(id, history(id).after(sum.cpu(), sum.memory(), connections.getOrDefault(id, 0.0)));
    }
    var all =
        history(SWARM)
            .after(
                busy / Math.max(1, nextNodes.size()),
                percent(used, total),
                connections.getOrDefault(SWARM, 0.0));
    next.put(SWARM, all);
    var backends = ports.stream().flatMap(port -> port.backends().stream()).toList();
    return new SwarmUsage(nextNodes, next, samples.after(tasks, backends));
  }

  private static double percent(double part, double whole) {
    return whole == 0 ? 0 : 100 * part / whole;
  }

  /// New connections per second, by the id of the service and of the node that answers.
  private static TreeMap<String, Double> connections(List<IngressPort> ports) {
    var connections = new TreeMap<String, Double>();
    for (var port : ports) {
      connections.merge(SWARM, port.connectionsPerSecond(), Double::sum);
      connections.merge(port.serviceId(), port.connectionsPerSecond(), Double::sum);
      for (var node : port.nodes()) {
        connections.merge(node.nodeId(), node.connectionsPerSecond(), Double::sum);
      }
    }
    return connections;
  }

  public Optional<NodeUsage> node(String id) {
    return Optional.ofNullable(nodes.get(id));
  }

  public Optional<TaskLoad> task(String id) {
    return samples.load(id);
  }

  /// @param id of a node, service or task, or [#SWARM]
  public LoadHistory history(String id) {
    return Optional.ofNullable(histories.get(id)).orElseGet(() -> samples.history(id));
  }
}
