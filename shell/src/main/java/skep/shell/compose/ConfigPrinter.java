package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.base.text.YamlText;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.common.WorkingDirectory;
import skep.compose.ComposeConfig;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.project.stack.FileFaults;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.project.CommandProject;
import skep.spec.ProjectBackup;
import skep.text.Failures;
import skep.text.Hashes;
import skep.text.JsonText;
import skep.text.Value;

/// `skep compose config`: the merged project, or lists from it. Works without a swarm.
record ConfigPrinter(ComposeConfig config, Arguments arguments, boolean isPlugin) {
  private static final String VERBATIM = "--no-interpolate";

  /// As in Compose, these keys of a service are no reason for a new container.
  private static final List<String> UNHASHED =
      List.of("build", "depends_on", "profiles", "pull_policy", "scale");

  private static final List<String> KINDS = List.of("networks", "volumes", "secrets", "configs");

  static Command command() {
    return Command.of("compose config", "Check the project's files, and print them merged")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(
            flag("--environment", "", "Print the variables that the files may use"),
            value("--format", "string", "Format output: yaml or json"),
            value("--hash", "string", "Print a hash of these services' settings: a,b or *"),
            flag("--images", "", "Print the names of the images"),
            flag("--networks", "", "Print the names of the networks"),
            flag(VERBATIM, "", "Leave variables and env_file as they are written"),
            value("--output", "-o", "string", "Write to this file"),
            flag("--profiles", "", "Print the names of the profiles"),
            flag("--quiet", "-q", "Only check"),
            flag("--services", "", "Print the names of the services"),
            flag("--volumes", "", "Print the names of the volumes"))
        .refuses(
            "--lock-image-digests! --resolve-image-digests!",
            "`up` pins each image itself; `skep compose ps --no-trunc` shows the digests")
        .refuses("--models!", "skep runs no models")
        .refuses(
            "--no-consistency! --no-env-resolution! --no-normalize! --no-path-resolution! --variables!",
            "skep fills in, checks and merges the files in one step; --environment prints the variables")
        .examples("skep compose config", "skep compose config --services")
        .readsProject()
        .runs(ConfigPrinter::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    ComposeConfig config;
    try {
      var options = CommandProject.withoutSwarm(context, arguments).options();
      config =
          arguments.isOn(VERBATIM)
              ? ComposeConfig.readUninterpolated(options)
              : ComposeConfig.read(
                  options.withStored(project -> stored(context, options, project)));
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
    FileFaults.warn(context, config.warnings());
    var text = new ConfigPrinter(config, arguments, context.isDockerPlugin()).text();
    var file = arguments.text("--output");
    if (arguments.isOn("--quiet")) {
      return Exit.OK;
    }
    if (file.isEmpty()) {
      context.console().data(text);
    } else if (ComposeArguments.isDry(arguments)) {
      context.warn("would write " + file);
    } else {
      try {
        Files.writeString(WorkingDirectory.of(context.console().environment()).resolve(file), text);
      } catch (IOException e) {
        throw new UserError(
            Exit.FAILED, "cannot write %s: %s".formatted(file, FileTrouble.reason(e)), "");
      }
    }
    return Exit.OK;
  }

  private static SortedMap<String, String> stored(
      CommandContext context, ProjectOptions options, String project) {
    try {
      return options.stored().of(project);
    } catch (ApiException | UnreachableException e) {
      context.warn("warning: variables that a swarm stores are left out: " + Failures.message(e));
      return new TreeMap<>();
    }
  }

  private String text() {
    boolean isJson = ComposeArguments.choice(arguments, "--format", "yaml", "json").equals("json");
    var model = model();
    for (var kind : List.of("services", "volumes", "networks")) {
      if (arguments.isOn("--" + kind)) {
        return lines(model.get(kind).fields().keySet());
      }
    }
    if (arguments.has("--hash")) {
      var named = arguments.text("--hash");
      var keys =
          named.equals("*")
              ? model.get("services").fields().keySet()
              : List.of(named.split(",", -1));
      return lines(keys.stream().map(key -> key + " " + hash(key)).toList());
    }
    if (arguments.isOn("--images")) {
      return lines(model.get("services").fields().keySet().stream().map(config::image).toList());
    }
    if (arguments.isOn("--profiles")) {
      return lines(
          config.complete().get("services").fields().values().stream()
              .flatMap(service -> service.get("profiles").texts().stream())
              .distinct()
              .toList());
    }
    if (arguments.isOn("--environment")) {
      return lines(
          config.variables().entrySet().stream()
              .map(each -> each.getKey() + "=" + each.getValue())
              .toList());
    }
    return isJson ? JsonText.writeIndented(model) + "\n" : YamlText.write(model);
  }

  private String hash(String key) {
    var service = config.complete().get("services").get(key);
    if (!service.isPresent()) {
      throw new UserError(
          Exit.FAILED, "no such service: " + key, "see `skep compose config --services`");
    }
    var fields = new LinkedHashMap<>(service.fields());
    var deploy = new LinkedHashMap<>(service.get("deploy").fields());
    deploy.remove("replicas");
    fields.put("deploy", new Value.Fields(deploy));
    fields.keySet().removeAll(UNHASHED);
    return Hashes.sha256Hex(JsonText.write(sorted(new Value.Fields(fields))));
  }

  private static Value sorted(Value value) {
    if (value instanceof Value.Fields(var fields)) {
      var byName = new TreeMap<String, Value>();
      fields.forEach((name, field) -> byName.put(name, sorted(field)));
      return new Value.Fields(byName);
    }
    return value instanceof Value.Items(var items)
        ? Value.list(items, ConfigPrinter::sorted)
        : value;
  }

  /// A service in the shapes that scripts for Docker Compose read with `jq`.
  private Value asCompose(Value service) {
    var order = new LinkedHashMap<>(service.get("depends_on").fields());
    service.get("depends_on").items().forEach(key -> order.put(key.text(), Value.nothing()));
    order.replaceAll((_, need) -> {
      var fields = new LinkedHashMap<>(need.fields());
      fields.putIfAbsent("condition", Value.of("service_started"));
      fields.putIfAbsent("required", Value.of(true));
      return new Value.Fields(fields);
    });
    var ports =
        Value.list(
            service.get("ports").items(),
            port -> port.withFilled("published", Value.of(port.get("published").text())));
    var shaped =
        service
            .withFilled("depends_on", new Value.Fields(order))
            .withFilled("ports", ports)
            .withFilled("volumes", Value.list(service.get("volumes").items(), this::absolute));
    var args = new LinkedHashMap<>(service.at("build.args").fields());
    if (args.isEmpty() || arguments.isOn(VERBATIM)) {
      return shaped;
    }
    args.keySet()
        .removeIf(name ->
            !service.at("build.args").get(name).isPresent()
                && !config.variables().containsKey(name));
    args.replaceAll((name, given) ->
        given.isPresent()
            ? given
            : Value.of(config.variables().getOrDefault(name, "").replace("$", "$$")));
    return shaped.with("build.args", new Value.Fields(args));
  }

  private Value absolute(Value mount) {
    var source = mount.get("source").text();
    return mount.get("type").text().equals("bind") && source.startsWith(".")
        ? mount.with("source", Path.of(config.directory(), source).normalize().toString())
        : mount;
  }

  private static String lines(Collection<String> words) {
    return Listing.lines(words.stream().sorted().toList());
  }

  /// As Compose has it: with the names that objects get, and without the unused ones.
  private Value model() {
    var fields = new LinkedHashMap<String, Value>();
    fields.put("name", Value.of(config.name()));
    config.chosen().fields().forEach(fields::putIfAbsent);
    if (isPlugin) {
      var services = new LinkedHashMap<>(config.chosen().get("services").fields());
      services.replaceAll((_, service) -> asCompose(service));
      fields.put("services", new Value.Fields(services));
    }
    for (var kind : KINDS) {
      var keys = used(kind);
      if (arguments.isOn("--all-resources") || arguments.isOn(VERBATIM)) {
        keys.addAll(config.chosen().get(kind).fields().keySet());
      }
      var objects = new LinkedHashMap<String, Value>();
      for (var key : keys) {
        objects.put(
            key, config.chosen().get(kind).get(key).with("name", config.objectName(kind, key)));
      }
      if (objects.isEmpty()) {
        fields.remove(kind);
      } else {
        fields.put(kind, new Value.Fields(objects));
      }
    }
    return new Value.Fields(fields);
  }

  private SortedSet<String> used(String kind) {
    var keys = new TreeSet<String>();
    var declared = config.chosen().get(kind).fields();
    for (var service : config.chosen().get("services").fields().values()) {
      keys.addAll(service.get(kind).fields().keySet());
      for (var uses : List.of(service.get(kind), service.get("build").get(kind))) {
        uses.items().stream()
            .map(use -> use.get("source").text())
            .filter(declared::containsKey)
            .forEach(keys::add);
      }
      if (kind.equals("networks")
          && !service.get(kind).isTrue()
          && !service.get("network_mode").isTrue()) {
        keys.add("default");
      }
    }
    // The settings of backups name secrets and volumes too.
    if (config.chosen().get(ProjectBackup.KEY).isPresent()) {
      keys.addAll(declared.keySet());
    }
    return keys;
  }
}
