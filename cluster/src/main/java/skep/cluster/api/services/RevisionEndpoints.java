package skep.cluster.api.services;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.access.Owners;
import skep.core.history.ChangeRecorder;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.requests.Rollbacks;
import skep.core.requests.StackOrigins;
import skep.core.revisions.Releases;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.User.UserRole;
import skep.protocol.RevisionInfo;
import skep.protocol.model.ReleaseState;

/// The revisions of services and stacks. `GET .../rollback?to=N` says what the `POST` would change.
public final class RevisionEndpoints {
  private RevisionEndpoints() {}

  public static List<Route> routes() {
    var origins =
        Route.of(
            "GET",
            "/skep/stack-origins",
            WorkerAccess.FULL,
            new Answerer.Read(
                (reads, _) -> ApiResponse.json(200, StackOrigins.current(reads.state()))));
    return Stream.of(
            routes("/skep/services/{id}", false),
            routes("/skep/stacks/{id}", true),
            Stream.of(origins))
        .flatMap(some -> some)
        .toList();
  }

  private static Stream<Route> routes(String path, boolean isStack) {
    return Stream.of(
        Route.of(
            "GET",
            path + "/revisions",
            WorkerAccess.FULL,
            new Answerer.Read((reads, call) -> list(reads, call, isStack))),
        Route.of(
            "GET",
            path + "/rollback",
            WorkerAccess.FULL,
            new Answerer.Leader((manager, call) ->
                ClusterWrites.limited(manager.preview(call, request(call, isStack)))
                    .thenApply(preview -> ApiResponse.rawJson(200, preview.result())))),
        Route.write(
            "POST",
            path + "/rollback",
            (writes, call) ->
                recordBlame(writes.manager(), call, isStack)
                    .thenCompose(_ ->
                        writes.submit(
                            call,
                            request(call, isStack),
                            json -> ApiResponse.rawJson(200, json)))));
  }

  private static ApiResponse list(ClusterReads reads, Call call, boolean isStack) {
    var history = Rollbacks.history(reads.state(), call.id(), isStack);
    var stack = Owners.stackOf(history.members().getFirst().getLast().spec());

    boolean showsTexts = call.caller().has(UserRole.DEPLOY, stack);
    var numbers = history.numbers();
    var states = isStack ? new Releases(history).states() : List.<ReleaseState>of();
    return ApiResponse.json(
        200,
        numbers.stream()
            .map(number ->
                new RevisionInfo(
                    number,
                    history.time(number),
                    showsTexts
                        ? history.changes(number)
                        : history.changes(
                            number,
                            (old, now) -> ChangeRecorder.difference(reads.state(), old, now)),
                    history.source(number),
                    history.rollbackTarget(number),
                    history.deployments(number).reversed().stream().findFirst(),
                    states.stream().skip(numbers.indexOf(number)).findFirst()))
            .toList());
  }

  private static CompletableFuture<?> recordBlame(
      ManagerAccess manager, Call call, boolean isStack) {
    var group =
        isStack
            ? BlameRecorder.inStack(call.id())
            : BlameRecorder.groupOf(Lookup.service(manager.state(), call.id()));
    return call.flag("plain")
        ? BlameRecorder.require(manager, group)
        : BlameRecorder.record(manager, group);
  }

  private static ControlRequest request(Call call, boolean isStack) {
    return new ControlRequest.RollBack(
        call.id(),
        isStack,
        number(call, "to"),
        StackEndpoints.urlTimeout(call),
        isStack && call.flag("plain"),
        StackEndpoints.ignoresClusters(call));
  }

  static long number(Call call, String name) {
    var number = call.request().query(name).orElse("");
    if (!number.matches("[0-9]{1,18}")) {
      throw ControlException.invalid("the parameter " + name + " must be a revision's number");
    }
    return Long.parseLong(number);
  }
}
