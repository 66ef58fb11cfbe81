package skep.project.up;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.protocol.StackDocument.StackChanges;

/// Finds the services whose containers Docker Compose's `create` would replace.
final class OutdatedServices {
  /// The paths of a difference that are a reason for a new container. The leader's remarks begin in
  /// lower case.
  private static final Predicate<String> REPLACES =
      Pattern.compile(
              "^(?!ForceUpdate|Mode.Replicated.Replicas|SkepDependsOn|Labels.skep.compose)[A-Z]")
          .asPredicate();

  private OutdatedServices() {}

  /// @param existing the services that have containers
  /// @param preview asks the leader what a deployment would change
  /// @throws UserError for a change that only a start could bring about
  static List<Service> find(
      StackSpecs wanted,
      List<Service> existing,
      Predicate<String> isForced,
      Function<StackSpecs, StackChanges> preview) {
    if (existing.isEmpty()) {
      return List.of();
    }
    var specs = new TreeMap<>(wanted.services());
    // As a restart, the preview is not refused for a paused container.
    existing.forEach(old ->
        specs.computeIfPresent(
            old.name(),
            (_, spec) ->
                SpecJson.withoutLabels(
                    SpecJson.restarted(spec, old.spec()), ComposeLabels.CREATED::equals)));
    var changes = preview.apply(wanted.withServices(specs)).changes();
    var outdated = new ArrayList<Service>();
    for (var old : existing) {
      var spec = SpecJson.read(wanted).getOrDefault(old.name(), old.spec());
      var mode = old.spec().mode();
      boolean isReplaced =
          isForced.test(old.name())
              || changes.stream()
                  .filter(change -> change.id().equals(old.id()))
                  .anyMatch(change -> change.details().stream().anyMatch(REPLACES));
      if (isReplaced && mode.isReplicated()) {
        outdated.add(old);
      } else if (isReplaced || (mode.isReplicated() && mode.replicas() != spec.mode().replicas())) {
        throw new UserError(
            Exit.FAILED,
            (isReplaced
                    ? "cannot recreate %s without starting it, because it is global or a job"
                    : "cannot change only the replicas of %s without starting them")
                .formatted(old.name()),
            "run `skep compose rm --stop %s` first, or use `up -d`; no service was changed"
                .formatted(ComposePatch.serviceKey(wanted.stack(), spec)));
      }
    }
    return List.copyOf(outdated);
  }
}
