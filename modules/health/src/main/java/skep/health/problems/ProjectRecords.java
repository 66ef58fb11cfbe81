package skep.health.problems;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusTopic;
import skep.protocol.RevisionInfo;
import skep.protocol.StatsHistory;

/// What [ProjectCheck] needs besides a [SwarmView].
///
/// @param revisions of the project, oldest first
/// @param numbers of a range that ends now; they may include other projects
/// @param unread for each topic whose data could not be read, the reason
/// @param gaps status lines that the caller has computed itself, because they need the project's
///   variables, secrets or configs
public record ProjectRecords(
    List<RevisionInfo> revisions,
    Optional<StatsHistory> numbers,
    SortedMap<StatusTopic, String> unread,
    List<StatusEntry> gaps) {}
