package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/// Reads the PROXY protocol header, version 1 or 2, with which a load balancer begins a connection.
/// Source: HAProxy's `proxy-protocol.txt`, sections 2.1 and 2.2.
public final class ProxyProtocol {
  /// Version 2 allows 64 kB, but balancers send a few hundred bytes at most.
  public static final int BYTES_MAX = 4096;

  private static final byte[] VERSION_1 = "PROXY ".getBytes(ISO_8859_1);
  private static final byte[] VERSION_2 = "\r\n\r\n\0\r\nQUIT\n".getBytes(ISO_8859_1);
  private static final int LINE_MAX = 107;
  private static final Pattern LINE =
      Pattern.compile(
          "PROXY (?:UNKNOWN(?: .*)?|TCP[46] ([0-9A-Fa-f:.]+) [0-9A-Fa-f:.]+ \\d{1,5} \\d{1,5})\r\n");

  private static final int FIXED_BYTES = 16;
  private static final int LOCAL = 0x20;
  private static final int PROXY = 0x21;
  private static final int TCP_OVER_IPV4 = 0x11;
  private static final int TCP_OVER_IPV6 = 0x21;

  /// What the first bytes of a connection are.
  public sealed interface Start {}

  /// More bytes are needed to tell.
  public record Incomplete() implements Start {}

  public record Malformed() implements Start {}

  /// @param length of the header; 0: the connection has none
  /// @param client empty if the balancer speaks for itself, as in a health check
  public record Header(int length, String client) implements Start {}

  private ProxyProtocol() {}

  public static Start read(byte[] bytes, int length) {
    if (beginsLike(bytes, length, VERSION_2)) {
      return length < FIXED_BYTES ? new Incomplete() : binary(bytes, length);
    }
    return beginsLike(bytes, length, VERSION_1) ? text(bytes, length) : new Header(0, "");
  }

  private static boolean beginsLike(byte[] bytes, int length, byte[] signature) {
    int common = Math.min(length, signature.length);
    return Arrays.equals(bytes, 0, common, signature, 0, common);
  }

  private static Start text(byte[] bytes, int length) {
    var text = new String(bytes, 0, Math.min(length, LINE_MAX), ISO_8859_1);
    int end = text.indexOf('\n') + 1;
    if (end == 0) {
      return length < LINE_MAX ? new Incomplete() : new Malformed();
    }
    var line = LINE.matcher(text.substring(0, end));
    if (!line.matches()) {
      return new Malformed();
    }
    var client = line.start(1) < 0 ? "" : ClientAddresses.address(line.group(1));
    return client.equals(ClientAddresses.UNKNOWN) ? new Malformed() : new Header(end, client);
  }

  private static Start binary(byte[] bytes, int length) {
    int command = bytes[12] & 0xff;
    int family = command == LOCAL ? 0 : bytes[13] & 0xff;
    int rest = (bytes[14] & 0xff) << 8 | (bytes[15] & 0xff);
    int needed = family == TCP_OVER_IPV4 ? 12 : family == TCP_OVER_IPV6 ? 36 : 0;
    if ((command != LOCAL && command != PROXY) || rest < needed || FIXED_BYTES + rest > BYTES_MAX) {
      return new Malformed();
    }
    if (length < FIXED_BYTES + rest) {
      return new Incomplete();
    }
    var client =
        switch (family) {
          case TCP_OVER_IPV4 -> ipv4(bytes, FIXED_BYTES);
          case TCP_OVER_IPV6 -> ipv6(bytes);
          default -> "";
        };
    return new Header(FIXED_BYTES + rest, client);
  }

  private static String ipv4(byte[] bytes, int from) {
    var text = new StringJoiner(".");
    for (int i = from; i < from + 4; i++) {
      text.add(Integer.toString(bytes[i] & 0xff));
    }
    return text.toString();
  }

  private static String ipv6(byte[] bytes) {
    var text = new StringJoiner(":");
    for (int i = FIXED_BYTES; i < FIXED_BYTES + 16; i += 2) {
      text.add(HexFormat.of().formatHex(bytes, i, i + 2));
    }
    return text.toString().startsWith("0000:0000:0000:0000:0000:ffff:")
        ? ipv4(bytes, FIXED_BYTES + 12)
        : ClientAddresses.address(text.toString());
  }
}
