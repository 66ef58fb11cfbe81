package skep.shell.project;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.shell.data.DataChoice;
import skep.shell.data.ProjectName;
import skep.shell.data.VolumeCensus;
import skep.shell.env.DeployRights;
import skep.shell.env.SwarmVariables;
import skep.shell.kit.Arguments;
import skep.shell.kit.CommandContext;
import skep.shell.kit.ProjectUse;
import skep.shell.origin.OriginGuard;
import skep.shell.stack.ComposeFlags;
import skep.shell.stack.StackCommands;

/// The project that [ProjectFlags] and the working directory select. Commands get it only here, so
/// each that writes has passed the origin check first.
///
/// @param given the options from the flags, with the variables that the swarm stores
/// @param guard empty if the command's [ProjectUse] needs no check, or there is no Compose file
public record CommandProject(ProjectOptions given, ProjectName name, Optional<OriginGuard> guard) {
  /// @param services the only ones wanted; none: all
  /// @throws ComposeException if there is no project
  /// @throws skep.shell.kit.UserError with exit code 9 if the user has to agree, and has not
  public static CommandProject open(
      CommandContext context, Arguments arguments, List<String> services) throws ComposeException {
    return open(context, arguments, options(context, arguments, services));
  }

  /// The same for `up`, which reports faults of the files also without a swarm.
  static CommandProject openForUp(CommandContext context, Arguments arguments)
      throws ComposeException {
    var given = options(context, arguments, arguments.positionals());
    try {
      return open(context, arguments, given);
    } catch (ApiException | UnreachableException e) {
      var _ = ComposeApp.read(given, !arguments.isOn("--no-deps"));
      throw e;
    }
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

  private static CommandProject open(
      CommandContext context, Arguments arguments, ProjectOptions given) throws ComposeException {
    var use = arguments.command().projectUse();
    var name = new ProjectName(context, given);
    StackCommands.checked(name.stack());
    boolean isNamed = !given.name().isEmpty();
    if (!isNamed) {
      name.followQuietly(VolumeCensus.read(context));
    }
    if (!use.writes() || (use == ProjectUse.CHANGES && isNamed)) {
      return new CommandProject(given, name, Optional.empty());
    }
    // With --keep-data, a renamed project may still turn out to be a granted stack.
    if (!isNamed && use == ProjectUse.DEPLOYS && !arguments.isOn(DataChoice.KEEP.name())) {
      DeployRights.requireStack(context, name.stack());
    }
    var guard =
        ComposeApp.directory(given)
            .map(
                directory ->
                    OriginGuard.check(context, arguments, name.stack(), Path.of(directory)));
    return new CommandProject(given, name, guard);
  }

  private static ProjectOptions options(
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

  /// The passed check of a deployment, which may have chosen an earlier stack for a renamed
  /// project.
  OriginGuard guardOf(CommandContext context, Arguments arguments, ComposeApp app) {
    return guard.isPresent() && app.name().equals(stack())
        ? guard.get()
        : OriginGuard.check(context, arguments, app.name(), Path.of(app.directory()));
  }
}
