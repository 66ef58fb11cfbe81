package skep.shell.origin;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.RevisionInfo;
import skep.compose.ComposeApp;
import skep.model.ClusterObject.Version;
import skep.model.RevisionSource;
import skep.model.StackOrigin;
import skep.model.StackOrigin.FileSelection;
import skep.model.StackOrigin.OriginLocation;
import skep.model.User;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command.Option;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Confirmation;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.shell.kit.UserError.FileTrouble;
import skep.shell.kit.WorkingDirectory;
import skep.shell.origin.Checkout.OriginMatch;
import skep.shell.origin.LastSwarm.NamedSwarm;
import skep.shell.stack.ComposeFlags;
import skep.view.SafeText;

/// Stops `up` and `down` before they change a stack that came from elsewhere, or one in another
/// swarm than last time. Used for one run.
public final class OriginGuard {
  public static final Option CONFIRM =
      Option.value(
          "--confirm",
          "NAME",
          "Go on with the stack of this name although its origin or swarm is another");

  private final CommandContext context;
  private final Arguments arguments;
  private final Map<String, String> environment;
  private final String stack;
  private final NamedSwarm swarm;
  private final Optional<List<StackOrigin>> origins;

  private final List<String> doubts = new ArrayList<>();
  private OriginMatch match = OriginMatch.SAME;
  private boolean isConfirmed;
  private LastSwarm lastSwarm = new LastSwarm(Optional.empty());

  public OriginGuard(CommandContext context, Arguments arguments, String stack) {
    this.context = context;
    this.arguments = arguments;
    this.environment = context.console().environment();
    this.stack = stack;
    this.origins = OriginList.read(context);
    this.swarm = NamedSwarm.of(context);
  }

  private Optional<StackOrigin> stored() {
    return origins.stream().flatMap(List::stream).filter(it -> it.id().equals(stack)).findFirst();
  }

  /// By its revisions, because the stack may have been rolled back.
  private RevisionSource lastCommitOf(String other) {
    try {
      return context
          .list(RevisionInfo.class, ApiPath.of("skep", "stacks", other, "revisions"))
          .reversed()
          .stream()
          .map(revision -> revision.source().withRollback(false))
          .filter(source -> !source.commit().isEmpty())
          .findFirst()
          .orElse(RevisionSource.NONE);
    } catch (ApiException _) {
      return RevisionSource.NONE; // It is not deployed, which the search for its images reports.
    }
  }

  /// @param isOneOff whether it only prepares a job, whose files and profiles are not the stack's
  /// @param imagesFrom the stack whose images, and so whose commit, it releases; empty: none
  /// @return what the deployment is to store; empty if the swarm cannot
  /// @throws UserError with exit code 9 if the user has to agree, and has not
  public Optional<StackOrigin> beforeUp(ComposeApp app, boolean isOneOff, String imagesFrom) {
    var directory = Path.of(app.directory());
    var here = compare(directory);
    decide(
        doubts.isEmpty() ? "" : "Deploy %s from here to %s?".formatted(stack, swarm.name()),
        CONFIRM.name());
    if (origins.isEmpty()) {
      context.warn(
          "note: until its managers are upgraded, this swarm does not keep the origin and commit of a stack");
      return Optional.empty();
    }
    var selection = selection(app, directory);
    stored()
        .map(old -> old.selection().files())
        .filter(old -> doubts.isEmpty() && !old.equals(selection.files()))
        .ifPresent(
            old ->
                context.warn(
                    "note: %s was last deployed with %s, and now with %s"
                        .formatted(stack, listed(old), listed(selection.files()))));
    var location = stored().map(StackOrigin::location).filter(old -> staysAt(old, here));
    var source =
        imagesFrom.isEmpty() ? here.source(environment, this::user) : lastCommitOf(imagesFrom);
    return Optional.of(
        new StackOrigin(
            stack,
            Version.NONE,
            Instant.EPOCH,
            location.orElse(here.location()),
            stored()
                .map(StackOrigin::selection)
                .filter(_ -> isOneOff && !isConfirmed)
                .orElse(selection),
            Optional.of(source)));
  }

  /// Empty for an operator, who has no name in the swarm.
  private Optional<String> user() {
    try {
      var name = context.get(User.class, ApiPath.of("skep", "whoami")).name();
      return Optional.of(name).filter(_ -> !name.isEmpty());
    } catch (ApiException _) {
      return Optional.empty(); // managers that know no users
    }
  }

  /// A clone does not replace a repository's name by a worse one. Nor does a copy outside git,
  /// unless the user has agreed.
  private boolean staysAt(OriginLocation old, Checkout here) {
    return old.isInGit()
        && (match == OriginMatch.SAME
            ? GitRemote.isOnServer(old.repository())
                || !GitRemote.isOnServer(here.location().repository())
            : !isConfirmed);
  }

