package skep.shell.ingress;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toList;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.IngressApi;
import skep.health.SafeText;
import skep.protocol.BlockedPort;
import skep.shell.command.CommandContext;

/// Tells who has published a port or a route that firewalls of nodes block it, and how to open it.
public final class FirewallWarnings {

  /// For the first port of a swarm, a node has to start its proxy.
  private static final Duration BEHIND_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration PENDING_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(100);

  private FirewallWarnings() {}

  /// One problem that several nodes have.
  ///
  /// @param fix empty: it passes by itself
  public record Warning(String text, String fix) {}

  /// Waits for nodes that are opening the ports of these services, then warns on stderr.
  ///
  /// @param services their names or ids
  public static void print(CommandContext context, Collection<String> services) {
    try {
      for (var warning : settled(context, services)) {
        context.warn(SafeText.line("warning: " + warning.text()));
        if (!warning.fix().isEmpty()) {
          context.warn(SafeText.line("hint:  " + warning.fix()));
        }
      }
    } catch (ApiException | UnreachableException _) {
      // The change has been made, so a failed check must not fail the command.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static List<Warning> settled(CommandContext context, Collection<String> services)
      throws InterruptedException {
    var start = context.pacer().now();
    // In a busy swarm some node is always behind, but one that has caught up once knows the ports.
    var uninformed = Optional.<Set<String>>empty();
    while (true) {
      var ports =
          context.get(IngressApi.blockedPorts(false)).stream()
              .filter(
                  port -> services.contains(port.service()) || services.contains(port.serviceId()))
              .toList();
      var waited = Duration.between(start, context.pacer().now());
      var behind = nodes(ports, BlockedPort.BEHIND);
      uninformed.ifPresent(behind::retainAll);
      uninformed = Optional.of(behind);
      if ((behind.isEmpty() || waited.compareTo(BEHIND_TIMEOUT) >= 0)
          && (nodes(ports, BlockedPort.PENDING).isEmpty()
              || waited.compareTo(PENDING_TIMEOUT) >= 0)) {
        var warnings = new ArrayList<>(of(ports));
        if (!behind.isEmpty()) {
          warnings.add(
              new Warning(
                  "the ports are not open yet on %s, so firewalls were not checked there"
                      .formatted(String.join(", ", behind)),
                  "check later with `skep doctor`"));
        }
        return warnings;
      }
      context.pacer().pause(POLL);
    }
  }

  private static Set<String> nodes(List<BlockedPort> ports, String state) {
    return ports.stream()
        .filter(port -> port.state().equals(state))
        .map(BlockedPort::node)
        .collect(toCollection(TreeSet::new));
  }

  public static List<Warning> of(List<BlockedPort> ports) {
    return ports.stream()
        .filter(port -> !port.problem().isEmpty())
        .collect(groupingBy(port -> port.problem() + port.fix(), LinkedHashMap::new, toList()))
        .values()
        .stream()
        .map(FirewallWarnings::warning)
        .toList();
  }

  private static Warning warning(List<BlockedPort> same) {
    var nodes = same.stream().map(BlockedPort::node).distinct().sorted().collect(joining(", "));
    var port = same.getFirst();
    return port.fix().isEmpty()
        ? new Warning("still %s on %s".formatted(port.problem(), nodes), "")
        : new Warning(port.problem() + " on " + nodes, "on %s: %s".formatted(nodes, port.fix()));
  }
}
