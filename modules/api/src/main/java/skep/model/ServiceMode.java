package skep.model;

import io.avaje.jsonb.Json;
import java.util.Optional;

/// The number of tasks, and whether each is to run once or always: exactly one of the four. Without
/// any, one task that always runs.
///
/// @param replicatedJob a number of tasks that run until they have completed
/// @param globalJob one such task on every eligible node
@Json
public record ServiceMode(
    @Json.Property("Replicated") Optional<ReplicatedMode> replicated,
    @Json.Property("Global") Optional<GlobalMode> global,
    @Json.Property("ReplicatedJob") Optional<JobMode> replicatedJob,
    @Json.Property("GlobalJob") Optional<GlobalMode> globalJob) {

  /// A label of a service that `skep stop` has scaled to zero, with its earlier number of replicas.
  public static final String STOPPED_LABEL = "skep.stopped.replicas";

  public ServiceMode {
    global = Fields.option(global);
    replicatedJob = Fields.option(replicatedJob);
    globalJob = Fields.option(globalJob);
    boolean isOther = global.isPresent() || replicatedJob.isPresent() || globalJob.isPresent();
    replicated =
        isOther
            ? Fields.option(replicated)
            : Fields.option(replicated).or(() -> Optional.of(ReplicatedMode.ONE));
  }

  public static ServiceMode replicated(long replicas) {
    return new ServiceMode(
        Optional.of(new ReplicatedMode(Optional.of(replicas))),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /// Whether the service has a number of tasks, not one on every node.
  public boolean isReplicated() {
    return global.isEmpty() && globalJob.isEmpty();
  }

  /// Whether the tasks are to complete, not to run always.
  public boolean isJob() {
    return replicatedJob.isPresent() || globalJob.isPresent();
  }

  /// Number of tasks of a replicated service or job.
  public long replicas() {
    return replicatedJob
        .map(JobMode::total)
        .or(() -> replicated.flatMap(ReplicatedMode::replicas))
        .orElse(1L);
  }

  /// How many modes are set; a valid spec has one.
  public int count() {
    int count = replicated.isPresent() ? 1 : 0;
    count += global.isPresent() ? 1 : 0;
    count += replicatedJob.isPresent() ? 1 : 0;
    return count + (globalJob.isPresent() ? 1 : 0);
  }

  /// `replicated`, `global`, `replicated job` or `global job`.
  public String word() {
    return (isReplicated() ? "replicated" : "global") + (isJob() ? " job" : "");
  }

  /// A fixed number of tasks.
  ///
  /// @param replicas absent: 1
  @Json
  public record ReplicatedMode(@Json.Property("Replicas") Optional<Long> replicas) {

    public ReplicatedMode {
      replicas = Fields.option(replicas).or(() -> Optional.of(1L));
    }

    static final ReplicatedMode ONE = new ReplicatedMode(Optional.empty());
  }

  /// One task on every eligible node.
  public record GlobalMode() {}

  /// A number of tasks that are to complete.
  ///
  /// @param maxConcurrent how many run at a time; absent: 1
  /// @param totalCompletions absent: as many as run at a time
  @Json
  public record JobMode(
      @Json.Property("MaxConcurrent") Optional<Long> maxConcurrent,
      @Json.Property("TotalCompletions") Optional<Long> totalCompletions) {

    public JobMode {
      var atATime = Fields.option(maxConcurrent).or(() -> Optional.of(1L));
      maxConcurrent = atATime;
      totalCompletions = Fields.option(totalCompletions).or(() -> atATime);
    }

    public long concurrent() {
      return maxConcurrent.orElse(1L);
    }

    public long total() {
      return totalCompletions.orElse(1L);
    }
  }
}
