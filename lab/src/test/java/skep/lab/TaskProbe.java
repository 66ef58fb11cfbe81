package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// One run of `task-probe.sh` inside a task's container.
///
/// @param task names the container and its host
record TaskProbe(String task, Result result) {
  static void install(Host host) {
    host.install(Path.of("src/test/resources/task-probe.sh").toAbsolutePath(), "/tmp/probe.sh");
  }

  /// @param names that the task looks up
  static TaskProbe run(Host host, String container, List<String> names) {
    var line =
        "docker exec -i %s sh -s %s </tmp/probe.sh".formatted(container, String.join(" ", names));
    return new TaskProbe(container + " on " + host.name(), host.exec("sh", "-c", line));
  }

  /// Fails with all that the probe printed, unless it succeeded and reported on each of `names`.
  void assertComplete(List<String> names) {
    var reported = facts().stream().filter(line -> line.startsWith("name ")).count();
    assertThat(result.exit() == 0 && reported == names.size())
        .withFailMessage(
            "the probe in %s exited with %d after %d of %d names:%n%s%s",
            task, result.exit(), reported, names.size(), result.stdout(), result.stderr())
        .isTrue();
  }

  /// What the task sees, sorted.
  List<String> facts() {
    return result.stdout().lines().sorted().toList();
  }

  /// The task as `SERVICE REVISION VERSION`.
  String identity() {
    return Stream.of("env SERVICE=", "env REVISION=", "image ")
        .flatMap(start ->
            facts().stream()
                .filter(line -> line.startsWith(start))
                .map(line -> line.substring(start.length())))
        .collect(Collectors.joining(" "));
  }

  /// Why names gave no response. Many of them must give none, so this only explains a failure.
  String errors() {
    return "failed lookups of %s:%n%s".formatted(task, result.stderr().indent(2));
  }
}
