package skep.project.up;

import java.util.Optional;
import skep.compose.ComposeFaults.ComposeException;
import skep.project.data.DataChoice;
import skep.project.data.DataChoice.DataOptions;
import skep.project.data.DataGuard;
import skep.project.restore.ProjectRestore;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.stack.FileFaults;

/// Deploys a Compose project: [#plan] checks and builds it, and [#apply] writes. Used for one run.
public final class ProjectUp {
  private final UpTarget target;
  private final UpOptions options;
  private final DataChoice choice;
  private final UpImages images;
  private Optional<UpAttempt> planned = Optional.empty();

  public ProjectUp(UpTarget target, UpOptions options) {
    this.target = target;
    this.options = options;
    this.choice =
        new DataChoice(
            target.context(),
            new DataOptions(
                options.data(), options.isDry(), options.restore().isPresent(), options.prunes()));
    this.images = new UpImages(target.context(), options);
  }

  /// Restores what the swarm lacks. The plan comes afterwards, because it depends on that.
  public void restore(RestoreOptions wanted) {
    RestoreOptions chosen;
    try {
      chosen =
          ProjectRestore.variables(target.context(), wanted, target.given(), target.variables());
    } catch (ComposeException e) {
      throw FileFaults.refused(target.context(), e);
    }
    attempt().restore(chosen);
    target.readAgain();
  }

  /// Runs all guards, builds and pushes the images, and asks the leader what would change.
  public UpPlan plan() {
    var attempt = attempt();
    planned = Optional.of(attempt);
    return attempt.plan();
  }

  /// Sends the files of the last plan, and deploys it.
  public UpResult apply(UpPlan plan) {
    return planned.orElseThrow().apply(plan);
  }

  private UpAttempt attempt() {
    try {
      var data =
          DataGuard.open(target.context(), choice, target.given(), options.withDependencies());
      return new UpAttempt(target, options, data, images);
    } catch (ComposeException e) {
      throw FileFaults.refused(target.context(), e);
    }
  }
}
