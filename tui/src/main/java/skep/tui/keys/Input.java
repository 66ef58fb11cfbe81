package skep.tui.keys;

/// What a person does at the terminal.
public sealed interface Input {
  record Pressed(Key key) implements Input {}

  /// @param text as the terminal sent it, up to one character more than [#LIMIT]
  record Pasted(String text) implements Input {
    /// The most characters that a field accepts in one paste.
    public static final int LIMIT = 4096;
  }

  /// @param x column, 0-based
  /// @param y row, 0-based
  record Clicked(int x, int y) implements Input {}

  record Scrolled(boolean isDown) implements Input {}
}
