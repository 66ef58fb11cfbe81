package skep.tui.lists;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.client.SwarmStatus.Manager;
import skep.model.Certificate;
import skep.model.Node.NodeState;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.view.CauseText;
import skep.view.NodeHealth;
import skep.view.QuorumText;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;
import skep.view.Tone;

/// List of what is wrong in the swarm, the broken before what only waits.
public final class TroubleTable {
  /// Managers renew their certificates long before.
  static final Duration EXPIRES_SOON = Duration.ofDays(7);

  private TroubleTable() {}

  /// One thing that is wrong.
  ///
  /// @param count running and desired tasks; empty: not a service
  /// @param cause in a few words
  /// @param log the last line that a failed task has logged; empty: none is known
  /// @param help the key that helps most
  /// @param does what the key does
  public record Trouble(
      Ref about,
      Tone tone,
      String name,
      String count,
      String cause,
      String log,
      Action help,
      String does) {}

  public static Table<Trouble> of(DashRows sight) {
    return Table.of(
        List.of(
            Column.text("NAME", 8, 0, row -> new Cell(row.name(), Style.of(row.tone()))),
            Column.text("COUNT", 5, 0, row -> Cell.of(row.count())),
            Column.text("CAUSE", 20, 0, row -> Cell.of(row.cause())),
            Column.wide("LOG", 10, 1, row -> Cell.dim(row.log()))),
        rows(sight),
        Trouble::about);
  }

  /// Whether anything is wrong.
  public static boolean isEmpty(DashRows sight) {
    return rows(sight).isEmpty();
  }

  /// The failed tasks whose last words belong to the list.
  public static List<String> failedTasks(DashRows sight) {
    return sight.services().stream()
        .filter(row -> row.state() == ServiceState.FAILING)
        .flatMap(row -> row.trouble().stream())
        .map(row -> row.task().id())
        .toList();
  }

  private static List<Trouble> rows(DashRows sight) {
    var rows = new ArrayList<Trouble>();
    for (var row : sight.services()) {
      service(sight, row).ifPresent(rows::add);
    }
    for (var row : sight.nodes()) {
      node(row).ifPresent(rows::add);
    }
    sight.swarm().status().stream()
        .flatMap(status -> status.managers().stream())
        .forEach(manager -> manager(sight, manager).ifPresent(rows::add));
    for (var port : sight.swarm().ports()) {
      port(port).ifPresent(rows::add);
    }
    for (var route : sight.swarm().routes()) {
      route(route).ifPresent(rows::add);
    }
    for (var certificate : sight.swarm().objects().certificates().values()) {
      certificate(sight, certificate).ifPresent(rows::add);
    }
    for (var problem : sight.swarm().problems()) {
      rows.add(
          new Trouble(
              Ref.node(problem.nodeId()),
              Tone.WARNING,
              problem.node(),
              "",
              (problem.network().isEmpty() ? "" : "network %s: ".formatted(problem.network()))
                  + problem.explained(),
              "",
              Action.Look.DESCRIBE,
              "describe"));
    }
    rows.addAll(VolumeTable.troubles(sight));
    // The sort is stable.
    rows.sort(Comparator.comparingInt(row -> row.tone() == Tone.BAD ? 0 : 1));
    return rows;
  }

  private static Optional<Trouble> service(DashRows sight, ServiceHealth row) {
    boolean isWrong =
        switch (row.state()) {
          case FAILING, PENDING, PAUSED -> true;
          case RUNNING, STOPPED, COMPLETE, STOPPING, STARTING, UPDATING -> false;
        };
    if (!isWrong) {
      return Optional.empty();
    }
    boolean isUndone = row.service().previousSpec().isPresent() && !row.isHeld();
    boolean isFailing = row.state() == ServiceState.FAILING;
    var help =
        isUndone ? Action.Do.ROLL_BACK : isFailing ? Action.Look.SERVICE_LOGS : Action.Look.WHY;
    return Optional.of(
        new Trouble(
            Ref.of(row),
            row.tone(),
            row.name(),
            row.count(),
            CauseText.of(row),
            isFailing
                ? row.trouble().map(task -> sight.lastWords(task.task().id())).orElse("")
                : "",
            help,
            isUndone ? "roll back" : isFailing ? "logs" : "why"));
  }

