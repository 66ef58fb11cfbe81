package skep.shell.project;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import skep.base.text.ShellWords;
import skep.client.RouteInfo;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.UserError;
import skep.health.SafeText;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.service.ConvergenceWait;

/// Waits while certificates of a project's routes are being ordered, and says for what. Used once.
final class CertificateWait {
  private final CommandContext context;
  private final Set<String> services;
  private final Predicate<RouteInfo> isBroken;
  private final Set<String> printed = new HashSet<>();
  private List<RouteInfo> routes = List.of();

  /// @param services names of the project's services
  /// @param isBroken whether a route fails the command, which then waits for no other route
  CertificateWait(CommandContext context, Set<String> services, Predicate<RouteInfo> isBroken) {
    this.context = context;
    this.services = services;
    this.isBroken = isBroken;
  }

  /// @throws UserError when the time is up
  Exit run(Arguments arguments) {
    return ConvergenceWait.asLongAs(context, arguments)
        .until(context, "The certificates are still being ordered.", this::poll, this::late);
  }

  /// The project's routes at the end of the wait.
  List<RouteInfo> routes() {
    return routes;
  }

  /// @throws UserError if one of the [#routes] is broken
  void requireServed() {
    var broken = routes.stream().filter(isBroken).toList();
    for (var route : broken) {
      context.warn(SafeText.line("%s: %s: %s".formatted(route.route(), route.state(), why(route))));
    }
    if (!broken.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "the services run, but clients cannot reach " + broken.getFirst().route(),
          hint(broken));
    }
  }

  private boolean poll() {
    routes =
        context.get(IngressApi.routes()).stream()
            .filter(route -> services.contains(route.service()))
            .toList();
    if (routes.stream().anyMatch(isBroken)) {
      return true;
    }
    for (var route : ordering()) {
      if (printed.isEmpty()) {
        context.line("waiting for certificates");
      }
      var line = SafeText.line(route.route() + ": " + why(route));
      if (printed.add(line)) {
        context.line(line);
      }
    }
    return ordering().isEmpty();
  }

  private List<RouteInfo> ordering() {
    return routes.stream().filter(route -> route.state().equals(RouteInfo.ORDERING)).toList();
  }

  private Exit late() {
    throw new UserError(
        Exit.TIMED_OUT,
        "the services run, but a certificate is still being ordered",
        hint(ordering()));
  }

  /// The route's notes, and the first fault of a node, which may be their cause.
  private static String why(RouteInfo route) {
    var texts = new ArrayList<>(route.notes());
    route.nodes().stream()
        .filter(node -> !node.text().isEmpty())
        .findFirst()
        .ifPresent(node -> texts.add("on %s: %s".formatted(node.node(), node.text())));
    return String.join("; ", texts);
  }

  private static String hint(List<RouteInfo> routes) {
    return routes.isEmpty()
        ? "see `skep route ls`"
        : "see `skep route inspect --pretty %s`"
            .formatted(ShellWords.quoted(routes.getFirst().route()));
  }
}
