package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import skep.model.RouteSpec;

/// The head of a client's request. It is parsed strictly, and the task gets a new head made from
/// the parsed fields, never the client's bytes. Reusable for the next request.
public final class RequestHead {
  private static final String HEALTH_PATH = "/.well-known/skep/health";

  /// Bytes of a client's head, first line included.
  public static final int BYTES_MAX = 32 * 1024;

  /// Header lines that a client may send.
  public static final int LINES_MAX = 200;

  /// Names that clients must not choose for tasks, beside those that begin with `x-forwarded-`.
  /// They are compared with `-` for `_`, as CGI's variables do not tell them apart.
  private static final String[] FORGEABLE = {
    "forwarded", "x-real-ip", "proxy", "content-length", "transfer-encoding"
  };

  private static final HexFormat HEX = HexFormat.of().withUpperCase();
  private static final byte[] VERSION = HeaderName.ascii("HTTP/1.");
  private static final byte[] CONTINUE = HeaderName.ascii("100-continue");

  private final int bytesMax;
  private final HeaderLines lines;
  private final List<String> dropped = new ArrayList<>();
  private String method = "";
  private String target = "";
  private String path = "/";
  private String host = "";
  private String authority = "";
  private String upgrade = "";
  private String cookies = "";
  private String credentials = "";
  private long length;
  private boolean isVersion11;
  private boolean isKeptAlive;

  public RequestHead() {
    this(BYTES_MAX, LINES_MAX);
  }

  public RequestHead(int bytesMax, int linesMax) {
    this.bytesMax = bytesMax;
    lines = new HeaderLines(linesMax);
  }

  /// @return bytes of the head; 0 when more are needed
  /// @param seen up to where an earlier call found no end
  public int read(byte[] bytes, int from, int seen, int to) throws BadMessage {
    int end = HeaderLines.end(bytes, from, seen, to, bytesMax);
    if (end == 0) {
      return 0;
    }
    forget();
    int headers = firstLine(bytes, from);
    lines.read(bytes, headers, end);
    headers();
    return end - from;
  }

  public String method() {
    return method;
  }

  /// Path and query as the client sent them, with bytes outside ASCII percent-encoded.
  public String target() {
    return target;
  }

  /// Without the query.
  public String path() {
    return path;
  }

  /// In lower case, without the port; empty for clients of HTTP/1.0 that named none.
  public String host() {
    return host;
  }

  /// Whether a load balancer asks for this node's health. No route can have that path, and the
  /// request needs no host.
  public boolean isHealthCheck() {
    return target.startsWith(HEALTH_PATH)
        && (target.length() == HEALTH_PATH.length() || target.charAt(HEALTH_PATH.length()) == '?');
  }

  /// The host as the client wrote it, with its port.
  public String authority() {
    return authority;
  }

  /// Gives all header lines.
  public void eachLine(LineReader reader) {
    lines.each(reader);
  }

  /// The host as routing sees it, with the client's port.
  String canonicalAuthority() {
    int colon = authority.lastIndexOf(':');
    return colon > authority.lastIndexOf(']') ? host + ":" + port(false) : host;
  }

  /// Gives the names and values of the header lines that a task may see.
  void eachPassedOn(BiConsumer<String, String> reader) {
    for (int i = 0; i < lines.count(); i++) {
      if (isPassedOn(i)) {
        reader.accept(lines.name(i), lines.value(i));
      }
    }
  }

  /// Returns the value of the first header with this name, or an empty string if there is none.
  public String first(String name) {
    for (int i = 0; i < lines.count(); i++) {
      if (lines.nameLength(i) == name.length() && lines.name(i).equalsIgnoreCase(name)) {
        return lines.value(i);
      }
    }
    return "";
  }

  /// The comma-separated values of all lines with this name.
  public List<String> listOf(String name) {
    return lines.listOf(name);
  }

  /// Length of the body, or {@link MessageBody#CHUNKED}.
  public long length() {
    return length;
  }

  /// Whether the client reads bodies in chunks and informational responses.
  public boolean isVersion11() {
    return isVersion11;
  }

