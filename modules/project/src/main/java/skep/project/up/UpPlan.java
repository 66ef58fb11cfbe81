package skep.project.up;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// What `up` is going to do. Nothing has been written for it.
///
/// @param stack empty if that is known only after these steps
public record UpPlan(List<UpStep> steps, Optional<PlannedStack> stack) {
  List<UpStep> steps(Predicate<UpStep> isWanted) {
    return steps.stream().filter(isWanted).toList();
  }
}
