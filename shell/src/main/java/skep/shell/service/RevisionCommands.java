package skep.shell.service;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import skep.client.ApiPath;
import skep.client.RevisionInfo;
import skep.client.StackDocument.StackChanges;
import skep.common.Exit;
import skep.common.NewerManagers;
import skep.common.UserError;
import skep.compose.SpecDifference;
import skep.model.ClusterObject;
import skep.model.DeployHold;
import skep.model.Deployment;
import skep.model.ModelJson;
import skep.model.Service;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Option;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.kit.OutputFlags;
import skep.text.JsonText;
import skep.text.Value;
import skep.view.DifferenceText;

/// Lists the revisions of a service or a stack, and returns to one.
///
/// @param noun `service` or `stack`
public record RevisionCommands(String noun) {
  public static final Option TO =
      Option.value("--to", "uint", "Number of the revision to return to");

  private static final int CHANGES_SHOWN = 3;

  public Command listCommand(String example) {
    return Command.of(noun + " revisions", "List the revisions that a " + noun + " can return to")
        .takes(Positionals.one(noun.toUpperCase(Locale.ROOT)))
        .flags(OutputFlags.FORMAT)
        .examples("skep " + noun + " revisions " + example)
        .reads()
        .runs(this::runList);
  }

  private Exit runList(CommandContext context, Arguments arguments) {
    var revisions = list(context, arguments.positional(0));
    var now = Instant.now();
    boolean isForPeople = Listing.isTable(arguments.text("--format"));
    var listing =
        Listing.of(revisions)
            .column("Revision", each -> Long.toString(each.number()))
            .column("Current", each -> each.equals(revisions.getLast()) ? "yes" : "")
            .column(
                "Created", each -> HumanTime.of(Duration.between(each.createdAt(), now)) + " ago")
            .column("Commit", each -> each.source().shortCommit())
            .column("Author", each -> each.source().author());
    if (noun.equals("stack")) {
      listing =
          listing
              .column("Outcome", RevisionInfo::outcome)
              .wide("Verdict", each -> each.deployment().map(it -> it.verdict().wire()).orElse(""))
              .wide("Reason", each -> each.deployment().map(Deployment::reason).orElse(""));
    }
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

  private List<String> inWords(RevisionInfo revision, UnaryOperator<List<String>> translation) {
    return noun.equals("stack")
        ? DifferenceText.ofStack(revision.changes(), translation)
        : translation.apply(revision.changes());
  }

  /// The fields that changed, without their values. Programs get their paths.
  private String summary(RevisionInfo revision, boolean isForPeople) {
    var fields =
        firstOf(
            isForPeople
                ? inWords(revision, DifferenceText::brief)
                : revision.changes().stream()
                    .map(change -> change.replaceFirst(": (?:(?!: ).)* -> .*", ""))
                    .toList());
    var rollback = revision.rollbackText();
    return rollback.isEmpty() || fields.isEmpty() ? rollback + fields : rollback + ": " + fields;
  }

  private static String firstOf(List<String> fields) {
    return fields.size() <= CHANGES_SHOWN
        ? String.join(", ", fields)
        : String.join(", ", fields.subList(0, CHANGES_SHOWN))
            + " +"
            + (fields.size() - CHANGES_SHOWN);
  }

  private List<RevisionInfo> list(CommandContext context, String name) {
    return NewerManagers.require(
        "revisions", () -> context.list(RevisionInfo.class, path(name, "revisions")));
  }

  private ApiPath path(String name, String last) {
    return ApiPath.of("skep", noun + "s", name, last);
  }

  /// Shows the difference to the revision of `--to`, or to the one before the current, and returns
  /// to it.
  ///
  /// @return the leader's response
  public StackChanges rollBack(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    long number = arguments.count(TO.name()).orElseGet(() -> previous(context, name));
    var path = path(name, "rollback").with("to", Long.toString(number));
    var preview = NewerManagers.require("revisions", () -> context.get(StackChanges.class, path));
    preview.warnings().forEach(warning -> context.warn("warning: " + warning));
    if (preview.changes().isEmpty()) {
      context.line("nothing to change for revision %d of %s".formatted(number, name));
      return preview.settled();
    }
    context.line("Returning %s to revision %d:".formatted(name, number));
    for (var change : preview.changes()) {
      DifferenceText.of(change.details())
          .forEach(detail -> context.line("  " + change.name() + "  " + detail));
    }
    return ModelJson.read(StackChanges.class, context.api().post(path, ""));
  }

  private long previous(CommandContext context, String name) {
    var revisions = list(context, name);
    if (revisions.size() < 2) {
      throw new UserError(
          Exit.FAILED,
          "%s %s has no earlier revision".formatted(noun, name),
          "deploy the earlier version of its files instead");
    }
    return beforeHold(context, name)
        .filter(number -> revisions.stream().anyMatch(kept -> kept.number() == number))
        .filter(number -> number < revisions.getLast().number())
        .orElse(revisions.get(revisions.size() - 2).number());
  }

  /// The revision that still serves while updates of a stack are held, however many followed it.
  private Optional<Long> beforeHold(CommandContext context, String name) {
    if (!noun.equals("stack")) {
      return Optional.empty();
    }
    var path = ApiPath.of("services").filter("label", ClusterObject.STACK_LABEL + "=" + name);
    return context.list(Service.class, path).stream()
        .flatMap(service -> service.hold().stream())
        .filter(hold -> hold.serving().isPresent())
        .map(DeployHold::stackRevision)
        .min(Long::compare);
  }

  /// Says what a plain rollback has returned.
  ///
  /// @param before the service as it was
  static void reportPrevious(CommandContext context, Value before) {
    var service = ModelJson.read(Service.class, JsonText.write(before));
    service.previousSpec().stream()
        .map(previous -> SpecDifference.of(service.spec(), previous, id -> id))
        .flatMap(lines -> DifferenceText.of(lines).stream())
        .forEach(change -> context.warn("rolling back " + change));
  }
}
