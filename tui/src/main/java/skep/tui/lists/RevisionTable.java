package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.client.RevisionInfo;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.view.DifferenceText;
import skep.view.Tone;

/// The revisions of a stack, newest first, as `skep stack revisions` has them.
public final class RevisionTable {
  private RevisionTable() {}

  public static Table<RevisionInfo> of(DashRows rows, Ref stack) {
    var fetched = rows.fetched().to(new Fetched.Request.Revisions(stack.id()));
    List<Column<RevisionInfo>> columns =
        List.of(
            Column.number("NO", 2, 0, row -> Cell.of(id(row)), row -> (double) row.number()),
            Column.text("WHEN", 7, 0, row -> Cell.dim(rows.relative(row.createdAt()))),
            Column.text("COMMIT", 6, 0, row -> Cell.of(row.source().shortCommit())),
            Column.text("AUTHOR", 6, 1, row -> Cell.of(row.source().author())),
            Column.text("OUTCOME", 7, 0, RevisionTable::outcome),
            Column.wide("CHANGES", 12, 0, row -> Cell.of(String.join("; ", changes(row)))));
    var refusal = rows.rights().toRead(stack);
    var table =
        Table.of(
                columns, fetched.revisions().reversed(), row -> new Ref(Ref.Kind.REVISION, id(row)))
            .whenEmpty(refusal.isEmpty() ? fetched.gap() : refusal);
    return table.size() == 0 ? table : table.withFootnote(fetched.gap());
  }

  private static Cell outcome(RevisionInfo row) {
    return row.deployment()
        .map(deployment -> new Cell(deployment.outcome(), style(deployment.verdict())))
        .orElse(Cell.of(""));
  }

  static Style style(DeploymentVerdict verdict) {
    return Style.of(
        switch (verdict) {
          case SUCCEEDED -> Tone.GOOD;
          case RUNNING -> Tone.WARNING;
          case FAILED, ROLLED_BACK -> Tone.BAD;
          case REPLACED -> Tone.FAINT;
        });
  }

  static Optional<RevisionInfo> find(DashRows rows, String id) {
    return rows.fetched().revisions().stream().filter(row -> id(row).equals(id)).findFirst();
  }

  static List<String> changes(RevisionInfo row) {
    var lines = new ArrayList<String>();
    if (!row.serving().isEmpty()) {
      lines.add("still runs " + String.join(", ", row.serving()));
    }
    if (row.source().isRollback()) {
      lines.add(row.rollbackText());
    }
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
}
