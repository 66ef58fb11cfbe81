package skep.project.up;

import static skep.project.up.KeptLines.path;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.model.PortConfig;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.text.Value;

/// Finds the ports and routes of a project that other stacks have. Pure.
final class AddressClashes {
  private static final Set<String> HTTP_PORTS = Set.of("80/tcp", "443/tcp");
  private static final int PORT_MAX = 65_535;
  private static final Pattern TRAEFIK_OBJECT =
      Pattern.compile("(?i)(traefik\\.http\\.(?:routers|services)\\.[^.]+)(\\..+)");

  private final ProjectCopies copies;
  private final ClashReport report;
  private final String stack;
  private final List<Service> others;
  private final Set<Integer> usedPorts = new TreeSet<>();

  AddressClashes(ProjectCopies copies, ClashReport report) {
    this.copies = copies;
    this.report = report;
    this.stack = copies.app().name();
    this.others = copies.swarm().stream().filter(each -> !each.stack().equals(stack)).toList();
    copies.swarm().stream()
        .flatMap(each -> Stream.concat(each.ports().stream(), each.freedPorts().stream()))
        .forEach(port -> usedPorts.add(port.publishedPort()));
    for (var spec : SpecJson.read(copies.app().specs()).values()) {
      spec.endpointSpec().ports().forEach(port -> usedPorts.add(port.publishedPort()));
    }
  }

  void check(Value document) {
    var spec = SpecJson.read(document);
    var at = List.of("services", ComposePatch.serviceKey(stack, spec));
    ports(document, spec.endpointSpec().ports(), at);
    routes(spec.labels(), at);
  }

  private void ports(Value document, List<PortConfig> ports, List<String> at) {
    if (ports.stream().allMatch(port -> owner(port).isEmpty())) {
      return;
    }
    report.patch.override(path(at, "ports"));

    for (int i = 0; i < ports.size(); i++) {
      var port = ports.get(i);
      var owner = owner(port);
      owner.ifPresent(text -> report.addresses.add("port %s %s".formatted(port.published(), text)));
      var line = SpecJson.port(document, i, owner.map(_ -> freePort(port)));
      KeptLines.ports(line).forEach(item -> report.patch.add(path(at, "ports"), item));
    }
  }

  /// Who has the port, as the end of a sentence.
  private Optional<String> owner(PortConfig port) {
    for (var other : port.publishedPort() == 0 ? List.<Service>of() : others) {
      for (var taken : other.ports()) {
        if (taken.overlaps(port) && !(taken.isHostMode() && port.isHostMode())) {
          return Optional.of("is already in use by service " + other.name());
        }
      }
      if (HTTP_PORTS.contains(port.published()) && RouteLabels.hasOwn(other.labels())) {
        return Optional.of("answers the HTTP routes of service " + other.name());
      }
    }
    return Optional.empty();
  }

  private int freePort(PortConfig port) {
    int free = port.publishedPort() < 1024 ? port.publishedPort() + 8000 : port.publishedPort();
    while (!usedPorts.add(free)) {
      free = free == PORT_MAX ? 1024 : free + 1;
    }
    return free;
  }

  /// The leader refuses only skep's own labels. With Traefik's, a copy would get the requests of
  /// the original.
  private void routes(SortedMap<String, String> labels, List<String> at) {
    var wanted = matches(labels);
    if (wanted.isEmpty()) {
      return;
    }
    var present = copies.own().stream().flatMap(own -> matches(own.labels()).stream()).toList();
    var rivals = copies.services();
    var hosts = new TreeMap<String, String>();
    for (var other : others) {
      boolean isRefused = RouteLabels.hasOwn(labels) && RouteLabels.hasOwn(other.labels());
      for (var match : matches(other.labels())) {
        if (wanted.contains(match)
            && (isRefused || (rivals.contains(other) && !present.contains(match)))) {
          report.addresses.add(
              "%s is already a route of service %s".formatted(match, other.name()));
          hosts.put(match.host(), ownHost(match.host(), other.stack()));
        }
      }
    }
    if (!hosts.isEmpty()) {
      moveRoutes(path(at, "labels"), hosts);
      moveRoutes(path(at, "deploy", "labels"), hosts);
    }
  }

  private static List<Match> matches(SortedMap<String, String> labels) {
    return RouteLabels.read(labels, new TreeMap<>()).routes().stream()
        .map(RouteSpec::match)
        .toList();
  }

  /// `staging.example.com` for `shop-staging` beside `shop`.
  private String ownHost(String host, String otherStack) {
    var word =
        (stack.startsWith(otherStack + "-") ? stack.substring(otherStack.length() + 1) : stack)
            .replace('_', '-');
    if (host.equals("*")) {
      return word + ".example.com";
    }
    return host.startsWith("*.") ? "*." + word + host.substring(1) : word + "." + host;
  }

  /// Traefik's routers and services get other names too, because it drops both of two with one
  /// name.
  private void moveRoutes(List<String> at, SortedMap<String, String> hosts) {
    report
        .inFile(at)
        .fields()
        .forEach((label, given) -> {
          var name = movedLabel(label, hosts);
          var value = movedValue(label, given.text(), hosts);
          if (!name.equals(label)) {
            report.patch.reset(path(at, label));
          }
          if (!name.equals(label) || !value.equals(given.text())) {
            report.patch.put(path(at, name), Value.of(value));
          }
        });
  }

  private String movedLabel(String label, SortedMap<String, String> hosts) {
    if (label.startsWith(RouteLabels.PREFIX)) {
      var place = label.substring(RouteLabels.PREFIX.length());
      var host = place.replaceFirst("/.*", "");
      var moved = hosts.getOrDefault(host.toLowerCase(Locale.ROOT), host);
      return RouteLabels.PREFIX + moved + place.substring(host.length());
    }
    var object = TRAEFIK_OBJECT.matcher(label);
    return object.matches() ? object.group(1) + "-" + stack + object.group(2) : label;
  }

  private String movedValue(String label, String value, SortedMap<String, String> hosts) {
    if (!label.startsWith("traefik.")) {
      return value;
    }
    if (label.endsWith(".service") && !value.contains("@")) {
      return value + "-" + stack;
    }
    var moved = value;
    for (var host : label.endsWith(".rule") ? hosts.keySet() : Set.<String>of()) {
      moved =
          host.equals("*")
              ? "Host(`%s`) && (%s)".formatted(hosts.get(host), moved)
              : moved.replaceAll(
                  "(?i)(?<![\\w.-])" + Pattern.quote(host) + "(?![\\w.-])", hosts.get(host));
    }
    return moved;
  }
}
