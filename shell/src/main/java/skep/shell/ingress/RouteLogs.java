package skep.shell.ingress;

import static skep.shell.command.Command.Option.value;

import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import skep.common.LogsRequest;
import skep.protocol.LogLine;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.logs.MergedLog;

/// `skep route logs`: the last requests for routes on all nodes, in the order of time.
record RouteLogs(CommandContext context, Arguments arguments) implements MergedLog.Lines {
  static Command command() {
    return Command.of("route logs", "Show the last HTTP requests that nodes answered")
        .takes(Positionals.optional("[ROUTE]"))
        .flags(
            MergedLog.FOLLOW,
            MergedLog.FORMAT,
            MergedLog.SINCE,
            value("--tail", "-n", "string", "Number of requests from the end of each node's log"))
        .examples("skep route logs --tail 20", "skep route logs -f app.example.com")
        .reads()
        .runs((context, arguments) -> {
          MergedLog.checkFormat(arguments);
          return MergedLog.print(context, arguments, new RouteLogs(context, arguments));
        });
  }

  @Override
  public LogsRequest query() {
    return LogsRequest.ofRoute(
        arguments.positionals().stream().findFirst().map(it -> it.toLowerCase(Locale.ROOT)));
  }

  /// `TIME NODE CLIENT METHOD HOST PATH STATUS BYTES DURATION TASK`; `-` for what there is not.
  @Override
  public void write(LogLine line) {
    line.request()
        .ifPresent(request -> {
          var columns =
              List.of(
                  line.time().truncatedTo(ChronoUnit.MILLIS).toString(),
                  line.node(),
                  request.client(),
                  request.method(),
                  request.host(),
                  request.path(),
                  request.status() == 0 ? "" : String.valueOf(request.status()),
                  String.valueOf(request.bytes()),
                  "%.1fms".formatted(request.micros() / 1000.0),
                  line.task());
          var text = String.join(" ", columns.stream().map(c -> c.isEmpty() ? "-" : c).toList());
          context.line(request.isCut() ? text + " (cut off)" : text);
        });
    context.console().out().flush();
  }
}
