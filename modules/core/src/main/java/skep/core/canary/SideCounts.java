package skep.core.canary;

import java.time.Instant;
import java.util.Optional;
import skep.ingress.table.CanaryReport;

/// What all nodes have counted for the old and the new tasks of one version on trial.
///
/// @param completeAt every node has reported its requests until then
public record SideCounts(CanaryReport report, Optional<Instant> completeAt) {}
