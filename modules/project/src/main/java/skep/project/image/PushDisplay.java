package skep.project.image;

import java.time.Duration;
import java.util.Optional;
import skep.common.ProjectContext;

/// Shows the steps of pushes: in the rows of a project's table, or else as lines on a terminal.
record PushDisplay(ProjectContext context, HeldLines lines, Optional<ImageSteps> steps) {
  private static final Duration ROW_PERIOD = Duration.ofMillis(500);
  private static final Duration LINE_PERIOD = Duration.ofSeconds(2);

  void show(String image, String step, String detail) {
    steps.ifPresent(table -> table.show(image, step, detail));
  }

  void warn(String text) {
    lines.print(() -> context.warn(text));
  }

  /// @param subject what the step works on
  ImageProgress begin(String image, String step, String subject) {
    if (context.ui().hasTable()) {
      show(image, step, subject);
      return ImageProgress.start(ROW_PERIOD, text -> show(image, step, subject + ": " + text));
    }
    return ImageProgress.start(
        LINE_PERIOD,
        text -> {
          if (context.ui().isTerminal() && !lines.isHeld()) {
            context.line("  %s %s: %s".formatted(step, subject, text));
            context.ui().flush();
          }
        });
  }
}
