package skep.shell.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.base.Subprocess;
import skep.base.text.ShellWords;
import skep.common.EngineApi;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.PassedOnExit;
import skep.common.WorkingDirectory;
import skep.core.orchestrator.ContainerLabels;
import skep.project.origin.OriginList;
import skep.project.origin.ThisNode;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.TextTable;
import skep.text.Failures;
import skep.text.JsonText;
import skep.text.Value;

/// The commands of Compose that only one Engine can answer. Most run the caller's `docker` program
/// on the containers of a project that runs in place on this node.
final class EngineCommands {
  private static final List<Option> ATTACH =
      List.of(
          value("--detach-keys", "string", "Keys that detach from the container"),
          flag("--no-stdin", "", "Do not attach standard input"),
          flag("--sig-proxy", "", "Pass signals on to the container (default true)"));
  private static final List<Option> COMMIT =
      List.of(
          value("--author", "-a", "string", "Author of the image"),
          many("--change", "-c", "Apply a Dockerfile instruction to the image"),
          value("--message", "-m", "string", "Commit message"),
          flag("--pause", "-p", "Pause the container meanwhile (default true)"));
  private static final List<Option> EXPORT =
      List.of(value("--output", "-o", "string", "Write to this file"));
  private static final List<Option> STATS =
      List.of(
          flag("--all", "-a", "Also containers that do not run"),
          value("--format", "string", "Format output: table, json, 'table TEMPLATE' or 'TEMPLATE'"),
          flag("--no-stream", "", "Print once"),
          flag("--no-trunc", "", "Do not truncate output"));
  private static final List<Option> PERIOD =
      List.of(
          value("--since", "string", "Show events since this time"),
          value("--until", "string", "Show events until this time"));
  private static final DateTimeFormatter EVENT_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSS", Locale.ROOT);

  private EngineCommands() {}

  static List<Command> commands() {
    var services = Positionals.any("[SERVICE...]");
    return List.of(
        onOne("attach", "Attach to the streams of a container", Positionals.one("SERVICE"), ATTACH),
        onOne(
            "commit",
            "Make an image of a container",
            new Positionals("SERVICE [REPOSITORY[:TAG]]", 1, 2, false),
            COMMIT),
        onOne("export", "Write a container's files as tar", Positionals.one("SERVICE"), EXPORT),
        Command.of("compose events", "Follow the events of the containers, in place")
            .takes(services)
            .flags(with(PERIOD, flag("--json", "", "Print JSON objects")))
            .examples("skep compose events --json")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(EngineCommands::events),
        Command.of(
                "compose push", "Push the images that this machine has built to their registries")
            .takes(services)
            .flags(
                flag("--ignore-push-failures", "", "Exit with 0 although a push fails"),
                flag("--include-deps", "", "Also the dependencies of the named services"),
                flag("--quiet", "-q", "Print no progress"))
            .examples("skep compose push")
            .readsProject()
            .runs(EngineCommands::push),
        Command.of("compose stats", "Show what the containers use, in place")
            .takes(Positionals.optional("[SERVICE]"))
            .flags(STATS)
            .examples("skep compose stats --no-stream")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(EngineCommands::stats),
        Command.of("compose top", "List the processes of the containers, in place")
            .takes(services)
            .examples("skep compose top")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(EngineCommands::top));
  }

  private static List<Option> with(List<Option> flags, Option more) {
    return Stream.concat(flags.stream(), Stream.of(more)).toList();
  }

  /// A command that is Docker's own with a service in place of the container.
  private static Command onOne(String verb, String summary, Positionals words, List<Option> flags) {
    return Command.of("compose " + verb, summary + ", in place")
        .takes(words)
        .flags(with(flags, ComposeArguments.INDEX))
        .examples("skep compose %s web".formatted(verb))
        .changesProject()
        .runs((context, arguments) -> {
          var given = arguments.positionals();
          var stack = open(context, arguments, given.subList(0, 1), "`skep compose exec` or `cp`");
          var line = line(verb, arguments, flags);
          line.add(ComposeLists.one(stack, !verb.equals("attach")).containerId().orElseThrow());
          line.addAll(given.subList(1, given.size()));
          return passOn(change(stack, line));
        });
  }

