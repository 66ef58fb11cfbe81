package skep.shell.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.health.DifferenceText;
import skep.health.SafeText;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.project.rollout.AwaitedService;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.DryRunFlag;
import skep.shell.terminal.TerminalProgram;
import skep.spec.SpecDifference;
import skep.text.Failures;
import skep.text.JsonText;
import skep.text.Value;

/// `skep service edit`: the service's spec in the user's editor, then what would change, a
/// question, and the update.
final class ServiceEdit {
  private static final String DEFAULT_EDITOR = "vi";

  /// Ends the loop for an editor that is a script.
  private static final int MOST_ROUNDS = 10;

  /// The statuses for a spec that is wrong, or that asks for something that skep does not do.
  private static final List<Integer> INVALID = List.of(400, 501);

  private static final Pattern NOTE = Pattern.compile("(?m)^// skep: .*\\R?");
  private static final Pattern POSITION = Pattern.compile("(?:character|position:?) (\\d{1,9})");

  /// The editors that understand `+LINE`.
  private static final Pattern TAKES_LINE =
      Pattern.compile(
          "(^|/)([gn]?vim?|nano|pico|emacs\\w*|micro|kak|hx|joe|mg|mcedit|gedit|editor)( |$)");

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
    var write = ServiceWrite.read(context, name).within(arguments);
    var before = JsonText.writeIndented(write.spec()) + "\n";
    AwaitedService awaited;
    try {
      var file = Files.createTempFile("skep-service-", ".json");
      Files.writeString(file, before);
      try {
        var edit = edited(file, write, context.console().environment());
        if (edit.isEmpty()) {
          Files.delete(file);
          context.line("nothing was changed");
          return Exit.OK;
        }
        awaited = update(context, write, edit.get(), name, file);
      } catch (ApiException | UnreachableException e) {
        context.warn("note: your text is in " + file);
        throw e;
      }
      Files.delete(file);
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "the editor's file: " + FileTrouble.reason(e), "nothing was changed");
    }
    return ServiceCommands.await(context, arguments, awaited.withName(name));
  }

  /// A spec that the swarm accepts, and the response to its dry run.
  private record Edit(Value spec, String dryRun) {}

  /// Opens the editor again at each mistake, until the user has fixed it or leaves it as it is.
  /// Returns nothing if the text is the original one.
  private static Optional<Edit> edited(
      Path file, ServiceWrite write, Map<String, String> environment) throws IOException {
    var original = Files.readString(file, UTF_8);
    var text = original;
    int line = 0;
    for (int round = 1; ; round++) {
      edit(file, line, environment);
      var before = text;
      text = NOTE.matcher(Files.readString(file, UTF_8)).replaceAll("");
      Files.writeString(file, text);
      if (text.equals(original)) {
        return Optional.empty();
      }
      boolean isLast = text.equals(before) || text.isBlank() || round == MOST_ROUNDS;
      var mistake = mistake(text);
      if (mistake.isEmpty() || isLast) {
        var spec = spec(text, file);
        try {
          return Optional.of(new Edit(spec, write.dryRun(spec)));
        } catch (ApiException e) {
          if (isLast || !INVALID.contains(e.status())) {
            throw e;
          }
          mistake = Optional.of(new Mistake(1, SafeText.line(ApiException.reason(e))));
        }
      }
      var lines = new ArrayList<>(text.lines().toList());
      int index = Math.min(lines.size(), mistake.get().line()) - 1;
      lines.add(
          index,
          "// skep: %s. Fix it, or leave without a change to cancel."
              .formatted(mistake.get().text()));
      Files.write(file, lines, UTF_8);
      line = index + 2;
    }
  }

  /// @param line from 1
  private record Mistake(int line, String text) {}

  private static Optional<Mistake> mistake(String text) {
    try {
      JsonText.read(text);
      ModelJson.read(ServiceSpec.class, text);
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      var message = SafeText.line(Failures.message(e));
      var position = POSITION.matcher(message);
      if (!position.find()) {
        return Optional.of(new Mistake(1, message));
      }
      int at = Math.min(text.length(), Integer.parseInt(position.group(1)));
      int line = 1 + (int) text.substring(0, at).chars().filter(c -> c == '\n').count();
      return Optional.of(new Mistake(line, message.startsWith("not JSON") ? "not JSON" : message));
    }
  }

  /// @param line at which the editor is to open; 0 in the first round, when the file has no work of
  ///   the user yet
  private static void edit(Path file, int line, Map<String, String> environment)
      throws IOException {
    var editor =
        environment.getOrDefault("VISUAL", environment.getOrDefault("EDITOR", DEFAULT_EDITOR));
    var place = line > 0 && TAKES_LINE.matcher(editor).find() ? " +" + line : "";
    // As git does: the setting may have arguments.
    var program =
        TerminalProgram.shell(editor + place + " \"$1\"", file.toString()).inheritStreams();
    int exit = TerminalProgram.await(TerminalProgram.start(program));
    if (exit != 0) {
      // The editor may end before this process has handled the same Ctrl-C.
      var _ = Thread.interrupted();
      if (line == 0) {
        Files.delete(file);
      }
      var kept = line == 0 ? "" : "your text is in " + file;
      throw exit == Exit.INTERRUPTED.code()
          ? new UserError(Exit.FAILED, "interrupted; nothing was changed", kept)
          : new UserError(
              Exit.FAILED,
              "%s ended with exit code %d; nothing was changed".formatted(editor, exit),
              kept.isEmpty() ? "EDITOR names the editor" : kept);
    }
  }

  private static Value spec(String text, Path file) {
    var mistake = mistake(text);
    if (mistake.isPresent()) {
      throw new UserError(
          Exit.USAGE,
          "invalid service spec: line %d: %s; nothing was changed"
              .formatted(mistake.get().line(), mistake.get().text()),
          "your text is in " + file);
    }
    return JsonText.read(text);
  }

  private static AwaitedService update(
      CommandContext context, ServiceWrite write, Edit edit, String name, Path file) {
    var spec = edit.spec();
    var before = write.service().spec();
    var after = ModelJson.read(ServiceSpec.class, JsonText.write(spec));
    DifferenceText.of(SpecDifference.of(before, after, id -> id)).forEach(context::line);
    DryRunFlag.show(context, edit.dryRun());
    context.console().out().flush();
    if (!context.console().keyboard().confirms("Update " + name + "? [y/N] ")) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION, "nothing was changed", "your text is in " + file);
    }
    var awaited = write.update(spec);
    context.line(name);
    return awaited;
  }
}
