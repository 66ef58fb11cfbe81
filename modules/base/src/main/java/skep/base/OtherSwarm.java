package skep.base;

import java.util.Optional;

/// The sentence for a user whose swarm has been replaced by another.
public final class OtherSwarm {
  private static final String START = "another swarm answers there now";

  private OtherSwarm() {}

  /// @param title what the user calls the swarm
  public static String sentence(String title) {
    return START + "; `use %s` switches to it".formatted(title);
  }

  /// Finds the sentence in the error of a connection, which has a line for each host.
  public static Optional<String> in(String error) {
    int start = error.indexOf(START);
    return start < 0 ? Optional.empty() : error.substring(start).lines().findFirst();
  }
}
