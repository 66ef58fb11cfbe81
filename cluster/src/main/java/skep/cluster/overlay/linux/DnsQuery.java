package skep.cluster.overlay.linux;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// A query with one question, and the messages that answer it (RFC 1035, RFC 6891). Records other
/// than addresses and names of addresses are never read: a forwarded answer passes as it is.
///
/// @param name in lower case, without the last dot
/// @param question as it came, which an answer repeats
/// @param answerBytes what the client takes in one datagram
/// @param fault a code other than {@link #NO_ERROR} when the query cannot be answered
record DnsQuery(
    int id,
    boolean isRecursionDesired,
    String name,
    int type,
    ByteBuffer question,
    int answerBytes,
    boolean isExtended,
    int fault) {

  static final int A = 1;
  static final int PTR = 12;
  static final int MX = 15;
  static final int AAAA = 28;
  static final int ANY = 255;

  static final int NO_ERROR = 0;
  static final int FORMAT_ERROR = 1;
  static final int SERVER_FAILURE = 2;
  static final int NO_SUCH_NAME = 3;
  static final int NOT_IMPLEMENTED = 4;
  static final int REFUSED = 5;

  static final int HEADER_BYTES = 12;
  static final int MAX_BYTES = 0xffff;

  private static final int PLAIN_ANSWER_BYTES = 512;

  /// Fits into one packet of any overlay network.
  private static final int LONGEST_DATAGRAM = 1232;

  private static final int MAX_NAME_BYTES = 255;
  private static final int MAX_LABEL_BYTES = 63;
  private static final int OPT = 41;
  private static final int IN = 1;
  private static final int POINTER_TO_QUESTION = 0xc000 | HEADER_BYTES;
  private static final int IS_ANSWER = 0x8000;
  private static final int IS_AUTHORITATIVE = 0x0400;
  private static final int IS_TRUNCATED = 0x0200;
  private static final int RECURSION_DESIRED = 0x0100;
  private static final int RECURSION_AVAILABLE = 0x0080;

  /// Short, so that programs that cache answers soon find a name that has moved; Swarm uses 600 s.
  private static final int TTL_SECONDS = 1;

  /// @param packet from 0 to its limit
  /// @return empty if the packet must not be answered
  static Optional<DnsQuery> parse(ByteBuffer packet) {
    if (packet.limit() < HEADER_BYTES || (packet.getShort(2) & IS_ANSWER) != 0) {
      return Optional.empty();
    }
    int flags = packet.getShort(2);
    if ((flags >> 11 & 0xf) != 0) {
      return Optional.of(faulty(packet, NOT_IMPLEMENTED));
    }
    if (packet.getShort(4) != 1) {
      return Optional.of(faulty(packet, FORMAT_ERROR));
    }
    var name = new StringBuilder();
    int end = readName(packet, name);
    if (end < 0 || end + 4 > packet.limit()) {
      return Optional.of(faulty(packet, FORMAT_ERROR));
    }
    var question = new byte[end + 4 - HEADER_BYTES];
    packet.get(HEADER_BYTES, question);
    int extended = extendedBytes(packet, end + 4);
    return Optional.of(
        new DnsQuery(
            Short.toUnsignedInt(packet.getShort(0)),
            (flags & RECURSION_DESIRED) != 0,
            name.toString().toLowerCase(Locale.ROOT),
            Short.toUnsignedInt(packet.getShort(end)),
            ByteBuffer.wrap(question),
            Math.clamp(extended, PLAIN_ANSWER_BYTES, LONGEST_DATAGRAM),
            extended > 0,
            packet.getShort(end + 2) == IN ? NO_ERROR : REFUSED));
  }

  private static DnsQuery faulty(ByteBuffer packet, int fault) {
    return new DnsQuery(
        Short.toUnsignedInt(packet.getShort(0)),
        (packet.getShort(2) & RECURSION_DESIRED) != 0,
        "",
        0,
        ByteBuffer.allocate(0),
        PLAIN_ANSWER_BYTES,
        false,
        fault);
  }

  /// @return where the name ends; -1 when it is none, or compressed, which makes no sense here
  private static int readName(ByteBuffer packet, StringBuilder name) {
    int at = HEADER_BYTES;
    while (at < packet.limit()) {
      int length = packet.get(at++);
      if (length == 0) {
        return at;
      }
      if (length < 0
          || length > MAX_LABEL_BYTES
          || at + length > packet.limit()
          || at + length - HEADER_BYTES >= MAX_NAME_BYTES) {
        return -1;
      }
      if (!name.isEmpty()) {
        name.append('.');
      }
      for (int i = 0; i < length; i++) {
        name.append((char) (packet.get(at++) & 0xff));
      }
    }
    return -1;
  }

  /// What a client with EDNS takes in one datagram; 0: it has none.
  private static int extendedBytes(ByteBuffer packet, int at) {
    boolean hasOnlyAdditional =
        packet.getShort(6) == 0 && packet.getShort(8) == 0 && packet.getShort(10) != 0;
    return hasOnlyAdditional
            && at + 11 <= packet.limit()
            && packet.get(at) == 0
            && packet.getShort(at + 1) == OPT
        ? Math.max(1, Short.toUnsignedInt(packet.getShort(at + 3)))
        : 0;
  }

  /// Writes `ips`, as many as fit, beginning with number `first` and round the list.
  ///
  /// @param isDatagram whether a longer answer is to be asked for by TCP
  void writeAddresses(ByteBuffer out, List<byte[]> ips, int first, boolean isDatagram) {
    int room = (isDatagram ? answerBytes : MAX_BYTES) - optBytes();
    begin(out, NO_ERROR, true);
    int count = 0;
    while (count < ips.size()) {
      var ip = ips.get((first + count) % ips.size());
      if (out.position() + 12 + ip.length > room) {
        out.putShort(2, (short) (out.getShort(2) | IS_TRUNCATED));
        break;
      }
      record(out, ip.length == 4 ? A : AAAA, ip.length);
      out.put(ip);
      count++;
    }
    end(out, count);
  }

  /// Writes the name of an address.
  void writePointer(ByteBuffer out, String target) {
    begin(out, NO_ERROR, true);
    int lengthAt = out.position() + 10;
    record(out, PTR, 0);
    for (var label : target.split("\\.")) {
      var bytes = label.getBytes(ISO_8859_1);
      int length = Math.min(bytes.length, MAX_LABEL_BYTES);
      out.put((byte) length).put(bytes, 0, length);
    }
    out.put((byte) 0);
    out.putShort(lengthAt, (short) (out.position() - lengthAt - 2));
    end(out, 1);
  }

  /// Writes an answer without records.
  ///
  /// @param isOurs whether this server is the one that knows
  void writeCode(ByteBuffer out, int code, boolean isOurs) {
    begin(out, code, isOurs);
    end(out, 0);
  }

  private void begin(ByteBuffer out, int code, boolean isOurs) {
    int flags =
        IS_ANSWER
            | (isOurs ? IS_AUTHORITATIVE : 0)
            | (isRecursionDesired ? RECURSION_DESIRED : 0)
            | RECURSION_AVAILABLE
            | code;
    out.clear().putShort((short) id).putShort((short) flags);
    out.putShort((short) (question.capacity() == 0 ? 0 : 1)).putShort((short) 0);
    out.putShort((short) 0).putShort((short) (isExtended ? 1 : 0));
    out.put(question.duplicate());
  }

  private static void record(ByteBuffer out, int type, int length) {
    out.putShort((short) POINTER_TO_QUESTION).putShort((short) type).putShort((short) IN);
    out.putInt(TTL_SECONDS).putShort((short) length);
  }

  private void end(ByteBuffer out, int answers) {
    out.putShort(6, (short) answers);
    if (isExtended) {
      out.put((byte) 0).putShort((short) OPT).putShort((short) LONGEST_DATAGRAM);
      out.putInt(0).putShort((short) 0);
    }
    out.flip();
  }

  private int optBytes() {
    return isExtended ? 11 : 0;
  }
}
