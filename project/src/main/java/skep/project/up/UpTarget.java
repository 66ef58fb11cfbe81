package skep.project.up;

import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.project.data.ProjectName;
import skep.project.env.DeployRights;
import skep.project.env.SwarmVariables;
import skep.project.kit.ProjectContext;
import skep.project.origin.OriginGuard;
import skep.project.origin.OriginOptions;

/// The stack that a project is to be deployed to, after the check of its origin. Used for one run.
public final class UpTarget {
  private final AttemptContext context;
  private final OriginOptions origin;
  private final SwarmVariables variables;
  private final ProjectOptions given;
  private final ProjectName name;
  private final SortedMap<String, OriginGuard> guards = new TreeMap<>();

  /// @param keepsData whether a renamed project is to go on as its earlier stack
  /// @throws ComposeException if there is no project
  /// @throws UserError with exit code 9 if the user has to agree, and has not
  public UpTarget(
      ProjectContext caller, ProjectOptions selected, OriginOptions origin, boolean keepsData)
      throws ComposeException {
    this.context = new AttemptContext(caller);
    this.origin = origin;
    this.variables = new SwarmVariables(context);
    this.given = selected.withStored(variables);
    this.name = ProjectName.find(context, given);
    // The earlier stack of a renamed project may be one that the deployer was granted.
    if (given.name().isEmpty() && !keepsData) {
      DeployRights.requireStack(context, name.stack());
    }
    OriginGuard.check(context, origin, name.stack(), given)
        .ifPresent(guard -> guards.put(name.stack(), guard));
  }

  ProjectContext context() {
    return context;
  }

  SwarmVariables variables() {
    return variables;
  }

  /// The options that select the project, with the variables that the swarm stores.
  public ProjectOptions given() {
    return given;
  }

  public ProjectName name() {
    return name;
  }

  /// Empty if there is no Compose file.
  public Optional<OriginGuard> guard() {
    return Optional.ofNullable(guards.get(name.stack()));
  }

  /// The passed check of the stack that has the data, which after a rename is an earlier one.
  OriginGuard guardOf(ComposeApp app) {
    return guards.computeIfAbsent(
        app.name(), stack -> OriginGuard.check(context, origin, stack, Path.of(app.directory())));
  }

  /// Forgets what was read from the swarm.
  void readAgain() {
    context.nextAttempt();
    variables.forget();
  }
}
