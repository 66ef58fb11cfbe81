package skep.tui.cells;

/// Part of the screen that does something when it is clicked.
public sealed interface ClickTarget {

  /// A hint: the same as pressing its key.
  record KeyHint(String key) implements ClickTarget {}

  /// A view in the last row, by the word that opens it.
  record ViewName(String word) implements ClickTarget {}

  /// A row of a list.
  ///
  /// @param pane index of the list in its view
  /// @param row what the row stands for, as text
  record ListRow(int pane, String row) implements ClickTarget {}
}