  /// Whether the client sends another request on this connection.
  public boolean isKeptAlive() {
    return isKeptAlive;
  }

  /// Whether the client wants to speak another protocol, such as WebSocket.
  public boolean isUpgrade() {
    return !upgrade.isEmpty();
  }

  /// Whether the request may be sent to a second task after the first has seen it: HTTP's safe
  /// methods change nothing (RFC 9110, 9.2.1).
  public boolean isRepeatable() {
    return length == 0 && !isUpgrade() && (method.equals("GET") || method.equals("HEAD"));
  }

  /// Whether the response has no body, whatever it says.
  public boolean isHead() {
    return method.equals("HEAD");
  }

  /// The value of `Authorization`; empty without.
  public String credentials() {
    return credentials;
  }

  /// A cookie's value; empty without.
  public String cookie(String name) {
    for (var pair : cookies.split(";")) {
      var cookie = pair.strip();
      if (cookie.startsWith(name) && cookie.startsWith("=", name.length())) {
        return cookie.substring(name.length() + 1);
      }
    }
    return "";
  }

  /// Writes the request for a task.
  ///
  /// @param client address, for `X-Forwarded-For`
  /// @param isTls whether the client speaks TLS
  public void write(HeadWriter to, RouteSpec route, String client, boolean isTls) {
    var prefix = route.strip().isEmpty() ? "" : prefixOf(route.strip(), route);
    to.text(method).text(" ").text(prefix.isEmpty() ? target : targetWithout(prefix));
    to.text(isVersion11 ? " HTTP/1.1" : " HTTP/1.0").endLine();
    var set = route.requestHeaders();
    Collection<String> replaced = set.isEmpty() ? null : set.keySet();
    ownLine(to, "Host", authority, replaced);
    for (int i = 0; i < lines.count(); i++) {
      if (isPassedOn(i) && (replaced == null || !isSet(replaced, lines.name(i)))) {
        lines.copy(i, to);
      }
    }
    if (replaced != null) {
      to.addAll(set);
    }
    ownLine(to, "X-Forwarded-For", client, replaced);
    ownLine(to, "X-Forwarded-Proto", isTls ? "https" : "http", replaced);
    ownLine(to, "X-Forwarded-Host", authority, replaced);
    ownLine(to, "X-Forwarded-Port", port(isTls), replaced);
    ownLine(to, "X-Forwarded-Prefix", prefix, replaced);
    ownLine(to, "X-Real-IP", client, replaced);
    if (length == MessageBody.CHUNKED) {
      to.text("Transfer-Encoding: chunked\r\n");
    } else if (length > 0 || hasBody()) {
      to.text("Content-Length: ").number(length).endLine();
    }
    if (isUpgrade()) {
      to.text("Connection: Upgrade\r\n").line("Upgrade", upgrade);
    }
    to.endLine();
  }

  static boolean isSet(Iterable<String> names, String name) {
    for (var each : names) {
      if (each.equalsIgnoreCase(name)) {
        return true;
      }
    }
    return false;
  }

  /// Methods whose requests say so when their body is empty.
  private boolean hasBody() {
    return method.equals("POST") || method.equals("PUT") || method.equals("PATCH");
  }

  /// Writes a line of this node, unless it is empty or the route replaces it.
  private static void ownLine(
      HeadWriter to, String name, String value, @Nullable Collection<String> replaced) {
    if (!value.isEmpty() && (replaced == null || !isSet(replaced, name))) {
      to.line(name, value);
    }
  }

  /// The port in the client's URL.
  String port(boolean isTls) {
    int from = authority.length();
    while (from > 0 && authority.charAt(from - 1) >= '0' && authority.charAt(from - 1) <= '9') {
      from--;
    }
    boolean isNamed = from > 0 && from < authority.length() && authority.charAt(from - 1) == ':';
    return isNamed ? authority.substring(from) : isTls ? "443" : "80";
  }

