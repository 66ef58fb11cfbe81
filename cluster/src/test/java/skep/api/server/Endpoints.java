package skep.api.server;

import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.api.FakeNode;
import skep.api.PeerCalls;
import skep.api.Route;
import skep.manager.requests.ControlException;

/// The API's endpoints, for tests of other packages.
public final class Endpoints {
  private Endpoints() {}

  /// `POST /services/{id}/update`, and all others.
  public static List<String> all() {
    return routes().stream().map(Endpoints::name).toList();
  }

  static String name(Route route) {
    return route.method() + " /" + String.join("/", route.pattern());
  }

  static List<Route> routes() {
    PeerCalls nobody = (_, _, _) -> CompletableFuture.failedFuture(ControlException.noLeader());
    return new SwarmApi(new FakeNode(), nobody, InstantSource.system(), Runnable::run, "test")
        .routes();
  }
}
