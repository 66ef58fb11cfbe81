package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;

/// What a node measured of a running task, when another task was ready to replace it. Until then, a
/// task with a health check has the ports on which it listened when it was first healthy.
///
/// @param successorId id of the task for which it was measured; empty at the first health
/// @param ports on which it listens, as `8000/tcp`, without those on loopback addresses
/// @param memoryBytes that it uses, without caches; 0: unknown
/// @param availableBytes memory that its node has left; 0: unknown
@Json
public record TaskProbe(
    @Json.Property("SuccessorID") String successorId,
    @Json.Property("Ports") List<String> ports,
    @Json.Property("MemoryBytes") long memoryBytes,
    @Json.Property("AvailableBytes") long availableBytes) {

  /// Nothing could be measured.
  public static final TaskProbe NONE = new TaskProbe("", List.of(), 0, 0);

  /// A media server may listen on thousands of ports.
  private static final int STORED_PORTS_MAX = 32;

  public TaskProbe {
    successorId = Fields.text(successorId);
    ports = Fields.list(ports);
  }

  /// For a stored probe: whether an empty [#ports] means that the task listened nowhere.
  public boolean hasKnownPorts() {
    return successorId.isEmpty() || isMeasured();
  }

  private boolean isMeasured() {
    return !ports.isEmpty() || availableBytes > 0;
  }

  /// The probe as it is stored at the first health; empty if nothing could be measured. It has no
  /// memory, which would be stale when it is needed.
  public Optional<TaskProbe> ofFirstHealth() {
    return isMeasured()
        ? Optional.of(new TaskProbe("", ports, 0, 0).forSuccessor(""))
        : Optional.empty();
  }

  /// The probe as it is stored for a successor, with its first ports only.
  public TaskProbe forSuccessor(String id) {
    return new TaskProbe(
        id, ports.stream().limit(STORED_PORTS_MAX).toList(), memoryBytes, availableBytes);
  }
}
