package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;

/// What a node measured of a running task, when another task was ready to replace it.
///
/// @param successorId id of the task for which it was measured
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

  /// The probe as it is stored for a successor, with its first ports only.
  public TaskProbe forSuccessor(String id) {
    return new TaskProbe(
        id, ports.stream().limit(STORED_PORTS_MAX).toList(), memoryBytes, availableBytes);
  }
}
