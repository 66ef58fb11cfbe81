package skep.shell.project;

import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.project.data.ProjectName;
import skep.project.env.DeployRights;
import skep.project.env.SwarmVariables;
import skep.project.origin.OriginGuard;
import skep.project.stack.Stacks;
import skep.project.up.UpTarget;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.command.ProjectUse;
import skep.shell.stack.ComposeFlags;

/// The project that [ProjectFlags] and the working directory select. Commands get it only here, so
/// each that writes has passed the origin check first.
///
/// @param given the options from the flags, with the variables that the swarm stores
/// @param guard empty if the command's [ProjectUse] needs no check, or there is no Compose file
public record CommandProject(ProjectOptions given, ProjectName name, Optional<OriginGuard> guard) {
  /// @param services the only ones wanted; none: all
  /// @throws ComposeException if there is no project
  /// @throws UserError with exit code 9 if the user has to agree, and has not
  public static CommandProject open(
      CommandContext context, Arguments arguments, List<String> services) throws ComposeException {
    var given = options(context, arguments, services);
    var use = arguments.command().projectUse();
    prefetch(context, new ProjectName(context, given).stack(), use);
    var name = ProjectName.find(context, given);
    boolean isNamed = !given.name().isEmpty();
    if (isNamed && use.writes()) {
      requireFiles(context, arguments);
    }
    if (!use.writes() || (use == ProjectUse.CHANGES && isNamed)) {
      return new CommandProject(given, name, Optional.empty());
    }
    if (!isNamed && use == ProjectUse.DEPLOYS) {
      DeployRights.requireStack(context, name.stack());
    }
    return new CommandProject(
        given,
        name,
        OriginGuard.check(context, Confirmation.ofOrigin(context, arguments), name.stack(), given));
  }

  /// A name makes the files unnecessary. But a file that is missing suggests the wrong directory,
  /// and would skip the check of the origin.
  private static void requireFiles(CommandContext context, Arguments arguments) {
    for (var file : arguments.texts(ProjectFlags.FILE.name())) {
      if (!file.equals("-")
          && !Files.exists(WorkingDirectory.of(context.console().environment()).resolve(file))) {
        throw new UserError(
            Exit.FAILED,
            "no such file: " + file,
            "correct --file, or leave it out; nothing was changed");
      }
    }
  }

  /// Requests what most commands read of a project that has not been renamed.
  private static void prefetch(CommandContext context, String stack, ProjectUse use) {
    context.prefetch(ServicesApi.ofStack(Stacks.checked(stack)), StacksApi.variables(stack));
    if (use.writes()) {
      context.prefetch(StacksApi.origins());
    }
  }

  /// [#open] for a command that goes on with [UpRun].
  public static UpTarget target(CommandContext context, Arguments arguments, ProjectOptions given)
      throws ComposeException {
    return new UpTarget(
        context,
        given,
        Confirmation.ofOrigin(context, arguments),
        arguments.isOn(UpFlags.KEEP_DATA.name()));
  }

  public static CommandProject of(UpTarget target) {
    return new CommandProject(target.given(), target.name(), target.guard());
  }

  /// For a command that only reads, and works without a swarm too.
  public static ProjectName withoutSwarm(CommandContext context, Arguments arguments)
      throws ComposeException {
    if (arguments.command().projectUse().writes()) {
      throw new IllegalStateException(arguments.command().fullName() + " needs the origin check");
    }
    var name = new ProjectName(context, options(context, arguments, arguments.positionals()));
    name.followIfReachable();
    return name;
  }

  /// @param services the only ones wanted; none: all
  public static ProjectOptions options(
      CommandContext context, Arguments arguments, List<String> services) {
    if (arguments.command().projectUse() == ProjectUse.NONE) {
      throw new IllegalStateException(
          arguments.command().fullName() + " does not declare what it does to the project");
    }
    return new ProjectOptions(
        ComposeFlags.source(context, arguments, arguments.texts(ProjectFlags.FILE.name())),
        arguments.text(ProjectFlags.NAME.name()),
        arguments.text(ProjectFlags.DIRECTORY.name()),
        arguments.texts(ComposeFlags.ENV_FILE.name()),
        services,
        new SwarmVariables(context));
  }

  public String stack() {
    return name.stack();
  }
}
