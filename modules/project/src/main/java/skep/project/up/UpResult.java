package skep.project.up;

import skep.compose.StackSpecs;
import skep.protocol.StackDocument.StackChanges;

/// A deployment that the leader has accepted. Its rollout has only begun.
///
/// @param specs of the deployed services
/// @param changes the leader's response
public record UpResult(PlannedStack plan, StackSpecs specs, StackChanges changes) {}
