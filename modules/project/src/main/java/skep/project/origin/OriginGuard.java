package skep.project.origin;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.common.Danger;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.StacksApi;
import skep.common.UserError;
import skep.common.UsersApi;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.ProjectOptions;
import skep.health.SafeText;
import skep.model.ClusterObject.Version;
import skep.model.RevisionSource;
import skep.model.StackOrigin;
import skep.model.StackOrigin.FileSelection;
import skep.model.StackOrigin.OriginLocation;
import skep.project.origin.Checkout.OriginMatch;
import skep.project.origin.LastSwarm.NamedSwarm;

/// Stops a command before it changes a stack that came from elsewhere, or one in another swarm than
/// last time. Used for one run.
public final class OriginGuard {
  private final PlanContext context;
  private final OriginOptions options;
  private final Map<String, String> environment;
  private final String stack;

  private final Checkout here;
  private final LastSwarm lastSwarm;
  private final List<String> doubts = new ArrayList<>();
  private List<StackOrigin> origins = List.of();
  private OriginMatch match = OriginMatch.SAME;
  private boolean isConfirmed;

  /// The code that is deployed. It is read once, because a later commit is not in the images.
  private Optional<RevisionSource> source = Optional.empty();

  private Optional<NamedSwarm> swarm = Optional.empty();

  private OriginGuard(PlanContext context, OriginOptions options, String stack, Path directory) {
    this.context = context;
    this.options = options;
    this.environment = context.environment();
    this.stack = stack;

    this.here = Checkout.read(directory, environment);
    this.lastSwarm = LastSwarm.of(here.directory(), stack, environment);
  }

  /// Compares the project in `directory` with the origin of `stack`.
  ///
  /// @throws UserError with exit code 9 if the user has to agree, and has not
  public static OriginGuard check(
      PlanContext context, OriginOptions options, String stack, Path directory) {
    var guard = new OriginGuard(context, options, stack, directory);
    guard.findDoubts();
    guard.decide();
    return guard;
  }

  /// The same for the project that `given` selects; empty if it has no Compose file.
  public static Optional<OriginGuard> check(
      PlanContext context, OriginOptions options, String stack, ProjectOptions given) {
    return ComposeApp.directory(given)
        .map(directory -> check(context, options, stack, Path.of(directory)));
  }

  /// Repeats the check on what the swarm has now. Only a new doubt is raised.
  public void checkAgain() {
    var known = List.copyOf(doubts);
    findDoubts();
    if (!known.containsAll(doubts)) {
      decide();
    }
  }

  /// Whether the code that is deployed is known to contain that of `other`.
  public boolean includes(RevisionSource other) {
    return !other.isUncommitted() && here.isAncestor(other.commit(), source().commit());
  }

  /// Whether git shows that the code about to be deployed lacks the commit of `other`.
  public boolean lacks(RevisionSource other) {
    return match == OriginMatch.SAME && here.lacks(other.commit(), source().commit());
  }

  /// Whether the code about to be deployed is an ancestor of the commit of `other`.
  public boolean precedes(RevisionSource other) {
    return here.isAncestor(source().commit(), other.commit());
  }

  /// Identifies this directory on this machine.
  public String checkoutId() {
    return here.id();
  }

  private RevisionSource source() {
    if (source.isEmpty()) {
      source = Optional.of(here.source(environment, this::user));
    }
    return source.get();
  }

  /// The swarm that the command goes to.
  public NamedSwarm swarm() {
    if (swarm.isEmpty()) {
      swarm = Optional.of(NamedSwarm.of(context));
    }
    return swarm.get();
  }

  /// Whether the user has agreed already, by a flag or an answer.
  public boolean isConfirmed() {
    return isConfirmed;
  }

  /// The swarm that commands go to, for people.
  public static String swarmName(PlanContext context) {
    return NamedSwarm.of(context).name();
  }

  /// The origin that the swarm has.
  public Optional<StackOrigin> stored() {
    return origins.stream().filter(it -> it.id().equals(stack)).findFirst();
  }

  /// By its revisions, because the stack may have been rolled back.
  private RevisionSource lastCommitOf(String other) {
    try {
      return context.get(StacksApi.revisions(other)).reversed().stream()
          .map(revision -> revision.source().withRollback(false))
          .filter(source -> !source.commit().isEmpty())
          .findFirst()
          .orElse(RevisionSource.NONE);
    } catch (ApiException _) {
      return RevisionSource.NONE; // It is not deployed, which the search for its images reports.
    }
  }

