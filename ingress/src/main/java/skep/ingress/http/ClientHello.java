package skep.ingress.http;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// The first message of a TLS client, read before any TLS library sees it: it names the host, which
/// chooses the certificate, and the protocols that the client speaks.
///
/// @param host in lower case, without a final dot; empty if the client names none
/// @param protocols of ALPN, in the client's order
/// @param isVersion13 whether the client speaks TLS 1.3
public record ClientHello(String host, List<String> protocols, boolean isVersion13) {
  /// The protocol by which a CA checks a name on port 443 (RFC 8737).
  public static final String ACME = "acme-tls/1";

  /// Longest message that is read; browsers send up to 2 kB.
  public static final int BYTES_MAX = 16 * 1024;

  private static final int RECORD_HEADER = 5;
  private static final int HANDSHAKE = 22;
  private static final int CLIENT_HELLO = 1;
  private static final int HOST_NAME = 0;
  private static final int SERVER_NAME = 0;
  private static final int ALPN = 16;
  private static final int SUPPORTED_VERSIONS = 43;
  private static final int VERSION_13 = 0x0304;

  public ClientHello {
    protocols = List.copyOf(protocols);
  }

  /// Whether a CA asks for proof that the host is ours.
  public boolean isAcme() {
    return protocols.contains(ACME);
  }

  /// Result of reading the first bytes of a connection.
  public sealed interface Reading {
    /// The message is not complete yet: today's browsers send it in two packets.
    record Incomplete() implements Reading {}

    /// The client does not speak TLS, or breaks its rules.
    record Refused(String reason) implements Reading {}

    /// The message is complete.
    record Complete(ClientHello hello) implements Reading {}
  }

  /// Reads the first `length` bytes of a connection.
  public static Reading read(byte[] bytes, int length) {
    try {
      var message = message(bytes, length);
      return message.isEmpty()
          ? new Reading.Incomplete()
          : new Reading.Complete(parse(new Input(message.get(), 0, message.get().length)));
    } catch (Malformed malformed) {
      return new Reading.Refused(malformed.reason);
    }
  }

  /// The handshake message, joined from its records; empty while a part is missing.
  private static Optional<byte[]> message(byte[] bytes, int length) throws Malformed {
    var joined = new byte[length];
    int size = 0;
    for (int at = 0; at < length; ) {
      if (bytes[at] != HANDSHAKE) {
        throw new Malformed("no TLS handshake");
      }
      if (length - at > 1 && bytes[at + 1] != 3) {
        throw new Malformed("unknown version of TLS");
      }
      if (length - at < RECORD_HEADER) {
        break;
      }
      int record = number(bytes, at + 3, 2);
      if (record == 0 || record > BYTES_MAX) {
        throw new Malformed("a TLS record of " + record + " bytes");
      }
      int there = Math.min(record, length - at - RECORD_HEADER);
      System.arraycopy(bytes, at + RECORD_HEADER, joined, size, there);
      size += there;
      at += RECORD_HEADER + record;
      if (size > 0 && joined[0] != CLIENT_HELLO) {
        throw new Malformed("the first message is not a ClientHello");
      }
      if (size >= 4) {
        int wanted = 4 + number(joined, 1, 3);
        if (wanted > BYTES_MAX) {
          throw new Malformed("a ClientHello of " + wanted + " bytes");
        }
        if (size >= wanted) {
          return Optional.of(Arrays.copyOfRange(joined, 4, wanted));
        }
      }
    }
    return Optional.empty();
  }

  private static ClientHello parse(Input hello) throws Malformed {
    hello.skip(2 + 32); // version and random number
    hello.part(1); // session id
    hello.part(2); // cipher suites
    hello.part(1); // compression methods
    var host = "";
    var protocols = new ArrayList<String>();
    boolean isVersion13 = false;
    if (!hello.isEmpty()) {
      var extensions = hello.part(2);
      while (!extensions.isEmpty()) {
        int type = extensions.number(2);
        var extension = extensions.part(2);
        if (type == SERVER_NAME) {
          host = host(extension.part(2));
        } else if (type == ALPN) {
          var names = extension.part(2);
          while (!names.isEmpty()) {
            protocols.add(names.part(1).text());
          }
        } else if (type == SUPPORTED_VERSIONS) {
          var versions = extension.part(1);
          while (!versions.isEmpty()) {
            isVersion13 |= versions.number(2) == VERSION_13;
          }
        }
      }
    }
    return new ClientHello(host, protocols, isVersion13);
  }

  private static String host(Input names) throws Malformed {
    while (!names.isEmpty()) {
      int type = names.number(1);
      var name = names.part(2).text();
      if (type == HOST_NAME) {
        if (!name.matches("[A-Za-z0-9._-]{1,254}")) {
          throw new Malformed("invalid server name");
        }
        var host = name.toLowerCase(Locale.ROOT);
        return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
      }
    }
    return "";
  }

  private static int number(byte[] bytes, int at, int size) {
    int number = 0;
    for (int i = 0; i < size; i++) {
      number = (number << 8) | (bytes[at + i] & 0xff);
    }
    return number;
  }

  /// Part of the message that is still to be read.
  private static final class Input {
    private final byte[] bytes;
    private final int end;
    private int at;

    private Input(byte[] bytes, int at, int end) {
      this.bytes = bytes;
      this.at = at;
      this.end = end;
    }

    boolean isEmpty() {
      return at == end;
    }

    void skip(int count) throws Malformed {
      if (end - at < count) {
        throw new Malformed("a ClientHello that ends too early");
      }
      at += count;
    }

    int number(int size) throws Malformed {
      skip(size);
      return ClientHello.number(bytes, at - size, size);
    }

    /// The next part, which begins with its length.
    ///
    /// @param size of the length, in bytes
    Input part(int size) throws Malformed {
      int length = number(size);
      skip(length);
      return new Input(bytes, at - length, at);
    }

    String text() {
      return new String(bytes, at, end - at, StandardCharsets.ISO_8859_1);
    }
  }

  /// The message breaks the rules of TLS.
  private static final class Malformed extends Exception {
    private static final long serialVersionUID = 1;

    private final String reason;

    private Malformed(String reason) {
      super(reason, null, false, false);
      this.reason = reason;
    }
  }
}
