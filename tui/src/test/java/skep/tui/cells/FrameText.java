package skep.tui.cells;

/// Reads a frame as a user sees it.
public final class FrameText {
  private FrameText() {}

  /// One row as text, without spaces at its end.
  public static String row(Frame frame, int y) {
    var text = new StringBuilder();
    for (int x = 0; x < frame.size().width(); x++) {
      int point = frame.point(x, y);
      if (point != Frame.RIGHT_HALF) {
        text.appendCodePoint(point);
      }
    }
    return text.toString().stripTrailing();
  }
}
