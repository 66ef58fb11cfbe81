package skep.compose;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import skep.base.text.ShellWords;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Scalar;
import skep.compose.ComposeNode.Sequence;
import skep.model.Limits;
import skep.model.PortConfig;
import skep.spec.PortSpec;
import skep.text.Value;

/// The long forms of values that a compose file may write short, such as `8080:80` for a port. Each
/// takes a value whose keys have been checked and throws `IllegalArgumentException` for one that
/// means nothing.
final class LongForms {
  private static final List<String> PROPAGATIONS =
      List.of("rprivate", "private", "rshared", "shared", "rslave", "slave");

  private static final List<String> VOLUME_OPTIONS =
      List.of("ro", "rw", "nocopy", "z", "Z", "cached", "delegated", "consistent");

  static final String UNKNOWN_OPTIONS = "x-unknown-options";

  private LongForms() {}

  private static Scalar scalar(Value value, ComposeNode.Place place) {
    return new Scalar(value, place);
  }

  /// `a` is `[a]`.
  static ComposeNode list(ComposeNode node) {
    return node instanceof Scalar ? new Sequence(List.of(node), node.place()) : node;
  }

  /// `a` is `{name: a}`.
  static ComposeNode named(ComposeNode node, String name) {
    if (!(node instanceof Scalar)) {
      return node;
    }
    var fields = new LinkedHashMap<String, ComposeNode>();
    fields.put(name, node);
    return new Mapping(fields, node.place());
  }

  /// `[a, b]` is `{a: , b: }`.
  static ComposeNode names(ComposeNode node) {
    if (!(node instanceof Sequence(var items, var place))) {
      return node;
    }
    var fields = new LinkedHashMap<String, ComposeNode>();
    for (var item : items) {
      fields.put(item.toValue().text(), scalar(Value.nothing(), item.place()));
    }
    return new Mapping(fields, place);
  }

  /// `sh -c "a b"` is `[sh, -c, a b]`.
  static ComposeNode command(ComposeNode node) {
    return node instanceof Scalar(var line, var place)
        ? ComposeNode.texts(ShellWords.split(line.text()), place)
        : node;
  }

  /// `curl x` is `[CMD-SHELL, curl x]`.
  static ComposeNode test(ComposeNode node) {
    return node instanceof Scalar(var line, var place)
        ? ComposeNode.texts(List.of("CMD-SHELL", line.text()), place)
        : node;
  }

  /// `[A=1, B]` is `{A: 1, B: }`; a name alone takes the client's value.
  static ComposeNode environment(ComposeNode node) {
    if (!(node instanceof Sequence(var items, var place))) {
      return node;
    }
    var fields = new LinkedHashMap<String, ComposeNode>();
    for (var item : items) {
      var text = item.toValue().text();
      int equals = text.indexOf('=');
      var name = equals < 0 ? text : text.substring(0, equals);
      if (name.isEmpty()) {
        throw new IllegalArgumentException("'%s' has no name before the =".formatted(text));
      }
      var value = equals < 0 ? Value.nothing() : Value.of(text.substring(equals + 1));
      fields.put(name, scalar(value, item.place()));
    }
    return new Mapping(fields, place);
  }

  /// `[a=1, b]` is `{a: 1, b: ""}`.
  static ComposeNode labels(ComposeNode node) {
    var fields = new LinkedHashMap<String, ComposeNode>();
    environment(node)
        .asFields()
        .forEach((name, value) ->
            fields.put(name, value.isNull() ? ComposeNode.text("", value.place()) : value));
    return node instanceof Mapping(_, var replaced, var place)
        ? new Mapping(fields, replaced, place)
        : new Mapping(fields, node.place());
  }

