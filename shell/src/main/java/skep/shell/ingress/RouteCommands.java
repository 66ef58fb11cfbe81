package skep.shell.ingress;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import skep.client.RouteInfo;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.format.TextTable;
import skep.shell.format.TextTable.Lines;
import skep.shell.ingress.IngressCommands.PrettyIngress;
import skep.shell.output.OutputFlags;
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
            .runs((context, arguments) -> {
              OutputFlags.list(context, arguments, listing(context.get(IngressApi.routes())));
              return Exit.OK;
            }));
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
        .column("Note", route -> String.join("; ", notes(route)))
        .number("TaskCount", route -> route.tasks().size())
        .field("RequestsPerSecond", route -> Value.of(route.requestsPerSecond()))
        .field("ErrorsPerSecond", route -> Value.of(route.errorsPerSecond()));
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
    return context.get(IngressApi.routes()).stream()
        .filter(route -> route.route().equalsIgnoreCase(name))
        .findFirst()
        .map(route -> JsonText.read(ModelJson.write(route)))
        .orElseThrow(
            () -> new UserError(Exit.NOT_FOUND, "no such route: " + name, "see `skep route ls`"));
  }

  /// A route for people.
  private static final class PrettyRoute {
    private PrettyRoute() {}

    static String of(Value document) {
      var route = ModelJson.read(RouteInfo.class, JsonText.write(document));
      var lines = new Lines();
      lines.add("Route:\t\t" + route.route());
      lines.add("Service:\t" + route.service());
      lines.add("Target:\t\t" + route.targetPort() + "/tcp");
      lines.add("State:\t\t" + (route.lacksTasks() ? route.stateText() : route.state()));
      lines.given("Maintenance:\t", route.maintenance());
      lines.given("TLS:\t\t", route.tls());
      lines.given("Options:\t", String.join(", ", route.options()));
      route.notes().forEach(note -> lines.add("Note:\t\t" + note));
      lines.add("Tasks:" + (route.tasks().isEmpty() ? "\t\tnone runs" : ""));
      if (!route.tasks().isEmpty()) {
        var tasks = new TextTable("TASK  NODE  ADDRESS");
        route.tasks().forEach(task -> tasks.row(task.task(), task.node(), task.address()));
        PrettyIngress.indented(lines, tasks);
      }
      lines.add("Nodes:");
      var nodes = new TextTable("NODE  2XX  3XX  4XX  5XX  UNANSWERED  ACTIVE  IN  OUT");
      for (var node : route.nodes()) {
        nodes.row(
            node.node(),
            count(node.answers(), 1),
            count(node.answers(), 2),
            count(node.answers(), 3),
            count(node.answers(), 4),
            String.valueOf(node.unanswered()),
            String.valueOf(node.active()),
            String.valueOf(node.bytesIn()),
            String.valueOf(node.bytesOut()),
            node.text());
      }
      if (!route.nodes().isEmpty()) {
        PrettyIngress.indented(lines, nodes);
      }
      return lines.toString();
    }

    private static String count(List<Long> responses, int kind) {
      return responses.size() <= kind ? "0" : String.valueOf(responses.get(kind));
    }
  }
}
