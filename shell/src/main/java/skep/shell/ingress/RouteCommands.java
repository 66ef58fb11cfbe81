package skep.shell.ingress;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import skep.client.ApiPath;
import skep.client.RouteInfo;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.shell.format.Listing;
import skep.shell.format.TextTable;
import skep.shell.format.TextTable.Lines;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.kit.OutputFlags;
import skep.text.JsonText;
import skep.text.Value;

/// `skep route ...`: the host names that every node answers over HTTP.
public final class RouteCommands {

  private RouteCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("route inspect", "Display one or more HTTP routes: tasks, nodes, counters")
            .takes(Positionals.some("ROUTE [ROUTE...]"))
            .flags(OutputFlags.INSPECT_FORMAT, OutputFlags.PRETTY)
            .examples("skep route inspect --pretty app.example.com")
            .reads()
            .runs(
                OutputFlags.inspecting(RouteInfo.class, RouteCommands::document, PrettyRoute::of)),
        RouteLogs.command(),
        Command.of("route ls", "List HTTP routes: which service answers a host name, and how fast")
            .flags(OutputFlags.FORMAT, OutputFlags.QUIET)
            .examples("skep route ls", "skep route ls --format '{{.Route}} {{.Service}}'")
            .reads()
            .runs(
                (context, arguments) -> {
                  OutputFlags.list(context, arguments, listing(routes(context)));
                  return Exit.OK;
                }));
  }

  private static List<RouteInfo> routes(CommandContext context) {
    return context.list(RouteInfo.class, ApiPath.of("skep", "routes"));
  }

  private static Listing<RouteInfo> listing(List<RouteInfo> routes) {
    return Listing.of(routes)
        .column("Route", route -> route.route().isEmpty() ? "-" : route.route())
        .column("Service", route -> route.service())
        .column(
            "Target", route -> route.targetPort() == 0 ? "" : String.valueOf(route.targetPort()))
        .column("Tls", route -> route.tls().isEmpty() ? "off" : route.tls())
        .column("Tasks", route -> String.valueOf(route.tasks().size()))
        .column("State", route -> route.stateText())
        .column("Rate", "REQ/S", route -> number(route.requestsPerSecond()))
        .column("Errors", "ERR/S", route -> number(route.errorsPerSecond()))
        .column("P95", route -> p95(route.p95Millis()))
        .column("Options", route -> String.join(",", route.options()))
        .column("Note", route -> String.join("; ", notes(route)));
  }

  private static List<String> notes(RouteInfo route) {
    var notes = new ArrayList<>(route.notes());
    for (var node : route.nodes()) {
      if (!node.text().isEmpty()) {
        notes.add(node.node() + ": " + node.text());
      }
    }
    return notes;
  }

  private static String number(double rate) {
    return String.format(Locale.ROOT, "%.1f", rate);
  }

  private static String p95(int millis) {
    return millis == 0 ? "" : "<" + millis + "ms";
  }

  private static Value document(CommandContext context, String name) {
    return routes(context).stream()
        .filter(route -> route.route().equalsIgnoreCase(name))
        .findFirst()
        .map(route -> JsonText.read(ModelJson.write(route)))
        .orElseThrow(
            () -> new UserError(Exit.NOT_FOUND, "no such route: " + name, "see `skep route ls`"));
  }

  /// A route for people.
  private static final class PrettyRoute {
    private PrettyRoute() {}

    static String of(Value route) {
      var lines = new Lines();
      lines.add("Route:\t\t" + route.get("Route").text());
      lines.add("Service:\t" + route.get("Service").text());
      lines.add("Target:\t\t" + route.get("TargetPort").text() + "/tcp");
      lines.add("State:\t\t" + route.get("State").text());
      lines.given("Maintenance:\t", route.get("Maintenance").text());
      lines.given("TLS:\t\t", route.get("Tls").text());
      lines.given("Options:\t", String.join(", ", route.get("Options").texts()));
      route.get("Notes").texts().forEach(note -> lines.add("Note:\t\t" + note));
      lines.add("Tasks:" + (route.get("Tasks").items().isEmpty() ? "\t\tnone runs" : ""));
      var tasks = new TextTable("TASK  NODE  ADDRESS");
      for (var task : route.get("Tasks").items()) {
        tasks.row(task.get("Task").text(), task.get("Node").text(), task.get("Address").text());
      }
      indented(lines, tasks, route.get("Tasks"));
      lines.add("Nodes:");
      var nodes = new TextTable("NODE  2XX  3XX  4XX  5XX  UNANSWERED  ACTIVE  IN  OUT");
      for (var node : route.get("Nodes").items()) {
        var responses = node.get("Answers").items();
        nodes.row(
            node.get("Node").text(),
            count(responses, 1),
            count(responses, 2),
            count(responses, 3),
            count(responses, 4),
            String.valueOf(node.get("Unanswered").number()),
            String.valueOf(node.get("Active").number()),
            String.valueOf(node.get("BytesIn").number()),
            String.valueOf(node.get("BytesOut").number()),
            node.get("Text").text());
      }
      indented(lines, nodes, route.get("Nodes"));
      return lines.toString();
    }

    private static String count(List<Value> responses, int kind) {
      return responses.size() <= kind ? "0" : String.valueOf(responses.get(kind).number());
    }

    private static void indented(Lines lines, TextTable rows, Value items) {
      if (!items.items().isEmpty()) {
        rows.toString().lines().forEach(line -> lines.add((" " + line).stripTrailing()));
      }
    }
  }
}
