package skep.core.firewall;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.core.firewall.Rule.RuleAction;

/// A zone of firewalld.
///
/// @param target for packets that match no rule: `default`, `ACCEPT`, `DROP` or `%%REJECT%%`
/// @param entries in the order in which firewalld applies them
public record Zone(
    String name, String target, List<String> interfaces, boolean hasSources, List<Entry> entries) {

  /// Marks the rich rules of skep, since firewalld has no comments. It also puts them after the
  /// owner's rules.
  static final int OWN_PRIORITY = 23_770;

  public Zone {
    interfaces = List.copyOf(interfaces);
    entries = List.copyOf(entries);
  }

  /// @param text of a rich rule; empty for the zone's ports and services
  public record Entry(int priority, Rule rule, String text) {}

  /// @param listing one zone of `firewall-cmd --list-all-zones`
  /// @param services gives the output of `firewall-cmd --info-service` for a name
  static Zone parse(String listing, UnaryOperator<String> services) {
    var entries = new ArrayList<Entry>();
    entries.add(new Entry(0, new Rule(RuleAction.ALLOW, ports(listing, services), "", false), ""));
    listing
        .lines()
        .map(String::strip)
        .filter(line -> line.startsWith("rule "))
        .forEach(line -> richRule(line, services).ifPresent(entries::add));
    entries.sort(
        Comparator.comparingInt(Entry::priority)
            .thenComparing(entry -> entry.rule().action() != RuleAction.DENY));
    return new Zone(
        name(listing),
        String.join("", field(listing, "target")),
        field(listing, "interfaces"),
        !field(listing, "sources").isEmpty(),
        entries);
  }

  static String name(String listing) {
    return find(listing, "(\\S+)").orElse("");
  }

  static boolean isActive(String listing) {
    return !field(listing, "interfaces").isEmpty() || !field(listing, "sources").isEmpty();
  }

  /// The ports of a zone or a service. firewalld refuses services that include each other.
  private static List<PortRange> ports(String listing, UnaryOperator<String> services) {
    var ports = new ArrayList<PortRange>();
    for (var port : field(listing, "ports")) {
      var parts = port.split("/", -1);
      ports.addAll(PortRange.parse(parts[parts.length - 1], parts[0]));
    }
    field(listing, "protocols").forEach(protocol -> ports.addAll(PortRange.parse(protocol, "any")));
    Stream.concat(field(listing, "services").stream(), field(listing, "includes").stream())
        .forEach(service -> ports.addAll(ports(services.apply(service), services)));
    return ports;
  }

  /// Empty for rules that do not decide about connections, such as those that only log.
  private static Optional<Entry> richRule(String text, UnaryOperator<String> services) {
    var keywords = text.replaceAll("\"[^\"]*\"", "");
    var verdict = find(keywords, " (accept limit|accept|reject|drop)\\b");
    if (verdict.isEmpty() || keywords.contains(" icmp-") || keywords.contains(" source-port ")) {
      return Optional.empty();
    }
    var action =
        switch (verdict.get()) {
          case "accept" -> RuleAction.ALLOW;
          case "accept limit" -> RuleAction.LIMIT;
          default -> RuleAction.DENY;
        };
    var protocol = value(text, "protocol(?: value)?").orElse("any");
    var ports =
        value(text, "service name")
            .map(service -> ports(services.apply(service), services))
            .orElseGet(() -> PortRange.parse(protocol, value(text, "port port").orElse("any")));
    var condition =
        value(text, "source \\w+")
            .map(source -> "from " + source)
            .or(() -> value(text, "source NOT \\w+").map(source -> "from outside " + source))
            .or(() -> value(text, "destination \\w+").map(address -> "to " + address))
            .or(() -> value(text, "destination NOT \\w+").map(address -> "not to " + address))
            .orElse(text.contains("family=\"ipv6\"") ? "over IPv6" : "");
    int priority = value(text, "priority").map(Integer::parseInt).orElse(0);
    return Optional.of(
        new Entry(priority, new Rule(action, ports, condition, priority == OWN_PRIORITY), text));
  }

  private static List<String> field(String listing, String name) {
    return find(listing, "(?m)^ +" + name + ": +(\\S.*)$")
        .map(words -> List.of(words.split(" +")))
        .orElse(List.of());
  }

  private static Optional<String> value(String rule, String key) {
    return find(rule, " " + key + "=\"([^\"]*)\"");
  }

  private static Optional<String> find(String text, String regex) {
    return Pattern.compile(regex).matcher(text).results().findFirst().map(found -> found.group(1));
  }

  boolean acceptsAll() {
    return target.equals("ACCEPT");
  }

  List<String> ownRules() {
    return entries.stream().filter(entry -> entry.rule().isOwn()).map(Entry::text).toList();
  }
}
