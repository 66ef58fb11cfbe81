package skep.project.up;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.Question;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.ComposeConfig;
import skep.compose.ProjectOptions;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.project.env.DeployedProject;
import skep.text.ShellWords;
import skep.view.SafeText;

/// Names an override file that `up` has found by itself. Compose reads that file too, but on a
/// server, which usually lacks it. `up` runs on a laptop, where it has the settings for
/// development.
///
/// @param app has the main file and the override file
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

  /// @param origin of the last `up`
  /// @return whether it has warned that the file is new
  /// @throws UserError with exit code 9 if the user is asked, and declines
  boolean check(UpOptions options, List<Service> deployed, Optional<StackOrigin> origin) {
    var file = name(app.files().getLast());
    if (isReleased(deployed, origin)) {
      context.warn("note: this release includes %s, as the last one did".formatted(file));
      return false;
    }
    var main =
        WorkingDirectory.of(context.environment()).relativize(Path.of(app.files().getFirst()));
    var hint = "to leave it out, add -f " + SafeText.line(ShellWords.quoted(main.toString()));
    context.warn(
        "warning: this release includes %s, which %s"
            .formatted(
                file,
                origin.isPresent()
                    ? "the last release did not use"
                    : "often has settings for development"));
    context.warn("hint:  " + hint);
    boolean asks = !options.isDry() && !options.files().assumesYes() && context.canAsk();
    if (asks && !context.answer(new Question.DeployOverride(file))) {
      throw new UserError(Exit.NEEDS_CONFIRMATION, "not confirmed; nothing was changed", "");
    }
    return true;
  }

  /// The sources of the running services decide, because a rollback leaves the origin as it was.
  private boolean isReleased(List<Service> deployed, Optional<StackOrigin> origin) {
    var replaced =
        deployed.stream()
            .filter(it -> it.labels().containsKey(ComposeLabels.SOURCE))
            .map(Service::name)
            .filter(app.specs().services()::containsKey)
            .toList();
    if (replaced.isEmpty()) {
      return origin.filter(it -> hasOverride(it.selection().files())).isPresent();
    }
    return DeployedProject.read(context, app.name()).parts().stream()
        .filter(part -> hasOverride(part.app().files()))
        .flatMap(part -> part.services().stream())
        .toList()
        .containsAll(replaced);
  }

  private boolean hasOverride(List<String> files) {
    return files.stream().map(OverrideGuard::name).anyMatch(name(app.files().getLast())::equals);
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
