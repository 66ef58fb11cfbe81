package skep.cluster.containers.saved;

import java.nio.file.Path;
import java.time.Instant;
import skep.cluster.engine.LogOwner;

/// One saved log, as the index knows it.
///
/// A first failure is marked when it is saved. At eviction that could not be decided, because each
/// eviction makes a later log look like the first.
///
/// @param first time of its oldest line
/// @param last time of its newest line
/// @param bytes of its file
/// @param isCut whether the container had earlier lines
/// @param isFirstFailure whether its task began a series of failures
public record SavedLog(
    Path file,
    LogOwner owner,
    Instant first,
    Instant last,
    int lines,
    long bytes,
    boolean isCut,
    boolean isFirstFailure) {}
