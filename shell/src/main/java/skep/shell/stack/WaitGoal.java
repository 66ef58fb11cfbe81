package skep.shell.stack;

import java.util.function.Predicate;
import skep.model.Service;

/// What a command waits for.
///
/// @param isStartEnough whether the wait for a service ends when its containers have started
/// @param needsVisitors whether the command fails with a version that runs but fails its visitors
public record WaitGoal(Predicate<Service> isStartEnough, boolean needsVisitors) {

  /// For skep's own commands.
  public static WaitGoal verdict() {
    return new WaitGoal(_ -> false, true);
  }

  /// For Docker's commands, which do not ask the application.
  public static WaitGoal tasks(Predicate<Service> isStartEnough) {
    return new WaitGoal(isStartEnough, false);
  }
}
