package skep.project.up;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.ProjectContext;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.model.RevisionSource;
import skep.project.data.ProjectName;
import skep.project.env.DeployRights;
import skep.project.env.SwarmVariables;
import skep.project.origin.OriginGuard;
import skep.project.origin.OriginOptions;
import skep.project.stack.StackBasis;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.project.stack.Stacks;
import skep.protocol.StackDocument.StackChanges;
import skep.protocol.StackRead;

/// The stack that a project is to be deployed to, after the check of its origin. Used for one run.
public final class UpTarget {
  private static final List<StackRead> AFTER_WRITE =
      List.of(
          StackRead.ALL_SERVICES,
          StackRead.SERVICES,
          StackRead.VOLUMES,
          StackRead.NODES,
          StackRead.BLOCKED_PORTS);

  private final ProjectContext caller;
  private final AttemptContext context;
  private final OriginOptions origin;
  private final SwarmVariables variables;
  private final ProjectOptions given;
  private final ProjectName name;
  private final SortedMap<String, OriginGuard> guards = new TreeMap<>();
  private final SortedMap<String, StackBasis> bases = new TreeMap<>();

  /// The stack whose state was used last.
  private String stack;

  /// @param keepsData whether a renamed project is to go on as its earlier stack
  /// @throws ComposeException if there is no project
  /// @throws UserError with exit code 9 if the user has to agree, and has not
  public UpTarget(
      ProjectContext caller, ProjectOptions selected, OriginOptions origin, boolean keepsData)
      throws ComposeException {
    this.caller = caller;
    this.context = new AttemptContext(caller);
    this.origin = origin;
    this.variables = new SwarmVariables(context);
    this.given = selected.withStored(variables);
    this.stack = Stacks.checked(new ProjectName(context, given).stack());
    basisOf(stack);
    this.name = ProjectName.find(context, given);
    basisOf(name.stack());
    // The earlier stack of a renamed project may be one that the deployer was granted.
    if (given.name().isEmpty() && !keepsData) {
      DeployRights.requireStack(context, name.stack());
    }
    OriginGuard.check(context, origin, name.stack(), given)
        .ifPresent(guard -> guards.put(name.stack(), guard));
  }

  /// Reads through the snapshot that the guards share.
  public ProjectContext context() {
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
    var guard = guards.get(app.name());
    if (guard == null) {
      guard = OriginGuard.check(context, origin, app.name(), Path.of(app.directory()));
      guards.put(app.name(), guard);
    } else {
      guard.checkAgain();
    }
    return guard;
  }

  /// The first call for a stack reads its state, so it has to come before the guards of that stack.
  StackBasis basisOf(String chosen) {
    stack = chosen;
    return bases.computeIfAbsent(
        chosen, _ -> new StackBasis(context.snapshot(), chosen, List.of(StackRead.values())));
  }

  /// Reads the swarm again, after the command itself has changed it.
  ///
  /// @throws UserError if somebody has deployed other code meanwhile
  public void readAgain() {
    startAttempt().renew(this::includes);
  }

  /// Renews the snapshot after a long step.
  ///
  /// @throws OutdatedPlan if the stack or its variables have changed
  void requireCurrent() {
    var basis = basisOf(stack);
    basis.requireCurrent();
    if (basis.token().isPresent() && !variables.areCurrent(stack)) {
      throw new OutdatedPlan();
    }
  }

  /// What was reported so far is not repeated.
  void beforeNextPlan() {
    context.nextAttempt();
  }

  /// The same as [#readAgain], after an [OutdatedPlan].
  void retry() {
    startAttempt().retry(this::includes);
  }

  private StackBasis startAttempt() {
    context.nextAttempt();
    variables.forget();
    return basisOf(stack);
  }

  private boolean includes(RevisionSource source) {
    var guard = guards.get(stack);
    return guard != null && guard.includes(source);
  }

  /// Goes past the snapshot, which therefore outlasts a deployment that changes nothing.
  ProjectContext caller() {
    return caller;
  }

  /// Brings the snapshot up to date after a deployment.
  void afterWrite(StackChanges changes) {
    if (!changes.changes().isEmpty()) {
      refresh(AFTER_WRITE);
    }
  }

  /// Brings the snapshot up to date after a wait.
  public void afterRollout(StackChanges changes) {
    if (!changes.isSettled()) {
      refresh(List.of(StackRead.values()));
    }
  }

  private void refresh(List<StackRead> reads) {
    context.snapshot().forget();
    try {
      if (basisOf(stack).token().isPresent()) {
        context.snapshot().load(stack, reads);
      }
    } catch (ApiException | UnreachableException _) {
      // The deployment is made. Each later step asks by itself, and knows what a failure means.
    }
  }
}
