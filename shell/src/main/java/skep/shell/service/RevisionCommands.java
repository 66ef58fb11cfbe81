package skep.shell.service;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.RevisionsApi;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.VersionConflicts;
import skep.core.deployments.VisitorTerms;
import skep.health.DifferenceText;
import skep.health.problems.ReleaseText;
import skep.model.Deployment;
import skep.model.Service;
import skep.project.env.DeployedProject;
import skep.project.stack.FailedRelease;
import skep.project.stack.StackWrite;
import skep.project.up.StepExecutor;
import skep.protocol.RevisionInfo;
import skep.protocol.StackDocument.StackChanges;
import skep.protocol.model.ReleaseState;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.ReleaseReport;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.shell.waits.ClusterWaits;
import skep.spec.SpecDifference;
import skep.text.Value;

/// Lists the revisions of a service or a stack, and returns to one.
///
/// @param noun `service` or `stack`
public record RevisionCommands(String noun) {
  public static final Option TO =
      Option.value("--to", "uint", "Number of the revision to return to");

  private static final int CHANGES_SHOWN = 3;

  public Command listCommand(String example) {
    var versions = noun.equals("stack") ? "releases" : "revisions";
    return Command.of(
            noun + " revisions", "List the " + versions + " that a " + noun + " can return to")
        .takes(Positionals.one(noun.toUpperCase(Locale.ROOT)))
        .flags(OutputFlags.FORMAT)
        .examples("skep " + noun + " revisions " + example)
        .reads()
        .runs(this::runList);
  }

  private Exit runList(CommandContext context, Arguments arguments) {
    var revisions =
        list(context, arguments.positional(0)).stream().map(RevisionInfo::asListed).toList();
    if (noun.equals("stack") && OutputFlags.isScreen(context.console(), arguments)) {
      int width = OutputFlags.screenWidth(context.console());
      OutputFlags.list(
          context, arguments, new ReleaseTable(revisions, context.now(), width).listing());
      return Exit.OK;
    }
    var now = Instant.now();
    boolean isForPeople = Listing.isTable(arguments.text("--format"));
    var word = versionWord(context);
    var listing =
        Listing.of(revisions)
            .column("Revision", word.toUpperCase(Locale.ROOT), each -> Long.toString(each.number()))
            .field(noun.equals("stack") ? "Release" : "Number", each -> Value.of(each.number()))
            .field("IsCurrent", each -> Value.of(each.equals(revisions.getLast())))
            .column("Current", each -> each.equals(revisions.getLast()) ? "yes" : "")
            .column(
                "Created", each -> HumanTime.of(Duration.between(each.createdAt(), now)) + " ago")
            .column("Commit", each -> each.source().shortCommit())
            .column("Author", each -> each.commandAuthor().orElse(each.source().author()));
    if (noun.equals("stack")) {
      listing =
          listing
              .column("Outcome", RevisionInfo::outcome)
              .wide("Serving", each -> String.join(", ", each.serving()))
              .wide("Verdict", each -> each.deployment().map(it -> it.verdict().wire()).orElse(""))
              .wide("Reason", each -> each.deployment().map(Deployment::reason).orElse(""));
    }
    // A pipe gets the columns of earlier versions.
    listing =
        context.isForPerson() && revisions.stream().anyMatch(it -> !subject(it).isEmpty())
            ? listing.column("Subject", RevisionCommands::subject)
            : listing.field("Subject", each -> Value.of(subject(each)));
    OutputFlags.list(
        context,
        arguments,
        listing
            .column("Summary", each -> summary(each, isForPeople))
            .wide("CommitID", each -> each.source().commit())
            .wide("Uncommitted", each -> each.source().isUncommitted() ? "yes" : "")
            .wide("Rollback", each -> each.source().isRollback() ? "yes" : "")
            .wide("CreatedAt", each -> each.createdAt().toString())
            .wide(
                "Changes",
                each ->
                    String.join(
                        "; ", isForPeople ? inWords(each, DifferenceText::of) : each.changes())));
    return Exit.OK;
  }

  private static String subject(RevisionInfo revision) {
    return revision.source().subject().orElse("");
  }

  private List<String> inWords(RevisionInfo revision, UnaryOperator<List<String>> translation) {
    return noun.equals("stack")
        ? DifferenceText.ofStack(revision.changes(), translation)
        : translation.apply(revision.changes());
  }

