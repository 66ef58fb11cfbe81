package skep.tui.model;

/// Whether the swarm is the demo of this process, whose containers are simulated.
public enum DemoMode {
  NONE,
  /// The demo's first screen: leaving it ends the demo.
  FIRST_SCREEN,
  /// Opened from the demo's prompt: leaving it returns there.
  FROM_PROMPT
}
