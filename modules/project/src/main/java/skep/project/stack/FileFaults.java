package skep.project.stack;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.compose.ProjectOptions;

/// Reports what is wrong with Compose files.
public final class FileFaults {
  private FileFaults() {}

  public static UserError refused(PlanContext context, ComposeException e) {
    var faults = e.faults();
    if (faults.size() == 1) {
      return new UserError(Exit.FAILED, faults.getFirst().toString(), e.hint());
    }
    faults.forEach(fault -> context.warn(fault.toString()));
    return new UserError(
        Exit.FAILED,
        "the files have these faults",
        "nothing was changed; " + (e.hint().isEmpty() ? "correct them first" : e.hint()));
  }

  /// For commands that would otherwise go on without the project's files.
  ///
  /// @throws UserError if an empty Compose file hides the real one
  public static void refuseHidingFile(ProjectOptions options) {
    var fault = ComposeApp.hidingFile(options);
    if (fault.isPresent()) {
      throw new UserError(Exit.FAILED, fault.get(), "");
    }
  }

  /// Prints one line for all warnings with the same text.
  public static void warn(PlanContext context, List<Fault> warnings) {
    var alike = new LinkedHashMap<String, List<Fault>>();
    for (var warning : warnings) {
      var key = warning.path().replaceFirst("^services\\.[^.]+\\.", "") + ": " + warning.message();
      alike.computeIfAbsent(key, _ -> new ArrayList<>()).add(warning);
    }
    alike.forEach((text, all) ->
        context.warn(
            all.size() == 1
                ? "warning: " + all.getFirst()
                : "warning: %s and %d more: %s"
                    .formatted(all.getFirst().place(), all.size() - 1, text)));
  }
}
