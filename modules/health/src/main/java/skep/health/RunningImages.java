package skep.health;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.model.Task.TaskState;
import skep.model.TaskImage;

/// Which images the tasks of a service run, when it names a tag without a digest.
///
/// @param lines one for each image and reason; none if the service has a digest
/// @param isDoubtful whether a node could not pull the tag, or the tasks run different images
public record RunningImages(List<String> lines, boolean isDoubtful) {

  public RunningImages {
    lines = List.copyOf(lines);
  }

  public static RunningImages of(ServiceHealth health) {
    var tag = health.service().spec().taskTemplate().containerSpec().image();
    if (tag.contains("@")) {
      return new RunningImages(List.of(), false);
    }
    var nodes = new TreeMap<String, SortedSet<String>>();
    var versions = new TreeSet<String>();
    boolean hasError = false;
    for (var row : health.tasks()) {
      var task = row.task();
      boolean counts =
          row.hasRunningContainer() || (row.isCurrent() && task.state() == TaskState.COMPLETE);
      if (counts && task.image().isPresent() && task.spec().containerSpec().image().equals(tag)) {
        var image = task.image().get();
        versions.add(version(image));
        hasError |= !image.pullError().isEmpty();
        nodes.computeIfAbsent(words(image), _ -> new TreeSet<>()).add(row.node());
      }
    }
    var lines = new ArrayList<String>();
    nodes.forEach((image, names) ->
        lines.add(
            "%s: on %s, %s is %s".formatted(health.name(), String.join(", ", names), tag, image)));
    return new RunningImages(lines, hasError || versions.size() > 1);
  }

  private static String version(TaskImage image) {
    return image.digests().isEmpty() ? "ID " + image.id() : image.digests().getFirst();
  }

  private static String words(TaskImage image) {
    return image.pullError().isEmpty()
        ? "the image " + version(image)
        : "the cached image %s, because the pull failed: %s"
            .formatted(version(image), image.pullError());
  }
}
