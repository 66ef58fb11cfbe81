package skep.tui.lists;

import java.util.List;
import skep.health.CauseText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.model.ScheduleStatus;
import skep.model.Service;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// Jobs, with their last and next run.
public final class JobTable {
  private JobTable() {}

  public static Table<ServiceHealth> of(DashRows rows) {
    List<Column<ServiceHealth>> columns =
        List.of(
            Column.text("NAME", 8, 0, job -> Cell.of(job.name())),
            Column.text("SCHEDULE", 9, 2, JobTable::schedule),
            Column.text("LAST RUN", 8, 0, job -> lastRun(job, rows)),
            Column.text("RESULT", 8, 0, JobTable::result),
            Column.text("NEXT RUN", 8, 0, job -> nextRun(job, rows)),
            Column.text("IMAGE", 10, 4, job -> Cell.dim(job.image())),
            Column.wide("NOTE", 10, 1, JobTable::note));
    var jobs = rows.services().stream().filter(row -> row.service().spec().mode().isJob()).toList();
    return Table.of(columns, jobs, Ref::of)
        .labelled(job -> job.service().spec().labels())
        .whenEmpty("no jobs; `skep service create --schedule '0 3 * * *' IMAGE` adds one");
  }

  private static Cell schedule(ServiceHealth job) {
    return job.service()
        .schedule()
        .map(schedule -> Cell.of(schedule.cron() + " " + schedule.timeZone()))
        .orElse(Cell.dim("once"));
  }

  private static Cell lastRun(ServiceHealth job, DashRows rows) {
    var service = job.service();
    var last =
        service.schedule().isPresent()
            ? service.scheduleStatus().flatMap(ScheduleStatus::lastRun)
            : service.jobStatus().flatMap(Service.JobStatus::lastExecution);
    return last.map(at -> Cell.of(rows.relative(at))).orElse(Cell.dim("never"));
  }

  private static Cell nextRun(ServiceHealth job, DashRows rows) {
    return job.service()
        .scheduleStatus()
        .map(status ->
            status.nextRun().map(at -> Cell.of(rows.relative(at))).orElse(Cell.dim("stopped")))
        .orElse(Cell.dim("-"));
  }

  /// A job that waits for its next run shows how the last one ended.
  private static Cell result(ServiceHealth job) {
    return job.service()
        .scheduleStatus()
        .filter(_ -> job.state() == ServiceState.SCHEDULED)
        .map(status -> status.lastRun().isEmpty() ? Cell.dim("-") : Cell.of(status.state().wire()))
        .orElse(new Cell(job.word(), Style.of(job.tone())));
  }

  private static Cell note(ServiceHealth job) {
    var cause = CauseText.of(job);
    boolean hasSkipped =
        job.service().scheduleStatus().flatMap(ScheduleStatus::lastSkipped).isPresent();
    return cause.isEmpty() && hasSkipped
        ? new Cell("a run was skipped: the one before had not ended", Style.WARN)
        : new Cell(cause, Style.of(job.tone()));
  }
}
