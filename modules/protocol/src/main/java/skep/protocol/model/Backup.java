package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import skep.model.Fields;

/// The complete state of a swarm at one revision, secrets included: root key, join tokens, unlock
/// key.
///
/// @param takenAt when the backup was requested
/// @param asOf when the state was last known to be up to date; before `takenAt` if the answering
///   manager had no leader
/// @param source hostname of the answering manager
/// @param revision of the state
/// @param state the store's snapshot as text: its chunks, split into the pieces of [#pieces]
@Json
public record Backup(
    @Json.Property("ClusterID") String clusterId,
    @Json.Property("ClusterName") String clusterName,
    @Json.Property("TakenAt") Instant takenAt,
    @Json.Property("AsOf") Instant asOf,
    @Json.Property("Linearizable") boolean isLinearizable,
    @Json.Property("Source") String source,
    @Json.Property("Epoch") Epoch epoch,
    @Json.Property("Revision") long revision,
    @Json.Property("State") List<String> state) {

  /// The state is stored in pieces of this length.
  private static final int LONGEST = 8000;

  /// First character of a piece that continues the previous one. A snapshot is JSON, which never
  /// contains it.
  private static final String GOES_ON = "\u0001";

  public Backup {
    clusterId = Fields.need(clusterId, "ClusterID");
    clusterName = Fields.text(clusterName);
    takenAt = Fields.or(takenAt, Instant.EPOCH);
    asOf = Fields.or(asOf, Instant.EPOCH);
    source = Fields.text(source);
    epoch = Epoch.orFirst(epoch);
    state = Fields.list(state);
  }

  /// Splits the chunks of a snapshot into texts that fit into JSON.
  public static List<String> pieces(List<String> chunks) {
    var pieces = new ArrayList<String>();
    for (var chunk : chunks) {
      int start = 0;
      do {
        int end = Math.min(chunk.length(), start + LONGEST);
        boolean isBetweenHalves =
            end < chunk.length() && Character.isHighSurrogate(chunk.charAt(end - 1));
        end -= isBetweenHalves ? 1 : 0;
        pieces.add((start == 0 ? "" : GOES_ON) + chunk.substring(start, end));
        start = end;
      } while (start < chunk.length());
    }
    return List.copyOf(pieces);
  }

  /// The chunks of the snapshot, joined again.
  public List<String> chunks() {
    var chunks = new ArrayList<StringBuilder>();
    for (var piece : state) {
      if (piece.startsWith(GOES_ON) && !chunks.isEmpty()) {
        chunks.getLast().append(piece, GOES_ON.length(), piece.length());
      } else {
        chunks.add(new StringBuilder(piece));
      }
    }
    return chunks.stream().map(StringBuilder::toString).toList();
  }

  @Override
  public String toString() {
    return "Backup[" + clusterId + ", revision " + revision + ", state=***]";
  }
}