  /// The fields that changed, without their values. Programs get their paths.
  private String summary(RevisionInfo revision, boolean isForPeople) {
    if (isForPeople) {
      return revision.summary(firstOf(inWords(revision, DifferenceText::brief)));
    }
    var fields =
        firstOf(
            revision.changes().stream()
                .map(change -> change.replaceFirst(": (?:(?!: ).)* -> .*", ""))
                .toList());
    var rollback = revision.rollbackText();
    var gap = revision.takenBack().isPresent() ? "; tried " : ": ";
    return rollback.isEmpty() || fields.isEmpty() ? rollback + fields : rollback + gap + fields;
  }

  private static String firstOf(List<String> fields) {
    return fields.size() <= CHANGES_SHOWN
        ? String.join(", ", fields)
        : String.join(", ", fields.subList(0, CHANGES_SHOWN))
            + " +"
            + (fields.size() - CHANGES_SHOWN);
  }

  private List<RevisionInfo> list(CommandContext context, String name) {
    return context.get(new RevisionsApi(noun, name).list());
  }

  private String versionWord(CommandContext context) {
    return noun.equals("stack") ? context.releaseWord() : "revision";
  }

  /// Shows the difference to the revision of `--to`, or to the last good one, and returns to it.
  ///
  /// @return the leader's response
  public StackChanges rollBack(CommandContext context, Arguments arguments) {
    try {
      return chooseAndRollBack(context, arguments);
    } catch (ApiException e) {
      if (!VersionConflicts.isConflict(e)) {
        throw e;
      }
      context.warn("note: the last good release has just changed, so skep chooses again");
      return chooseAndRollBack(context, arguments);
    }
  }

  private StackChanges chooseAndRollBack(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var revisions = noun.equals("stack") ? list(context, name) : List.<RevisionInfo>of();
    var running =
        arguments.has(TO.name())
            ? Optional.<RevisionInfo>empty()
            : TakenBack.runningGood(context, name, revisions);
    if (running.isPresent()) {
      context.line(
          "The last good release of %s, %s, already runs: skep has taken the later one back. Nothing was changed."
              .formatted(name, running.get().name()));
      context.line(
          "To go further back, choose a release from `skep releases -p %s` with --to."
              .formatted(name));
      return unchanged(context, arguments, revisions);
    }
    long number = arguments.count(TO.name()).orElseGet(() -> lastGood(name, revisions));
    boolean isRelease = noun.equals("stack");
    var word = arguments.command().path().contains(noun) ? versionWord(context) : "release";
    var heading =
        isRelease && context.isForPerson()
            ? heading(context, name, number, revisions)
            : "Returning %s to %s %d:".formatted(name, word, number);
    var api = new RevisionsApi(noun, name);
    boolean isPlain = !arguments.has(TO.name());
    var preview = context.get(api.preview(number));
    if (isPlain) {
      explainChoice(context, number, revisions);
    }
    Consumer<String> warn = text -> context.warn("warning: " + text);
    preview.warnings().forEach(warn);
    if (preview.changes().isEmpty()) {
      context.line("nothing to change for %s %d of %s".formatted(word, number, name));
      return unchanged(context, arguments, revisions);
    }
    context.line(heading);
    for (var change : preview.changes()) {
      DifferenceText.of(change.details()).stream()
          .map(context.console()::difference)
          .forEach(detail -> context.line("  " + change.name() + "  " + detail));
    }
    if (isRelease) {
      warnOfVariables(context, name, Optional.of(number));
    }
    boolean isDry = arguments.isOn("--dry-run");
    if (isDry) {
      new ReleaseReport(context).dryRun(ReleaseReport.services(preview));
    }
    revisions.stream()
        // A release that was taken back has the services of the one before it.
        .filter(revision -> revision.number() == number && !restoresSuccess(revision, revisions))
        .forEach(it -> FailedRelease.confirm(context, name, it, isDry, arguments.isOn("--yes")));
    var timeout = arguments.duration("--timeout").orElse(VisitorTerms.DEFAULT_URL_TIMEOUT);
    var write = new StackWrite(api.rollback(number, timeout, isPlain), Value.nothing());
    var changes =
        StepExecutor.deploy(context, write.ignoringClusters(ClusterWaits.isOverridden(arguments)));
    changes.warnings().stream().filter(it -> !preview.warnings().contains(it)).forEach(warn);
    return changes;
  }

