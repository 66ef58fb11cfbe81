package skep.tui.model;

import java.util.List;
import skep.health.SafeText;
import skep.model.Deployment;
import skep.tui.lists.RecordedData;
import skep.tui.lists.SharedCells;
import skep.tui.model.DashUpdate.DashStep;

/// Follows the releases of projects in the footer. It reads the swarm's deployments, so it does not
/// matter which action has begun a release, and no action has to wait for one.
final class ReleaseNews {
  private ReleaseNews() {}

  /// Returns a row for each release that is running.
  static List<DashModel.Echo> running(DashModel model) {
    return deployments(model.time().data()).stream()
        .filter(it -> it.isRunning() && isOfProject(model, it))
        .map(it ->
            DashModel.Echo.NOTHING.saying(
                sentence(it, "is running", progress(model, it)), SharedCells.style(it.verdict())))
        .toList();
  }

  /// Announces a verdict that has come since `before`. The first reading of a project has no news.
  static DashStep withVerdict(RecordedData before, DashModel model) {
    var told =
        deployments(before).stream().filter(it -> !it.isRunning()).map(Deployment::id).toList();
    var step = DashStep.of(model);
    for (var ended : deployments(model.time().data())) {
      boolean isKnown = !before.revisions().getOrDefault(ended.stack(), List.of()).isEmpty();
      if (isKnown
          && !ended.isRunning()
          && !told.contains(ended.id())
          && isOfProject(model, ended)) {
        var text = sentence(ended, ended.outcome(), ended.reason());
        var style = SharedCells.style(ended.verdict());
        step = DashStep.of(model.saying(text, style), new DashCall.Alert(text));
      }
    }
    return step;
  }

  private static List<Deployment> deployments(RecordedData data) {
    return data.revisions().values().stream()
        .flatMap(List::stream)
        .flatMap(it -> it.deployment().stream())
        .toList();
  }

  private static boolean isOfProject(DashModel model, Deployment release) {
    return model.dashRows().isProject(release.stack());
  }

  private static String progress(DashModel model, Deployment release) {
    for (var rollout : release.services()) {
      if (!rollout.phase().isOver()) {
        var bar = model.dashRows().health().service(rollout.id()).flatMap(SharedCells::progress);
        var phase = rollout.phase().wire().replace('-', ' ');
        return "%s %s %s".formatted(rollout.name(), phase, bar.orElse("")).strip();
      }
    }
    return release.urlCheck().isPresent() ? "its URLs are being checked" : "";
  }

  private static String sentence(Deployment release, String state, String detail) {
    var text = "release %d of %s %s".formatted(release.revision(), release.stack(), state);
    return SafeText.line(detail.isEmpty() ? text : text + ": " + detail);
  }
}
