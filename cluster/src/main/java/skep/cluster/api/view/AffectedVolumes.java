package skep.cluster.api.view;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.core.store.ClusterState;
import skep.core.store.StoreFsm;
import skep.core.volumes.VolumeFacts;
import skep.health.NaturalOrder;
import skep.health.VolumeText;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Volume.HomeState;
import skep.protocol.DryRun;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.spec.ProjectMount;

/// The volumes that a change affects, as rows of dry runs and of a stack's changes.
public final class AffectedVolumes {
  private static final String KIND = Volume.KIND.word();

  private AffectedVolumes() {}

  /// One row for each volume that would change, or whose services or tasks would.
  static List<DryRun.Change> of(Preview preview) {
    var before = preview.before();
    var after =
        StoreFsm.apply(before, preview.batch()) instanceof StoreFsm.Outcome.Applied(var state)
            ? state
            : before;
    var old = new VolumeView(before);
    var next = new VolumeView(after);
    var serviceIds = new TreeSet<String>();
    var names = new TreeSet<String>(NaturalOrder.ORDER);
    for (var action : preview.batch().actions()) {
      after
          .subject(action, before)
          .ifPresent(object -> {
            switch (object) {
              case Service service -> serviceIds.add(service.id());
              case Task task -> serviceIds.add(task.serviceId());
              case Volume volume -> names.add(volume.name());
              default -> {}
            }
          });
    }
    for (var id : serviceIds) {
      before
          .service(id)
          .ifPresent(service -> old.ofService(service).forEach(volume -> names.add(volume.name())));
      after
          .service(id)
          .ifPresent(
              service -> next.ofService(service).forEach(volume -> names.add(volume.name())));
    }
    var ofDirectories =
        serviceIds.stream()
            .flatMap(id -> after.service(id).stream())
            .flatMap(service -> service.taskSpec().containerSpec().mounts().stream())
            .filter(mount -> ProjectMount.of(mount).isPresent())
            .map(mount -> mount.source())
            .toList();
    var oldFacts = new VolumeFacts(before);
    var facts = new VolumeFacts(after);
    return names.stream()
        .map(name ->
            row(
                old.info(name),
                next.info(name),
                before.object(Volume.KIND, name).isPresent(),
                ofDirectories.contains(name),
                isGuess(oldFacts, facts, name)))
        .toList();
  }

  /// Whether the preview has chosen a project's new volume one of several possible nodes. The
  /// deployment chooses again, when images are built and dependencies are ready.
  private static boolean isGuess(VolumeFacts before, VolumeFacts facts, String name) {
    var users = facts.usersOf(name);
    return users.stream().anyMatch(user -> user.service().rules().staysTogether())
        && !facts.homes(name).isEmpty()
        && facts.homes(name).stream().allMatch(home -> home.state() == HomeState.NEW)
        && before.homes(name).isEmpty()
        && facts.state().nodes().values().stream()
                .filter(node -> users.stream().allMatch(user -> user.allows(node)))
                .count()
            > 1;
  }

  /// @param isOfDirectory whether it gets its content from a project's or a host's directory
  private static DryRun.Change row(
      VolumeInfo before,
      VolumeInfo after,
      boolean wasStored,
      boolean isOfDirectory,
      boolean isGuess) {
    var details =
        new ArrayList<>(
            List.of(isGuess ? "on the node of its first task" : VolumeText.location(after)));
    var action = StackChange.KEEP;
    if (!wasStored && before.copies().isEmpty() && before.services().isEmpty()) {
      action = StackChange.CREATE;
      if (!isOfDirectory && after.type() != VolumeType.SHARED && after.problem().isEmpty()) {
        details.add("starts empty");
      }
    } else if (!before.services().isEmpty() && after.services().isEmpty()) {
      details =
          new ArrayList<>(List.of(VolumeText.location(before), "no service mounts it any more"));
    } else if (!VolumeText.location(before).equals(VolumeText.location(after))) {
      action = StackChange.UPDATE;
      details.add("was " + VolumeText.location(before));
    } else if (before.services().equals(after.services())
        && !before.labels().equals(after.labels())) {
      action = StackChange.UPDATE;
      details.addAll(labelChanges(before.labels(), after.labels()));
    }
    var setAside = VolumeText.nodes(after.copies(CopyRole.SET_ASIDE));
    if (!setAside.isEmpty()) {
      details.add("set aside on " + setAside);
    }
    if (!after.problem().isEmpty()) {
      details.add(after.problem());
    }
    return new DryRun.Change(action, KIND, after.name(), after.name(), String.join("; ", details));
  }

  private static List<String> labelChanges(
      SortedMap<String, String> before, SortedMap<String, String> after) {
    var changes = new ArrayList<String>();
    after.forEach((key, value) -> {
      if (!value.equals(before.get(key))) {
        changes.add("label %s=%s".formatted(key, value));
      }
    });
    before.keySet().stream()
        .filter(key -> !after.containsKey(key))
        .forEach(key -> changes.add("no label " + key));
    return changes;
  }

  /// The result of a stack's dry run, with its volumes. No changes remain no changes.
  public static StackChanges ofStack(Preview preview) {
    var result = ModelJson.read(StackChanges.class, preview.result());
    return result.changes().isEmpty()
        ? result
        : plus(
            result,
            of(preview).stream()
                .map(row ->
                    new StackChange(
                        row.action(), KIND, row.id(), row.name(), List.of(row.detail()))));
  }

  /// The result of a deployment, with the volumes that its services no longer mount.
  public static StackChanges ofStack(String json, ClusterState before, ClusterState after) {
    var result = ModelJson.read(StackChanges.class, json);
    var old = new VolumeView(before);
    var next = new VolumeView(after);
    return plus(
        result,
        result.changes().stream()
            .flatMap(change -> before.service(change.id()).stream())
            .flatMap(service -> old.ofService(service).stream())
            .distinct()
            .filter(volume ->
                !volume.copies().isEmpty() && next.info(volume.name()).services().isEmpty())
            .map(volume ->
                new StackChange(
                    StackChange.KEEP,
                    KIND,
                    volume.name(),
                    volume.name(),
                    List.of(VolumeText.location(volume) + "; no service mounts it any more"))));
  }

  private static StackChanges plus(StackChanges result, Stream<StackChange> more) {
    return result.withChanges(Stream.concat(result.changes().stream(), more).toList());
  }
}
