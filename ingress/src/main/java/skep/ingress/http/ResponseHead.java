package skep.ingress.http;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The head of a task's response. It is parsed strictly, after repairs by {@link SloppyHead} if it
/// needs them, and the client gets a new head made from the parsed fields. Reusable for the next
/// response.
public final class ResponseHead {
  /// Bytes of a task's head, first line included.
  public static final int BYTES_MAX = 48 * 1024;

  /// Header lines that a task may send.
  public static final int LINES_MAX = 1000;

  private static final byte[] EVENT_STREAM = HeaderName.ascii("text/event-stream");
  private static final byte[] HTML = HeaderName.ascii("text/html");

  private static final String CACHE_CONTROL = "Cache-Control";
  private static final Pattern FOR_SHARED_CACHES =
      Pattern.compile("(?i)public|private|s-maxage=.*");

  /// A CDN or nginx follows these in place of `Cache-Control`.
  private static final List<String> CDN_HEADERS =
      List.of(
          "CDN-Cache-Control",
          "Cloudflare-CDN-Cache-Control",
          "Surrogate-Control",
          "X-Accel-Expires");

  private final int bytesMax;
  private final HeaderLines lines;
  private final HeadWriter repaired = new HeadWriter();
  private final List<String> dropped = new ArrayList<>();
  private int status;

  /// Status and reason, as the task wrote them.
  private final HeadWriter statusText = new HeadWriter();

  private String upgrade = "";
  private long length;

  /// Number of the line `Content-Length`; negative: none.
  private int lengthLine;

  private long statedLength;
  private boolean isLengthKept;
  private boolean isKeptAlive;
  private boolean isEventStream;

  public ResponseHead() {
    this(BYTES_MAX, LINES_MAX);
  }

  public ResponseHead(int bytesMax, int linesMax) {
    this.bytesMax = bytesMax;
    lines = new HeaderLines(linesMax);
  }

  /// @param seen up to where an earlier call found no end
  /// @param isToHead whether the request was a HEAD
  /// @return bytes of the head; 0 when more are needed
  public int read(byte[] bytes, int from, int seen, int to, boolean isToHead) throws BadMessage {
    try {
      int end = HeaderLines.end(bytes, from, seen, to, bytesMax);
      if (end == 0) {
        return 0;
      }
      parse(bytes, from, end, isToHead);
      return end - from;
    } catch (BadMessage _) {
      return readSloppy(bytes, from, to, isToHead);
    }
  }

  private int readSloppy(byte[] bytes, int from, int to, boolean isToHead) throws BadMessage {
    int end = SloppyHead.repair(bytes, from, Math.min(to, from + bytesMax), repaired.clear());
    if (end == 0) {
      HeaderLines.checkUnfinished(to - from, bytesMax);
      return 0;
    }
    parse(repaired.buffer(), 0, repaired.length(), isToHead);
    // If the task meant it differently, the rest must not become another client's response.
    isKeptAlive = false;
    return end - from;
  }

  private void parse(byte[] bytes, int from, int end, boolean isToHead) throws BadMessage {
    lines.read(bytes, firstLine(bytes, from), end);
    headers(isToHead);
  }

  public int status() {
    return status;
  }

  /// Whether another head follows: 100 Continue, 103 Early Hints.
  public boolean isInformational() {
    return status < 200 && status != 101;
  }

  /// Length of the body, {@link MessageBody#CHUNKED} or {@link MessageBody#UNTIL_CLOSE}.
  public long length() {
    return length;
  }

  /// The value of `Content-Length`; negative: none.
  long statedLength() {
    return statedLength;
  }

  /// Passes `Content-Length` on although the body has chunks. That is right only between two
  /// streams of HTTP/2, where the length is checked and the chunks are the proxy's own.
  public void keepLength() {
    isLengthKept = true;
  }

  /// Whether the task answers another request on this connection.
  public boolean isKeptAlive() {
    return isKeptAlive;
  }

  /// Whether the body consists of server-sent events.
  public boolean isEventStream() {
    return isEventStream;
  }

  boolean isHtml() {
    for (int i = 0; i < lines.count(); i++) {
      if (lines.known(i) == HeaderName.CONTENT_TYPE && lines.hasValuePrefix(i, HTML)) {
        return true;
      }
    }
    return false;
  }

  /// Writes the head for the client.
  ///
  /// @param isClosing whether the connection ends with this response
  /// @param added header lines of the route; an empty value removes one
  /// @param cookies values of `Set-Cookie`. They follow the task's, so they win in a browser
  public void write(
      HeadWriter to, boolean isClosing, SortedMap<String, String> added, List<String> cookies) {
    to.text("HTTP/1.1 ").bytes(statusText.buffer(), 0, statusText.length()).endLine();
    passOn(to, added, cookies);
    if (length == MessageBody.CHUNKED) {
      to.text("Transfer-Encoding: chunked\r\n");
    }
    if (status == 101) {
      to.text("Connection: Upgrade\r\n").line("Upgrade", upgrade);
    } else if (isClosing) {
      to.text("Connection: close\r\n");
    }
    to.endLine();
  }

