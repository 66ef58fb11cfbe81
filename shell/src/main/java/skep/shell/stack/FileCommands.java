package skep.shell.stack;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.Exit;
import skep.common.FilesApi;
import skep.common.ServicesApi;
import skep.common.SpecUpdate;
import skep.common.TakenTerminal;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.health.NaturalOrder;
import skep.model.ModelJson;
import skep.model.StoredFile;
import skep.project.rollout.AwaitedService;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.shell.service.ConvergenceWait;
import skep.text.JsonText;
import skep.text.Value;

/// `skep secret ...` and `skep config ...`, which are alike.
///
/// @param noun `secret` or `config`
public record FileCommands(String noun) {
  private static final List<String> FILTERS = List.of("id", "label", "name");

  public List<Command> all() {
    var capital = noun.toUpperCase(Locale.ROOT);
    return List.of(
        Command.of(noun + " create", "Create a " + noun + " from a file or stdin")
            .takes(new Positionals(capital + " file|-", 2, 2, false))
            .flags(
                Option.many("--label", "-l", OutputFlags.capital(noun) + " labels"),
                Option.value("--template-driver", "string", "Template driver (golang)"))
            .lacks("--driver")
            .examples("skep %s create site ./site.conf".formatted(noun))
            .runs(this::runCreate),
        Command.of(noun + " inspect", "Display detailed information on one or more " + noun + "s")
            .takes(Positionals.some("%1$s [%1$s...]".formatted(capital)))
            .flags(OutputFlags.INSPECT_FORMAT, OutputFlags.PRETTY)
            .examples("skep %s inspect site".formatted(noun))
            .reads()
            .runs(
                OutputFlags.inspecting(
                    api().type(),
                    (context, name) -> context.get(api().get(name).json()),
                    this::pretty)),
        Command.of(noun + " ls", "List " + noun + "s")
            .flags(OutputFlags.LIST)
            .examples("skep %s ls".formatted(noun))
            .reads()
            .runs(this::runLs),
        Command.of(noun + " rm", "Remove one or more " + noun + "s")
            .takes(Positionals.some("%1$s [%1$s...]".formatted(capital)))
            .examples("skep %s rm site".formatted(noun))
            .runs(this::runRm),
        Command.of(noun + " update", "Replace the data of a " + noun)
            .takes(new Positionals(capital + " [file|-]", 1, 2, false))
            .flags(
                ConvergenceWait.DETACH,
                ConvergenceWait.QUIET,
                Option.flag(
                    "--roll",
                    "",
                    "Update the services that use the " + noun + " to its newest data"),
                ConvergenceWait.TIMEOUT)
            .examples(
                "skep %s update site ./site.conf".formatted(noun),
                "skep %s update --roll site ./site.conf".formatted(noun))
            .dryRun()
            .changesProject()
            .runs(this::runUpdate));
  }

  private FilesApi<?> api() {
    return FilesApi.of(noun + "s");
  }

  private Exit runCreate(CommandContext context, Arguments arguments) {
    var labels = new TreeMap<String, Value>();
    for (var label : arguments.texts("--label")) {
      int equals = label.indexOf('=');
      labels.put(
          equals < 0 ? label : label.substring(0, equals),
          Value.of(equals < 0 ? "" : label.substring(equals + 1)));
    }
    var spec =
        Value.noFields()
            .with("Name", Value.of(arguments.positional(0)))
            .with("Labels", new Value.Fields(labels))
            .with("Data", Value.of(data(context, arguments.positional(1))));
    if (arguments.has("--template-driver")) {
      spec = spec.with("Templating.Name", Value.of(arguments.text("--template-driver")));
    }
    context.line(context.send(api().create(spec)));
    return Exit.OK;
  }

