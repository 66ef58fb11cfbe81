package skep.project.image;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import skep.common.UserInterface;
import skep.health.SafeText;
import skep.model.Limits;
import skep.text.ImageName;

/// Reports the work on an image in the table rows of the services that build it.
record ImageSteps(UserInterface ui, BuildGraph graph) {
  private static final int KEPT_LINES = 5_000;
  private static final int LINE_LENGTH = 2_000;

  void show(String image, String step, String detail) {
    var built = Objects.requireNonNull(graph.builds().get(ImageName.complete(image)));
    var names = graph.shared(built).names();
    graph.app().builds().entrySet().stream()
        .filter(build -> names.contains(ImageName.complete(build.getValue().image())))
        .forEach(build -> ui.step(build.getKey(), step, detail));
  }

  /// Runs `docker` and shows only its latest line. The output is printed if it fails.
  ///
  /// @return whether it has succeeded
  boolean fold(
      String image, DockerCli docker, List<String> arguments, Map<String, String> variables)
      throws IOException {
    var kept = new ArrayDeque<String>();
    var result =
        docker.follow(
            arguments,
            variables,
            line -> {
              kept.add(Limits.shortened(SafeText.quoted(line), LINE_LENGTH));
              if (kept.size() > KEPT_LINES) {
                kept.removeFirst();
              }
              if (!line.isBlank()) {
                show(image, "building", kept.getLast());
              }
            });
    if (!result.isOk() && !kept.isEmpty()) {
      if (kept.size() == KEPT_LINES) {
        kept.addFirst("note: these are the build's last lines; `--progress plain` shows all");
      }
      ui.warn(String.join("\n", kept));
    }
    return result.isOk();
  }
}
