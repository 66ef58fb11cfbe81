package skep.model;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.model.ServiceSpec.DependencyCondition;

/// A service's place in the order of its stack. `SkepDependsOn` has the conditions; what only `skep
/// up` adds is in labels, so that a project's specs stay as earlier versions made them.
///
/// A label, not the restart policy, makes a one-shot run only once: changing the template of a
/// deployed one-shot would run it again.
///
/// @param dependencies by the name of the other service
public record ComposeOrder(SortedMap<String, Dependency> dependencies, OrderRole role) {
  /// Services that must have started, beyond those of `SkepDependsOn`. This label and the next two
  /// have names separated by commas.
  public static final String AFTER = "skep.compose.after";

  /// Dependencies whose failure does not hold the service back.
  public static final String OPTIONAL = "skep.compose.optional";

  /// Dependencies whose update or restart restarts the service.
  public static final String RESTART_WITH = "skep.compose.restart-with";

  /// Others await the service's completion. [#ONCE] or [#RETRY].
  public static final String ONE_SHOT = "skep.compose.one-shot";

  public static final String ONCE = "once";
  public static final String RETRY = "retry";

  /// What a service needs of another.
  public record Dependency(DependencyCondition condition, boolean isRequired, boolean restarts) {}

  /// Whether others await the service's completion.
  public enum OrderRole {
    SERVICE,
    /// A one-shot that is not restarted after a failure, whatever its template says.
    ONCE,
    /// A one-shot whose restart policy applies.
    RETRIED
  }

  public static ComposeOrder of(ServiceSpec spec) {
    Map<String, String> labels = spec.rules().deploysInOrder() ? spec.labels() : Fields.map(null);
    var conditions = new TreeMap<>(spec.dependsOn());
    names(labels, AFTER)
        .forEach(name -> conditions.putIfAbsent(name, DependencyCondition.SERVICE_STARTED));
    var optional = names(labels, OPTIONAL);
    var restarting = names(labels, RESTART_WITH);
    var dependencies = new TreeMap<String, Dependency>();
    conditions.forEach((name, condition) ->
        dependencies.put(
            name, new Dependency(condition, !optional.contains(name), restarting.contains(name))));
    var role =
        switch (labels.getOrDefault(ONE_SHOT, "")) {
          case ONCE -> OrderRole.ONCE;
          case RETRY -> OrderRole.RETRIED;
          default -> OrderRole.SERVICE;
        };
    return new ComposeOrder(dependencies, role);
  }

  /// The same as a test of [#dependencies], without reading them.
  public static boolean hasDependencies(ServiceSpec spec) {
    return !spec.dependsOn().isEmpty()
        || (spec.rules().deploysInOrder() && spec.labels().containsKey(AFTER));
  }

  public static boolean isLabel(String label) {
    return List.of(AFTER, OPTIONAL, RESTART_WITH, ONE_SHOT).contains(label);
  }

  public boolean isOneShot() {
    return role != OrderRole.SERVICE;
  }

  /// What is wrong with the labels of `spec`.
  public static Optional<String> problem(ServiceSpec spec) {
    var labels = spec.labels();
    if (!List.of(ONCE, RETRY).contains(labels.getOrDefault(ONE_SHOT, ONCE))) {
      return Optional.of("label %s must be %s or %s".formatted(ONE_SHOT, ONCE, RETRY));
    }
    return Stream.of(AFTER, OPTIONAL, RESTART_WITH)
        .filter(label ->
            names(labels, label).stream()
                .anyMatch(name -> !name.matches("[\\w-]+") || name.equals(spec.name())))
        .map("label %s must list other services, separated by commas"::formatted)
        .findFirst();
  }

  private static List<String> names(Map<String, String> labels, String label) {
    var names = labels.get(label);
    return names == null ? List.of() : List.of(names.split(",", -1));
  }
}