  private static String data(CommandContext context, String file) {
    try {
      var bytes =
          file.equals("-")
              ? TakenTerminal.stdin(context.environment()).readAllBytes()
              : Files.readAllBytes(Path.of(file));
      return Base64.getEncoder().encodeToString(bytes);
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED,
          "error reading content from \"%s\": %s".formatted(file, FileTrouble.reason(e)),
          "");
    }
  }

  private Exit runLs(CommandContext context, Arguments arguments) {
    var filters = OutputFlags.filters(arguments, FILTERS);
    var files = new ArrayList<StoredFile>(context.get(api().list().filtered(filters)));
    files.sort(Comparator.comparing(StoredFile::name, NaturalOrder.ORDER));
    var now = context.pacer().now();
    var listing =
        Listing.of(files)
            .column("ID", StoredFile::id)
            .column("Name", StoredFile::name)
            .column("Created", file -> ago(createdAt(file), now))
            .column("Updated", file -> ago(file.updatedAt(), now))
            .time("CreatedAt", file -> Optional.of(createdAt(file)))
            .time("UpdatedAt", file -> Optional.of(file.updatedAt()));
    OutputFlags.list(context, arguments, listing);
    return Exit.OK;
  }

  private static Instant createdAt(StoredFile file) {
    return switch (file) {
      case StoredFile.Secret secret -> secret.createdAt();
      case StoredFile.Config config -> config.createdAt();
    };
  }

  private static String ago(Instant time, Instant now) {
    return HumanTime.of(Duration.between(time, now)) + " ago";
  }

  private String pretty(Value document) {
    StoredFile file = ModelJson.read(api().type(), JsonText.write(document));
    var text = new StringBuilder("ID:\t\t\t" + file.id() + "\n");
    text.append("Name:\t\t\t").append(file.name()).append('\n');
    var labels = file.labels();
    if (!labels.isEmpty()) {
      text.append("Labels:\n");
      labels.forEach((name, value) -> text.append(" - " + name + "=" + value + "\n"));
    }
    text.append("Created at:\t\t").append(document.get("CreatedAt").text()).append('\n');
    text.append("Updated at:\t\t").append(document.get("UpdatedAt").text()).append('\n');
    if (noun.equals("config")) {
      text.append("Data:\n").append(new String(file.spec().bytes(), UTF_8));
    }
    return text.toString();
  }

  private Exit runUpdate(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    boolean isRolled = arguments.isOn("--roll");
    if (arguments.positionals().size() < 2 && !isRolled) {
      throw UserError.usage("the new data is missing", "name a file, or - for stdin");
    }
    var update = SpecUpdate.ofFile(api(), context.get(api().get(name).json()));
    var spec = update.spec();
    if (arguments.positionals().size() == 2) {
      spec = spec.with("Data", data(context, arguments.positional(1)));
    }
    var response =
        update.rolling(isRolled).within(arguments.duration("--timeout")).send(context, spec);
    context.line(name);
    StoredFile file = context.get(api().get(name));
    if (file instanceof StoredFile.Secret && arguments.positionals().size() == 2) {
      var volumes =
          context.get(FilesApi.users()).items().stream()
              .filter(it -> it.get("ID").text().equals(file.id()))
              .filter(it -> it.get("Kind").text().equals("backup"))
              .map(it -> it.get("Name").text())
              .toList();
      if (!volumes.isEmpty()) {
        context.warn(
            "warning: the backups of %s now use the new %s. If it is their password, each repository needs a key for it; keep the old one until `skep volume restic VOLUME key list` works"
                .formatted(String.join(", ", volumes), name));
      }
    }
    var deployments = JsonText.read(response.isBlank() ? "{}" : response).fields();
    var users = new TreeMap<String, AwaitedService>();
    var behind = new TreeSet<String>();
    for (var service : context.get(ServicesApi.list())) {
      for (var use : service.spec().taskTemplate().containerSpec().files()) {
        if (use.id().equals(file.id())) {
          var deployment = Optional.ofNullable(deployments.get(service.stack())).map(Value::text);
          users.put(
              service.name(),
              AwaitedService.changed(service.id(), service.name()).withDeployment(deployment));
          if (!use.dataId().equals(file.versionId())) {
            behind.add(service.name());
          }
        }
      }
    }
    if (!behind.isEmpty()) {
      context.warn(
          "these services keep the earlier data: %s; `skep %s update --roll %s` updates them"
              .formatted(String.join(", ", behind), noun, name));
    }
    if (isRolled && !arguments.isOn("--detach")) {
      for (var service : users.values()) {
        try {
          var waited = ConvergenceWait.run(context, arguments, service);
          if (waited != Exit.OK) {
            return waited;
          }
        } catch (UserError e) {
          context.warn(
              "note: the new data stays stored; `skep %s update --roll %s FILE` replaces it"
                  .formatted(noun, name));
          throw e;
        }
      }
    }
    return Exit.OK;
  }

  private Exit runRm(CommandContext context, Arguments arguments) {
    return ForEachName.delete(context, arguments, api()::remove);
  }
}