  /// What the route strips from the path; empty: nothing. Case is ignored if routing has ignored
  /// it.
  private String prefixOf(List<String> strip, RouteSpec route) {
    boolean ignoresCase = !route.match().hasPath(path);
    for (var prefix : strip) {
      if (!prefix.equals("/") && path.regionMatches(ignoresCase, 0, prefix, 0, prefix.length())) {
        return prefix;
      }
    }
    return "";
  }

  /// The target without the first of these prefixes that the path begins with, for an auth server.
  /// Its rules may depend on case, so it sees the route's path as the route spells it.
  String targetWithout(List<String> strip, RouteSpec route) {
    var prefix = prefixOf(strip, route);
    var own = route.match().pathPrefix();
    return prefix.isEmpty() ? own + target.substring(own.length()) : targetWithout(prefix);
  }

  private String targetWithout(String prefix) {
    var rest = target.substring(prefix.length());
    return rest.startsWith("/") ? rest : "/" + rest;
  }

  private void forget() {
    dropped.clear();
    host = "";
    authority = "";
    upgrade = "";
    cookies = "";
    credentials = "";
    length = 0;
  }

  /// @return begin of the second line
  private int firstLine(byte[] bytes, int from) throws BadMessage {
    int i = from;
    while (HeaderLines.isToken(bytes[i])) {
      i++;
    }
    if (i == from || bytes[i] != ' ') {
      throw new BadMessage(400, "no method");
    }
    method = methodName(bytes, from, i);
    int begin = ++i;
    boolean isAscii = true;
    while ((bytes[i] & 0xff) > ' ' && bytes[i] != 0x7f) {
      isAscii &= bytes[i++] > 0;
    }
    if (i == begin || bytes[i] != ' ') {
      throw new BadMessage(400, "no proper target");
    }
    target = isAscii ? new String(bytes, begin, i - begin, ISO_8859_1) : encoded(bytes, begin, i);
    int version = i + 1;
    if (!isVersion(bytes, version) || bytes[version + 8] != '\r' || bytes[version + 9] != '\n') {
      throw new BadMessage(505, "not HTTP/1.1 or HTTP/1.0");
    }
    isVersion11 = bytes[version + 7] == '1';
    isKeptAlive = isVersion11;
    return version + 10;
  }

  /// curl sends UTF-8 as it was typed. Tasks get what a browser would send, because some of them
  /// take the bytes 0x85 and 0xA0 for white space.
  private static String encoded(byte[] bytes, int from, int to) throws BadMessage {
    var text = new StringBuilder();
    for (int i = from; i < to; i++) {
      if (bytes[i] < 0) {
        HEX.toHexDigits(text.append('%'), bytes[i]);
      } else {
        text.append((char) bytes[i]);
      }
    }
    if (text.length() > BYTES_MAX) {
      throw new BadMessage(414, "the encoded target is larger than " + BYTES_MAX + " bytes");
    }
    return text.toString();
  }

  private static String methodName(byte[] bytes, int from, int to) {
    if (to - from == 3 && bytes[from] == 'G' && bytes[from + 1] == 'E' && bytes[from + 2] == 'T') {
      return "GET";
    }
    return new String(bytes, from, to - from, ISO_8859_1);
  }

  static boolean isVersion(byte[] bytes, int at) {
    for (int i = 0; i < VERSION.length; i++) {
      if (bytes[at + i] != VERSION[i]) {
        return false;
      }
    }
    return bytes[at + 7] == '0' || bytes[at + 7] == '1';
  }

