package skep.ingress.table;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.function.Predicate;
import skep.ingress.table.IngressTable.Backend;
import skep.model.Fields;

/// The tasks of one version of a service, which the proxy may ask for a file that another version
/// lacks.
@Json
public record VersionTasks(@Json.Property("Backends") List<Backend> backends) {
  public VersionTasks {
    backends = Fields.list(backends);
  }

  /// Returns this version without the tasks whose ids match `isExcluded`.
  VersionTasks without(Predicate<String> isExcluded) {
    return new VersionTasks(backends.stream().filter(it -> !isExcluded.test(it.taskId())).toList());
  }
}
