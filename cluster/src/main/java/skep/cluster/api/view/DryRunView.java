package skep.cluster.api.view;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.core.history.ChangeRecorder;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Access;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Volume;
import skep.protocol.DryRun;

/// Text of a dry run, for people.
public final class DryRunView {
  private DryRunView() {}

  public static DryRun of(Preview preview, List<String> warnings) {
    var changes = new ArrayList<DryRun.Change>();
    for (var action : preview.batch().actions()) {
      if (action.kind().access() == Access.HIDDEN || action.kind().equals(Volume.KIND)) {
        continue;
      }
      Optional<? extends ClusterObject> before =
          preview.before().object(action.kind(), action.id());
      switch (action) {
        case StoreAction.Put(var object) -> {
          var verb = before.isPresent() ? "update" : "create";
          changes.add(change(verb, object, detail(preview, before, object)));
        }
        case StoreAction.Remove _ ->
            before.ifPresent(gone -> changes.add(change("remove", gone, "")));
      }
    }
    changes.addAll(AffectedVolumes.of(preview));
    return new DryRun(changes, preview.causes(), warnings);
  }

  private static DryRun.Change change(String action, ClusterObject object, String detail) {
    return new DryRun.Change(action, object.kind().word(), object.id(), object.name(), detail);
  }

  private static String detail(
      Preview preview, Optional<? extends ClusterObject> before, ClusterObject now) {
    return switch (now) {
      case Node node when before.orElse(null) instanceof Node then -> detail(then, node);
      case Service service when before.orElse(null) instanceof Service then ->
          String.join(
              "; ", ChangeRecorder.difference(preview.before(), then.spec(), service.spec()));
      case Task task when before.orElse(null) instanceof Task then -> detail(then, task);
      case Task task -> placed(preview.before(), task);
      default -> "";
    };
  }

  private static String detail(Node before, Node now) {
    var parts = new ArrayList<String>();
    if (before.spec().availability() != now.spec().availability()) {
      parts.add(
          "availability %s -> %s"
              .formatted(before.spec().availability().wire(), now.spec().availability().wire()));
    }
    if (before.spec().role() != now.spec().role()) {
      parts.add("role %s -> %s".formatted(before.spec().role().wire(), now.spec().role().wire()));
    }
    if (!before.spec().labels().equals(now.spec().labels())) {
      parts.add("labels %s -> %s".formatted(before.spec().labels(), now.spec().labels()));
    }
    return String.join(", ", parts);
  }

  private static String detail(Task before, Task now) {
    return before.desiredState() == now.desiredState()
        ? ""
        : "desired %s -> %s".formatted(before.desiredState().wire(), now.desiredState().wire());
  }

  private static String placed(ClusterState state, Task task) {
    return task.nodeId()
        .flatMap(state::node)
        .map(node -> "on " + node.hostname())
        .orElse(task.status().err().isEmpty() ? "on no node yet" : task.status().err());
  }
}
