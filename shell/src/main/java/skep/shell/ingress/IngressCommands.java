package skep.shell.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import skep.client.ApiException;
import skep.client.IngressPort;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.UserError;
import skep.health.SafeText;
import skep.model.ModelJson;
import skep.model.PortConfig;
import skep.model.Service;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.format.TextTable;
import skep.shell.format.TextTable.Lines;
import skep.shell.output.OutputFlags;
import skep.text.Failures;
import skep.text.JsonText;
import skep.text.Value;

/// `skep ingress ...`: the ports that every node answers.
public final class IngressCommands {

  private IngressCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("ingress inspect", "Display one or more published ports: tasks, nodes, counters")
            .takes(Positionals.some("PORT [PORT...]"))
            .flags(OutputFlags.INSPECT_FORMAT, OutputFlags.PRETTY)
            .examples("skep ingress inspect --pretty 80", "skep ingress inspect 53/udp")
            .reads()
            .runs(
                OutputFlags.inspecting(
                    IngressPort.class, IngressCommands::document, PrettyIngress::of)),
        Command.of(
                "ingress ls", "List published ports: who is behind them, how many nodes serve them")
            .flags(OutputFlags.FORMAT, OutputFlags.QUIET)
            .examples("skep ingress ls", "skep ingress ls --format '{{.Port}} {{.Tasks}}'")
            .reads()
            .runs((context, arguments) -> {
              OutputFlags.list(context, arguments, listing(context.get(IngressApi.ports())));
              return Exit.OK;
            }),
        Command.of("ingress test", "Ask every node for a published port and show who answers")
            .takes(Positionals.one("PORT"))
            .flags(
                OutputFlags.FORMAT,
                Option.value("--timeout", "duration", "Longest wait for one node (default 2s)"))
            .examples("skep ingress test 80")
            .changes(Command.Effect.NEVER)
            .runs(IngressCommands::runTest));
  }

  private static Listing<IngressPort> listing(List<IngressPort> ports) {
    return Listing.of(ports)
        .column("Port", port -> name(port))
        .column("Service", port -> port.service())
        .column("Target", port -> port.targetPort() + "/" + port.protocol())
        .column("Tasks", port -> String.valueOf(port.backends().size()))
        .column("Nodes", port -> serving(port) + "/" + port.nodes().size())
        .column(
            "Rate",
            "CONN/S",
            port -> String.format(Locale.ROOT, "%.1f", port.connectionsPerSecond()))
        .column("Active", port -> String.valueOf(port.active()))
        .column("Options", port -> String.join(",", port.options()))
        .column("Note", port -> String.join("; ", notes(port)))
        .number("PublishedPort", port -> port.publishedPort())
        .number("TargetPort", port -> port.targetPort())
        .number("TaskCount", port -> port.backends().size())
        .number("NodeCount", port -> port.nodes().size())
        .number("ServingNodes", port -> serving(port))
        .number("ActiveConnections", port -> port.active())
        .field("ConnectionsPerSecond", port -> Value.of(port.connectionsPerSecond()));
  }

  private static long serving(IngressPort port) {
    return port.nodes().stream().filter(IngressCommands::isServing).count();
  }

  static String name(IngressPort port) {
    return port.publishedPort() + "/" + port.protocol();
  }

  static boolean isServing(IngressPort.OnNode node) {
    return node.state().equals("serving") || node.state().equals("degraded");
  }

  /// What a person should know of a port: `node2: another program has the port`.
  static List<String> notes(IngressPort port) {
    var notes = new ArrayList<String>();
    if (port.backends().isEmpty()) {
      notes.add("no task runs");
    }
    for (var node : port.nodes()) {
      if (!node.text().isEmpty()) {
        notes.add(node.node() + ": " + node.text());
      }
    }
    return notes;
  }

  private static Value document(CommandContext context, String name) {
    return JsonText.read(ModelJson.write(find(context, name)));
  }

  /// By `80` or `80/udp`.
  private static IngressPort find(CommandContext context, String name) {
    var wanted = name.contains("/") ? name : name + "/tcp";
    var all = context.get(IngressApi.ports());
    return all.stream()
        .filter(port -> name(port).equals(wanted))
        .findFirst()
        .or(() -> all.stream().filter(port -> name(port).startsWith(name + "/")).findFirst())
        .orElseThrow(() ->
            new UserError(
                Exit.NOT_FOUND, "no such published port: " + name, "see `skep ingress ls`"));
  }

  private static Exit runTest(CommandContext context, Arguments arguments) {
    var port = find(context, arguments.positional(0));
    if (!port.protocol().equals("tcp")) {
      throw UserError.usage(
          "only tcp ports can be tested", "see `skep ingress inspect --pretty " + name(port) + "`");
    }
    if (port.onLoopbackOnly()) {
      throw UserError.usage(
          "port %s is open on the nodes' loopback only, so it cannot be tested from outside"
              .formatted(name(port)),
          "see `skep ingress inspect --pretty " + name(port) + "`");
    }
    var timeout = arguments.duration("--timeout").orElse(PortQuestion.TIMEOUT);
    var answers = PortQuestion.askAll(port, timeout);
    var listing =
        Listing.of(answers)
            .column("Node", answer -> answer.node())
            .column("Address", answer -> answer.address())
            .column("Answer", answer -> answer.text());
    context.console().out().print(listing.render(arguments.text("--format")));
    long answered = answers.stream().filter(PortQuestion.Answer::isAnswered).count();
    if (answered == answers.size()) {
      return Exit.OK;
    }
    return answered == 0 ? Exit.FAILED : Exit.PARTLY_FAILED;
  }

  /// A published port for people.
  static final class PrettyIngress {
    private PrettyIngress() {}

    static String of(Value document) {
      var port = ModelJson.read(IngressPort.class, JsonText.write(document));
      var lines = new Lines();
      lines.add("Port:\t\t" + name(port));
      lines.add("Service:\t" + port.service());
      lines.add("Target:\t\t" + port.targetPort() + "/" + port.protocol());
      lines.given("Options:\t", String.join(", ", port.options()));
      lines.add("Traffic:\t" + port.active() + " connections now");
      lines.add("Tasks:" + (port.backends().isEmpty() ? "\t\tnone runs" : ""));
      if (!port.backends().isEmpty()) {
        indented(lines, tasks(port.backends()));
      }
      lines.add("Nodes:");
      indented(lines, nodes(port.nodes()));
      return lines.toString();
    }

    static void indented(Lines lines, TextTable rows) {
      rows.toString().lines().forEach(line -> lines.add((" " + line).stripTrailing()));
    }

    private static TextTable tasks(List<IngressPort.Backend> backends) {
      var rows = new TextTable("TASK  NODE  ADDRESS  ON ITS NODE  TAKEN  ACTIVE  FAILED");
      for (var one : backends) {
        rows.row(
            one.task(),
            one.node(),
            one.address(),
            one.localAddress(),
            String.valueOf(one.accepted()),
            String.valueOf(one.active()),
            String.valueOf(one.failed()),
            one.ejectedBy() > 0 ? "skipped by " + one.ejectedBy() + " nodes" : "");
      }
      return rows;
    }

    private static TextTable nodes(List<IngressPort.OnNode> nodes) {
      var rows = new TextTable("NODE  ADDRESS  STATE  CONN/S  TAKEN  ACTIVE  REFUSED  IN  OUT");
      for (var one : nodes) {
        rows.row(
            one.node(),
            one.address(),
            one.state(),
            String.format(Locale.ROOT, "%.1f", one.connectionsPerSecond()),
            String.valueOf(one.accepted()),
            String.valueOf(one.active()),
            String.valueOf(one.refused()),
            String.valueOf(one.bytesIn()),
            String.valueOf(one.bytesOut()),
            one.text());
      }
      return rows;
    }
  }

  /// Connects to a published port on every node, from here, and says `GET /`: most services answer
  /// that, and those that do not show at least that the connection is taken.
  static final class PortQuestion {
    static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final int ANSWER_BYTES_MAX = 4_096;
    private static final int TEXT_MAX = 100;

    private PortQuestion() {}

    /// @param isAnswered whether the connection was taken
    record Answer(String node, String address, boolean isAnswered, String text) {}

    /// In order of the nodes; all are asked at once.
    static List<Answer> askAll(IngressPort port, Duration timeout) {
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        var asked = new ArrayList<Future<Answer>>();
        for (var node : port.nodes()) {
          asked.add(threads.submit(() -> ask(node, port, timeout)));
        }
        var answers = new ArrayList<Answer>();
        for (var answer : asked) {
          answers.add(answer.get());
        }
        return List.copyOf(answers);
      } catch (ExecutionException e) {
        throw new IllegalStateException(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return List.of();
      }
    }

    private static Answer ask(IngressPort.OnNode node, IngressPort published, Duration timeout) {
      int port = published.publishedPort();
      var address =
          (node.address().contains(":") ? "[" + node.address() + "]" : node.address()) + ":" + port;
      if (node.address().isEmpty()) {
        return new Answer(node.node(), "", false, "the node has no address yet");
      }
      if (!PortConfig.coversFamily(published.hostIps(), node.address())) {
        var open = String.join(" and ", published.hostIps());
        return new Answer(
            node.node(), address, false, "not tested: the port is open on " + open + " only");
      }
      int millis = Math.toIntExact(timeout.toMillis());
      try (var socket = new Socket()) {
        socket.connect(new InetSocketAddress(node.address(), port), millis);
        socket.setSoTimeout(millis);
        var request = "GET / HTTP/1.0\r\nHost: " + address + "\r\nConnection: close\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(UTF_8));
        return answer(node, address, text(socket.getInputStream()));
      } catch (ConnectException e) {
        return new Answer(node.node(), address, false, "connection refused");
      } catch (SocketTimeoutException e) {
        return new Answer(node.node(), address, false, "no answer within " + millis + " ms");
      } catch (IOException e) {
        return new Answer(node.node(), address, false, Failures.message(e));
      }
    }

    private static String text(InputStream in) throws IOException {
      return new String(in.readNBytes(ANSWER_BYTES_MAX), UTF_8);
    }

    private static Answer answer(IngressPort.OnNode node, String address, String response) {
      if (response.isEmpty()) {
        return new Answer(node.node(), address, false, "connection closed: no task took it");
      }
      var lines = response.lines().toList();
      if (!response.startsWith("HTTP/")) {
        return new Answer(node.node(), address, true, cut(lines.getFirst()));
      }
      int blank = lines.indexOf("");
      var body =
          lines.subList(blank < 0 ? lines.size() : blank, lines.size()).stream()
              .filter(line -> !line.isBlank())
              .findFirst()
              .orElse("");
      var status = lines.getFirst().replaceFirst("^HTTP/\\S+ (\\d+).*", "$1");
      return new Answer(node.node(), address, true, cut((status + " " + body).strip()));
    }

    private static String cut(String text) {
      var printable = text.replaceAll("\\p{Cntrl}", "?");
      return printable.length() <= TEXT_MAX ? printable : printable.substring(0, TEXT_MAX);
    }
  }

  /// The swarm's settings of how a task is taken out of the ingress, in `swarm init` and `update`.
  public static final class IngressSettings {
    public static final Option DEADLINE =
        Option.value(
            "--ingress-deadline",
            "duration",
            "Longest wait for all nodes to stop sending to a task that is to stop (default 5s)");
    public static final Option GRACE =
        Option.value("--ingress-grace", "duration", "From then to its stop signal (default 500ms)");

    private IngressSettings() {}

    public static Value edit(Value given, Arguments arguments) {
      var spec = nanos(given, arguments, DEADLINE, "SkepIngress.RemovalDeadline");
      return nanos(spec, arguments, GRACE, "SkepIngress.DrainGrace");
    }

    private static Value nanos(Value spec, Arguments arguments, Option option, String path) {
      return arguments
          .duration(option.name())
          .map(given -> spec.with(path, given.toNanos()))
          .orElse(spec);
    }
  }

  /// Problems with a service's published ports on single nodes, shown beside its tasks.
  public static final class IngressNotes {
    private IngressNotes() {}

    /// Reports on stderr. The tasks are shown even without a leader.
    public static void warn(CommandContext context, Service service) {
      if (service.endpoint().stream()
          .flatMap(known -> known.ports().stream())
          .allMatch(PortConfig::isHostMode)) {
        return;
      }
      try {
        context.get(IngressApi.ports()).stream()
            .filter(port -> port.serviceId().equals(service.id()))
            .flatMap(port -> lines(port).stream())
            .forEach(context::warn);
      } catch (ApiException _) {
        // the tasks matter more
      }
    }

    private static List<String> lines(IngressPort port) {
      long notServing =
          port.nodes().stream().filter(node -> !node.state().equals("serving")).count();
      var others = notServing < port.nodes().size() ? " (the other nodes serve it)" : "";
      return port.nodes().stream()
          .filter(node -> node.state().equals("failed") || node.state().equals("degraded"))
          .map(node ->
              SafeText.line(
                  "port %s on %s: %s%s"
                      .formatted(IngressCommands.name(port), node.node(), node.text(), others)))
          .toList();
    }
  }
}
