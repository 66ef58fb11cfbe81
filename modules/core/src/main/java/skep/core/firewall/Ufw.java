package skep.core.firewall;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import skep.core.firewall.Rule.RuleAction;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.IpRange;

/// The rules of ufw. Those of skep have the comment {@value #COMMENT}.
///
/// @param hasIpv6 whether ufw takes rules for IPv6
public record Ufw(List<Entry> entries, boolean isOpenByDefault, boolean hasIpv6)
    implements Ruleset {
  private static final String COMMENT = "managed-by-skep";

  /// ufw's own record of an incoming rule. Two words for application profiles may precede `in`.
  private static final Pattern TUPLE =
      Pattern.compile(
          "(?m)^### tuple ### (?<action>allow|limit|deny|reject)\\S* (?<protocol>\\S+)"
              + " (?<ports>\\S+) (?<to>\\S+) (?<sourcePorts>\\S+) (?<from>\\S+)(?: \\S+ \\S+)?"
              + " in(?:_(?<device>\\S+))?(?: comment=(?<comment>\\S+))?$");

  public Ufw {
    entries = List.copyOf(entries);
  }

  /// @param source an address or a subnet; empty: anyone
  /// @param isPlain whether it matches by source and ports alone
  public record Entry(Rule rule, String source, boolean isPlain) {
    Opening opening() {
      return new Opening(source, rule.ports());
    }

    /// ufw would overwrite an equal rule, even one that denies.
    boolean settles(Opening wanted) {
      boolean isForSource =
          source.isEmpty()
              ? wanted.source().isEmpty()
              : IpRange.parse(source).filter(range -> range.contains(wanted.source())).isPresent();
      return isPlain && isForSource && wanted.ports().stream().allMatch(rule::covers);
    }
  }

  /// @param config the text of `/etc/ufw/ufw.conf`
  public static boolean isEnabled(String config) {
    return isSet(config, "ENABLED", "yes");
  }

  /// @param userRules the texts of `/etc/ufw/user.rules` and `user6.rules`
  /// @param defaults the text of `/etc/default/ufw`
  /// @param device the interface of the default route
  public static Ufw parse(String userRules, String defaults, String device) {
    return new Ufw(
        TUPLE.matcher(userRules).results().map(tuple -> entry(tuple, device)).toList(),
        isSet(defaults, "DEFAULT_INPUT_POLICY", "accept"),
        isSet(defaults, "IPV6", "yes"));
  }

  private static boolean isSet(String file, String key, String value) {
    return Pattern.compile("(?im)^" + key + "=[\"']?" + value).matcher(file).find();
  }

  private static Entry entry(MatchResult tuple, String publicDevice) {
    var source = tuple.group("from").endsWith("/0") ? "" : tuple.group("from");
    var device = Optional.ofNullable(tuple.group("device"));
    var conditions = new ArrayList<String>();
    device
        .filter(name -> !name.equals(publicDevice))
        .ifPresent(name -> conditions.add("on " + name));
    if (!tuple.group("sourcePorts").equals("any")) {
      conditions.add("from port " + tuple.group("sourcePorts"));
    }
    if (!tuple.group("to").endsWith("/0")) {
      conditions.add("to " + tuple.group("to"));
    }
    boolean isPlain = conditions.isEmpty() && device.isEmpty();
    if (!source.isEmpty()) {
      conditions.addFirst("from " + source);
    } else if (conditions.isEmpty() && tuple.group("from").contains(":")) {
      conditions.add("over IPv6");
    }
    var action =
        switch (tuple.group("action")) {
          case "allow" -> RuleAction.ALLOW;
          case "limit" -> RuleAction.LIMIT;
          default -> RuleAction.DENY;
        };
    var ports = PortRange.parse(tuple.group("protocol"), tuple.group("ports"));
    boolean isOwn =
        HexFormat.of().formatHex(COMMENT.getBytes(UTF_8)).equals(tuple.group("comment"));
    return new Entry(new Rule(action, ports, String.join(" ", conditions), isOwn), source, isPlain);
  }

  @Override
  public String name() {
    return "ufw";
  }

  @Override
  public List<Rule> rules() {
    return entries.stream().map(Entry::rule).toList();
  }

  @Override
  public List<List<String>> additions(List<Opening> wanted) {
    // A rule for anyone is one entry for each IP version, and each can be deleted alone.
    var present =
        entries.stream()
            .filter(entry -> entry.rule().isOwn())
            .filter(entry -> !entry.source().isEmpty() || entry.rule().condition().isEmpty())
            .map(Entry::opening)
            .toList();
    var owners = entries.stream().filter(entry -> !entry.rule().isOwn()).toList();
    return wanted.stream()
        .filter(opening -> !present.contains(opening) && (hasIpv6 || !opening.isIpv6()))
        .filter(opening -> owners.stream().noneMatch(entry -> entry.settles(opening)))
        .map(opening -> command("allow", opening))
        .toList();
  }

  @Override
  public List<List<String>> removals(List<Opening> wanted) {
    return entries.stream()
        .filter(entry -> entry.rule().isOwn())
        .map(Entry::opening)
        .distinct()
        .filter(opening -> !wanted.contains(opening))
        .map(opening -> command("delete allow", opening))
        .toList();
  }

  /// With the comment, `delete` matches only a rule that still has it.
  private static List<String> command(String verb, Opening opening) {
    return List.of(
        "ufw %s proto %s from %s to any port %s comment %s"
            .formatted(
                verb,
                opening.ports().getFirst().protocol(),
                opening.source().isEmpty() ? "any" : opening.source(),
                opening.ports().stream().map(range -> range.numbers(":")).collect(joining(",")),
                COMMENT)
            .split(" "));
  }

  @Override
  public String openCommand(PublishedPort port) {
    return "sudo ufw allow " + port;
  }

  @Override
  public String trustCommand(String address) {
    return "sudo ufw allow from " + address;
  }

  @Override
  public String listCommand() {
    return "sudo ufw status numbered";
  }
}
