package skep.common;

import java.util.List;
import java.util.regex.Pattern;
import skep.base.Subprocess;

/// The programs that a planner may start, because they only read.
public final class ReadingProgram {
  private static final Pattern KNOWN =
      Pattern.compile(
          "uname -n|(.*/)?docker image inspect \\S+|(.*/)?docker-credential-.+ get"
              + "|git( --no-optional-locks| -c \\S+=false)* (remote -v|config user\\.name"
              + "|(log|ls-files|merge-base|rev-list|rev-parse|status) .*)");

  private ReadingProgram() {}

  /// @throws IllegalArgumentException if the command is not known to change nothing
  public static Subprocess of(List<String> command) {
    if (!KNOWN.matcher(String.join(" ", command)).matches()) {
      throw new IllegalArgumentException(command + " may change something");
    }
    return Subprocess.of(command);
  }
}
