package skep.tui.resources;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import skep.base.text.YamlText;
import skep.health.OomText;
import skep.health.TaskHealth;
import skep.text.JsonText;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;

/// The lines that describe one object to people. The object's [Resource] writes them.
public final class Describe {
  private static final int LABEL = 16;

  private final DashRows dashRows;
  private final List<String> lines = new ArrayList<>();

  private Describe(DashRows dashRows) {
    this.dashRows = dashRows;
  }

  /// Returns the object's description, or a line that says that it no longer exists.
  public static List<String> of(DashRows dashRows, Ref ref) {

    var describe = new Describe(dashRows);
    Resource.of(ref).describe(dashRows, ref, describe);
    return describe.lines.isEmpty() ? List.of("It no longer exists.") : describe.lines;
  }

  /// Returns the reasons that the swarm has given for the object's problems.
  public static List<String> why(DashRows dashRows, Ref ref) {
    var describe = new Describe(dashRows);
    Resource.of(ref).why(dashRows, ref, describe);
    return describe.lines.isEmpty()
        ? List.of("Nothing is wrong with it, as far as the swarm knows.")
        : describe.lines;
  }

  void line(String line) {
    lines.add(line);
  }

  void lines(List<String> more) {
    lines.addAll(more);
  }

  void add(String label, String text) {
    if (!text.isBlank()) {
      lines.add((label + ":" + " ".repeat(LABEL)).substring(0, LABEL) + text);
    }
  }

  void labels(String label, SortedMap<String, String> labels) {
    add(
        label,
        labels.entrySet().stream()
            .map(entry -> entry.getKey() + "=" + entry.getValue())
            .collect(Collectors.joining(", ")));
  }

  /// Lists those of the tasks that no other task has replaced.
  void tasks(List<TaskHealth> all) {
    var rows = all.stream().filter(TaskHealth::isCurrent).toList();
    lines.add("");
    lines.add("Tasks: " + rows.size());
    rows.forEach(row -> lines.add("  " + brief(row)));
  }

  String brief(TaskHealth row) {
    var error = OomText.withError(row.task());
    return "%s %-10s %-16s %-12s %s ago%s"
        .formatted(
            row.mark(),
            row.word(),
            row.name(),
            row.node().isEmpty() ? "-" : row.node(),
            dashRows.age(row.task().status().timestamp()),
            error.isEmpty() ? "" : "  " + error.replace('\n', ' '));
  }

  void whyTasks(List<TaskHealth> rows) {
    for (var row : rows) {
      var error = OomText.withError(row.task());
      if (error.isEmpty()) {
        continue;
      }
      lines.add(
          "%s %s  %s%s, %s ago"
              .formatted(
                  row.mark(),
                  row.name(),
                  row.word(),
                  row.node().isEmpty() ? "" : " on " + row.node(),
                  dashRows.age(row.task().status().timestamp())));
      error.lines().forEach(line -> lines.add("    " + line));
    }
  }

  static String positive(long number) {
    return number > 0 ? String.valueOf(number) : "";
  }

  /// Quotes less than YAML for programs would: it is only read by people.
  static List<String> yaml(String json) {
    UnaryOperator<String> text =
        raw ->
            raw.matches("[A-Za-z0-9_./*][-A-Za-z0-9_./:@+=>* ]*") && !raw.endsWith(" ")
                ? raw
                : '"' + raw.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
    return List.of(YamlText.write(JsonText.read(json), text).split("\n"));
  }
}
