package skep.cluster.api.tasks;

import java.util.IdentityHashMap;
import java.util.function.Function;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.TaskSpec;

/// Writes the tasks of one list as JSON, without registry credentials. The spec is most of a task's
/// text, and the tasks of a service share it, so it is written once. Not thread-safe.
final class TaskListWriter {
  private static final int KEPT_CHARS_MAX = 4 << 20;
  private static final String FIELD = "\"Spec\":";
  private static final TaskSpec BLANK =
      ModelJson.read(TaskSpec.class, "{\"ContainerSpec\":{\"Image\":\"-\"}}");

  private final Function<Object, String> json;
  private final String blankField;
  private final IdentityHashMap<TaskSpec, String> fields = new IdentityHashMap<>();
  private int keptChars;

  /// @param json writes a task or a spec
  TaskListWriter(Function<Object, String> json) {
    this.json = json;
    this.blankField = FIELD + json.apply(BLANK);
  }

  /// Nothing else in a task can read as the blank spec: quotes in strings are escaped.
  String text(Task task) {
    return json.apply(task.withSpec(BLANK)).replace(blankField, field(task.spec()));
  }

  private String field(TaskSpec spec) {
    var field = fields.get(spec);
    if (field == null) {
      field = FIELD + json.apply(spec.redacted());
      if (keptChars < KEPT_CHARS_MAX) {
        keptChars += field.length();
        fields.put(spec, field);
      }
    }
    return field;
  }
}
