package skep.protocol;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Optional;
import skep.model.Fields;

/// The recorded numbers of one [StatsSeries] over one step of time. A value that was not measured
/// is absent, never zero.
///
/// @param time start of the step
/// @param minutes how many of the step's minutes have numbers
/// @param isPartial a minute of the step, or a node's part of a minute, is missing; counts and sums
///   may be too low
/// @param cpuPercent mean. Of a service or stack, 100 is one core; of a node or the swarm, all
///   cores
/// @param memoryBytes peak, of all tasks together
/// @param memoryLimitBytes the sum of the tasks' limits if all have one; a node's memory
/// @param restarts tasks that failed
/// @param memoryKills processes killed for lack of memory, also children of a task that ran on
/// @param errors requests with a status of 500 or more, or without a response
/// @param p50Millis median time until a response began; absent without responses
/// @param diskFreeBytes lowest, of the node's disk that has least room
/// @param running fewest running replicas; of the swarm, ready nodes
/// @param wanted replicas; of the swarm, all nodes
@Json
@RecordBuilder
public record StatsPoint(
    @Json.Property("Time") Instant time,
    @Json.Property("Minutes") int minutes,
    @Json.Property("Partial") boolean isPartial,
    @Json.Property("CPUPercent") Optional<Double> cpuPercent,
    @Json.Property("MemoryBytes") Optional<Long> memoryBytes,
    @Json.Property("MemoryLimitBytes") Optional<Long> memoryLimitBytes,
    @Json.Property("Restarts") Optional<Long> restarts,
    @Json.Property("MemoryKills") Optional<Long> memoryKills,
    @Json.Property("Requests") Optional<Long> requests,
    @Json.Property("Errors") Optional<Long> errors,
    @Json.Property("P50Millis") Optional<Long> p50Millis,
    @Json.Property("P95Millis") Optional<Long> p95Millis,
    @Json.Property("DiskFreeBytes") Optional<Long> diskFreeBytes,
    @Json.Property("DiskSizeBytes") Optional<Long> diskSizeBytes,
    @Json.Property("Running") Optional<Long> running,
    @Json.Property("Wanted") Optional<Long> wanted) {

  public StatsPoint {
    time = Fields.need(time, "Time");
    cpuPercent = Fields.option(cpuPercent);
    memoryBytes = Fields.option(memoryBytes);
    memoryLimitBytes = Fields.option(memoryLimitBytes);
    restarts = Fields.option(restarts);
    memoryKills = Fields.option(memoryKills);
    requests = Fields.option(requests);
    errors = Fields.option(errors);
    p50Millis = Fields.option(p50Millis);
    p95Millis = Fields.option(p95Millis);
    diskFreeBytes = Fields.option(diskFreeBytes);
    diskSizeBytes = Fields.option(diskSizeBytes);
    running = Fields.option(running);
    wanted = Fields.option(wanted);
  }

  /// Over the recorded minutes.
  public Optional<Double> requestsPerSecond() {
    return requests.filter(_ -> minutes > 0).map(count -> count / (minutes * 60.0));
  }

  /// From 0 to 100; absent without requests.
  public Optional<Double> errorPercent() {
    return requests.filter(all -> all > 0).map(all -> 100.0 * errors.orElse(0L) / all);
  }
}
