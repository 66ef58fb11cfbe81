package skep.ingress.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;

/// The header names that a proxy has to know. Each line's name is looked up once, when it is read.
public enum HeaderName {
  AUTHORIZATION("authorization"),
  CONNECTION("connection"),
  CONTENT_LENGTH("content-length"),
  CONTENT_TYPE("content-type"),
  COOKIE("cookie"),
  EXPECT("expect"),
  HOST("host"),
  HTTP2_SETTINGS("http2-settings"),
  KEEP_ALIVE("keep-alive"),
  PROXY_CONNECTION("proxy-connection"),
  TE("te"),
  TRAILER("trailer"),
  TRANSFER_ENCODING("transfer-encoding"),
  UPGRADE("upgrade"),
  OTHER("");

  private static final HeaderName[][] BY_LENGTH = new HeaderName[32][];

  static {
    Arrays.setAll(
        BY_LENGTH,
        length ->
            Arrays.stream(values())
                .filter(name -> name.text.length == length)
                .toArray(HeaderName[]::new));
  }

  @SuppressWarnings("ImmutableEnumChecker") // never changed, and faster to compare than a string
  private final byte[] text;

  HeaderName(String text) {
    this.text = ascii(text);
  }

  /// The name in a part of `bytes`, in any case.
  public static HeaderName of(byte[] bytes, int from, int to) {
    if (to - from < BY_LENGTH.length) {
      for (var name : BY_LENGTH[to - from]) {
        if (isText(bytes, from, name.text)) {
          return name;
        }
      }
    }
    return OTHER;
  }

  /// Whether the header is about one connection. A proxy does not pass it on, and HTTP/2 forbids it
  /// (RFC 9113, 8.2.2).
  public boolean isOfConnection() {
    return this == CONNECTION
        || this == KEEP_ALIVE
        || this == PROXY_CONNECTION
        || this == TRANSFER_ENCODING
        || this == UPGRADE;
  }

  /// A text for {@link #isText}.
  static byte[] ascii(String text) {
    return text.getBytes(US_ASCII);
  }

  /// Whether `bytes` has this text at `from`, in any case.
  static boolean isText(byte[] bytes, int from, byte[] lowerCase) {
    for (int i = 0; i < lowerCase.length; i++) {
      byte c = bytes[from + i];
      if ((c >= 'A' && c <= 'Z' ? c + 32 : c) != lowerCase[i]) {
        return false;
      }
    }
    return true;
  }
}
