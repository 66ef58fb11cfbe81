package skep.tui.lists;

import java.util.Optional;
import skep.health.BackupText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.StandbyText;
import skep.health.TaskHealth;
import skep.health.Tone;
import skep.model.Deployment.DeploymentVerdict;
import skep.protocol.model.VolumeInfo;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;

/// The cells that several tables share.
public final class SharedCells {
  private static final int BAR = 6;

  private SharedCells() {}

  /// Returns the progress bar of the service's update, if one is running or paused.
  public static Optional<String> progress(ServiceHealth row) {
    var bar = Amounts.bar(row.updated(), row.desired(), BAR);
    return row.state() == ServiceState.UPDATING || row.state() == ServiceState.PAUSED
        ? Optional.of("%s %d of %d new".formatted(bar, row.updated(), row.desired()))
        : Optional.empty();
  }

  /// Returns the service's image. If an update is paused and no task runs the new image, the text
  /// also names the one that runs.
  public static String image(ServiceHealth row) {
    var running =
        row.tasks().stream()
            .filter(TaskHealth::isRunning)
            .map(task -> ServiceHealth.image(task.task().spec().containerSpec().image()))
            .toList();
    boolean isOld =
        row.service().rollout().isPaused() && !running.isEmpty() && !running.contains(row.image());
    return isOld ? running.getFirst() + ", not " + row.image() : row.image();
  }

  public static Cell standby(VolumeInfo volume, DashRows rows) {
    boolean isWrong = StandbyText.trouble(volume, rows.now()).isPresent();
    return new Cell(StandbyText.brief(volume, rows.now()), isWrong ? Style.WARN : Style.PLAIN);
  }

  public static Cell backup(VolumeInfo volume, DashRows rows) {
    boolean isWrong = !BackupText.problems(volume, rows.now()).isEmpty();
    return new Cell(BackupText.last(volume, rows.now()), isWrong ? Style.WARN : Style.PLAIN);
  }

  public static Style style(DeploymentVerdict verdict) {
    return Style.of(
        switch (verdict) {
          case SUCCEEDED -> Tone.GOOD;
          case RUNNING -> Tone.WARNING;
          case FAILED, ROLLED_BACK -> Tone.BAD;
          case REPLACED -> Tone.FAINT;
        });
  }

  /// Shows CPU use as a percentage of one core. It gets no warning colour, because values above
  /// 100% are normal.
  public static Cell cores(double percent) {
    return Cell.of(Math.round(percent) + "%");
  }

  public static Cell bytes(double count) {
    return Cell.of(Amounts.bytes((long) count));
  }
}