  /// @param instead the commands that work for any project
  /// @throws UserError unless this host's Engine has all of the project's containers
  private static ComposeStack open(
      CommandContext context, Arguments arguments, List<String> keys, String instead) {
    var stack = ComposeStack.open(context, arguments, keys);
    var site = OriginList.site(context, stack.name());
    var here = new ThisNode(context).find();
    var engine = context.environment().getOrDefault("DOCKER_HOST", "");
    String problem;
    if (site.isEmpty() && !stack.deployed().isEmpty()) {
      problem = stack.name() + " does not run in place";
    } else if (here.filter(node -> site.stream().allMatch(it -> it.nodeId().equals(node.id())))
        .isEmpty()) {
      problem = stack.name() + site.map(it -> " runs in " + it.text()).orElse(" is not deployed");
    } else if (!context.isDockerPlugin() && !engine.isEmpty() && !DockerPlugin.isOfHost(engine)) {
      problem = "DOCKER_HOST leads to " + engine;
    } else {
      return stack;
    }
    throw new UserError(
        Exit.FAILED,
        "compose %s works only on the node of a project that runs in place, and %s"
            .formatted(arguments.command().path().getLast(), problem),
        "use " + instead);
  }

  /// Docker's verb with those of `flags` that were given.
  private static List<String> line(String verb, Arguments arguments, List<Option> flags) {
    var line = new ArrayList<>(List.of(verb));
    for (var flag : flags) {
      arguments.texts(flag.name()).forEach(text -> line.add(flag.name() + "=" + text));
    }
    return line;
  }

  private static Exit stats(CommandContext context, Arguments arguments) {
    var stack = open(context, arguments, arguments.positionals(), "`skep stats` or `skep dash`");
    var ids =
        ComposeLists.rows(stack, arguments.isOn("--all")).stream()
            .flatMap(row -> row.containerId().stream())
            .toList();
    // Without any, Docker would show all containers of the host.
    if (ids.isEmpty()) {
      return Exit.OK;
    }
    var line = line("stats", arguments, STATS);
    line.addAll(ids);
    return passOn(docker(context, line, Subprocess::inheritStreams, _ -> {}));
  }

  private static Exit top(CommandContext context, Arguments arguments) {
    var stack = open(context, arguments, arguments.positionals(), "`skep compose exec SERVICE ps`");
    var rows = new ArrayList<List<String>>();
    var titles = List.<String>of();
    for (var row : ComposeLists.rows(stack, false)) {
      if (row.hasProcesses()) {
        var top = context.get(EngineApi.processes(row.containerId().orElseThrow()));
        titles = top.get("Titles").texts();
        for (var process : top.get("Processes").items()) {
          rows.add(new ArrayList<>(List.of(row.key(), String.valueOf(row.number()))));
          rows.getLast().addAll(process.texts());
        }
      }
    }
    if (!rows.isEmpty()) {
      var table = new TextTable("SERVICE  #  " + String.join("  ", titles));
      rows.forEach(table::row);
      context.console().out().print(table.toString());
    }
    return Exit.OK;
  }

  private static Exit events(CommandContext context, Arguments arguments) {
    var stack = open(context, arguments, arguments.positionals(), "`skep events -f`");
    var line = line("events", arguments, PERIOD);
    line.add("--format={{json .}}");
    line.add("--filter=type=container");
    line.add("--filter=label=%s=%s".formatted(ContainerLabels.PROJECT, stack.name()));
    return passOn(
        docker(context, line, docker -> docker, event -> print(stack, JsonText.read(event))));
  }

