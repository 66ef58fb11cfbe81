package skep.shell.context;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Who runs this program, for the history. It tells people apart who share an account on the hosts.
public final class ClaimedName {
  /// Overrides the name; empty: none is sent.
  public static final String VARIABLE = "SKEP_AUTHOR";

  private ClaimedName() {}

  /// Git's configuration is not read, because that would start a process for each command.
  ///
  /// @return empty if nothing names a person
  public static String of(Map<String, String> environment) {
    var given = environment.get(VARIABLE);
    if (given != null) {
      return given;
    }
    return Stream.of("GIT_AUTHOR_NAME", "SUDO_USER", "USER", "LOGNAME")
        .flatMap(variable -> Optional.ofNullable(environment.get(variable)).stream())
        .filter(name -> !name.isBlank() && !name.equals("root"))
        .findFirst()
        .orElse("");
  }
}
