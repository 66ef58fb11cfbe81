package skep.shell.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import skep.base.Directories;
import skep.base.ProcessDirectory;
import skep.base.Subprocess;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.text.Failures;

/// `skep uninstall`: removes skep from the operator's machine. It contacts no daemon and no host.
final class UninstallCommand {
  private static final int SSH_TIMEOUT_SECONDS = 5;

  private UninstallCommand() {}

  static Command command() {
    return command(
        BootUnit::ofThisHost,
        () -> Path.of(System.getProperty("java.class.path", "")).toAbsolutePath().normalize());
  }

  /// @param program the file that runs
  static Command command(Supplier<BootUnit> host, Supplier<Path> program) {
    return Command.of("uninstall", "Remove this program and its caches from this machine")
        .flags(
            Option.flag("--dry-run", "", "Print what would be removed and stop"),
            Option.value("--prefix", "path", "Directory it is installed under (default: its own)"),
            Option.flag("--purge", "", "Also remove contexts, inventories, history and logs"),
            Confirmation.YES)
        .examples("skep uninstall", "skep uninstall --purge", "skep uninstall --dry-run")
        .runs((context, arguments) ->
            run(context, arguments, plan(context, arguments, host.get(), program.get())));
  }

  private static Exit run(CommandContext context, Arguments arguments, UninstallPlan plan) {
    boolean isDryRun = arguments.isOn("--dry-run");
    if (plan.groups().isEmpty()) {
      context.line("nothing to delete");
    } else {
      context.line(isDryRun ? "This would remove:" : "This removes:");
      plan.groups().forEach(group -> context.line("  " + describe(group)));
      if (!plan.connections().isEmpty()) {
        context.line("  kept SSH connections: " + plan.connections().size());
      }
    }
    plan.notes().forEach(note -> context.line("note: " + note));
    if (isDryRun || plan.groups().isEmpty()) {
      return Exit.OK;
    }
    requireWritable(plan);
    if (!arguments.isOn("--yes")) {
      confirm(context);
    }
    plan.controlSockets().forEach(socket -> close(context, socket));
    plan.groups().forEach(group -> group.paths().forEach(UninstallCommand::delete));
    plan.directories().stream()
        .filter(directory -> Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS))
        .forEach(directory -> directory.toFile().delete());
    context.line("removed");
    return Exit.OK;
  }

  private static UninstallPlan plan(
      CommandContext context, Arguments arguments, BootUnit host, Path program) {
    try {
      var prefix =
          Optional.of(arguments.text("--prefix"))
              .filter(given -> !given.isEmpty())
              .map(given -> ProcessDirectory.absolute(Path.of(given)).normalize());
      return UninstallPlan.of(
          context.console().environment(), host, program, prefix, arguments.isOn("--purge"));
    } catch (InvalidPathException e) {
      throw UserError.usage("invalid path: " + e.getReason(), "check --prefix");
    } catch (IOException e) {
      throw new UserError(Exit.FAILED, "cannot read " + Failures.message(e), "run it as root");
    }
  }

  private static String describe(UninstallPlan.Group group) {
    int count = group.paths().size();
    return group.paths().getFirst().equals(group.place())
        ? "%s: %s".formatted(group.what(), group.place())
        : "%s: %d in %s".formatted(group.what(), count, group.place());
  }

  private static void requireWritable(UninstallPlan plan) {
    for (var group : plan.groups()) {
      for (var path : group.paths()) {
        if (!Files.isWritable(path.resolveSibling("."))) {
          throw new UserError(
              Exit.FAILED,
              "cannot remove " + path + ": permission denied; nothing was removed",
              "run it as root");
        }
      }
    }
  }

  private static void confirm(CommandContext context) {
    var keyboard = context.console().keyboard();
    context.console().out().flush();
    if (!keyboard.isAttended() || !keyboard.confirms("Go on? [y/N] ")) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "not confirmed; nothing was removed",
          keyboard.isAttended() ? "" : "use --yes");
    }
  }

  /// The exit code does not matter: ssh also fails if the connection has ended already.
  private static void close(CommandContext context, Path socket) {
    var ssh =
        Subprocess.of("ssh", "-F/dev/null", "-S", socket.toString(), "-O", "exit", "skep")
            .timeout(Duration.ofSeconds(SSH_TIMEOUT_SECONDS))
            .run();
    switch (ssh.ending()) {
      case EXITED -> {}
      case TIMED_OUT ->
          context.warn("warning: the SSH connection at " + socket + " does not respond");
      case NOT_RUN ->
          context.warn("warning: cannot end the SSH connection at " + socket + ": " + ssh.why());
      case INTERRUPTED -> throw UserError.interrupted("interrupted; no file was removed", "");
    }
  }

  /// Follows no symbolic link.
  private static void delete(Path top) {
    try {
      Directories.deleteTree(top);
    } catch (IOException e) {
      throw undeletable(top, e);
    }
  }

  private static UserError undeletable(Path path, IOException e) {
    return new UserError(
        Exit.FAILED,
        "cannot remove " + path + ": " + FileTrouble.reason(e),
        "run it again as the owner of that file");
  }
}
