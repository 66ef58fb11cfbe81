package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.CopyLocation;
import skep.model.Fields;
import skep.model.StandbyPolicy;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;

/// What the leader tells a node to do with a copy of volumes. Follows from the log and is not
/// stored. A node that restarts runs a job again, so each must be idempotent.
///
/// @param volumes by name: the markers that a round must find, or that an installation writes
/// @param sourceId node that a round reads
/// @param maxPause of a [CopyAction#FROZEN_ROUND]
/// @param images of a [CopyAction#PULL]
/// @param knownRounds the rounds of `copy` that the Raft log records. The copy's node refuses to
///   delete or supersede a round that is not among them
/// @param checksRounds whether the job compares the copy with the known rounds; false for a pull
@Json
public record CopyJob(
    @Json.Property("ID") String id,
    @Json.Property("Action") CopyAction action,
    @Json.Property("Copy") CopyLocation copy,
    @Json.Property("Volumes") SortedMap<String, Marker> volumes,
    @Json.Property("SourceID") String sourceId,
    @Json.Property("MaxPause") Duration maxPause,
    @Json.Property("Images") List<JobImage> images,
    @Json.Property("KnownRounds") List<VolumeRound> knownRounds,
    @Json.Property("ChecksRounds") boolean checksRounds) {
  public CopyJob {
    id = Fields.need(id, "ID");
    action = Fields.need(action, "Action");
    copy = Fields.need(copy, "Copy");
    volumes = Fields.map(volumes);
    sourceId = Fields.text(sourceId);
    maxPause = Fields.or(maxPause, StandbyPolicy.DEFAULT_MAX_PAUSE);
    images = Fields.list(images);
    knownRounds = Fields.list(knownRounds);
  }

  /// The kinds of jobs.
  public enum CopyAction {
    /// Copies while containers write. The result is only a base for later rounds.
    LIVE_ROUND,
    /// Copies one instant, for which it freezes the containers.
    FROZEN_ROUND,
    /// Copies volumes on which no container runs.
    FINAL_ROUND,
    /// Turns the copy into volumes.
    INSTALL,
    DROP,
    /// Brings the images of the volumes' tasks to the copy's node.
    PULL;

    public boolean isRound() {
      return this != INSTALL && this != DROP && this != PULL;
    }

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// An image to pull.
  ///
  /// @param registryAuth empty without a login
  /// @param pullPolicy empty for that of a task without one
  @Json
  public record JobImage(
      @Json.Property("Name") String name,
      @Json.Property("RegistryAuth") String registryAuth,
      @Json.Property("PullPolicy") String pullPolicy) {
    public JobImage {
      name = Fields.need(name, "Name");
      registryAuth = Fields.text(registryAuth);
      pullPolicy = Fields.text(pullPolicy);
    }

    /// Without the login.
    @Override
    public String toString() {
      return name;
    }
  }

  /// How a job has ended.
  ///
  /// @param error empty after success
  /// @param asOf the instant that a round has copied, by the node's clock
  /// @param replaced after an installation, all data that the node has set aside in its copy store
  @Json
  public record CopyOutcome(
      @Json.Property("JobID") String jobId,
      @Json.Property("Error") String error,
      @Json.Property("AsOf") Optional<Instant> asOf,
      @Json.Property("Replaced") List<ReplacedData> replaced) {
    public CopyOutcome {
      jobId = Fields.need(jobId, "JobID");
      error = Fields.text(error);
      asOf = Fields.option(asOf);
      replaced = Fields.list(replaced);
    }

    public static CopyOutcome failed(CopyJob job, String error) {
      return new CopyOutcome(job.id(), error, Optional.empty(), List.of());
    }
  }

  /// Data that an installed copy has replaced, and that is now a copy itself.
  @Json
  public record ReplacedData(
      @Json.Property("CopyID") String copyId, @Json.Property("Volumes") List<String> volumes) {
    public ReplacedData {
      copyId = Fields.need(copyId, "CopyID");
      volumes = Fields.list(volumes);
    }
  }
}
