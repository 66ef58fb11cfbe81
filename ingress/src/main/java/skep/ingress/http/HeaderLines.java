package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// The header lines of one message, read strictly: a line that two programs could read differently
/// is refused, because that is how requests are smuggled past a proxy. Reusable for the next
/// message; holds positions in the message's bytes, not copies.
final class HeaderLines {
  private static final int NAME = 0;
  private static final int NAME_END = 1;
  private static final int VALUE = 2;
  private static final int VALUE_END = 3;
  private static final int PARTS = 4;

  private static final byte[] KEEP_ALIVE = HeaderName.ascii("keep-alive");
  private static final String[] USUAL_OPTIONS = {"keep-alive"};
  private static final byte[] CHUNKED = HeaderName.ascii("chunked");

  private static final boolean[] TOKEN = new boolean[256];

  /// Characters that no value may have.
  private static final boolean[] CONTROL = new boolean[256];

  static {
    for (int c = 0; c < CONTROL.length; c++) {
      CONTROL[c] = (c < ' ' && c != '\t') || c == 0x7f;
    }
    for (char c = '0'; c <= 'z'; c++) {
      TOKEN[c] = Character.isLetterOrDigit(c);
    }
    for (char c : "!#$%&'*+-.^_`|~".toCharArray()) {
      TOKEN[c] = true;
    }
  }

  private final int linesMax;
  private final int[] at;
  private final HeaderName[] names;
  private byte[] bytes = {};
  private int count;

  HeaderLines(int linesMax) {
    this.linesMax = linesMax;
    this.at = new int[PARTS * linesMax];
    this.names = new HeaderName[linesMax];
  }

  /// Searches for the end of a head.
  ///
  /// @param from begin of the head
  /// @param seen up to where it was searched before
  /// @return position after the empty line; 0 when more bytes are needed
  static int end(byte[] bytes, int from, int seen, int to, int bytesMax) throws BadMessage {
    for (int i = Math.max(from, seen), last = Math.min(to, from + bytesMax); i < last; i++) {
      if (bytes[i] == '\n') {
        if (i == from || bytes[i - 1] != '\r') {
          throw new BadMessage(400, "a line ends without CR");
        }
        if (i - from >= 3 && bytes[i - 2] == '\n') {
          return i + 1;
        }
      }
    }
    checkUnfinished(to - from, bytesMax);
    return 0;
  }

  /// Refuses a head that has no end within its limit.
  static void checkUnfinished(int bytes, int bytesMax) throws BadMessage {
    if (bytes >= bytesMax) {
      throw new BadMessage(431, "the head is larger than " + bytesMax + " bytes");
    }
  }

  static boolean isToken(byte c) {
    return TOKEN[c & 0xff];
  }

  static boolean isControl(byte c) {
    return CONTROL[c & 0xff];
  }

  /// @param from begin of the first header line
  /// @param to after the empty line
  void read(byte[] message, int from, int to) throws BadMessage {
    bytes = message;
    count = 0;
    int i = from;
    while (bytes[i] != '\r' || bytes[i + 1] != '\n') {
      if (count == linesMax) {
        throw new BadMessage(431, "more than " + linesMax + " header lines");
      }
      i = line(message, i, to);
    }
  }

  int count() {
    return count;
  }

  HeaderName known(int i) {
    return names[i];
  }

  /// Whether the name of line `i` begins so, with `-` and `_` for the same.
  boolean beginsLike(int i, String beginning) {
    int from = at[PARTS * i + NAME];
    if (at[PARTS * i + NAME_END] - from < beginning.length()) {
      return false;
    }
    for (int k = 0; k < beginning.length(); k++) {
      byte c = bytes[from + k];
      int plain = c == '_' ? '-' : c >= 'A' && c <= 'Z' ? c + 32 : c;
      if (plain != beginning.charAt(k)) {
        return false;
      }
    }
    return true;
  }

