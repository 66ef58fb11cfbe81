package skep.cluster.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import skep.cluster.engine.TaskStreams.LogPiece;

/// Joins the fragments of one container's log into lines, apart for each stream. A line has the
/// time of its first fragment. For one thread.
public final class LineJoiner {
  /// A longer line is cut into parts of at most this size.
  public static final int LINE_BYTES_MAX = 256 << 10;

  /// By whether it is on standard error.
  private final TreeMap<Boolean, OpenLine> open = new TreeMap<>();

  private record OpenLine(Instant time, ByteArrayOutputStream bytes) {}

  /// @param bytes without the line end
  /// @return the line if this fragment ends it, and the parts of a line that is too long
  public List<LogPiece> add(Instant time, boolean isError, byte[] bytes, boolean endsLine) {
    var line = open.computeIfAbsent(isError, _ -> new OpenLine(time, new ByteArrayOutputStream()));
    line.bytes().writeBytes(bytes);
    var pieces = new ArrayList<LogPiece>();
    while (line.bytes().size() > LINE_BYTES_MAX) {
      var all = line.bytes().toByteArray();
      int cut = LINE_BYTES_MAX;
      // Not within a UTF-8 character.
      while (cut > LINE_BYTES_MAX - 3 && (all[cut] & 0xC0) == 0x80) {
        cut--;
      }
      pieces.add(piece(line.time(), isError, Arrays.copyOf(all, cut), true));
      line.bytes().reset();
      line.bytes().write(all, cut, all.length - cut);
    }
    if (endsLine) {
      open.remove(isError);
      pieces.add(piece(line.time(), isError, line.bytes().toByteArray(), false));
    }
    return pieces;
  }

  /// The lines that are still open when the log ends.
  public List<LogPiece> end() {
    var pieces = new ArrayList<LogPiece>();
    open.forEach((isError, line) ->
        pieces.add(piece(line.time(), isError, line.bytes().toByteArray(), true)));
    open.clear();
    pieces.sort(Comparator.comparing(LogPiece::time));
    return pieces;
  }

  private static LogPiece piece(Instant time, boolean isError, byte[] bytes, boolean isPartial) {
    var text = new String(bytes, UTF_8);
    boolean isText = text.indexOf('\uFFFD') < 0 || Arrays.equals(text.getBytes(UTF_8), bytes);
    return new LogPiece(
        time,
        isError,
        isText ? text : Base64.getEncoder().encodeToString(bytes),
        !isText,
        isPartial);
  }
}
