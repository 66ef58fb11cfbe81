package skep.tui.model;

import java.util.OptionalInt;

/// Whether the swarm is the demo of this process, whose containers are simulated.
///
/// @param routePort on which the demo serves its HTTP routes; empty if it serves none
public record DemoMode(Kind kind, OptionalInt routePort) {
  public static final DemoMode NONE = new DemoMode(Kind.NONE, OptionalInt.empty());

  /// How the dashboard was opened.
  public enum Kind {
    NONE,
    /// The demo's first screen: leaving it ends the demo.
    FIRST_SCREEN,
    /// Opened from the demo's prompt: leaving it returns there.
    FROM_PROMPT
  }

  public boolean isOn() {
    return kind != Kind.NONE;
  }
}