  /// The comma-separated values that the client gets for this name.
  ///
  /// @param added header lines of the route, in a map that ignores case
  List<String> listOf(String name, SortedMap<String, String> added) {
    var set = added.get(name);
    var values = set == null ? lines.listOf(name) : List.of(set.split(","));
    return values.isEmpty()
        ? values
        : values.stream().map(String::strip).filter(each -> !each.isEmpty()).toList();
  }

  /// Switches to chunked encoding, because the proxy changes the body and cannot know its length.
  void sendInChunks() {
    length = MessageBody.CHUNKED;
    lengthLine = -1;
  }

  /// The route's header lines, with those that keep this response out of shared caches.
  public SortedMap<String, String> privately(SortedMap<String, String> added) {
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    headers.putAll(added);
    var directives =
        listOf(CACHE_CONTROL, headers).stream()
            .filter(each -> !FOR_SHARED_CACHES.matcher(each).matches());
    headers.put(
        CACHE_CONTROL, Stream.concat(Stream.of("private"), directives).collect(joining(", ")));
    CDN_HEADERS.forEach(name -> headers.put(name, ""));
    return headers;
  }

  /// Gives the lines that the client gets in every version of HTTP; see {@link #write}.
  public void passOn(LineReader to, SortedMap<String, String> added, List<String> cookies) {
    boolean isChanged = !added.isEmpty();
    for (int i = 0; i < lines.count(); i++) {
      if (isPassedOn(i) && (!isChanged || !RequestHead.isSet(added.keySet(), lines.name(i)))) {
        lines.copy(i, to);
      }
    }
    if (isChanged) {
      to.addAll(added);
    }
    for (int i = 0; i < cookies.size(); i++) {
      to.add("Set-Cookie", cookies.get(i));
    }
    // A response to HEAD and a 304 state how long the body would be.
    if (lengthLine >= 0
        && (length != MessageBody.CHUNKED || isLengthKept)
        && status >= 200
        && status != 204) {
      lines.copy(lengthLine, to);
    }
  }

  private int firstLine(byte[] bytes, int from) throws BadMessage {
    int i = from;
    while (!HeaderLines.isControl(bytes[i])) {
      i++;
    }
    int code = 0;
    if (i - from >= 12 && RequestHead.isVersion(bytes, from) && bytes[from + 8] == ' ') {
      for (int digit = from + 9;
          digit < from + 12 && bytes[digit] >= '0' && bytes[digit] <= '9';
          digit++) {
        code = 10 * code + bytes[digit] - '0';
      }
    }
    boolean isReasonNext = i - from == 12 || (i - from > 12 && bytes[from + 12] == ' ');
    if (code < 100 || !isReasonNext || bytes[i] != '\r' || bytes[i + 1] != '\n') {
      throw new BadMessage(502, "invalid status line");
    }
    status = code;
    statusText.clear().bytes(bytes, from + 9, i);
    if (i - from == 12) {
      statusText.text(" ");
    }
    isKeptAlive = bytes[from + 7] == '1';
    return i + 2;
  }

  private void headers(boolean isToHead) throws BadMessage {
    dropped.clear();
    upgrade = "";
    lengthLine = -1;
    isLengthKept = false;
    statedLength = -1;
    boolean isChunked = false;
    isEventStream = false;
    for (int i = 0; i < lines.count(); i++) {
      switch (lines.known(i)) {
        case CONTENT_LENGTH -> {
          long declared = lines.length(i);
          if (statedLength >= 0 && declared != statedLength) {
            throw new BadMessage(502, "a response with two lengths");
          }
          statedLength = declared;
          lengthLine = i;
        }
        case TRANSFER_ENCODING -> {
          if (isChunked || !lines.isChunked(i)) {
            throw new BadMessage(502, "a response with a Transfer-Encoding other than chunked");
          }
          isChunked = true;
        }
        case CONNECTION -> {
          for (var option : lines.options(i)) {
            if (option.equals("keep-alive")) {
              isKeptAlive = true;
            } else if (option.equals("close")) {
              isKeptAlive = false;
            } else {
              dropped.add(option);
            }
          }
        }
        case CONTENT_TYPE -> isEventStream = lines.hasValuePrefix(i, EVENT_STREAM);
        case UPGRADE -> upgrade = lines.value(i);
        default -> {}
      }
    }
    if (isToHead || status < 200 || status == 204 || status == 304) {
      length = 0;
    } else if (isChunked) {
      length = MessageBody.CHUNKED;
    } else {
      length = statedLength >= 0 ? statedLength : MessageBody.UNTIL_CLOSE;
    }
  }

  private boolean isPassedOn(int i) {
    var name = lines.known(i);
    if (name.isOfConnection() || name == HeaderName.CONTENT_LENGTH) {
      return false;
    }
    return dropped.isEmpty() || !RequestHead.isSet(dropped, lines.name(i));
  }
}
