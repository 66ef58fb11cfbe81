package skep.model;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The labels that say how the tasks of a service of `skep up` are replaced.
///
/// @param isUpdateOrderOpen whether its `update_config` names no order; the spec cannot tell that
///   from stop-first
/// @param isRollbackOrderOpen the same for `rollback_config`
/// @param exposed ports under `expose:`, as `8000/tcp`
/// @param awaitsPorts whether a new task without a health check is ready only when it listens
public record RolloutLabels(
    boolean isUpdateOrderOpen,
    boolean isRollbackOrderOpen,
    List<String> exposed,
    boolean awaitsPorts) {

  public static final String UPDATE_ORDER = "skep.compose.update-order";
  public static final String ROLLBACK_ORDER = "skep.compose.rollback-order";
  public static final String EXPOSE = "skep.compose.expose";
  public static final String READY = "skep.compose.ready";

  /// `false`: the old and the new tasks of an update are not compared.
  public static final String COMPARE = "skep.compose.compare";

  /// With `false`, the verdict of a deployment does not depend on the service's URLs. With a path,
  /// the leader requests that path, and the response must have a status below 400.
  public static final String CHECK_URL = "skep.compose.check-url";

  /// The settings that exist and name no parallelism, separated by commas. The spec cannot tell
  /// that from a parallelism of 1.
  public static final String OPEN_PARALLELISM = "skep.compose.open-parallelism";

  /// Present if `update_config` exists and names no `failure_action`. The spec cannot tell that
  /// from `pause`.
  public static final String OPEN_FAILURE_ACTION = "skep.compose.open-failure-action";

  public static final String OF_UPDATES = "update_config";
  public static final String OF_ROLLBACKS = "rollback_config";

  /// The value of the two labels about the order.
  public static final String AUTO = "auto";

  private static final String STARTED = "started";
  private static final Pattern PORT = Pattern.compile("\\d{1,5}/(?:tcp|udp)");

  /// Allows only the characters of an HTTP request target, so that the label cannot inject a
  /// header.
  private static final Pattern PATH = Pattern.compile("/[\\w.~%!$&'()*+,;=:@/?-]{0,255}");

  public RolloutLabels {
    exposed = List.copyOf(exposed);
  }

  public static RolloutLabels of(Map<String, String> labels) {
    return new RolloutLabels(
        labels.containsKey(UPDATE_ORDER),
        labels.containsKey(ROLLBACK_ORDER),
        ports(labels).filter(PORT.asMatchPredicate()).toList(),
        !STARTED.equals(labels.get(READY)));
  }

  /// The entries of [#OPEN_PARALLELISM].
  public static List<String> openParallelism(Map<String, String> labels) {
    return List.of(labels.getOrDefault(OPEN_PARALLELISM, "").split(",", -1));
  }

  public static boolean compares(Map<String, String> labels) {
    return !"false".equals(labels.get(COMPARE));
  }

  public static boolean checksUrl(Map<String, String> labels) {
    return !"false".equals(labels.get(CHECK_URL));
  }

  /// The path that [#CHECK_URL] names, if it names one.
  public static Optional<String> checkedPath(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(CHECK_URL)).filter(PATH.asMatchPredicate());
  }

  /// What is wrong with the labels; empty if nothing is.
  public static Optional<String> fault(Map<String, String> labels) {
    if (!List.of("listening", STARTED).contains(labels.getOrDefault(READY, STARTED))) {
      return Optional.of("label %s must be listening or started".formatted(READY));
    }
    if (!isBoolean(labels, COMPARE)) {
      return Optional.of("label %s must be true or false".formatted(COMPARE));
    }
    if (!isBoolean(labels, CHECK_URL) && checkedPath(labels).isEmpty()) {
      return Optional.of(
          "label %s must be true, false or a path such as /healthz, URL-encoded and of at most 256 characters"
              .formatted(CHECK_URL));
    }
    if (checkedPath(labels).isPresent()
        && RouteLabels.read(new TreeMap<>(labels), new TreeMap<>()).routes().stream()
            .anyMatch(RouteSpec::isTaskHttp2)) {
      return Optional.of(
          "label %s cannot name a path for a route with to=h2c, whose check only opens a connection; use a health check"
              .formatted(CHECK_URL));
    }
    if (!ports(labels).allMatch(PORT.asMatchPredicate())) {
      return Optional.of("label %s must list ports like 8000/tcp,53/udp".formatted(EXPOSE));
    }
    return Stream.of(UPDATE_ORDER, ROLLBACK_ORDER)
        .filter(label -> !labels.getOrDefault(label, AUTO).equals(AUTO))
        .findFirst()
        .map("label %s must be auto; set the order under deploy.update_config"::formatted);
  }

  private static boolean isBoolean(Map<String, String> labels, String name) {
    return List.of("true", "false").contains(labels.getOrDefault(name, "true"));
  }

  private static Stream<String> ports(Map<String, String> labels) {
    return Stream.of(labels.getOrDefault(EXPOSE, "").split(",")).filter(port -> !port.isEmpty());
  }
}