  private static void print(ComposeStack stack, Value event) {
    var attributes = new TreeMap<>(event.at("Actor.Attributes").fields());
    var service = attributes.getOrDefault(ContainerLabels.SERVICE, Value.nothing()).text();
    var keys = stack.given().services().stream().map(stack::serviceName).toList();
    if (Value.of("True").equals(attributes.get(ContainerLabels.ONE_OFF))
        || !(keys.isEmpty() || keys.contains(stack.serviceName(service)))) {
      return;
    }
    attributes.keySet().removeIf(name -> name.startsWith(ContainerLabels.PREFIX));
    var context = stack.context();
    var time =
        Instant.EPOCH.plusNanos(event.get("timeNano").number()).atZone(context.pacer().zone());
    var id = event.at("Actor.ID").text();
    var action = event.get("Action").text();
    if (stack.arguments().isOn("--json")) {
      var json =
          Value.noFields()
              .with("action", action)
              .with("attributes", new Value.Fields(attributes))
              .with("id", id)
              .with("service", service)
              .with("time", DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time))
              .with("type", "container");
      context.console().data(JsonText.write(json) + "\n");
    } else {
      var details =
          attributes.entrySet().stream()
              .map(each -> each.getKey() + "=" + each.getValue().text())
              .collect(joining(", "));
      context.line(
          "%s container %s %s (%s)".formatted(EVENT_TIME.format(time), action, id, details));
    }
    context.console().out().flush();
  }

  /// As in Compose, only services with both `build:` and `image:` have something to push.
  private static Exit push(CommandContext context, Arguments arguments) {
    var named = arguments.positionals();
    var stack = ComposeStack.open(context, arguments, named);
    var images = new ArrayList<String>();
    for (var entry : stack.checkedFiles().chosen().get("services").fields().entrySet()) {
      var service = entry.getValue();
      if ((named.isEmpty() || named.contains(entry.getKey()) || arguments.isOn("--include-deps"))
          && service.get("build").isPresent()
          && service.get("image").isTrue()) {
        images.add(service.get("image").text());
        images.addAll(service.at("build.tags").texts());
      }
    }
    for (var image : images.stream().distinct().toList()) {
      var quiet = "--quiet=" + ComposeArguments.isQuiet(arguments);
      if (change(stack, List.of("push", quiet, "--", image)) != 0
          && !arguments.isOn("--ignore-push-failures")) {
        return Exit.FAILED;
      }
    }
    return Exit.OK;
  }

  private static int change(ComposeStack stack, List<String> line) {
    if (ComposeArguments.isDry(stack.arguments())) {
      stack
          .context()
          .warn("would run docker " + line.stream().map(ShellWords::quoted).collect(joining(" ")));
      return 0;
    }
    return docker(stack.context(), line, Subprocess::inheritStreams, _ -> {});
  }

  private static Exit passOn(int code) {
    if (code != 0) {
      throw new PassedOnExit(code);
    }
    return Exit.OK;
  }

  /// @param lines gets the program's output, unless `streams` sends that elsewhere
  /// @return its exit code
  private static int docker(
      CommandContext context,
      List<String> line,
      UnaryOperator<Subprocess> streams,
      Consumer<String> lines) {
    var words = new ArrayList<>(List.of("docker"));
    if (context.isDockerPlugin()) {
      words.add("--host=" + context.environment().get(CommandContext.PLUGIN_VARIABLE));
    }
    words.addAll(line);
    context.ui().flush();
    try {
      var process =
          streams
              .apply(Subprocess.of(words).environment(context.environment()))
              .in(WorkingDirectory.of(context.environment()))
              .start();
      Runnable end = () -> Subprocess.kill(process, Duration.ofSeconds(2));
      try (var _ = context.pacer().onInterrupt(end)) {
        return await(process, lines, context::warn);
      } finally {
        end.run();
      }
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "cannot run docker: " + Failures.message(e), "install Docker's client");
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "");
    }
  }

  /// Reads only what has arrived, because an interrupt does not end a read from a pipe.
  static int await(Process process, Consumer<String> lines, Consumer<String> warnings)
      throws IOException, InterruptedException {
    try (var output = process.inputReader(UTF_8);
        var errors = process.errorReader(UTF_8)) {
      while (!process.waitFor(Duration.ofMillis(100))) {
        while (output.ready()) {
          lines.accept(output.readLine());
        }
      }
      output.lines().forEach(lines);
      errors.lines().forEach(warnings);
      return process.exitValue();
    }
  }
}
