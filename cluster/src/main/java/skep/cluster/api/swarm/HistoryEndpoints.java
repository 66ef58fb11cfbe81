package skep.cluster.api.swarm;

import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import skep.base.text.ClosestWord;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.LogQuery;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.history.FailureCause;
import skep.core.history.Timeline;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.HistoryEntry;
import skep.model.Limits;
import skep.model.User.UserRole;
import skep.protocol.ChangeHistory;

/// The history of changes and failures. It names logins of the hosts, so it needs full access.
public final class HistoryEndpoints {
  private HistoryEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.of(
            "GET",
            ChangeHistory.PATH,
            WorkerAccess.FULL,
            new Answerer.Read(HistoryEndpoints::changes)));
  }

  private static ApiResponse changes(ClusterReads reads, Call call) {
    var state = reads.state();
    var timeline = new Timeline(state);
    var all = timeline.entries();
    var since = call.request().query("since").flatMap(LogQuery::time).orElse(Instant.MIN);
    var given = call.request().query("name").orElse("");
    var name = given.isEmpty() ? "" : subject(state, all, given);
    var entries =
        all.stream()
            .filter(entry -> name.isEmpty() || entry.isAbout(name))
            .filter(entry -> !entry.lastTime().isBefore(since))
            .map(entry -> shown(call, entry))
            .toList();
    int limit = limit(call);
    int omitted = limit == 0 ? 0 : Math.max(0, entries.size() - limit);
    return ApiResponse.json(
        200,
        new ChangeHistory(
            timeline.changesSince(),
            timeline.failuresSince(),
            List.of(),
            omitted,
            entries.subList(omitted, entries.size())));
  }

  private static HistoryEntry shown(Call call, HistoryEntry entry) {
    return call.caller().has(UserRole.VIEW, entry.stack())
        ? entry
        : entry.withDetails(
            entry.details().stream().map(FailureCause::withoutCheckOutput).distinct().toList());
  }

  /// The name under which the history knows what the user calls `given`.
  private static String subject(ClusterState state, List<HistoryEntry> all, String given) {
    var known = new TreeSet<String>();
    all.forEach(entry -> known.addAll(List.of(entry.name(), entry.stack())));
    state.services().values().forEach(each -> known.addAll(List.of(each.name(), each.stack())));
    state.nodes().values().forEach(node -> known.add(node.name()));
    known.remove("");
    if (known.contains(given)) {
      return given;
    }
    return state.nodes().values().stream()
        .filter(node -> node.id().equals(given) || node.names().contains(given))
        .<ClusterObject>map(node -> node)
        .findFirst()
        .or(() -> state.service(given))
        .map(ClusterObject::name)
        .orElseThrow(() ->
            new ControlException(
                Kind.NOT_FOUND,
                "no stack, service or node is called %s, now or in the history"
                    .formatted(Limits.shortened(given)),
                ClosestWord.of(given, known)
                    .map(close -> "did you mean " + close + "?")
                    .orElse("`skep changes` shows everything")));
  }

  private static int limit(Call call) {
    var text = call.request().query("limit").orElse("0");
    if (!text.matches("[0-9]{1,9}")) {
      throw new ControlException(Kind.INVALID, "the parameter limit must be a number; 0 for all");
    }
    return Integer.parseInt(text);
  }
}
