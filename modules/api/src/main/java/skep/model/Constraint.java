package skep.model;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// A placement constraint: `key==value` or `key!=value`. Compares whole values, ignoring case. A
/// missing label equals no value; an unknown key matches no node.
///
/// @param key `node.id`, `node.hostname`, `node.ip`, `node.role`, `node.platform.os`,
///   `node.platform.arch`, `node.labels.X` or `engine.labels.X`; case matters only in X
/// @param isEqual true for `==`, false for `!=`
/// @param value to compare with; for `node.ip` an address or a CIDR block
public record Constraint(String key, boolean isEqual, String value) {
  private static final String NODE_LABEL = "node.labels.";
  private static final String ENGINE_LABEL = "engine.labels.";

  /// Empty when `text` has neither operator; such a constraint matches no node.
  public static Optional<Constraint> parse(String text) {
    int equal = text.indexOf("==");
    int unequal = text.indexOf("!=");
    boolean isEqual = equal >= 0 && (unequal < 0 || equal < unequal);
    int at = isEqual ? equal : unequal;
    if (at < 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Constraint(text.substring(0, at).strip(), isEqual, text.substring(at + 2).strip()));
  }

  /// Whether `node` meets every one of `constraints`.
  public static boolean allMet(List<String> constraints, Node node) {
    for (var text : constraints) {
      if (!parse(text).map(constraint -> constraint.isMetBy(node)).orElse(false)) {
        return false;
      }
    }
    return true;
  }

  public boolean isMetBy(Node node) {
    var actual = valueOn(node);
    if (actual.isEmpty()) {
      return !isEqual && key.toLowerCase(Locale.ROOT).contains(".labels.");
    }
    return key.equalsIgnoreCase("node.ip") ? isIpMet(actual.get()) : isMet(actual.get());
  }

  /// The node's value for the key; empty for a label it does not have, or an unknown key.
  public Optional<String> valueOn(Node node) {
    var lower = key.toLowerCase(Locale.ROOT);
    if (lower.startsWith(NODE_LABEL)) {
      return Optional.ofNullable(node.spec().labels().get(key.substring(NODE_LABEL.length())));
    }
    if (lower.startsWith(ENGINE_LABEL)) {
      return Optional.ofNullable(
          node.description().engine().labels().get(key.substring(ENGINE_LABEL.length())));
    }
    return switch (lower) {
      case "node.id" -> Optional.of(node.id());
      case "node.hostname" -> Optional.of(node.hostname());
      case "node.ip" -> Optional.of(node.status().addr());
      case "node.role" -> Optional.of(node.spec().role().wire());
      case "node.platform.os" -> Optional.of(node.description().platform().os());
      case "node.platform.arch" -> Optional.of(node.description().platform().architecture());
      default -> Optional.empty();
    };
  }

  private boolean isMet(String actual) {
    return value.equalsIgnoreCase(actual) == isEqual;
  }

  private boolean isIpMet(String address) {
    var range = IpRange.parse(value);
    return range.isPresent() && range.get().contains(address) == isEqual;
  }
}
