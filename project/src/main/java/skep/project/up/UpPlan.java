package skep.project.up;

import java.util.List;
import java.util.Optional;

/// What `up` is going to do. Nothing has been written for it.
///
/// @param stack empty if that is known only after these steps
public record UpPlan(List<UpStep> steps, Optional<PlannedStack> stack) {}
