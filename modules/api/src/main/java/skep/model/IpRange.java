package skep.model;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// An IP address or CIDR block. Parsed here because the parser of `java.net` may send DNS requests.
///
/// @param octets 4 (IPv4) or 16 (IPv6) values of 0 to 255
/// @param prefixLength bits that must agree
public record IpRange(List<Integer> octets, int prefixLength) {

  public IpRange {
    octets = List.copyOf(octets);
  }

  /// `10.1.2.3`, `10.1.0.0/16`, `fd00::1` or `fd00::/8`; empty for anything else.
  public static Optional<IpRange> parse(String text) {
    int slash = text.indexOf('/');
    var address = parseAddress(slash < 0 ? text : text.substring(0, slash));
    if (address.isEmpty()) {
      return Optional.empty();
    }
    int bits = slash < 0 ? address.size() * 8 : number(text.substring(slash + 1), 10);
    return bits < 0 || bits > address.size() * 8
        ? Optional.empty()
        : Optional.of(new IpRange(address, bits));
  }

  /// Returns `ranges`.
  ///
  /// @throws IllegalArgumentException naming one that is malformed
  public static List<String> checked(List<String> ranges) {
    for (var range : ranges) {
      if (parse(range).isEmpty()) {
        throw new IllegalArgumentException(
            "'%s' is not an IP address or a range such as 10.0.0.0/8".formatted(range));
      }
    }
    return ranges;
  }

  /// `10.0.1.5` of `10.0.1.5/24`.
  public static String withoutLength(String address) {
    int slash = address.indexOf('/');
    return slash < 0 ? address : address.substring(0, slash);
  }

  /// One spelling for each address, since Java and `ip` write IPv6 differently. Text that is not an
  /// address is returned unchanged.
  public static String canonical(String address) {
    var octets = parseAddress(address);
    return octets.isEmpty() ? address : text(octets);
  }

  /// Whether both texts are addresses or blocks, and have an address in common.
  public static boolean overlap(String one, String other) {
    return parse(one).flatMap(range -> parse(other).filter(range::overlaps)).isPresent();
  }

  public boolean contains(String address) {
    return agrees(parseAddress(address), prefixLength);
  }

  /// Whether an address is in both.
  public boolean overlaps(IpRange other) {
    return agrees(other.octets, Math.min(prefixLength, other.prefixLength));
  }

  private boolean agrees(List<Integer> other, int bits) {
    if (other.size() != octets.size()) {
      return false;
    }
    for (int bit = 0; bit < bits; bit += 8) {
      int shift = Math.max(0, 8 - (bits - bit));
      if (octets.get(bit / 8) >> shift != other.get(bit / 8) >> shift) {
        return false;
      }
    }
    return true;
  }

  public boolean isV4() {
    return octets.size() == 4;
  }

  /// Number of addresses; of a huge block, a number that is large enough.
  public long size() {
    return 1L << Math.min(62, octets.size() * 8 - prefixLength);
  }

  /// The address `offset` after the first one of the block.
  public String address(long offset) {
    return text(octetsOf(first().add(BigInteger.valueOf(offset))));
  }

  /// How far an address of this block is from its first one.
  public long offset(String address) {
    return value(parseAddress(address)).subtract(first()).longValue();
  }

  /// [#offset] of an address that this block [#contains]; otherwise empty.
  public OptionalLong offsetIfInside(String address) {
    var other = parseAddress(address);
    if (!agrees(other, prefixLength)) {
      return OptionalLong.empty();
    }
    long value = 0;
    for (int octet : other) {
      value = value << 8 | octet;
    }
    int free = octets.size() * 8 - prefixLength;
    return OptionalLong.of(free >= Long.SIZE ? value : value & ((1L << free) - 1));
  }

  /// The part number `number` when the block is cut into parts of `length` bits.
  public IpRange part(int length, long number) {
    var start = BigInteger.valueOf(number).shiftLeft(octets.size() * 8 - length).add(first());
    return new IpRange(octetsOf(start), length);
  }

  /// `10.0.1.0/24`, whichever address of the block was given.
  @Override
  public String toString() {
    return address(0) + "/" + prefixLength;
  }

  private BigInteger first() {
    int free = octets.size() * 8 - prefixLength;
    return value(octets).shiftRight(free).shiftLeft(free);
  }

  private static BigInteger value(List<Integer> octets) {
    var value = BigInteger.ZERO;
    for (int octet : octets) {
      value = value.shiftLeft(8).add(BigInteger.valueOf(octet));
    }
    return value;
  }

  private List<Integer> octetsOf(BigInteger value) {
    var result = new ArrayList<Integer>();
    for (int i = octets.size() - 1; i >= 0; i--) {
      result.add(value.shiftRight(8 * i).intValue() & 0xff);
    }
    return result;
  }

  private static String text(List<Integer> octets) {
    if (octets.size() == 4) {
      return octets.stream().map(String::valueOf).collect(Collectors.joining("."));
    }
    var groups = new ArrayList<String>();
    for (int i = 0; i < octets.size(); i += 2) {
      groups.add(Integer.toHexString(octets.get(i) << 8 | octets.get(i + 1)));
    }
    var zeros = Pattern.compile("(?:^|:)0(?::0)+(?::|$)").matcher(String.join(":", groups));
    return zeros.replaceFirst("::");
  }

  private static List<Integer> parseAddress(String text) {
    return text.contains(":") ? parseV6(text) : parseV4(text);
  }

  private static List<Integer> parseV4(String text) {
    var octets = new ArrayList<Integer>(4);
    for (int start = 0; start <= text.length(); ) {
      int dot = text.indexOf('.', start);
      int end = dot < 0 ? text.length() : dot;
      int octet = number(text, start, end, 10);
      start = end + 1;
      if (octet < 0 || octet > 255) {
        return List.of();
      }
      octets.add(octet);
    }
    return octets.size() == 4 ? octets : List.of();
  }

  private static List<Integer> parseV6(String text) {
    int gap = text.indexOf("::");
    var head = groups(gap < 0 ? text : text.substring(0, gap));
    var tail = groups(gap < 0 ? "" : text.substring(gap + 2));
    int missing = 16 - head.size() - tail.size();
    if (head.contains(-1) || tail.contains(-1) || missing < 0 || (gap < 0 && missing > 0)) {
      return List.of();
    }
    var octets = new ArrayList<>(head);
    for (int i = 0; i < missing; i++) {
      octets.add(0);
    }
    octets.addAll(tail);
    return List.copyOf(octets);
  }

  /// Two octets for each group; -1 where a group is not a number.
  private static List<Integer> groups(String text) {
    var octets = new ArrayList<Integer>();
    if (text.isEmpty()) {
      return octets;
    }
    for (var part : text.split(":", -1)) {
      int group = number(part, 16);
      octets.add(group < 0 || group > 0xffff ? -1 : group >> 8);
      octets.add(group & 0xff);
    }
    return octets;
  }

  private static int number(String digits, int radix) {
    return number(digits, 0, digits.length(), radix);
  }

  private static int number(String text, int start, int end, int radix) {
    if (start == end || end - start > 4) {
      return -1;
    }
    int value = 0;
    for (int i = start; i < end; i++) {
      int digit = Character.digit(text.charAt(i), radix);
      if (digit < 0) {
        return -1;
      }
      value = value * radix + digit;
    }
    return value;
  }
}
