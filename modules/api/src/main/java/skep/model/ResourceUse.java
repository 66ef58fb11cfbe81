package skep.model;

import io.avaje.jsonb.Json;
import java.util.Arrays;
import java.util.Locale;

/// A node's use of a resource of which its host has a fixed amount.
///
/// @param word of its {@link ResourceKind}; later versions add kinds
/// @param directory on the affected disk; empty for other resources
/// @param limit 0 if there is none
@Json
public record ResourceUse(
    @Json.Property("Kind") String word,
    @Json.Property("Directory") String directory,
    @Json.Property("Used") long used,
    @Json.Property("Limit") long limit) {
  /// Enough of any resource, however high its limit is.
  private static final long AMPLE = 500_000;

  /// The resources that a node checks.
  public enum ResourceKind {
    INODES,
    /// Counts as 1 of 1 while the disk is read-only.
    READ_ONLY_DISK,
    /// Processes and threads, against `kernel.pid_max`.
    PROCESS_IDS,
    /// Processes and threads, against `kernel.threads-max`.
    THREADS,
    /// Processes and threads in the daemon's cgroup.
    DAEMON_THREADS,
    /// Of the whole host.
    OPEN_FILES,
    DAEMON_FILES,
    PROXY_FILES,
    CONNTRACK,
    /// Reported by a later version.
    UNKNOWN;

    public ResourceUse use(String directory, long used, long limit) {
      return new ResourceUse(word(), directory, used, limit);
    }

    private String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public ResourceUse {
    word = Fields.text(word);
    directory = Fields.text(directory);
  }

  public ResourceKind kind() {
    return Arrays.stream(ResourceKind.values())
        .filter(kind -> kind.word().equals(word))
        .findAny()
        .orElse(ResourceKind.UNKNOWN);
  }

  /// Less than 10 % and less than 500,000 are free. A resource that was short needs half as much
  /// again, so that one near the threshold is not reported over and over.
  public boolean isShort(boolean wasShort) {
    long threshold = Math.clamp(limit / 10, 1, AMPLE);
    return limit > 0 && limit - used < (wasShort ? threshold + threshold / 2 : threshold);
  }
}
