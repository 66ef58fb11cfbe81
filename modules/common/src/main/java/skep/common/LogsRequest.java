package skep.common;

import java.util.List;
import java.util.Optional;
import skep.protocol.LogPattern;
import skep.protocol.SavedLogs;

/// A request for the lines of logs. Its times are Unix seconds, with a fraction. Immutable.
public final class LogsRequest extends ApiStream {
  private LogsRequest(CallPath target) {
    super(target);
  }

  public static LogsRequest ofService(String id) {
    return ofContainers(CallPath.of("services", id, "logs"));
  }

  public static LogsRequest ofTask(String id) {
    return ofContainers(CallPath.of("tasks", id, "logs"));
  }

  /// @param ids of services or tasks; empty: all
  public static LogsRequest merged(List<String> ids) {
    return ofContainers(CallPath.of("skep", "logs")).withList("of", ids);
  }

  /// Requests the proxies' access log.
  ///
  /// @param route empty: all
  public static LogsRequest ofRoute(Optional<String> route) {
    return new LogsRequest(CallPath.of("skep", "routes", "logs").withIfPresent("route", route));
  }

  private static LogsRequest ofContainers(CallPath logs) {
    return new LogsRequest(logs.with("format", "json").with("stdout", 1).with("stderr", 1));
  }

  public LogsRequest matching(Optional<LogPattern> pattern) {
    return pattern.map(it -> matching(it.pattern().pattern())).orElse(this);
  }

  /// @param regex empty: all lines
  public LogsRequest matching(String regex) {
    return regex.isEmpty() ? this : new LogsRequest(target.with("match", regex));
  }

  public LogsRequest since(Optional<String> time) {
    return new LogsRequest(target.withIfPresent("since", time));
  }

  public LogsRequest until(Optional<String> time) {
    return new LogsRequest(target.withIfPresent("until", time));
  }

  public LogsRequest tail(long lines) {
    return new LogsRequest(target.with("tail", lines));
  }

  /// Includes the saved logs of these names.
  public LogsRequest withSaved(List<String> names) {
    return withList(SavedLogs.PARAMETER, names);
  }

  /// Names the sources, so that the logs include a service that was removed and created again.
  public LogsRequest named(List<String> names) {
    return withList("names", names);
  }

  /// Keeps the stream open for new lines.
  ///
  /// @param names see [#named]
  public LogsRequest following(List<String> names) {
    return new LogsRequest(target.flag("follow", true)).named(names);
  }

  private LogsRequest withList(String name, List<String> values) {
    return values.isEmpty() ? this : new LogsRequest(target.with(name, String.join(",", values)));
  }
}
