package skep.project.up;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.common.Wait;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.project.origin.OriginList;
import skep.project.stack.StackWrite;
import skep.protocol.model.BackupInfo;
import skep.text.Value;

/// Performs the steps by which a stack changes its site; see [SiteChange].
public record SiteMove(ProjectContext context) {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration DELETION_TIMEOUT = Duration.ofMinutes(1);

  /// Forgets that a stack without services ran in place. Its directory stays.
  public void forget(String stack) {
    var site = OriginList.site(context, stack);
    if (site.isPresent()) {
      var _ =
          StepExecutor.deploy(context, new StackWrite(stack, Value.noFields()).changingSite(true));
      removeUnusedVolumes(new SiteChange(stack, site, Optional.empty()));
      context.line(
          "%s no longer runs in place; the files in %s stay".formatted(stack, site.get().text()));
    }
  }

  void takeDown(UpStep.TakeDown step) {
    var stack = step.stack();
    KeptChanges.warnOfLoss(context, step.services());
    context.line(
        "removing the services of %s first; if this command fails, `skep up` brings them back as they were"
            .formatted(stack));
    var ids = step.services().stream().map(Service::id).toList();
    ids.forEach(id -> context.send(ServicesApi.remove(id)));
    var exit =
        new Wait(context.pacer(), step.timeout(), POLL)
            .until(context, "", () -> haveEnded(ids), () -> Exit.TIMED_OUT);
    if (exit != Exit.OK) {
      throw new UserError(
          exit,
          "tasks of %s are still ending, so nothing was deployed".formatted(stack),
          "when `skep stack ps %s` shows none, run this command again".formatted(stack));
    }
  }

  /// A host that has joined again leaves its tasks on a node that stays down.
  private boolean haveEnded(List<String> serviceIds) {
    var up =
        context.get(NodesApi.list()).stream()
            .filter(node -> node.status().state() != NodeState.DOWN)
            .map(Node::id)
            .toList();
    return context.get(TasksApi.list()).stream()
        .filter(task -> serviceIds.contains(task.serviceId()))
        .allMatch(
            task -> task.state().isTerminal() || task.nodeId().filter(up::contains).isEmpty());
  }

  void finish(SiteChange change) {
    if (change.before().isPresent()) {
      removeUnusedVolumes(change);
    }
    context.line(
        change.after().isPresent()
            ? "%s runs in place, in %s".formatted(change.stack(), change.after().get().text())
            : "%s is movable now: its data is in volumes, and %s is no longer the data"
                .formatted(change.stack(), change.before().orElseThrow().directory()));
  }

  /// Otherwise a schedule would go on backing up a directory that is no longer the data.
  private void removeUnusedVolumes(SiteChange change) {
    for (var volume : change.volumes(context)) {
      if (!volume.services().isEmpty()) {
        continue;
      }
      if (volume.backup().flatMap(BackupInfo::nextRun).isPresent()) {
        context.warn(
            "note: the backup schedule of %s ends; one that x-skep-backup sets follows the data"
                .formatted(volume.name()));
      }
      if (!remove(volume.name())) {
        context.warn(
            "warning: volume %1$s is left over; `skep volume rm %1$s` removes it, and leaves its files"
                .formatted(volume.name()));
      }
    }
  }

  private boolean remove(String volume) {
    try {
      return new Wait(context.pacer(), DELETION_TIMEOUT, POLL)
              .until(
                  context,
                  "",
                  () -> context.send(VolumesApi.remove(volume, Optional.empty())),
                  () -> Exit.TIMED_OUT)
          == Exit.OK;
    } catch (ApiException e) {
      return e.status() == 404;
    }
  }
}
