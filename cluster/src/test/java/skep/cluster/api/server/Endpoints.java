package skep.cluster.api.server;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import skep.cluster.api.FakeNode;
import skep.cluster.api.NodeControl;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.Route;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.core.requests.ControlException;

/// The API's endpoints, for tests of other packages.
public final class Endpoints {
  private Endpoints() {}

  /// `POST /services/{id}/update`, and all others.
  public static List<String> all() {
    return routes().stream().map(Endpoints::name).toList();
  }

  /// An API that starts no thread and tries each request once. It reaches no other manager.
  public static SwarmApi alone(NodeControl node, InstantSource clock) {
    PeerCalls nobody = (_, _, _) -> CompletableFuture.failedFuture(ControlException.noLeader());
    return among(nobody, node, clock);
  }

  /// The same with other managers, whose responses must come at once.
  public static SwarmApi among(PeerCalls peers, NodeControl node, InstantSource clock) {
    return among(peers, node, clock, Runnable::run, Duration.ZERO);
  }

  /// @param electionTimeout how long a request waits for an election, in real time
  public static SwarmApi among(
      PeerCalls peers,
      NodeControl node,
      InstantSource clock,
      Executor executor,
      Duration electionTimeout) {
    return new SwarmApi(node, peers, clock, executor, "test", LoginAccount.NONE, electionTimeout);
  }

  static String name(Route route) {
    return route.method() + " /" + String.join("/", route.pattern());
  }

  static List<Route> routes() {
    return alone(new FakeNode(), InstantSource.system()).routes;
  }
}
