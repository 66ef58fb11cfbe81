package skep.tui.cells;

import java.util.stream.IntStream;

/// Reads a frame as a user sees it.
public final class FrameText {
  private FrameText() {}

  /// One row as text, without spaces at its end.
  public static String row(Frame frame, int y) {
    var text = new StringBuilder();
    for (int x = 0; x < frame.size().width(); x++) {
      if (frame.point(x, y) != Frame.RIGHT_HALF) {
        text.append(frame.text(x, y));
      }
    }
    return text.toString().stripTrailing();
  }

  public static String of(Frame frame) {
    return String.join(
        "\n", IntStream.range(0, frame.size().height()).mapToObj(y -> row(frame, y)).toList());
  }
}
