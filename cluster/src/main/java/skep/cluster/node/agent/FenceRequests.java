package skep.cluster.node.agent;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import skep.base.AtomicFile;
import skep.cluster.agent.Agent;
import skep.cluster.agent.VolumeFence;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.Route;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.text.Failures;

/// Answers an operator's requests about this node's [VolumeFence], and keeps that fence in a file.
/// `POST` raises the fence, and `DELETE` lifts it.
record FenceRequests(Path file, String nodeId, Supplier<Agent> agent) implements Route.NodeHandler {
  private static final System.Logger LOG = System.getLogger(FenceRequests.class.getName());

  void load() {
    try {
      agent.get().fence().load(Files.readAllLines(file), this::store);
    } catch (IOException _) {
      agent.get().fence().load(List.of(), this::store);
    }
  }

  /// A full disk must not prevent the fence. Even without the file, a restarted agent starts no
  /// container until it has a leader.
  private void store(List<String> volumes) {
    try {
      AtomicFile.at(file).write(String.join("\n", volumes));
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot write " + file + ": " + Failures.message(e));
    }
  }

  @Override
  public CompletableFuture<ApiResponse> answer(Call call) {
    // A node's id is random and belongs to one membership, so it also identifies the swarm.
    var names = call.request().query("volumes").orElse("");
    if (!call.id().equals(nodeId)) {
      throw new ControlException(Kind.PRECONDITION, "another node responds at its address");
    } else if (!names.matches("[\\w.-]++(,[\\w.-]++)*+")) {
      throw new ControlException(Kind.INVALID, "volumes must be names, separated by commas");
    }
    var volumes = List.of(names.split(",", -1));
    var fence = agent.get().fence();
    var done =
        call.request().method().equals("POST")
            ? fence.raise(volumes, call.flag("dryRun"))
            : fence.lift(call.flag("dryRun") ? List.of() : volumes);
    return done.thenApply(_ -> ApiResponse.empty(200));
  }
}