  /// `host=ip` and `{host: [ip]}` are `host:ip`, without the brackets of IPv6. An empty line, as an
  /// unset variable leaves it, is not a host.
  static ComposeNode hosts(ComposeNode node) {
    var hosts = new ArrayList<ComposeNode>();
    new TreeMap<>(node.asFields())
        .forEach((host, addresses) ->
            addresses
                .items()
                .forEach(
                    address -> hosts.add(host(host, address.toValue().text(), address.place()))));
    for (var item : node.items()) {
      var text = item.toValue().text();
      if (text.isEmpty()) {
        continue;
      }
      int cut = text.indexOf('=') < 0 ? text.indexOf(':') : text.indexOf('=');
      if (cut < 1) {
        throw new IllegalArgumentException("'%s' is not HOST:ADDRESS".formatted(text));
      }
      hosts.add(host(text.substring(0, cut), text.substring(cut + 1), item.place()));
    }
    return new Sequence(hosts, node.place());
  }

  private static ComposeNode host(String host, String address, ComposeNode.Place place) {
    boolean isBracketed = address.startsWith("[") && address.endsWith("]");
    var bare = isBracketed ? address.substring(1, address.length() - 1) : address;
    return ComposeNode.text(host + ":" + bare, place);
  }

  /// `100` is `{soft: 100, hard: 100}`.
  static ComposeNode ulimit(ComposeNode node) {
    if (node instanceof Scalar) {
      var fields = new LinkedHashMap<String, ComposeNode>();
      fields.put("soft", node);
      fields.put("hard", node);
      return new Mapping(fields, node.place());
    }
    if (!node.has("soft") || !node.has("hard")) {
      throw new IllegalArgumentException("needs soft and hard, or one number for both");
    }
    return node;
  }

  /// `external: {name: a}` is `external: true` and `name: a`.
  static ComposeNode external(ComposeNode node) {
    var named = node.mapping("external");
    if (named.isEmpty() || !(node instanceof Mapping mapping)) {
      return node;
    }
    var external = named.get();
    if (mapping.has("name") && external.has("name")) {
      throw new IllegalArgumentException(
          "external.name and name conflict; leave out external.name");
    }
    var name = external.get("name");
    var known = mapping.with("external", scalar(Value.of(true), external.place()));
    return name.isPresent() ? known.with("name", name.get()) : known;
  }

  /// A list of which some items became several.
  static ComposeNode flat(ComposeNode node) {
    var items = new ArrayList<ComposeNode>();
    for (var item : node.items()) {
      items.addAll(item instanceof Sequence(var several, _) ? several : List.of(item));
    }
    return new Sequence(items, node.place());
  }

  /// `8080-8081:80-81/udp` is two mappings.
  ///
  /// @param takesAnyAddress whether [AddressedPorts] will judge the address
  static ComposeNode port(ComposeNode node, boolean takesAnyAddress) {
    if (!(node instanceof Scalar(var value, var place))) {
      var _ = PortSpec.hostIps(node.text("host_ip"), takesAnyAddress ? "host" : node.text("mode"));
      if (!node.has("target")) {
        throw new IllegalArgumentException("needs a target, the port in the container");
      }
      PortSpec.number(node.text("target"), 1);
      PortSpec.number(node.has("published") ? node.text("published") : "0", 0);
      return node;
    }
    var ports = new ArrayList<ComposeNode>();
    var parsed = PortSpec.parse(value.text(), takesAnyAddress ? "host" : "ingress");
    if (parsed.size() > Limits.ENTRIES_MAX) {
      throw new IllegalArgumentException(
          "%s has %d ports; at most %d can be published, for more use network_mode: host"
              .formatted(value.text(), parsed.size(), Limits.ENTRIES_MAX));
    }
    for (var port : parsed) {
      var fields = new LinkedHashMap<String, ComposeNode>();
      fields.put("mode", ComposeNode.text(port.mode(), place));
      port.hostIps().forEach(ip -> fields.put("host_ip", ComposeNode.text(ip, place)));
      fields.put("target", scalar(Value.of(port.target()), place));
      if (port.published() != 0) {
        fields.put("published", scalar(Value.of(port.published()), place));
      }
      fields.put("protocol", ComposeNode.text(port.protocol(), place));
      ports.add(new Mapping(fields, place));
    }
    return new Sequence(ports, place);
  }