  /// Whether the value of line `i` is this word, in any case.
  boolean hasValue(int i, byte[] word) {
    int from = at[PARTS * i + VALUE];
    return at[PARTS * i + VALUE_END] - from == word.length && HeaderName.isText(bytes, from, word);
  }

  /// Whether the value of line `i` begins with this text, in any case.
  boolean hasValuePrefix(int i, byte[] prefix) {
    int from = at[PARTS * i + VALUE];
    return at[PARTS * i + VALUE_END] - from >= prefix.length
        && HeaderName.isText(bytes, from, prefix);
  }

  boolean isChunked(int i) {
    return hasValue(i, CHUNKED);
  }

  /// The words of a `Connection` line, in lower case; do not modify.
  String[] options(int i) {
    if (hasValue(i, KEEP_ALIVE)) {
      return USUAL_OPTIONS;
    }
    var words = value(i).toLowerCase(Locale.ROOT).split(",");
    for (int k = 0; k < words.length; k++) {
      words[k] = words[k].strip();
    }
    return words;
  }

  /// The comma-separated values of all lines with this name.
  List<String> listOf(String name) {
    var values = new ArrayList<String>();
    for (int i = 0; i < count(); i++) {
      if (nameLength(i) == name.length() && name(i).equalsIgnoreCase(name)) {
        for (var value : value(i).split(",", -1)) {
          values.add(value.strip());
        }
      }
    }
    return values;
  }

  /// Number of characters of the name.
  int nameLength(int i) {
    return at[PARTS * i + NAME_END] - at[PARTS * i + NAME];
  }

  String name(int i) {
    return text(at[PARTS * i + NAME], at[PARTS * i + NAME_END]);
  }

  String value(int i) {
    return text(at[PARTS * i + VALUE], at[PARTS * i + VALUE_END]);
  }

  /// The value as a number of bytes.
  long length(int i) throws BadMessage {
    int from = at[PARTS * i + VALUE];
    int to = at[PARTS * i + VALUE_END];
    if (from == to || to - from > 18) {
      throw new BadMessage(400, "invalid Content-Length");
    }
    long length = 0;
    for (int digit = from; digit < to; digit++) {
      if (bytes[digit] < '0' || bytes[digit] > '9') {
        throw new BadMessage(400, "invalid Content-Length");
      }
      length = 10 * length + bytes[digit] - '0';
    }
    return length;
  }

  void each(LineReader to) {
    for (int i = 0; i < count; i++) {
      copy(i, to);
    }
  }

  void copy(int i, LineReader to) {
    int first = PARTS * i;
    to.line(
        names[i],
        bytes,
        at[first + NAME],
        at[first + NAME_END],
        at[first + VALUE],
        at[first + VALUE_END]);
  }

  private int line(byte[] bytes, int from, int to) throws BadMessage {
    int i = from;
    while (isToken(bytes[i])) {
      i++;
    }
    if (i == from || bytes[i] != ':') {
      throw new BadMessage(400, "a header line without a proper name");
    }
    int nameEnd = i++;
    while (bytes[i] == ' ' || bytes[i] == '\t') {
      i++;
    }
    int value = i;
    while (!CONTROL[bytes[i] & 0xff]) {
      i++;
    }
    if (bytes[i] != '\r') {
      throw new BadMessage(400, "a control character in a header line");
    }
    // The end of the head was found before, so there is a next byte.
    if (bytes[i + 1] != '\n' || i + 2 >= to) {
      throw new BadMessage(400, "CR within a header line");
    }
    int valueEnd = i;
    while (valueEnd > value && (bytes[valueEnd - 1] == ' ' || bytes[valueEnd - 1] == '\t')) {
      valueEnd--;
    }
    names[count] = HeaderName.of(bytes, from, nameEnd);
    int first = PARTS * count++;
    at[first + NAME] = from;
    at[first + NAME_END] = nameEnd;
    at[first + VALUE] = value;
    at[first + VALUE_END] = valueEnd;
    return i + 2;
  }

  private String text(int from, int to) {
    return new String(bytes, from, to - from, ISO_8859_1);
  }
}
