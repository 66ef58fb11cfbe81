package skep.protocol;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import skep.model.Fields;

/// Resource usage of a node and its tasks: an element of `Nodes` in `GET /skep/stats`, and one line
/// of `GET /skep/stats?follow=1`. Nodes sample every 2 s while a client reads, and keep no history.
///
/// @param node its name
/// @param time by the node's clock
/// @param error why there are no numbers for this node; empty when there are
/// @param cpuPercent 100 means that all cores are busy
/// @param memoryBytes in use, without caches that the kernel can drop
/// @param memoryTotalBytes 0 when unknown
/// @param receivedPerSecond bytes over the node's network interfaces
@Json
@RecordBuilder
public record NodeUsage(
    @Json.Property("NodeID") String nodeId,
    @Json.Property("Node") String node,
    @Json.Property("Time") Instant time,
    @Json.Property("Error") String error,
    @Json.Property("CPUPercent") double cpuPercent,
    @Json.Property("MemoryBytes") long memoryBytes,
    @Json.Property("MemoryTotalBytes") long memoryTotalBytes,
    @Json.Property("ReceivedPerSecond") long receivedPerSecond,
    @Json.Property("SentPerSecond") long sentPerSecond,
    @Json.Property("Tasks") List<TaskUsage> tasks)
    implements NodeUsageBuilder.With {

  public NodeUsage {
    nodeId = Fields.text(nodeId);
    node = Fields.text(node);
    error = Fields.text(error);
    tasks = Fields.list(tasks);
  }

  /// Usage as the node itself measures it.
  public static NodeUsage of(
      Instant time,
      double cpuPercent,
      long memoryBytes,
      long memoryTotalBytes,
      long receivedPerSecond,
      long sentPerSecond,
      List<TaskUsage> tasks) {
    return new NodeUsage(
        "",
        "",
        time,
        "",
        cpuPercent,
        memoryBytes,
        memoryTotalBytes,
        receivedPerSecond,
        sentPerSecond,
        tasks);
  }

  public static NodeUsage missing(String nodeId, String node, Instant time, String why) {
    return new NodeUsage(nodeId, node, time, why, 0, 0, 0, 0, 0, List.of());
  }

  /// Adds the names that only the leader knows.
  public NodeUsage of(String nodeId, String node, List<TaskUsage> tasks) {
    return with().nodeId(nodeId).node(node).tasks(tasks).build();
  }

  /// Resource usage of a running task, by its engine's counters.
  ///
  /// @param task its name, `web.1`
  /// @param cpuPercent of one core: 250 means two and a half cores
  /// @param memoryBytes without caches that the kernel can drop
  /// @param memoryLimitBytes the host's memory if the task has no limit; 0 when unknown
  /// @param receivedPerSecond bytes over the task's networks
  /// @param receivedBytes since the task started
  @Json
  @RecordBuilder
  public record TaskUsage(
      @Json.Property("TaskID") String taskId,
      @Json.Property("Task") String task,
      @Json.Property("ServiceID") String serviceId,
      @Json.Property("CPUPercent") double cpuPercent,
      @Json.Property("MemoryBytes") long memoryBytes,
      @Json.Property("MemoryLimitBytes") long memoryLimitBytes,
      @Json.Property("ReceivedPerSecond") long receivedPerSecond,
      @Json.Property("SentPerSecond") long sentPerSecond,
      @Json.Property("ReceivedBytes") long receivedBytes,
      @Json.Property("SentBytes") long sentBytes,
      @Json.Property("Processes") long processes)
      implements TaskUsageBuilder.With {

    public TaskUsage {
      taskId = Fields.text(taskId);
      task = Fields.text(task);
      serviceId = Fields.text(serviceId);
    }

    /// Adds the names that only the leader knows.
    public TaskUsage of(String task, String serviceId) {
      return with().task(task).serviceId(serviceId).build();
    }
  }

  /// Response to `GET /skep/stats`: current usage of every node and its tasks.
  ///
  /// @param time by the leader's clock
  /// @param nodes sorted by id; a node that did not answer says why in `Error`
  @Json
  public record UsageReport(
      @Json.Property("Time") Instant time, @Json.Property("Nodes") List<NodeUsage> nodes) {
    public UsageReport {
      nodes = Fields.list(nodes);
    }
  }
}
