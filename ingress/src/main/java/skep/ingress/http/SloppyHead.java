package skep.ingress.http;

/// Repairs the head of a task's response as far as RFC 9112 (2.2, 5.1 and 5.2) lets a proxy: line
/// feeds without CR, folded lines, and white space before a colon. Requests get no such repair,
/// because a proxy in front may have read them differently.
final class SloppyHead {
  private SloppyHead() {}

  /// Writes the head with proper lines; everything else is left for the strict parser to judge.
  ///
  /// @return position after the empty line; 0 when more bytes are needed
  static int repair(byte[] bytes, int from, int to, HeadWriter repaired) {
    int line = from;
    for (int i = from; i < to; i++) {
      if (bytes[i] != '\n') {
        continue;
      }
      int end = i > line && bytes[i - 1] == '\r' ? i - 1 : i;
      if (line == from) {
        repaired.bytes(bytes, line, end);
      } else if (end == line) {
        repaired.endLine().endLine();
        return i + 1;
      } else if (isSpace(bytes[line])) {
        repaired.text(" ").bytes(bytes, afterSpace(bytes, line), end);
      } else {
        int nameEnd = line;
        while (HeaderLines.isToken(bytes[nameEnd])) {
          nameEnd++;
        }
        int next = afterSpace(bytes, nameEnd);
        repaired.endLine().bytes(bytes, line, nameEnd);
        repaired.bytes(bytes, bytes[next] == ':' ? next : nameEnd, end);
      }
      line = i + 1;
    }
    return 0;
  }

  private static int afterSpace(byte[] bytes, int from) {
    int i = from;
    while (isSpace(bytes[i])) {
      i++;
    }
    return i;
  }

  private static boolean isSpace(byte c) {
    return c == ' ' || c == '\t';
  }
}
