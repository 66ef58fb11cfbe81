package skep.project.up;

import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.common.UserError;
import skep.compose.ComposeFaults.ComposeException;
import skep.project.data.DataChoice;
import skep.project.data.DataChoice.DataOptions;
import skep.project.data.DataGuard;
import skep.project.files.UploadConsent;
import skep.project.restore.ProjectRestore;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.stack.FileFaults;
import skep.project.stack.StackBasis.OutdatedPlan;

/// Deploys a Compose project: [#plan] checks and builds it, and [#apply] writes. Used for one run.
public final class ProjectUp {
  private final UpTarget target;
  private final UpOptions options;
  private final DataChoice choice;
  private final UpImages images;
  private final SiteChoice site;
  private final UploadConsent consent = new UploadConsent();

  /// The services that an attempt has removed, to hand their data over or to change their site.
  private final SortedSet<String> removed = new TreeSet<>();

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
    this.site = new SiteChoice(target.context(), options);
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
    var specs = untilCurrent(UpAttempt::withImages);
    planned.orElseThrow().restore(chosen, specs);
    target.readAgain();
  }

  /// Runs all guards, builds and pushes the images, and asks the leader what would change.
  ///
  /// @throws UserError with the exit code of a conflict if other code was deployed meanwhile
  public UpPlan plan() {
    return notingRemoval(() -> untilCurrent(attempt -> attempt.plan(consent, removed)));
  }

  /// Sends the files of the last plan, and deploys it.
  ///
  /// @return empty if the stack has changed meanwhile, so that it needs a new plan
  /// @throws UserError with the exit code of a conflict if other code was deployed meanwhile
  public Optional<UpResult> apply(UpPlan plan) {
    try {
      return Optional.of(planned.orElseThrow().apply(plan, removed));
    } catch (OutdatedPlan _) {
      return notingRemoval(
          () -> {
            target.retry();
            return Optional.empty();
          });
    }
  }

  private <T> T untilCurrent(Function<UpAttempt, T> step) {
    while (true) {
      try {
        planned = Optional.of(attempt());
        return step.apply(planned.get());
      } catch (OutdatedPlan _) {
        target.retry();
      }
    }
  }

  /// Refusals say that nothing was changed, which after a removal is not the whole truth.
  private <T> T notingRemoval(Supplier<T> step) {
    try {
      return step.get();
    } catch (UserError e) {
      if (removed.isEmpty()) {
        throw e;
      }
      throw new UserError(
          e.exit(),
          "%s was removed, and its data is kept. After that: %s"
              .formatted(String.join(", ", removed), e.getMessage()),
          e.hint().replace("nothing was changed", "nothing else was changed"));
    }
  }

  private UpAttempt attempt() {
    try {
      var data =
          DataGuard.open(target.context(), choice, target.given(), options.withDependencies());
      return new UpAttempt(target, options, data, images, site);
    } catch (ComposeException e) {
      throw FileFaults.refused(target.context(), e);
    }
  }
}
