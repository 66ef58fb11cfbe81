package skep.core.firewall;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import skep.ingress.table.IngressTable.PublishedPort;

/// Consecutive ports of one protocol, both ends included.
public record PortRange(String protocol, int first, int last) {
  private static final Pattern RANGE = Pattern.compile("(\\d{1,5})(?:[:-](\\d{1,5}))?");

  static PortRange of(PublishedPort port) {
    return new PortRange(port.protocol(), port.port(), port.port());
  }

  /// @param protocol `any` stands for TCP and UDP
  /// @param ports `80`, `80,443`, `8000:8010`, `8000-8010` or `any`; other words match no port
  static List<PortRange> parse(String protocol, String ports) {
    var ranges = new ArrayList<PortRange>();
    for (var each : protocol.equals("any") ? List.of("tcp", "udp") : List.of(protocol)) {
      for (var word : (ports.equals("any") ? "1:65535" : ports).split(",", -1)) {
        var range = RANGE.matcher(word);
        if (range.matches()) {
          int first = Integer.parseInt(range.group(1));
          int last = range.group(2) == null ? first : Integer.parseInt(range.group(2));
          ranges.add(new PortRange(each, first, last));
        }
      }
    }
    return ranges;
  }

  boolean contains(PortRange other) {
    return protocol.equals(other.protocol) && first <= other.first && other.last <= last;
  }

  /// `80`, or both ends with `separator` between them.
  String numbers(String separator) {
    return first == last ? Integer.toString(first) : first + separator + last;
  }
}
