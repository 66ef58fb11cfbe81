package skep.shell.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import skep.base.Subprocess;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.compose.SpecDifference;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.project.rollout.AwaitedService;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.kit.DryRunFlag;
import skep.text.JsonText;
import skep.text.Value;
import skep.view.DifferenceText;

/// `skep service edit`: the service's spec in the user's editor, then what would change, a
/// question, and the update.
final class ServiceEdit {
  private static final String DEFAULT_EDITOR = "vi";

  private ServiceEdit() {}

  static Command command() {
    return Command.of("service edit", "Edit a service in $EDITOR; shows what changes and asks")
        .takes(Positionals.one("SERVICE"))
        .flags(ConvergenceWait.DETACH, ConvergenceWait.QUIET, ConvergenceWait.TIMEOUT)
        .examples("skep service edit web", "EDITOR=nano skep service edit web")
        .changesProject()
        .runs(ServiceEdit::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    if (!context.console().keyboard().isAttended()) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "an editor needs a terminal; nothing was changed",
          "in scripts: skep service update " + name);
    }
    var write = ServiceWrite.read(context, name);
    var before = JsonText.writeIndented(write.spec()) + "\n";
    AwaitedService awaited;
    try {
      var file = Files.createTempFile("skep-service-", ".json");
      Files.writeString(file, before);
      edit(file, context.console().environment());
      var after = Files.readString(file, UTF_8);
      if (after.equals(before)) {
        Files.delete(file);
        context.line("nothing was changed");
        return Exit.OK;
      }
      awaited = update(context, write, spec(after, file), name, file);
      Files.delete(file);
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "the editor's file: " + FileTrouble.reason(e), "nothing was changed");
    }
    return ServiceCommands.await(context, arguments, awaited.withName(name));
  }

  private static void edit(Path file, Map<String, String> environment) throws IOException {
    var editor =
        environment.getOrDefault("VISUAL", environment.getOrDefault("EDITOR", DEFAULT_EDITOR));
    // As git does: the setting may have arguments.
    var process =
        Subprocess.of("/bin/sh", "-c", editor + " \"$1\"", "sh", file.toString())
            .inheritStreams()
            .start();
    try {
      int exit = process.waitFor();
      if (exit != 0) {
        Files.delete(file);
        throw new UserError(
            Exit.FAILED,
            "%s ended with exit code %d; nothing was changed".formatted(editor, exit),
            "EDITOR names the editor");
      }
    } catch (InterruptedException e) {
      process.destroy();
      Thread.currentThread().interrupt();
      throw new UserError(Exit.FAILED, "interrupted; nothing was changed", "");
    }
  }

  private static Value spec(String text, Path file) {
    try {
      var spec = JsonText.read(text);
      ModelJson.read(ServiceSpec.class, text);
      return spec;
    } catch (IllegalArgumentException e) {
      throw new UserError(
          Exit.USAGE,
          "invalid service spec: " + e.getMessage() + "; nothing was changed",
          "your text is in " + file);
    }
  }

  private static AwaitedService update(
      CommandContext context, ServiceWrite write, Value spec, String name, Path file) {
    var before = write.service().spec();
    var after = ModelJson.read(ServiceSpec.class, JsonText.write(spec));
    DifferenceText.of(SpecDifference.of(before, after, id -> id)).forEach(context::line);
    DryRunFlag.show(context, write.dryRun(spec));
    context.console().out().flush();
    if (!context.console().keyboard().line("Update " + name + "? [y/N] ").equals("y")) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION, "nothing was changed", "your text is in " + file);
    }
    var awaited = write.update(spec);
    context.line(name);
    return awaited;
  }
}