  /// @param isOneOff whether it only prepares a job, whose files and profiles are not the stack's
  /// @param imagesFrom the stack whose images, and so whose commit, it releases
  /// @param notesFiles whether to warn if the list of Compose files differs from the stored one
  /// @return what the deployment is to store
  public StackOrigin originOf(
      ComposeApp app,
      ProjectOptions given,
      boolean isOneOff,
      Optional<String> imagesFrom,
      boolean notesFiles) {
    var directory = Path.of(app.directory());
    // After the deployment, the snapshot of the swarm no longer has it.
    var _ = swarm();
    var selection = selection(app, given, directory);
    stored()
        .map(old -> old.selection().files())
        .filter(old -> notesFiles && doubts.isEmpty() && !old.equals(selection.files()))
        .ifPresent(old ->
            context.warn(
                "note: %s was last deployed with %s, and now with %s"
                    .formatted(stack, listed(old), listed(selection.files()))));
    var location = stored().map(StackOrigin::location).filter(this::staysAt);
    imagesFrom.ifPresent(other -> source = Optional.of(lastCommitOf(other)));
    return new StackOrigin(
        stack,
        Version.NONE,
        Instant.EPOCH,
        location.orElse(here.location()),
        stored()
            .map(StackOrigin::selection)
            .filter(_ -> isOneOff && !isConfirmed)
            .orElse(selection),
        Optional.of(source()),
        Optional.empty(),
        Optional.empty());
  }

  /// Empty for an operator, who has no name in the swarm.
  private Optional<String> user() {
    try {
      return Optional.of(context.get(UsersApi.caller()).name()).filter(name -> !name.isEmpty());
    } catch (ApiException _) {
      return Optional.empty(); // The write that follows reports the refusal.
    }
  }

  /// A clone does not replace a repository's name by a worse one. Nor does a copy outside git,
  /// unless the user has agreed.
  private boolean staysAt(OriginLocation old) {
    return old.isInGit()
        && (match == OriginMatch.SAME
            ? GitRemote.isOnServer(old.repository())
                || !GitRemote.isOnServer(here.location().repository())
            : !isConfirmed);
  }

  /// Where this machine remembers the swarm for the next run from this directory.
  public LastSwarm lastSwarm() {
    return lastSwarm;
  }

  private void findDoubts() {
    origins = OriginList.read(context);
    match = stored().map(origin -> here.match(origin.location())).orElse(OriginMatch.SAME);
    doubts.clear();
    if (match != OriginMatch.SAME) {
      doubts.add(
          "%s %s was deployed from %s, and this is %s"
              .formatted(
                  context.isForPerson() ? "project" : "stack",
                  stack,
                  OriginList.text(stored().orElseThrow().location()),
                  OriginList.text(here.location())));
    }
    var last = lastSwarm.read();
    if (last.isPresent()) {
      if (!last.get().id().equals(swarm().id())) {
        doubts.add(
            "from here, %s last went to %s, and this is %s"
                .formatted(stack, last.get().name(), swarm().name()));
      }
    }
  }

  private void decide() {
    boolean isOther = match == OriginMatch.OTHER;
    boolean isDry = options.isDry();
    if (options.confirmed().isPresent()) {
      if (!options.confirmed().get().equals(stack)) {
        throw new UserError(
            Exit.NEEDS_CONFIRMATION,
            "\"%s\" is not the name of this stack; nothing was changed"
                .formatted(options.confirmed().get()),
            "");
      }
      // With --volumes, --confirm is the usual consent to the deletion, and says nothing about the
      // origin.
      if (isOther && options.deletesData() && !options.assumesYes() && !isDry) {
        throw refused("to delete its data, add --yes too");
      }
      isConfirmed = true;
      return;
    }
    if (doubts.isEmpty()) {
      return;
    }
    var finding = String.join("; ", doubts);
    if (!isOther && options.namesTarget() && !context.canAsk()) {
      context.warn("note: " + finding);
      return;
    }
    boolean isAccepted = !isOther && options.assumesYes();
    var question =
        "Run `%s` from here on %s in %s?".formatted(options.command(), stack, swarmName(context));
    new Danger(finding, hint("to go on, add --confirm " + stack))
        .confirm(context, isDry, isAccepted, question);
    isConfirmed = !isDry && !isAccepted;
  }

  private UserError refused(String wayOut) {
    return new UserError(
        Exit.NEEDS_CONFIRMATION, String.join("; ", doubts) + "; nothing was changed", hint(wayOut));
  }

  private String hint(String wayOut) {
    var naming = options.takesName() ? "-p or name:" : "name: in its file";
    return "if it is another project, name it with %s; %s".formatted(naming, wayOut);
  }

  private FileSelection selection(ComposeApp app, ProjectOptions given, Path directory) {
    var profiles = given.source().profiles();
    var ofVariable = environment.getOrDefault("COMPOSE_PROFILES", "").split(",", -1);
    return new FileSelection(
        relative(app.files(), directory),
        relative(given.envFiles(), directory),
        (profiles.isEmpty() ? Stream.of(ofVariable) : profiles.stream())
            .filter(name -> !name.isEmpty())
            .sorted()
            .toList());
  }

  private List<String> relative(List<String> paths, Path directory) {
    var current = WorkingDirectory.of(environment);
    return paths.stream()
        .map(path ->
            path.equals("-") || path.startsWith("/dev/fd/")
                ? "-"
                : directory.relativize(current.resolve(path).normalize()).toString())
        .toList();
  }

  private static String listed(List<String> files) {
    return SafeText.line(String.join(" and ", files));
  }
}