  /// Remembers the swarm for the next run from this directory.
  public void afterUp() {
    try {
      lastSwarm.write(swarm);
    } catch (IOException e) {
      context.warn("warning: cannot remember the swarm of this project: " + FileTrouble.reason(e));
    }
  }

  /// @param directory of the project; empty if there is only a name
  /// @param what is removed: the stack, or some of its services
  /// @throws UserError with exit code 9 if the user has to agree, and has not
  public void beforeDown(Optional<Path> directory, String what) {
    directory.ifPresent(this::compare);
    boolean deletes = arguments.isOn("--volumes");
    // There --confirm is the usual consent to the deletion, so it says nothing about the origin.
    if (deletes
        && match == OriginMatch.OTHER
        && arguments.has(CONFIRM.name())
        && !arguments.isOn("--yes")
        && !arguments.isOn("--dry-run")) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          String.join("; ", doubts) + "; nothing was changed",
          "if it is another project, name it with -p or name:; to delete its data, add --yes too");
    }
    var data = deletes ? "" : " Its data stays.";
    decide("Remove %s from %s?%s".formatted(what, swarm.name(), data), CONFIRM.name());
  }

  /// For `skep env`, where `-p` names a stack without regard to any directory.
  ///
  /// @throws UserError with exit code 9 if the user has to agree, and has not
  public void beforeVariables(Path directory) {
    compare(directory);
    decide(
        doubts.isEmpty() ? "" : "Change the variables of %s in %s?".formatted(stack, swarm.name()),
        "-p");
  }

  private Checkout compare(Path directory) {
    var here = Checkout.read(directory, environment);
    var origin = stored().map(StackOrigin::location);
    match = origin.map(here::match).orElse(OriginMatch.SAME);
    if (match != OriginMatch.SAME) {
      doubts.add(
          "stack %s was deployed from %s, and this is %s"
              .formatted(
                  stack, OriginList.text(origin.orElseThrow()), OriginList.text(here.location())));
    }
    lastSwarm = LastSwarm.of(here.directory(), stack, environment);
    lastSwarm
        .read()
        .filter(last -> !last.id().equals(swarm.id()))
        .ifPresent(
            last ->
                doubts.add(
                    "from here, %s last went to %s, and this is %s"
                        .formatted(stack, last.name(), swarm.name())));
    return here;
  }

  /// @param question for a terminal; empty: none
  /// @param flag that goes on, if it has the stack's name
  private void decide(String question, String flag) {
    if (arguments.has(CONFIRM.name())) {
      Confirmation.severe(context, arguments, "stack", stack);
      isConfirmed = true;
      return;
    }
    boolean isOther = match == OriginMatch.OTHER;
    boolean isDry = arguments.isOn("--dry-run");
    var keyboard = context.console().keyboard();
    boolean asks =
        !question.isEmpty()
            && !isDry
            && (isOther || !arguments.isOn("--yes"))
            && keyboard.isAttended();
    var hint =
        "if it is another project, name it with -p or name:; to go on, add %s %s"
            .formatted(flag, stack);
    if (isOther && !isDry && !asks) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION, String.join("; ", doubts) + "; nothing was changed", hint);
    }
    doubts.forEach(doubt -> context.warn("warning: " + doubt));
    if (asks) {
      context.console().out().flush();
      var answer = keyboard.line(SafeText.line(question) + " [y/N] ");
      isConfirmed = List.of("y", "yes").contains(answer.strip().toLowerCase(Locale.ROOT));
      if (!isConfirmed) {
        throw new UserError(
            Exit.NEEDS_CONFIRMATION, "not confirmed; nothing was changed", isOther ? hint : "");
      }
    }
  }

  private FileSelection selection(ComposeApp app, Path directory) {
    var profiles = arguments.texts(ComposeFlags.PROFILE.name());
    var ofVariable = environment.getOrDefault("COMPOSE_PROFILES", "").split(",", -1);
    return new FileSelection(
        relative(app.files(), directory),
        relative(arguments.texts(ComposeFlags.ENV_FILE.name()), directory),
        (profiles.isEmpty() ? Stream.of(ofVariable) : profiles.stream())
            .filter(name -> !name.isEmpty())
            .sorted()
            .toList());
  }

  private List<String> relative(List<String> paths, Path directory) {
    var current = WorkingDirectory.of(environment);
    return paths.stream()
        .map(
            path ->
                path.equals("-") || path.startsWith("/dev/fd/")
                    ? "-"
                    : directory.relativize(current.resolve(path).normalize()).toString())
        .toList();
  }

  private static String listed(List<String> files) {
    return SafeText.line(String.join(" and ", files));
  }
}
