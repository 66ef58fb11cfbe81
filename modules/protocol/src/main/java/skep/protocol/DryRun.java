package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// Response to a change with `dryRun=1`: the change is checked like any other, but not made.
///
/// @param changes what the leader would change at once
/// @param causes reasons, for people; empty when it changes only what was asked for
@Json
public record DryRun(
    @Json.Property("Changes") List<Change> changes,
    @Json.Property("Causes") List<String> causes,
    @Json.Property("Warnings") List<String> warnings) {

  public DryRun {
    warnings = Fields.list(warnings);
    changes = Fields.list(changes);
    causes = Fields.list(causes);
  }

  /// One object that would change.
  ///
  /// @param action create, update or remove; keep for a volume of a service that changes
  /// @param kind node, service, task, volume or cluster
  /// @param detail the fields that would change, for people
  @Json
  public record Change(
      @Json.Property("Action") String action,
      @Json.Property("Kind") String kind,
      @Json.Property("ID") String id,
      @Json.Property("Name") String name,
      @Json.Property("Detail") String detail) {}

  /// Returns a result without effects on tasks and without warnings.
  public static DryRun of(List<Change> changes) {
    return new DryRun(changes, List.of(), List.of());
  }
}
