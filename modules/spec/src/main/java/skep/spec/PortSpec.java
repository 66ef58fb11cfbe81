package skep.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import skep.model.IpRange;
import skep.model.PortConfig;
import skep.text.KeyValue;
import skep.text.Value;

/// One published port.
///
/// @param target port in the container
/// @param published port on the nodes; 0: chosen
/// @param protocol tcp, udp or sctp; empty: tcp
/// @param mode ingress or host; empty: ingress
/// @param options skep's own, by the name they have in JSON
/// @param hostIps the only addresses of a node on which it is open, as in {@link PortConfig}
public record PortSpec(
    int target, int published, String protocol, String mode, Value options, List<String> hostIps) {
  /// The JSON field with the addresses.
  public static final String HOST_IPS = "SkepHostIPs";

  private static final Pattern SHORT =
      Pattern.compile(
          "(?:(?<ip>\\[[0-9a-fA-F:.]*]|::1?(?=:\\d*(?:-\\d+)?:)|\\d+[.][\\d.]+|):)?(?:(?<published>\\d+(?:-\\d+)?)?:)?"
              + "(?<target>\\d+(?:-\\d+)?)(?:/(?<protocol>[a-zA-Z]+))?");
  private static final List<String> PROTOCOLS = List.of("tcp", "udp", "sctp");
  private static final int PORT_MAX = 65_535;

  public PortSpec {
    hostIps = List.copyOf(hostIps);
  }

  /// The ports of `8080:80/tcp`, `8000-8002:80-82` or `published=8080,target=80,mode=host`. The
  /// long form also has skep's own `host-ip=127.0.0.1`, `proxy-protocol=v2`, `client-address=keep`
  /// and `accelerate=nft`.
  public static List<PortSpec> parse(String text) {
    return parse(text, "ingress");
  }

  /// @param addressMode the mode that the address of a short form must fit, see [#hostIps(String,
  ///   String)]
  public static List<PortSpec> parse(String text, String addressMode) {
    return text.contains("=") ? List.of(parseLong(text)) : parseShort(text, addressMode);
  }

  /// Joins ports that differ only in their address, such as `127.0.0.1:80:80` and `[::1]:80:80`.
  public static List<PortSpec> merged(List<PortSpec> ports) {
    var merged = new ArrayList<PortSpec>();
    var positions = new TreeMap<String, Integer>();
    for (var port : ports) {
      var known = positions.putIfAbsent(port.key(), merged.size());
      if (known == null || merged.get(known).hostIps.equals(port.hostIps)) {
        merged.add(port);
      } else {
        merged.set(known, port.alsoOn(merged.get(known).hostIps));
      }
    }
    return merged;
  }

  /// A warning for each address that has no effect, because another of `ports` opens the same port
  /// on more addresses.
  public static List<String> widened(List<PortSpec> ports) {
    var byKey = new TreeMap<String, List<PortSpec>>();
    ports.forEach(port -> byKey.computeIfAbsent(port.key(), _ -> new ArrayList<>()).add(port));
    var names = new TreeMap<String, List<String>>();
    for (var port : ports) {
      var same = byKey.getOrDefault(port.key(), List.of());
      for (var ip : port.hostIps) {
        if (same.stream().anyMatch(other -> other.isWiderThan(ip))) {
          int number = port.published == 0 ? port.target : port.published;
          names
              .computeIfAbsent(ip, _ -> new ArrayList<>())
              .add(number + "/" + port.protocolOrTcp());
        }
      }
    }
    return names.entrySet().stream()
        .map(each ->
            "%s does not restrict port %s, which another entry opens on more addresses; remove that entry"
                .formatted(each.getKey(), String.join(", ", each.getValue())))
        .toList();
  }

  private boolean isWiderThan(String ip) {
    return !hostIps.contains(ip) && PortConfig.coversFamily(hostIps, ip);
  }

  private String protocolOrTcp() {
    return protocol.isEmpty() ? "tcp" : protocol;
  }

  private String key() {
    return "%d:%d/%s %s".formatted(published, target, protocolOrTcp(), mode.equals("host"));
  }

  private PortSpec alsoOn(List<String> others) {
    var all =
        hostIps.isEmpty() || others.isEmpty()
            ? List.<String>of()
            : PortConfig.union(Stream.concat(hostIps.stream(), others.stream()).toList());
    return new PortSpec(target, published, protocol, mode, options, all);
  }

  /// Docker's JSON of the port, with its addresses and without the options of the ingress.
  public Value toValue() {
    return Value.noFields()
        .withFilled("Protocol", Value.of(protocol))
        .withFilled("TargetPort", Value.of(target))
        .withFilled("PublishedPort", Value.of(published))
        .withFilled("PublishMode", Value.of(mode))
        .withFilled(HOST_IPS, Value.ofTexts(hostIps));
  }

  private static PortSpec parseLong(String text) {
    int target = 0;
    int published = 0;
    var protocol = "tcp";
    var mode = "ingress";
    var address = "";
    var options = Value.noFields();
    for (var field : KeyValue.list(text)) {
      switch (field.key()) {
        case "target" -> target = number(field.value(), 1);
        case "published" -> published = number(field.value(), 1);
        case "protocol" -> protocol = protocol(field.value());
        case "mode" -> mode = mode(field.value());
        case "host-ip", "host_ip" -> address = field.needed();
        case "proxy-protocol" -> options = options.with("ProxyProtocol", only("v2", field));
        case "client-address" -> options = options.with("ClientAddress", only("keep", field));
        case "accelerate" -> options = options.with("Accelerate", only("nft", field));
        default -> throw new IllegalArgumentException("invalid field key '" + field.key() + "'");
      }
    }
    if (target == 0) {
      throw new IllegalArgumentException("missing mandatory field 'target'");
    }
    if (options.isTrue() && mode.equals("host")) {
      throw new IllegalArgumentException(
          "proxy-protocol, client-address and accelerate are for mode=ingress");
    }
    return new PortSpec(target, published, protocol, mode, options, hostIps(address, mode));
  }

  private static String only(String allowed, KeyValue field) {
    if (!field.value().equals(allowed)) {
      throw new IllegalArgumentException(
          "invalid %s value '%s': must be %s".formatted(field.key(), field.value(), allowed));
    }
    return allowed;
  }

  private static List<PortSpec> parseShort(String text, String addressMode) {
    var match = SHORT.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "'%s' is not a port; write [PUBLISHED:]TARGET[/PROTOCOL]".formatted(text));
    }
    var hostIps = hostIps(Optional.ofNullable(match.group("ip")).orElse(""), addressMode);
    var protocol = protocol(Optional.ofNullable(match.group("protocol")).orElse("tcp"));
    var targets = range(match.group("target"), 1);
    var published =
        Optional.ofNullable(match.group("published")).map(given -> range(given, 0)).orElse(targets);
    if (targets.size() > 1 && published.size() != targets.size()) {
      throw new IllegalArgumentException(
          "'%s' has %d published ports for %d targets"
              .formatted(text, published.size(), targets.size()));
    }
    boolean isPublished = match.group("published") != null;
    var ports = new ArrayList<PortSpec>();
    for (int i = 0; i < published.size(); i++) {
      // All published ports of a range may lead to one target.
      int target = targets.get(Math.min(i, targets.size() - 1));
      ports.add(
          new PortSpec(
              target,
              isPublished ? published.get(i) : 0,
              protocol,
              "ingress",
              Value.noFields(),
              hostIps));
    }
    return ports;
  }

  private static List<Integer> range(String text, int min) {
    int dash = text.indexOf('-');
    int first = number(dash < 0 ? text : text.substring(0, dash), min);
    int last = dash < 0 ? first : number(text.substring(dash + 1), min);
    if (last < first) {
      throw new IllegalArgumentException("the range %s ends before it begins".formatted(text));
    }
    return IntStream.rangeClosed(first, last).boxed().toList();
  }

  /// @param min 0 where the swarm may choose the port, else 1
  public static int number(String text, int min) {
    int port = text.matches("\\d{1,5}") ? Integer.parseInt(text) : PORT_MAX + 1;
    if (port < min || port > PORT_MAX) {
      throw new IllegalArgumentException("'%s' is not a port from 1 to 65535".formatted(text));
    }
    return port;
  }

  /// `address` in its stored form; nothing if it is empty. The ingress opens a port on every node,
  /// so only a wildcard or a loopback address fits it. A port of mode `host` may have any.
  ///
  /// @throws IllegalArgumentException if it is not an IP address, or does not fit the mode
  public static List<String> hostIps(String address, String mode) {
    if (address.isEmpty()) {
      return List.of();
    }
    var ip = address.replaceFirst("^\\[(.*)]$", "$1");
    if (ip.contains("/") || IpRange.parse(ip).isEmpty()) {
      throw new IllegalArgumentException(
          "'%s' is not an IP address such as 127.0.0.1".formatted(address));
    }
    for (var known : List.of(PortConfig.ANY_IPV4, PortConfig.ANY_IPV6, "::1")) {
      if (IpRange.overlap(ip, known)) {
        return List.of(known);
      }
    }
    if (!IpRange.overlap(ip, "127.0.0.0/8") && !mode.equals("host")) {
      throw new IllegalArgumentException(
          "a swarm publishes ports on all addresses of its nodes or on their loopback, not on %1$s only; use 127.0.0.1, or the long form with mode host and host_ip %1$s on the node that has this address"
              .formatted(address));
    }
    return List.of(IpRange.canonical(ip));
  }

  private static String protocol(String text) {
    var protocol = text.toLowerCase(Locale.ROOT);
    if (!PROTOCOLS.contains(protocol)) {
      throw new IllegalArgumentException("'%s' is not tcp, udp or sctp".formatted(text));
    }
    return protocol;
  }

  private static String mode(String text) {
    if (!text.equals("ingress") && !text.equals("host")) {
      throw new IllegalArgumentException(
          "invalid publish mode value (" + text + "): must be either 'ingress' or 'host'");
    }
    return text;
  }
}
