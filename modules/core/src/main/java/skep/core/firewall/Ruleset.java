package skep.core.firewall;

import java.util.List;
import java.util.Optional;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.PublishedPort;

/// The rules of an active firewall at one moment.
public sealed interface Ruleset permits Ufw, Firewalld {

  /// Name of the program.
  String name();

  /// The rules for clients that arrive on the interface of the default route, in order.
  List<Rule> rules();

  boolean isOpenByDefault();

  /// Commands that add the rules which are missing for `wanted`. They change no rule of the owner.
  List<List<String>> additions(List<Opening> wanted);

  /// Commands that delete skep's rules for anything but `wanted`.
  List<List<String>> removals(List<Opening> wanted);

  /// The command line with which an operator opens a port for good.
  String openCommand(PublishedPort port);

  /// The command line with which an operator lets another node in for good.
  String trustCommand(String address);

  /// The command line that lists the rules.
  String listCommand();

  default PortAccess access(PublishedPort port) {
    return PortAccess.of(PortRange.of(port), rules(), isOpenByDefault());
  }

  /// Whether the rules admit clients to the port, and only those that a rule of the host's owner
  /// has chosen for this port in particular. The owner may have chosen everybody.
  default boolean isAllowedByOwner(PublishedPort port) {
    var naming =
        rules().stream().filter(rule -> !rule.isOwn() && rule.names(PortRange.of(port))).toList();
    return switch (access(port).kind()) {
      case RESTRICTED -> true;
      case OPEN, FILTERED ->
          PortAccess.of(PortRange.of(port), naming, false)
                  .kind()
                  .compareTo(PortAccess.Kind.FILTERED)
              <= 0;
      case CLOSED, DENIED -> false;
    };
  }

  /// Whether a rule of skep opens the port to anyone.
  default boolean isOpenedBySkep(PublishedPort port) {
    return rules().stream()
        .anyMatch(
            rule -> rule.isOwn() && rule.condition().isEmpty() && rule.covers(PortRange.of(port)));
  }

  /// Whether the host's owner has neither opened, restricted nor denied the port.
  default boolean isLeftToSkep(PublishedPort port) {
    var owners = rules().stream().filter(rule -> !rule.isOwn()).toList();
    return PortAccess.of(PortRange.of(port), owners, isOpenByDefault()).kind()
        == PortAccess.Kind.CLOSED;
  }

  /// What users must know about a port that a node listens on; empty if it is open.
  default Optional<PortFault> fault(PublishedPort port) {
    var access = access(port);
    var text =
        switch (access.kind()) {
          case OPEN, FILTERED -> "";
          case RESTRICTED -> "allows %s only %s".formatted(port, clients(access.clients()));
          case CLOSED -> "blocks %s: %s".formatted(port, openCommand(port));
          case DENIED ->
              "has a rule that denies %s: delete it (see `%s`), then %s"
                  .formatted(port, listCommand(), openCommand(port));
        };
    var kind = access.kind() == PortAccess.Kind.RESTRICTED ? PortFault.DEGRADED : PortFault.BLOCKED;
    return text.isEmpty()
        ? Optional.empty()
        : Optional.of(new PortFault(port, kind, name() + " " + text));
  }

  /// Like [#fault], for a database port. A blocked database port is not a failure, so the text does
  /// not advise opening it.
  default Optional<PortFault> databaseFault(PublishedPort port) {
    return switch (access(port).kind()) {
      case OPEN, FILTERED -> Optional.empty();
      case RESTRICTED ->
          fault(port).map(it -> new PortFault(port, PortFault.DATABASE_RESTRICTED, it.text()));
      case DENIED ->
          Optional.of(
              new PortFault(
                  port, PortFault.DATABASE_RESTRICTED, name() + " has a rule that denies " + port));
      case CLOSED ->
          Optional.of(
              new PortFault(
                  port,
                  PortFault.DATABASE_CLOSED,
                  "%s blocks %s, which is a private port".formatted(name(), port)));
    };
  }

  private static String clients(List<String> all) {
    return all.size() <= 3
        ? String.join(", ", all)
        : "%s and %d more".formatted(all.getFirst(), all.size() - 1);
  }
}
