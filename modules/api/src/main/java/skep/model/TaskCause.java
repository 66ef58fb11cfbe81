package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Locale;

/// Why a task waits or has failed. Decisions read this; the status's texts are for people.
///
/// @param name of the [CauseKind]. It is stored as text, so that a later version can add kinds
/// @param subjects names of the services or volumes that the kind refers to
@Json
public record TaskCause(
    @Json.Property("Kind") String name, @Json.Property("Subjects") List<String> subjects) {

  /// Subject of [CauseKind#NOT_HEALTHY_YET] when Docker calls the container unhealthy.
  public static final String RETRIES_USED = "retries-used";

  public TaskCause {
    name = Fields.text(name);
    subjects = Fields.list(subjects);
  }

  public static TaskCause of(CauseKind kind, String... subjects) {
    return new TaskCause(kind.wire, List.of(subjects));
  }

  /// [CauseKind#OTHER] if this version does not know the name.
  public CauseKind kind() {
    return CauseKind.ALL.stream()
        .filter(kind -> kind.wire.equals(name))
        .findAny()
        .orElse(CauseKind.OTHER);
  }

  boolean isKnown() {
    return kind().wire.equals(name);
  }

  /// The causes that skep tells apart.
  public enum CauseKind {
    /// The task neither waits nor has failed.
    NONE,
    /// Waits for the service in the subjects.
    DEPENDENCY,
    /// Waits for a published port or a network address.
    ALLOCATION,
    /// No node is suitable, and most are excluded by its constraints.
    CONSTRAINTS,
    /// No node is suitable, for other reasons.
    NO_NODE,
    /// Waits for its volumes or files. The wait ends by itself.
    DATA_PENDING,
    /// Waits until the leader has given a volume to each path of the container in the subjects.
    DATA_WITHOUT_VOLUME,
    /// Cannot use the volumes in the subjects until somebody acts.
    VOLUME_BLOCKED,
    /// Stays on a node that is Down, or that has not yet had the time to report since. The subject,
    /// if any, is the volume that keeps it there.
    CONTACT_LOST,
    /// Ended while its node was Down.
    ENDED_WITH_NODE,
    /// The host path of a bind mount does not exist.
    BIND_SOURCE_MISSING,
    /// Could not be prepared or started, because a disk of its node is full.
    NO_SPACE,
    /// Was stopped from outside, or ended with its host or its Engine.
    INTERRUPTED,
    /// Exited with 255, which Docker reports for all running containers after a power cut. A
    /// program may exit with that code too.
    MAYBE_POWER_CUT,
    /// Exited with another code than 0 or 255.
    EXITED,
    /// Exited because the kernel killed one of its processes for lack of memory.
    OUT_OF_MEMORY,
    /// Was stopped because its health check failed.
    UNHEALTHY,
    /// Has never been healthy, and is within its start timeout.
    NOT_HEALTHY_YET,
    /// Was not healthy within the start timeout in the subjects. It has failed, or still runs.
    START_TIMEOUT,
    /// Was stopped because a `post_start` hook failed.
    HOOK_FAILED,
    /// Runs in place, and does not start beside the other tool's containers in the subjects.
    FOREIGN_CONTAINER,
    /// Waits for the image that another tool has given its service, and that the host has lost.
    REPLACED_IMAGE_MISSING,
    /// Any other error.
    OTHER,
    /// The task was told to stop, and was killed after its grace period, which is the cause's
    /// subject. This is not a failure, so the status has no error.
    KILLED,
    /// The task runs but does not listen yet, so it gets no connections while another replica
    /// serves. This is not a failure, so the status has no error.
    NOT_LISTENING;

    private static final List<CauseKind> ALL = List.of(values());

    private final String wire = name().toLowerCase(Locale.ROOT);
  }
}
