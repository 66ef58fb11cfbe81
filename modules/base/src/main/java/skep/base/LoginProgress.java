package skep.base;

import java.util.List;
import java.util.Optional;

/// What a search for a manager is waiting for.
///
/// @param hosts those that are being tried; empty if no search runs
/// @param notice the last line that a login has for the user, such as a URL to visit
public record LoginProgress(List<String> hosts, Optional<String> notice) {
  public static final LoginProgress NONE = new LoginProgress(List.of(), Optional.empty());

  public String text() {
    return "trying " + String.join(", ", hosts);
  }
}