  private static Optional<Trouble> node(NodeHealth row) {
    var state = row.node().status().state();
    var cause =
        state == NodeState.READY
            ? row.node()
                .managerStatus()
                .map(manager -> manager.message())
                .filter(text -> !text.isEmpty())
                .or(() -> row.diskProblem().map(problem -> problem + ": see `skep node df`"))
                .orElse("")
            : row.word() + (row.reason().isEmpty() ? "" : ": " + row.reason());
    return cause.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Trouble(
                Ref.of(row),
                state == NodeState.DOWN ? Tone.BAD : Tone.WARNING,
                row.name(),
                "",
                cause,
                "",
                Action.Look.EVENTS_OF,
                "events"));
  }

  /// A manager that does not answer while its node seems well, or whose certificate ends soon.
  private static Optional<Trouble> manager(DashRows sight, Manager manager) {
    boolean isReady =
        sight.nodes().stream()
            .filter(row -> row.node().status().state() == NodeState.READY)
            .anyMatch(row -> row.name().equals(manager.name()));
    var left = manager.certificateExpires().map(end -> Duration.between(sight.now(), end));
    String cause;
    if (manager.voter() && !manager.reachable() && isReady) {
      cause = "takes no part in the group of managers";
    } else if (left.filter(Duration::isNegative).isPresent()) {
      cause = "its certificate has expired";
    } else if (left.filter(time -> time.compareTo(EXPIRES_SOON) < 0).isPresent()) {
      cause = "its certificate expires in " + QuorumText.age(left.get());
    } else {
      return Optional.empty();
    }
    return Optional.of(
        new Trouble(
            new Ref(Ref.Kind.MANAGER, manager.id()),
            Tone.WARNING,
            manager.name(),
            "",
            cause,
            "",
            Action.Look.DESCRIBE,
            "describe"));
  }

  /// One line for a port, whatever the number of nodes that do not serve it.
  private static Optional<Trouble> port(IngressPort port) {
    var failed = port.nodes().stream().filter(node -> node.state().equals("failed")).toList();
    return failed.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Trouble(
                IngressTables.ref(port),
                Tone.BAD,
                port.publishedPort() + "/" + port.protocol(),
                "",
                "%s on %s"
                    .formatted(
                        failed.getFirst().text(),
                        failed.stream()
                            .map(IngressPort.OnNode::node)
                            .collect(Collectors.joining(", "))),
                "",
                Action.Go.OPEN,
                "open"));
  }

  private static Optional<Trouble> route(RouteInfo route) {
    var notes =
        Stream.concat(
                route.notes().stream(),
                route.nodes().stream()
                    .filter(node -> !node.text().isEmpty())
                    .map(node -> node.node() + ": " + node.text()))
            .collect(Collectors.joining("; "));
    if (route.state().equals(RouteInfo.SERVING) && notes.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Trouble(
            new Ref(Ref.Kind.ROUTE, route.route()),
            route.refusesClients() ? Tone.BAD : Tone.WARNING,
            route.route().isEmpty() ? route.service() : route.route(),
            "",
            notes.isEmpty() ? route.state() : notes,
            "",
            Action.Look.WHY,
            "why"));
  }

  private static Optional<Trouble> certificate(DashRows sight, Certificate certificate) {
    var left = certificate.notAfter().map(end -> Duration.between(sight.now(), end));
    boolean isValid = left.filter(Duration::isPositive).isPresent();
    boolean endsSoon = isValid && left.get().compareTo(EXPIRES_SOON) < 0;
    if (certificate.problem().isEmpty()
        && !endsSoon
        && (isValid || certificate.order().isPresent())) {
      return Optional.empty();
    }
    return Optional.of(
        new Trouble(
            new Ref(Ref.Kind.CERTIFICATE, certificate.name()),
            isValid ? Tone.WARNING : Tone.BAD,
            certificate.name(),
            "",
            "certificate: "
                + (endsSoon && certificate.problem().isEmpty()
                    ? "expires in " + QuorumText.age(left.get())
                    : certificate.status(sight.now())),
            "",
            Action.Look.WHY,
            "why"));
  }
}