  private void headers() throws BadMessage {
    int hosts = 0;
    int lengths = 0;
    int encodings = 0;
    boolean isUpgradeAsked = false;
    for (int i = 0; i < lines.count(); i++) {
      switch (lines.known(i)) {
        case HOST -> {
          hosts++;
          authority = lines.value(i);
          host = hostName(authority);
        }
        case CONTENT_LENGTH -> {
          lengths++;
          length = lines.length(i);
        }
        case TRANSFER_ENCODING -> {
          encodings++;
          if (!lines.isChunked(i)) {
            throw new BadMessage(501, "a Transfer-Encoding other than chunked");
          }
        }
        case CONNECTION -> {
          for (var option : lines.options(i)) {
            isUpgradeAsked |= option.equals("upgrade");
            if (option.equals("close")) {
              isKeptAlive = false;
            } else if (option.equals("keep-alive")) {
              isKeptAlive = true;
            } else if (!option.isEmpty()) {
              dropped.add(option);
            }
          }
        }
        case UPGRADE -> upgrade = lines.value(i);
        case EXPECT -> {
          if (!lines.hasValue(i, CONTINUE)) {
            throw new BadMessage(417, "an unknown Expect");
          }
        }
        case COOKIE ->
            cookies = cookies.isEmpty() ? lines.value(i) : cookies + ";" + lines.value(i);
        case AUTHORIZATION -> credentials = lines.value(i);
        default -> {}
      }
    }
    if (hosts > 1 || (hosts == 0 && isVersion11 && !isHealthCheck())) {
      throw new BadMessage(400, hosts + " Host headers");
    }
    if (lengths + encodings > 1 || (encodings > 0 && !isVersion11)) {
      throw new BadMessage(400, "two ways to find the end of the body");
    }
    length = encodings > 0 ? MessageBody.CHUNKED : length;
    // An upgrade may be ignored (RFC 9110, 7.8). Here it is for a request with a body, and to h2c,
    // which the task would speak with this node and not with the client.
    boolean isPossible = isUpgradeAsked && isVersion11 && length == 0;
    upgrade = isPossible && !upgrade.toLowerCase(Locale.ROOT).contains("h2") ? upgrade : "";
    findPath();
    if (isVersion11 && authority.isEmpty() && !isHealthCheck()) {
      throw new BadMessage(400, "an empty host name");
    }
  }

  /// Splits the target. The form of requests to proxies names the host, which then counts.
  private void findPath() throws BadMessage {
    if (!target.startsWith("/")) {
      int host = target.regionMatches(true, 0, "http://", 0, 7) ? 7 : 0;
      host = target.regionMatches(true, 0, "https://", 0, 8) ? 8 : host;
      if (host > 0) {
        int slash = target.indexOf('/', host);
        authority = slash < 0 ? target.substring(host) : target.substring(host, slash);
        this.host = hostName(authority);
        target = slash < 0 ? "/" : target.substring(slash);
      } else if (!target.equals("*") || !method.equals("OPTIONS")) {
        throw new BadMessage(method.equals("CONNECT") ? 405 : 400, "no path");
      }
    }
    int query = target.indexOf('?');
    path = target.equals("*") ? "/" : query < 0 ? target : target.substring(0, query);
    if (path.indexOf('#') >= 0) {
      throw new BadMessage(400, "a fragment");
    }
  }

  private static String hostName(String authority) throws BadMessage {
    int end = authority.startsWith("[") ? authority.indexOf(']') + 1 : authority.indexOf(':');
    var name = end < 0 ? authority : authority.substring(0, end);
    boolean isLowerCase = true;
    for (int i = 0; i < authority.length(); i++) {
      char c = authority.charAt(i);
      boolean isUsual = (c >= 'a' && c <= 'z') || (c >= '0' && c <= ':') || c == '.' || c == '-';
      isLowerCase &= isUsual;
      if (!isUsual && !Character.isLetter(c) && "_~[]%".indexOf(c) < 0) {
        throw new BadMessage(400, "invalid Host header");
      }
    }
    var lower = isLowerCase ? name : name.toLowerCase(Locale.ROOT);
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }

  private boolean isPassedOn(int i) {
    var name = lines.known(i);
    boolean isForTask =
        switch (name) {
          case HOST, CONTENT_LENGTH, TE, TRAILER, HTTP2_SETTINGS -> false;
          case OTHER -> !isForgeable(i);
          default -> !name.isOfConnection();
        };
    return isForTask && (dropped.isEmpty() || !isSet(dropped, lines.name(i)));
  }

  private boolean isForgeable(int i) {
    int length = lines.nameLength(i);
    for (var name : FORGEABLE) {
      if (name.length() == length && lines.beginsLike(i, name)) {
        return true;
      }
    }
    return lines.beginsLike(i, "x-forwarded-");
  }
}
