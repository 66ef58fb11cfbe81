package skep.deployments;

import skep.store.ClusterState;
import skep.model.Deployment;
import java.util.List;
import io.avaje.jsonb.Json;

/// Response to `GET /skep/stacks/{name}`: what a deployment is planned on.
///
/// @param basis changes whenever a service of the stack is created, changed, restarted, rolled back
///   or removed, and not with the progress of a rollout
/// @param revision 0 if the stack has no services
/// @param deployments those that are kept, oldest first
@Json
public record StackState(
    @Json.Property("Basis") String basis,
    @Json.Property("Revision") long revision,
    @Json.Property("Deployments") List<Deployment> deployments) {

  public StackState {
    deployments = List.copyOf(deployments);
  }

  public static StackState of(ClusterState state, String stack) {
    return new StackState(
        Deployments.basis(state, stack),
        Deployments.revision(state, stack),
        Deployments.of(state, stack));
  }
}
