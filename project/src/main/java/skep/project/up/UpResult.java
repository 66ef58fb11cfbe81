package skep.project.up;

import java.util.SortedMap;
import skep.client.StackDocument.StackChanges;
import skep.compose.StackSpecs;

/// A deployment that the leader has accepted. Its rollout has only begun.
///
/// @param specs of the deployed services
/// @param changes the leader's response
/// @param restarted ids by name of the services that start again
public record UpResult(
    PlannedStack plan,
    StackSpecs specs,
    StackChanges changes,
    SortedMap<String, String> restarted) {}
