package skep.core.deployments;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Objects;
import skep.model.Deployment;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;

/// One line of `GET /skep/progress`: objects that have changed, and at first all of them.
///
/// @param nodes those that have any of the tasks
/// @param removed ids of services, tasks and nodes
/// @param hasMore whether further lines are needed to reach one state of the swarm
@Json
public record ProgressUpdate(
    @Json.Property("Deployments") List<Deployment> deployments,
    @Json.Property("Services") List<Service> services,
    @Json.Property("Tasks") List<Task> tasks,
    @Json.Property("Nodes") List<Node> nodes,
    @Json.Property("Removed") List<String> removed,
    @Json.Property("More") boolean hasMore) {

  public ProgressUpdate {
    deployments = Objects.requireNonNullElse(deployments, List.of());
    services = Objects.requireNonNullElse(services, List.of());
    tasks = Objects.requireNonNullElse(tasks, List.of());
    nodes = Objects.requireNonNullElse(nodes, List.of());
    removed = Objects.requireNonNullElse(removed, List.of());
  }
}
