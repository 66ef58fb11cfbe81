package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.Fields;
import skep.model.HistoryEntry;

/// Response to `GET /skep/changes?name=&since=&limit=`: changes and failures on one time line.
///
/// @param changesSince no later change is missing; absent: nothing has been recorded yet
/// @param failuresSince the same for failures
/// @param waitsFor always empty
/// @param omitted number of older entries that `limit` left out
/// @param entries oldest first
@Json
public record ChangeHistory(
    @Json.Property("ChangesSince") Optional<Instant> changesSince,
    @Json.Property("FailuresSince") Optional<Instant> failuresSince,
    @Json.Property("WaitsFor") List<String> waitsFor,
    @Json.Property("Omitted") int omitted,
    @Json.Property("Entries") List<HistoryEntry> entries) {
  public static final String PATH = "/skep/changes";

  public ChangeHistory {
    changesSince = Fields.option(changesSince);
    failuresSince = Fields.option(failuresSince);
    waitsFor = Fields.list(waitsFor);
    entries = Fields.list(entries);
  }
}