  /// Says which blamed releases a plain rollback passes over, and whether it keeps the images.
  private static void explainChoice(CommandContext context, long target, List<RevisionInfo> all) {
    var later = all.stream().filter(it -> it.number() > target).toList();
    for (var release : later.reversed().stream().skip(1).toList()) {
      if (release.release().filter(ReleaseState::isBad).isPresent()) {
        context.warn(
            "note: passing over release %d, which skep has blamed for failures"
                .formatted(release.number()));
      } else if (release.blamedWith() != 0) {
        context.warn(
            "note: passing over release %d, which has an image or a value of the blamed release %d"
                .formatted(release.number(), release.blamedWith()));
      }
    }
    var withImages =
        all.reversed().stream()
            .filter(it -> it.changesImages() && it.takenBack().isEmpty())
            .findFirst();
    all.reversed().stream()
        .filter(it ->
            withImages
                .filter(last -> it.number() < last.number() && last.number() <= target)
                .isPresent())
        .filter(it -> it.hasSucceeded() && it.takenBack().isEmpty())
        .findFirst()
        .ifPresent(other ->
            context.warn(
                "note: release %d has the images that run now; `--to %d` returns to the last good release with others"
                    .formatted(target, other.number())));
  }

  /// @param release the release that the rollback will restore, or empty after the rollback of a
  ///   single service
  static void warnOfVariables(CommandContext context, String stack, Optional<Long> release) {
    for (var variable : DeployedProject.replacedIn(context, stack, release)) {
      var text = variable.text(release.isPresent() ? "comes" : "is");
      context.warn("warning: %s; afterwards, run `%s`".formatted(text, variable.repair()));
    }
  }

  private static StackChanges unchanged(
      CommandContext context, Arguments arguments, List<RevisionInfo> releases) {
    var nothing = StackChanges.of(List.of(), 0, List.of()).settled();
    var result = new ReleaseReport(context);
    if (arguments.isOn("--dry-run")) {
      result.dryRun(Stream.empty());
    } else if (!releases.isEmpty()) {
      result.settled(nothing);
      result.release(releases.getLast().number());
    }
    return nothing;
  }

  /// `Returning shop to release 5 (7db39fe "New banner"), 7m ago:`
  private static String heading(
      CommandContext context, String stack, long number, List<RevisionInfo> all) {
    var release = all.stream().filter(it -> it.number() == number).findFirst();
    if (release.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "project %s has no release %d".formatted(stack, number),
          "`skep releases -p %s` lists those that are kept".formatted(stack));
    }
    var target = release.get();
    if (target.source().isRollback()) {
      // Of a release that was taken back, the commit that failed does not return.
      target =
          new RevisionInfo(
              number,
              target.createdAt(),
              target.changes(),
              target.source(),
              target.rollbackTo(),
              Optional.empty(),
              Optional.empty());
    }
    var start = "Returning %s to release ".formatted(stack);
    int room = OutputFlags.screenWidth(context.console()) - start.length() - 1;
    var text = ReleaseText.of(target, all, context.now());
    if (ReleaseText.source(target).subject().isEmpty() && !target.source().isRollback()) {
      // What that release once changed is not what the rollback changes.
      text = new ReleaseText(number, text.commit(), "", text.author(), text.age());
    }
    return start + text.line(room) + ":";
  }

  private static boolean restoresSuccess(RevisionInfo revision, List<RevisionInfo> all) {
    return all.stream().anyMatch(it -> it.number() == revision.rollbackTo() && it.hasSucceeded());
  }

  private static long lastGood(String stack, List<RevisionInfo> revisions) {
    if (revisions.size() < 2) {
      throw new UserError(
          Exit.FAILED,
          "project %s has no earlier release".formatted(stack),
          "deploy an earlier version of the project's files instead");
    }
    return revisions.stream()
        .filter(it -> it.release().filter(ReleaseState::isRollbackTarget).isPresent())
        .findFirst()
        .map(RevisionInfo::number)
        .orElseThrow(() ->
            new UserError(
                Exit.FAILED,
                "project %s has no other release that has succeeded; nothing was changed"
                    .formatted(stack),
                "blamed releases do not count, nor do those that differ only in what a rollback keeps; see `skep releases -p %s`, and choose a release with --to"
                    .formatted(stack)));
  }

  /// Says what a plain rollback has returned.
  ///
  /// @param service as it was before
  static void reportPrevious(CommandContext context, Service service) {
    // The leader passes over a blamed version of a service of `skep up`.
    var returned =
        service.rules().triesNewVersions()
            ? Optional.of(context.get(ServicesApi.get(service.id())).spec())
            : service.previousSpec();
    returned.stream()
        .map(previous -> SpecDifference.of(service.spec(), previous, id -> id))
        .flatMap(lines -> DifferenceText.of(lines).stream())
        .forEach(change -> context.warn("rolling back " + context.console().difference(change)));
  }
}
