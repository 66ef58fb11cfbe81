package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Deployment;

/// Response to `GET /skep/stacks/{name}`: what a deployment is planned on.
///
/// @param basis changes whenever a service of the stack is created, changed, restarted, rolled back
///   or removed, and not with the progress of a rollout
/// @param revision 0 if the stack has no services
/// @param deployments those that are kept, oldest first
/// @param reads the responses to the [StackRead]s that were asked for and succeeded, by name. Each
///   was made after the basis was read
@Json
public record StackState(
    @Json.Property("Basis") String basis,
    @Json.Property("Revision") long revision,
    @Json.Property("Deployments") List<Deployment> deployments,
    @Json.Property("Reads") SortedMap<String, String> reads) {

  public StackState {
    deployments = List.copyOf(deployments);
    reads = Optional.ofNullable(reads).orElseGet(TreeMap::new);
  }

  public StackState withReads(SortedMap<String, String> responses) {
    return new StackState(basis, revision, deployments, responses);
  }
}
