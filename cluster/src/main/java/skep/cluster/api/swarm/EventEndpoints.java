package skep.cluster.api.swarm;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.Call;
import skep.cluster.api.DockerEvents;
import skep.cluster.api.LogQuery;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Managers;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ClusterSpec.WorkerAccess;

/// The stream of changes, which every manager sends from its own data.
public record EventEndpoints(InstantSource clock) {

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/skep/events", WorkerAccess.READ, new Answerer.AnyManager(this::events)),
        Route.of("GET", "/events", WorkerAccess.READ, new Answerer.AnyManager(this::dockerEvents)));
  }

  private CompletableFuture<ApiResponse> events(ManagerAccess manager, Call call) {
    var log = manager.events();
    var from = call.request().query("from");
    if (from.isPresent()) {
      var lines = log.from(LogQuery.time(from.get()).orElse(Instant.EPOCH), call.flag("follow"));
      var start = log.start().filter(_ -> call.flag("start"));
      var all =
          start.map(time -> startingWith("{\"start\":\"" + time + "\"}", lines)).orElse(lines);
      return CompletableFuture.completedFuture(
          ApiResponse.lines(all).withHeader("Skep-Source", Managers.hostname(manager)));
    }
    long since = call.request().query("since").map(EventEndpoints::revision).orElse(log.newest());
    var response =
        log.since(since, call.flag("bookmarks"))
            .map(ApiResponse::lines)
            .orElseGet(() ->
                ApiResponse.error(
                    410,
                    "changes since revision %d are no longer kept".formatted(since),
                    "read the objects again, then ask for changes since the `Skep-Revision` of"
                        + " that answer"));
    return CompletableFuture.completedFuture(
        response.withHeader("Skep-Source", Managers.hostname(manager)));
  }

  private CompletableFuture<ApiResponse> dockerEvents(ManagerAccess manager, Call call) {
    var events = DockerEvents.of(call.request(), clock.instant());
    return CompletableFuture.completedFuture(ApiResponse.lines(manager.events().docker(events)));
  }

  private static LineSource startingWith(String first, LineSource rest) {
    return new LineSource() {
      private boolean isSent;

      @Override
      public Optional<List<String>> next(Duration atMost) throws InterruptedException {
        if (isSent) {
          return rest.next(atMost);
        }
        isSent = true;
        return Optional.of(List.of(first));
      }

      @Override
      public void close() {
        rest.close();
      }
    };
  }

  private static long revision(String text) {
    try {
      return Long.parseUnsignedLong(text);
    } catch (NumberFormatException e) {
      throw new ControlException(Kind.INVALID, "invalid since '" + text + "': not a revision");
    }
  }
}
