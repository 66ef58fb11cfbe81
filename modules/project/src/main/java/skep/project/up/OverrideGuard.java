package skep.project.up;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import skep.base.text.ShellWords;
import skep.common.PlanContext;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.ComposeConfig;
import skep.compose.ProjectOptions;
import skep.health.SafeText;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.project.env.DeployedProject;

/// Warns when `up` includes an override file that no option named. Docker Compose reads that file
/// too, but runs on the server, which usually lacks it. `up` often runs on a laptop, where the file
/// has settings for development.
///
/// @param app the project, loaded from the main file and the override file
record OverrideGuard(PlanContext context, ComposeApp app) {

  /// Empty if the project has one file, or if `-f` or `COMPOSE_FILE` names its files.
  static Optional<OverrideGuard> of(PlanContext context, ComposeApp app, ProjectOptions given) {
    boolean isFound =
        app.files().size() > 1
            && given.source().composeFiles().isEmpty()
            && ComposeConfig.readLeniently(given)
                .variables()
                .getOrDefault("COMPOSE_FILE", "")
                .isEmpty();
    return isFound ? Optional.of(new OverrideGuard(context, app)) : Optional.empty();
  }

  /// @return whether it has warned that the file is new
  /// @throws skep.common.UserError with exit code 9 if the user is asked, and declines
  boolean check(UpOptions options, List<Service> deployed) {
    var file = name(app.files().getLast());
    var replaced =
        deployed.stream()
            .filter(it -> it.labels().containsKey(ComposeLabels.SOURCE))
            .map(Service::name)
            .filter(name -> app.specs().services().containsKey(name))
            .toList();
    if (!replaced.isEmpty() && releasedWith(file).containsAll(replaced)) {
      context.warn("note: this release includes %s, as the last one did".formatted(file));
      return false;
    }
    var main =
        WorkingDirectory.of(context.environment()).relativize(Path.of(app.files().getFirst()));
    context.warn(
        "warning: this release includes %s, which %s"
            .formatted(
                file,
                replaced.isEmpty()
                    ? "often has settings for development"
                    : "the last release did not use"));
    context.warn(
        "hint:  to leave it out, add -f %s, or rename the file"
            .formatted(SafeText.line(ShellWords.quoted(main.toString()))));
    options.requireConsent(context, "with " + file);
    return true;
  }

  /// Returns the services that were deployed with `file`. This method reads their stored sources,
  /// because a rollback does not update the stack's origin.
  private List<String> releasedWith(String file) {
    return DeployedProject.read(context, app.name()).parts().stream()
        .filter(part -> part.app().files().stream().anyMatch(path -> name(path).equals(file)))
        .flatMap(part -> part.services().stream())
        .toList();
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
