package skep.tui.resources;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.health.DifferenceText;
import skep.health.SafeText;
import skep.health.problems.ReleaseText;
import skep.model.Deployment;
import skep.model.Deployment.RolloutPhase;
import skep.protocol.RevisionInfo;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.lists.SharedCells;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The releases of a project, newest first, as `skep releases` has them.
public final class ReleaseResource implements Resource {

  @Override
  public Optional<String> title(DashRows dashRows, Ref ref) {
    return Optional.of("release " + ref.id());
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE);
  }

  public static Table<RevisionInfo> of(DashRows rows, Ref stack) {
    var fetched = rows.fetched().to(new Fetched.Request.Revisions(stack.id()));
    var all = fetched.revisions().stream().map(RevisionInfo::asListed).toList();
    Function<RevisionInfo, ReleaseText> text = row -> ReleaseText.of(row, all, rows.now());
    List<Column<RevisionInfo>> columns =
        List.of(
            Column.number("NO", 2, 0, row -> Cell.of(id(row)), row -> (double) row.number()),
            Column.text(
                "RUNS", 4, 0, row -> runs(row, all, rows.servicesOfStack(stack.id()).size())),
            Column.text("WHEN", 7, 1, row -> Cell.dim(rows.relative(row.createdAt()))),
            Column.text("COMMIT", 6, 0, row -> Cell.of(text.apply(row).commit())),
            Column.text("AUTHOR", 6, 2, row -> Cell.of(text.apply(row).author())),
            Column.text("OUTCOME", 7, 0, ReleaseResource::outcome),
            Column.wide("SUMMARY", 20, 0, row -> summary(row, text.apply(row))));
    var refusal = rows.rights().toRead(stack);
    var table =
        Table.of(columns, all.reversed(), row -> new Ref(Ref.Kind.REVISION, id(row)))
            .whenEmpty(refusal.isEmpty() ? fetched.gap() : refusal);
    return table.size() == 0 ? table : table.withFootnote(fetched.gap());
  }

  /// The newest release runs, except in the services that an earlier one still serves. Nothing runs
  /// of a release that was taken back as a whole.
  private static Cell runs(RevisionInfo row, List<RevisionInfo> all, int services) {
    var newest = all.getLast();
    boolean isTakenBack = newest.rollbackTo() != 0 && !ReleaseText.source(newest).isRollback();
    int served = all.stream().mapToInt(it -> it.serving().size()).sum();
    boolean isNewestUsed = !isTakenBack && served < services;
    var running =
        all.stream()
            .filter(it -> (isNewestUsed && it.equals(newest)) || !it.serving().isEmpty())
            .toList();
    if (!running.contains(row)) {
      return Cell.of("");
    }
    return running.size() == 1 ? new Cell("yes", Style.STRONG) : new Cell("part", Style.WARN);
  }

  /// The changes follow the subject. They replace a subject that only abbreviates them.
  private static Cell summary(RevisionInfo row, ReleaseText text) {
    var source = ReleaseText.source(row);
    var subject = source.isRollback() || source.subject().isPresent() ? text.subject() : "";
    var parts = new ArrayList<>(changes(row));
    parts.replaceAll(DifferenceText::withoutDigests);
    if (!row.serving().isEmpty()) {
      parts.addFirst("still runs " + String.join(", ", row.serving()));
    }
    var gap = source.isRollback() && !parts.isEmpty() ? ": " : " ";
    return Cell.of((subject + gap + String.join("; ", parts)).strip());
  }

  private static Cell outcome(RevisionInfo row) {
    var style = row.deployment().map(it -> SharedCells.style(it.verdict())).orElse(Style.DIM);
    boolean isBlamed = row.turnedOutBad() || row.blamedWith() != 0;
    return new Cell(row.outcome(), isBlamed ? Style.BAD : style);
  }

  static Optional<RevisionInfo> find(DashRows rows, String id) {
    return rows.fetched().revisions().stream().filter(row -> id(row).equals(id)).findFirst();
  }

  static List<String> changes(RevisionInfo row) {
    var lines = new ArrayList<String>();
    for (var rollout : row.deployment().map(Deployment::services).orElse(List.of())) {
      rollout
          .canary()
          .filter(canary -> !canary.isOpen() || rollout.phase() == RolloutPhase.CANARY)
          .ifPresent(canary -> lines.add(rollout.name() + ": " + canary.text()));
    }
    lines.addAll(DifferenceText.ofStack(row.changes(), DifferenceText::of));
    return lines;
  }

  private static String id(RevisionInfo row) {
    return Long.toString(row.number());
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    find(dashRows, ref.id()).ifPresent(it -> describe(it.asListed(), text));
  }

  private static void describe(RevisionInfo revision, Describe text) {
    var source = ReleaseText.source(revision);
    text.add(
        "Commit", source.commit() + (source.isUncommitted() ? " and uncommitted changes" : ""));
    text.add("Subject", SafeText.line(source.subject().orElse("")));
    text.add("Author", source.author());
    text.add("Outcome", revision.outcome());
    revision.deployment().ifPresent(deployment -> text.add("Reason", deployment.reason()));
    text.add("Note", revision.summary(""));
    changes(revision).forEach(change -> text.add("Change", change));
  }
}
