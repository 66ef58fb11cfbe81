package skep.base.outgoing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// The proxy that `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` select for a URL. Upper case takes
/// precedence over lower case, and loopback is never proxied.
///
/// @param authorization value of `Proxy-Authorization`, a secret; empty: none
record HttpProxy(String host, int port, String authorization) {
  private static final String HOST_PORT =
      "(?<host>\\[[\\p{XDigit}:.]+]|[\\w.*-]+)(?::(?<port>\\d{1,5}))?";
  private static final Pattern URL =
      Pattern.compile("(?i:http://)?(?:(?<login>[^/]*)@)?" + HOST_PORT + "/?");
  private static final Pattern EXCLUSION = Pattern.compile(HOST_PORT);
  private static final Pattern RANGE = Pattern.compile("(.+)/(\\d{1,3})");
  private static final Pattern SEPARATOR = Pattern.compile("[,\\s]+");
  private static final String LOOPBACK = "localhost,127.0.0.0/8,::1";

  /// Empty for a direct connection.
  ///
  /// @throws IOException if the variable is malformed: the request must not bypass the proxy then
  static Optional<HttpProxy> of(Map<String, String> environment, URI url) throws IOException {
    boolean isTls = "https".equalsIgnoreCase(url.getScheme());
    var name = isTls ? "HTTPS_PROXY" : "HTTP_PROXY";
    var value = variable(environment, name);
    var host = String.valueOf(url.getHost()).toLowerCase(Locale.ROOT);
    int port = url.getPort() >= 0 ? url.getPort() : (isTls ? 443 : 80);
    var exclusions = LOOPBACK + "," + variable(environment, "NO_PROXY").toLowerCase(Locale.ROOT);
    if (value.isEmpty()
        || SEPARATOR.splitAsStream(exclusions).anyMatch(entry -> excludes(entry, host, port))) {
      return Optional.empty();
    }
    try {
      return Optional.of(parse(value));
    } catch (IllegalArgumentException _) { // Its message may quote the password.
      throw new IOException(
          "invalid %s: expected http://[USER:PASSWORD@]HOST:PORT, with percent-encoded credentials"
              .formatted(name));
    }
  }

  private static String variable(Map<String, String> environment, String name) {
    var upper = environment.getOrDefault(name, "").strip();
    return upper.isEmpty()
        ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "").strip()
        : upper;
  }

  private static HttpProxy parse(String value) {
    var url = URL.matcher(value);
    if (!url.matches()) {
      throw new IllegalArgumentException("malformed URL");
    }
    int port = url.group("port") == null ? 80 : Integer.parseInt(url.group("port"));
    if (port > 0xffff) {
      throw new IllegalArgumentException("port out of range");
    }
    var login = url.group("login");
    return new HttpProxy(url.group("host"), port, login == null ? "" : basic(login));
  }

  private static String basic(String login) {
    var pair = login.contains(":") ? login : login + ":";
    var decoded = URLDecoder.decode(pair.replace("+", "%2B"), UTF_8);
    return "Basic " + Base64.getEncoder().encodeToString(decoded.getBytes(UTF_8));
  }

  /// An entry is `*`, a CIDR range, or an address or domain with an optional port.
  private static boolean excludes(String entry, String host, int port) {
    var range = RANGE.matcher(entry);
    if (range.matches()) {
      return sharePrefix(range.group(1), host, Integer.parseInt(range.group(2)));
    }
    var parts = EXCLUSION.matcher(entry);
    if (!parts.matches()) {
      return sharePrefix(entry, host, Integer.MAX_VALUE); // IPv6 without brackets
    }
    if (parts.group("port") != null && Integer.parseInt(parts.group("port")) != port) {
      return false;
    }
    var name = parts.group("host").replaceFirst("^\\*?\\.", "");
    return name.equals("*")
        || (address(host).length > 0
            ? sharePrefix(name, host, Integer.MAX_VALUE)
            : ("." + host).endsWith("." + name));
  }

  private static boolean sharePrefix(String first, String second, int bits) {
    var one = address(first);
    var other = address(second);
    int differing = new BigInteger(1, one).xor(new BigInteger(1, other)).bitLength();
    return one.length > 0
        && one.length == other.length
        && differing <= Math.max(0, one.length * Byte.SIZE - bits);
  }

  /// Empty for a host name.
  private static byte[] address(String literal) {
    try {
      return InetAddress.ofLiteral(literal).getAddress();
    } catch (IllegalArgumentException _) {
      return new byte[0];
    }
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
