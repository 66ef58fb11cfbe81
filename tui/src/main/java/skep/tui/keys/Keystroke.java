package skep.tui.keys;

import java.time.Duration;

/// An input with the time of its arrival, and its distance from the inputs around it. The distances
/// tell a key that a person pressed from a character of text that a terminal pasted without marks.
public final class Keystroke {
  /// People need longer than this from one key to the next.
  public static final Duration BURST = Duration.ofMillis(15);

  /// The time between two inputs.
  public enum Gap {
    /// Both arrived in one block of bytes.
    NONE,
    /// Less than [Keystroke#BURST].
    SHORT,
    LONG
  }

  private final Input input;
  private final long nanos;
  private final Gap before;
  private volatile Gap after;

  Keystroke(Input input, long nanos, Gap before, Gap after) {
    this.input = input;
    this.nanos = nanos;
    this.before = before;
    this.after = after;
  }

  public Input input() {
    return input;
  }

  /// When its last character was read.
  public long nanos() {
    return nanos;
  }

  public Gap before() {
    return before;
  }

  /// The value is final only once [#BURST] has passed since the arrival.
  public Gap after() {
    return after;
  }

  void followedAfter(Gap gap) {
    after = gap;
  }
}
