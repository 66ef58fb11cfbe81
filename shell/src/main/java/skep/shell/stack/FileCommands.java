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
import java.util.TreeMap;
import java.util.TreeSet;
import skep.client.ApiPath;
import skep.common.Exit;
import skep.common.SpecUpdate;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.model.Service;
import skep.model.StoredFile;
import skep.project.rollout.AwaitedService;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Option;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.kit.ForEachName;
import skep.shell.kit.OutputFlags;
import skep.shell.service.ConvergenceWait;
import skep.text.Value;
import skep.view.NaturalOrder;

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
                    noun.equals("secret") ? StoredFile.Secret.class : StoredFile.Config.class,
                    (context, name) -> context.get(noun + "s", name),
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
            .with("Data", Value.of(data(arguments.positional(1))));
    if (arguments.has("--template-driver")) {
      spec = spec.with("Templating.Name", Value.of(arguments.text("--template-driver")));
    }
    context.line(context.post(ApiPath.of(noun + "s", "create"), spec).get("ID").text());
    return Exit.OK;
  }

  private static String data(String file) {
    try {
      var bytes = file.equals("-") ? System.in.readAllBytes() : Files.readAllBytes(Path.of(file));
      return Base64.getEncoder().encodeToString(bytes);
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED,
          "error reading content from \"%s\": %s".formatted(file, FileTrouble.reason(e)),
          "");
    }
  }

  private Exit runLs(CommandContext context, Arguments arguments) {
    var path = OutputFlags.filtered(ApiPath.of(noun + "s"), arguments, FILTERS);
    var files = new ArrayList<>(context.get(path).items());
    files.sort(Comparator.comparing(file -> file.at("Spec.Name").text(), NaturalOrder.ORDER));
    var now = context.pacer().now();
    var listing =
        Listing.of(files)
            .column("ID", file -> file.get("ID").text())
            .column("Name", file -> file.at("Spec.Name").text())
            .column("Created", file -> ago(file.get("CreatedAt"), now))
            .column("Updated", file -> ago(file.get("UpdatedAt"), now));
    OutputFlags.list(context, arguments, listing);
    return Exit.OK;
  }

  private static String ago(Value time, Instant now) {
    return HumanTime.of(Duration.between(Instant.parse(time.text()), now)) + " ago";
  }

  private String pretty(Value file) {
    var text = new StringBuilder("ID:\t\t\t" + file.get("ID").text() + "\n");
    text.append("Name:\t\t\t").append(file.at("Spec.Name").text()).append('\n');
    var labels = file.at("Spec.Labels").fields();
    if (!labels.isEmpty()) {
      text.append("Labels:\n");
      labels.forEach((name, value) -> text.append(" - " + name + "=" + value.text() + "\n"));
    }
    text.append("Created at:\t\t").append(file.get("CreatedAt").text()).append('\n');
    text.append("Updated at:\t\t").append(file.get("UpdatedAt").text()).append('\n');
    if (noun.equals("config")) {
      var bytes = Base64.getDecoder().decode(file.at("Spec.Data").text());
      text.append("Data:\n").append(new String(bytes, UTF_8));
    }
    return text.toString();
  }

  private Exit runUpdate(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    boolean isRolled = arguments.isOn("--roll");
    if (arguments.positionals().size() < 2 && !isRolled) {
      throw UserError.usage("the new data is missing", "name a file, or - for stdin");
    }
    var before = context.get(noun + "s", name);
    var spec = before.get("Spec");
    if (arguments.positionals().size() == 2) {
      spec = spec.with("Data", data(arguments.positional(1)));
    }
    SpecUpdate.of(noun + "s", before)
        .send(context, spec, path -> isRolled ? path.with("roll", "1") : path);
    context.line(name);
    var file = context.get(noun + "s", name);
    var users = new TreeMap<String, String>();
    var behind = new TreeSet<String>();
    for (var service : context.list(Service.class, ApiPath.of("services"))) {
      for (var use : service.spec().taskTemplate().containerSpec().files()) {
        if (use.id().equals(file.get("ID").text())) {
          users.put(service.name(), service.id());
          if (!use.dataId().equals(file.get("SkepVersionID").text())) {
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
      for (var service : users.entrySet()) {
        var waited =
            ConvergenceWait.run(
                context, arguments, AwaitedService.changed(service.getValue(), service.getKey()));
        if (waited != Exit.OK) {
          return waited;
        }
      }
    }
    return Exit.OK;
  }

  private Exit runRm(CommandContext context, Arguments arguments) {
    return ForEachName.delete(context, arguments, name -> ApiPath.of(noun + "s", name));
  }
}
