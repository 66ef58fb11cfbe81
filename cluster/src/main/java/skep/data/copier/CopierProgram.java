package skep.data.copier;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import skep.model.Fields;

/// A program that the copier runs as root, with access to the network and the host's files. The
/// caller answers for the arguments.
///
/// @param arguments everybody on the host can read them: no secrets
/// @param environment besides `PATH`, `LC_ALL`, and a `HOME` that is kept for caches
/// @param files name and text of files that only root can read, for keys. They exist while the
///   program runs, in a directory whose path replaces {@link #FILES} in arguments and environment
@Json
public record CopierProgram(
    @Json.Property("Tool") Tool tool,
    @Json.Property("Arguments") List<String> arguments,
    @Json.Property("Environment") SortedMap<String, String> environment,
    @Json.Property("Files") SortedMap<String, String> files) {
  public static final String FILES = "@SKEP_FILES@";

  public CopierProgram {
    arguments = Fields.list(arguments);
    environment = Fields.map(environment);
    files = Fields.map(files);
  }

  /// Without the secrets.
  @Override
  public String toString() {
    return tool + " " + arguments;
  }

  /// A missing one is an {@link java.io.IOException} that says how to install it.
  public enum Tool {
    TAR,
    RESTIC,
    SH
  }

  /// @param stderr its last 16 KiB
  @Json
  public record ProgramExit(
      @Json.Property("Code") int code, @Json.Property("Stderr") String stderr) {
    public ProgramExit {
      stderr = Fields.text(stderr);
    }
  }
}
