package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Locale;

/// Records that a command has replaced the data which a project's file gave a secret or config.
///
/// @param replaced salted hashes of the files' data that commands have replaced, newest first. Only
///   managers have them.
@Json
public record DataRotation(
    @Json.Property("Stage") RotationStage stage, @Json.Property("Replaced") List<String> replaced) {

  /// How the current data relates to the project's file.
  public enum RotationStage {
    /// A command has set the data, and no deployment has had it in its file.
    AHEAD,
    /// A command has set the data, and a deployment has had the same in its file since.
    ADOPTED,
    /// A later deployment has set other data from its file.
    SUPERSEDED;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public DataRotation {
    stage = Fields.need(stage, "Stage");
    replaced = Fields.list(replaced);
  }

  DataRotation redacted() {
    return new DataRotation(stage, List.of());
  }

  /// Hides the hashes, with which a reader of a log could test guesses.
  @Override
  public String toString() {
    return "DataRotation[" + stage + "]";
  }
}
