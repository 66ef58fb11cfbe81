package skep.core.firewall;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import skep.core.firewall.Rule.RuleAction;
import skep.ingress.table.IngressTable.PublishedPort;

/// The runtime rules of firewalld. skep changes the runtime and the permanent configuration alike
/// and never reloads, which would discard the owner's runtime rules.
///
/// @param zones those in use, and those with rules of skep
/// @param outer the zone of the default route's interface
public record Firewalld(List<Zone> zones, String defaultZone, Zone outer) implements Ruleset {
  private static final int RULES_PER_COMMAND = 25;

  public Firewalld {
    zones = List.copyOf(zones);
  }

  /// Empty if the listing lacks the default zone.
  ///
  /// @param listing the output of `firewall-cmd --list-all-zones`
  /// @param device the interface of the default route
  /// @param services gives the output of `firewall-cmd --info-service` for a name
  public static Optional<Firewalld> parse(
      String listing, String defaultZone, String device, UnaryOperator<String> services) {
    var zones =
        Stream.of(listing.split("\n(?=\\S)"))
            .filter(text ->
                Zone.isActive(text)
                    || Zone.name(text).equals(defaultZone)
                    || text.contains("priority=\"" + Zone.OWN_PRIORITY))
            .map(text -> Zone.parse(text, services))
            .toList();
    return zones.stream()
        .filter(zone -> zone.interfaces().contains(device))
        .findFirst()
        .or(() -> zones.stream().filter(zone -> zone.name().equals(defaultZone)).findFirst())
        .map(outer -> new Firewalld(zones, defaultZone, outer));
  }

  @Override
  public String name() {
    return "firewalld";
  }

  @Override
  public List<Rule> rules() {
    var rules = new ArrayList<Rule>();
    for (var zone : zones) {
      if (zone.equals(outer) || !(zone.hasSources() || hasInterfaces(zone))) {
        continue;
      }
      var condition = "in zone " + zone.name();
      zone.entries().stream()
          .map(Zone.Entry::rule)
          .forEach(
              rule -> rules.add(new Rule(rule.action(), rule.ports(), condition, rule.isOwn())));
      if (isBanList(zone)) {
        rules.add(new Rule(RuleAction.DENY, PortRange.parse("any", "any"), condition, false));
      }
    }
    outer.entries().forEach(entry -> rules.add(entry.rule()));
    return rules;
  }

  @Override
  public boolean isOpenByDefault() {
    return outer.acceptsAll();
  }

  @Override
  public List<List<String>> additions(List<Opening> wanted) {
    return zones.stream()
        .flatMap(
            zone -> commands(zone, "--add-rich-rule=", richRules(zone, wanted), zone.ownRules()))
        .toList();
  }

  @Override
  public List<List<String>> removals(List<Opening> wanted) {
    return zones.stream()
        .flatMap(
            zone -> commands(zone, "--remove-rich-rule=", zone.ownRules(), richRules(zone, wanted)))
        .toList();
  }

  /// The default zone has every interface that is in no other.
  private boolean hasInterfaces(Zone zone) {
    return !zone.interfaces().isEmpty() || zone.name().equals(defaultZone);
  }

  private boolean isBanList(Zone zone) {
    return !hasInterfaces(zone) && !zone.acceptsAll() && !zone.target().equals("default");
  }

  /// Nodes and clients may arrive through any zone that is in use.
  private List<String> richRules(Zone zone, List<Opening> wanted) {
    if (zone.acceptsAll() || isBanList(zone) || !(zone.hasSources() || hasInterfaces(zone))) {
      return List.of();
    }
    return wanted.stream()
        .flatMap(opening -> opening.ports().stream().map(ports -> richRule(opening, ports)))
        .toList();
  }

  /// Exactly as firewalld prints it.
  private static String richRule(Opening opening, PortRange ports) {
    var source =
        opening.source().isEmpty()
            ? ""
            : " family=\"%s\" source address=\"%s\""
                .formatted(opening.isIpv6() ? "ipv6" : "ipv4", opening.source());
    return "rule priority=\"%d\"%s port port=\"%s\" protocol=\"%s\" accept"
        .formatted(Zone.OWN_PRIORITY, source, ports.numbers("-"), ports.protocol());
  }

  /// Permanent first: only runtime rules are read, so an interrupted change is made again.
  private static Stream<List<String>> commands(
      Zone zone, String option, List<String> rules, List<String> except) {
    return rules.stream()
        .filter(rule -> !except.contains(rule))
        .map(rule -> option + rule)
        .gather(Gatherers.windowFixed(RULES_PER_COMMAND))
        .flatMap(options -> {
          var runtime = new ArrayList<>(List.of("firewall-cmd", "--zone=" + zone.name()));
          runtime.addAll(options);
          var permanent = new ArrayList<>(runtime);
          permanent.add(1, "--permanent");
          return Stream.of(permanent, runtime);
        });
  }

  @Override
  public String openCommand(PublishedPort port) {
    return nowAndPermanently("--zone=%s --add-port=%s".formatted(outer.name(), port));
  }

  @Override
  public String trustCommand(String address) {
    return nowAndPermanently("--zone=trusted --add-source=" + address);
  }

  @Override
  public String listCommand() {
    return "sudo firewall-cmd --zone=%s --list-rich-rules".formatted(outer.name());
  }

  private static String nowAndPermanently(String options) {
    return "sudo firewall-cmd %1$s && sudo firewall-cmd --permanent %1$s".formatted(options);
  }
}
