package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// A terminal that wraps long lines and scrolls, as a real one does, and records its text after
/// each flush. It knows only the control sequences that skep may send, and shows any other.
final class RecordingTerminal extends ByteArrayOutputStream {
  private static final Pattern PIECE =
      Pattern.compile("\033\\[(\\d*)([AJK])|\033[78]|\033\\[(?:0|1|32|36|1;3[13])m|(?s:.)");

  private final int columns;
  private final int rows;
  private final List<StringBuilder> lines = new ArrayList<>(List.of(new StringBuilder()));
  private final List<String> frames = new ArrayList<>();
  private final StringBuilder received = new StringBuilder();
  private int row;
  private int savedRow;

  /// The first line that has not scrolled away. The cursor cannot go above it.
  private int top;

  RecordingTerminal(int columns, int rows) {
    this.columns = columns;
    this.rows = rows;
  }

  @Override
  public synchronized void flush() {
    received.append(toString(UTF_8));
    var pieces = PIECE.matcher(toString(UTF_8));
    reset();
    while (pieces.find()) {
      switch (pieces.group(2) == null ? pieces.group() : "ESC " + pieces.group(2)) {
        case "ESC A" -> row = Math.max(top, row - Integer.parseInt(pieces.group(1)));
        case "ESC J" -> {
          lines.subList(row + 1, lines.size()).clear();
          lines.get(row).setLength(0);
        }
        case "ESC K" -> lines.get(row).setLength(0);
        case "\0337" -> savedRow = row;
        case "\0338" -> row = savedRow;
        case "\r" -> {}
        case String colour when colour.startsWith("\033[") -> {}
        case "\n" -> nextLine();
        default -> {
          if (lines.get(row).length() == columns) {
            nextLine();
          }
          lines.get(row).append(pieces.group());
        }
      }
    }
    var text = String.join("\n", lines);
    if (frames.isEmpty() || !frames.getLast().equals(text)) {
      frames.add(text);
    }
  }

  private void nextLine() {
    row++;
    if (row == lines.size()) {
      lines.add(new StringBuilder());
    }
    top = Math.max(top, row - rows + 1);
  }

  /// Each includes the lines that have scrolled away.
  synchronized List<String> frames() {
    return List.copyOf(frames);
  }

  /// Everything that was sent, with its control sequences.
  synchronized String received() {
    return received.toString();
  }

  String text() {
    return frames().getLast();
  }

  /// The first frame in which the pattern is found.
  String frame(String regex) {
    return frames().stream()
        .filter(Pattern.compile(regex).asPredicate())
        .findFirst()
        .orElseThrow(
            () -> new AssertionError(regex + " is not in\n" + String.join("---\n", frames())));
  }
}