  /// As in Compose, an entry without an address and one with `0.0.0.0` replace each other.
  static String portIdentity(ComposeNode port) {
    var address = port.text("host_ip").isEmpty() ? PortConfig.ANY_IPV4 : port.text("host_ip");
    var protocol = port.has("protocol") ? port.text("protocol") : "tcp";
    return PortSpec.hostIps(address, "host")
        + port.text("published")
        + ":"
        + port.text("target")
        + "/"
        + protocol;
  }

  /// `data:/var/lib/data:ro` is a mapping with type, source, target and options.
  static ComposeNode volume(ComposeNode node) {
    if (!(node instanceof Scalar(var value, var place))) {
      return node;
    }
    var text = value.text();
    var parts = text.split(":", -1);
    if (parts.length > 3 || List.of(parts).contains("")) {
      throw new IllegalArgumentException(
          "'%s' is not a volume; write [SOURCE:]TARGET[:OPTIONS]".formatted(text));
    }
    var source = parts.length > 1 ? parts[0] : "";
    boolean isPath = !source.isEmpty() && "./~".indexOf(source.charAt(0)) >= 0;
    var fields = new LinkedHashMap<String, ComposeNode>();
    fields.put("type", ComposeNode.text(isPath ? "bind" : "volume", place));
    if (!source.isEmpty()) {
      fields.put("source", ComposeNode.text(source, place));
    }
    fields.put("target", ComposeNode.text(parts.length > 1 ? parts[1] : parts[0], place));
    var bind = new LinkedHashMap<String, ComposeNode>();
    for (var option : parts.length > 2 ? List.of(parts[2].split(",", -1)) : List.<String>of()) {
      if (option.equals("ro")) {
        fields.put("read_only", scalar(Value.of(true), place));
      } else if (option.equals("nocopy")) {
        fields.put("volume", field("nocopy", Value.of(true), place));
      } else if (PROPAGATIONS.contains(option)) {
        bind.put("propagation", ComposeNode.text(option, place));
      } else if (option.equalsIgnoreCase("z")) {
        bind.put("selinux", ComposeNode.text(option, place));
      } else if (List.of("cached", "delegated", "consistent").contains(option)) {
        fields.put("consistency", ComposeNode.text(option, place));
      } else if (!option.equals("rw")) {
        throw new IllegalArgumentException(
            "unknown volume option \"%s\" (valid: ro, rw, nocopy, z, %s)"
                .formatted(option, String.join(", ", PROPAGATIONS)));
      }
    }
    if (!bind.isEmpty()) {
      fields.put("bind", new Mapping(bind, place));
    }
    return new Mapping(fields, place);
  }

  /// Compose skips options that it does not know. They are kept under [#UNKNOWN_OPTIONS].
  static ComposeNode lenientVolume(ComposeNode node) {
    var parts = node.toValue().text().split(":", -1);
    if (!(node instanceof Scalar) || parts.length != 3) {
      return volume(node);
    }
    var known = new ArrayList<>(List.of("rw"));
    var unknown = new ArrayList<String>();
    for (var option : parts[2].split(",", -1)) {
      (VOLUME_OPTIONS.contains(option) || PROPAGATIONS.contains(option) ? known : unknown)
          .add(option);
    }
    var text = parts[0] + ":" + parts[1] + ":" + String.join(",", known);
    var volume = (Mapping) volume(ComposeNode.text(text, node.place()));
    return unknown.isEmpty()
        ? volume
        : volume.with(UNKNOWN_OPTIONS, ComposeNode.texts(unknown, node.place()));
  }

  private static Mapping field(String name, Value value, ComposeNode.Place place) {
    var fields = new LinkedHashMap<String, ComposeNode>();
    fields.put(name, scalar(value, place));
    return new Mapping(fields, place);
  }
}
