package skep.cluster.data.copier;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.Fields;

/// A program that the copier runs as root, with access to the network and the host's files. The
/// caller answers for the arguments.
///
/// @param arguments everybody on the host can read them: no secrets
/// @param environment besides `PATH`, `LC_ALL`, and a `HOME` that is kept for caches
/// @param files name and text of files that only root can read, for keys. They exist while the
///   program runs, in a directory whose path replaces {@link #FILES} in arguments and environment
/// @param limit absent: it runs until it ends
@Json
public record CopierProgram(
    @Json.Property("Tool") Tool tool,
    @Json.Property("Arguments") List<String> arguments,
    @Json.Property("Environment") SortedMap<String, String> environment,
    @Json.Property("Files") SortedMap<String, String> files,
    @Json.Property("Limit") Optional<ProgramLimit> limit) {
  public static final String FILES = "@SKEP_FILES@";

  public CopierProgram {
    arguments = Fields.list(arguments);
    environment = Fields.map(environment);
    files = Fields.map(files);
    limit = Fields.option(limit);
  }

  public CopierProgram withLimit(ProgramLimit limit) {
    return new CopierProgram(tool, arguments, environment, files, Optional.of(limit));
  }

  /// When to end a program that would keep trying. Its exit then has what it has written to stderr.
  ///
  /// @param timeout its expiry adds a line to stderr
  /// @param stderrPattern a regular expression; the program is ended once its stderr has a match
  @Json
  public record ProgramLimit(
      @Json.Property("Timeout") Duration timeout,
      @Json.Property("StderrPattern") String stderrPattern) {}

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
