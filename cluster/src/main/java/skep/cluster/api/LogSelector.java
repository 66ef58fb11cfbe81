package skep.cluster.api;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.engine.LogOwner;
import skep.model.User;
import skep.model.UserGrants;
import skep.protocol.SavedLogs;

/// Which saved logs a request is about.
///
/// @param names see [SavedLogs]
/// @param grants of the caller; empty: it may read all, also of services without a stack
public record LogSelector(List<String> names, Optional<UserGrants> grants) {
  private static final int SHORT_ID = 12;

  public LogSelector {
    names = List.copyOf(names);
  }

  /// What a client asks the leader for; empty: no saved logs.
  public static Optional<LogSelector> of(Call call) {
    return call.request()
        .query(SavedLogs.PARAMETER)
        .map(names -> new LogSelector(split(names), call.caller().limited().map(User::grants)));
  }

  /// What the leader asks a node for, see [#query].
  public static Optional<LogSelector> of(Map<String, String> query) {
    var grants =
        Optional.ofNullable(query.get("stacks"))
            .map(stacks ->
                new UserGrants(split(stacks), List.of(), List.of(), List.of(), List.of()));
    return Optional.ofNullable(query.get(SavedLogs.PARAMETER))
        .map(names -> new LogSelector(split(names), grants));
  }

  private static List<String> split(String text) {
    return List.of(text.split(",", -1)).stream().filter(name -> !name.isEmpty()).toList();
  }

  public SortedMap<String, String> query() {
    var query = new TreeMap<String, String>();
    query.put(SavedLogs.PARAMETER, String.join(",", names));
    // The comma keeps the parameter when no stack is granted.
    grants.ifPresent(its -> query.put("stacks", String.join(",", its.stacks()) + ","));
    return query;
  }

  public boolean includes(LogOwner owner) {
    var own =
        List.of(
            SavedLogs.ALL,
            SavedLogs.service(owner.service()),
            owner.service(),
            owner.serviceId(),
            owner.stack(),
            owner.task(),
            owner.taskId());
    return grants.map(its -> its.hasStack(owner.stack())).orElse(true)
        && names.stream()
            .anyMatch(name ->
                own.contains(name)
                    || (name.length() >= SHORT_ID && owner.taskId().startsWith(name)));
  }
}
