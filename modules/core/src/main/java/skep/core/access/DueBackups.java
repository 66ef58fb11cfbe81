package skep.core.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.volumes.BackupSources;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeUser;
import skep.model.BackupPlan;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;
import skep.spec.DataMounts;
import skep.text.Hashes;

/// Prevents a deployer from ending or changing a volume's backups. A volume is *due* the backup
/// plan that it had before the deployer's request, and after the request no service may write a
/// volume that lacks that plan.
///
/// If a volume loses its plan while no service writes it, as after `down`, a label on the volume
/// records the plan. A volume that an administrator deploys without backups has no such label, and
/// is due no plan.
public final class DueBackups {
  /// The volume label that holds the [#fingerprint] of the plan that the volume had when its last
  /// writer was removed.
  private static final String LABEL = ComposeLabels.MARK + ".backups-due";

  private final VolumeFacts facts;
  private final SortedMap<String, List<BackupPlan>> plans;

  /// Finds the plans in `state` without the jobs of `skep run`. Those jobs are temporary and their
  /// removal is not checked, so no backup may depend on them.
  ///
  /// @param jobs ids of the jobs to include nevertheless
  private DueBackups(ClusterState state, List<String> jobs) {
    var lasting = new Draft(state);
    state.services().values().stream()
        .filter(service -> isOneOff(service) && !jobs.contains(service.id()))
        .forEach(job -> lasting.remove(Service.KIND, job.id()));
    this.facts = new VolumeFacts(lasting.state());
    this.plans = new BackupSources(facts).plans();
  }

  private static boolean isOneOff(Service service) {
    return service.stack().isEmpty() && service.spec().mode().isJob();
  }

  /// Returns why a deployer's request is refused, with a line for each affected volume.
  static List<String> refusals(ClusterState before, ClusterState after, List<StoreAction> actions) {
    if (!changesMounts(before, after, actions)
        && actions.stream().noneMatch(action -> action.kind().equals(Volume.KIND))) {
      return List.of();
    }
    var old = new DueBackups(before, List.of());
    var names = new TreeSet<>(old.plans.keySet());
    names.addAll(before.all(Volume.KIND).keySet());
    var lines = new ArrayList<String>();
    // Check both without and with the jobs that the request starts. Such a job may write only
    // volumes that keep their backups, and its own settings must not replace the due plan.
    for (var jobs : List.of(List.<String>of(), actions.stream().map(StoreAction::id).toList())) {
      var now = new DueBackups(after, jobs);
      for (var name : names) {
        now.writers(name).stream()
            .findFirst()
            .filter(_ -> old.due(name).filter(due -> now.lacks(name, due)).isPresent())
            .map(VolumeUser::service)
            .ifPresent(service -> lines.add(refusal(service, name)));
      }
    }
    return List.copyOf(lines);
  }

  private static String refusal(Service service, String volume) {
    return "service %s would write volume %s without its backup settings, which only an administrator may end or change; keep them, or have an administrator run `skep up -p %s`"
        .formatted(service.name(), volume, Owners.stackOf(service.spec()));
  }

  /// Returns the volumes whose label has to change with this request, whoever has sent it. A volume
  /// has the label exactly while it has no writer and lacks the plan that it is due.
  public static List<Volume> remembered(
      ClusterState before, ClusterState after, List<StoreAction> actions) {
    if (!changesMounts(before, after, actions)) {
      return List.of();
    }
    var old = new DueBackups(before, List.of());
    var now = new DueBackups(after, List.of());
    var records = new ArrayList<Volume>();
    for (var volume : after.all(Volume.KIND).values()) {
      var name = volume.name();
      var labels = new TreeMap<>(volume.labels());
      labels.remove(LABEL);
      old.due(name)
          .filter(due -> now.writers(name).isEmpty() && now.lacks(name, due))
          .ifPresent(due -> labels.put(LABEL, due));
      if (!labels.equals(volume.labels())) {
        var spec = volume.spec();
        records.add(volume.withSpec(new VolumeSpec(spec.driver(), spec.options(), labels)));
      }
    }
    return List.copyOf(records);
  }

  /// Whether the actions change a service that mounts volumes. Callers skip the costly search for
  /// plans otherwise.
  private static boolean changesMounts(
      ClusterState before, ClusterState after, List<StoreAction> actions) {
    return actions.stream()
        .filter(action -> action.kind().equals(Service.KIND))
        .flatMap(action -> Stream.of(before, after).flatMap(it -> it.service(action.id()).stream()))
        .anyMatch(service -> DataMounts.hasVolumes(service.taskSpec()));
  }

  private List<VolumeUser> writers(String name) {
    return facts.usersOf(name).stream().filter(user -> user.use().isWritable()).toList();
  }

  /// Returns the plans that cover the volume. No plan counts if a writer treats the volume as
  /// scratch or shared storage, because that writer may run on a node that is not backed up.
  private List<BackupPlan> plansOf(String name) {
    return plans.getOrDefault(name, List.of()).stream()
        .filter(_ -> writers(name).stream().allMatch(user -> facts.storage(user) == Storage.LOCAL))
        .toList();
  }

  private Optional<String> due(String name) {
    return facts
        .volume(name)
        .map(volume -> volume.labels().get(LABEL))
        .filter(_ -> writers(name).isEmpty())
        .or(() -> plansOf(name).stream().findFirst().map(DueBackups::fingerprint));
  }

  private boolean lacks(String name, String due) {
    return plansOf(name).stream().map(DueBackups::fingerprint).noneMatch(due::equals);
  }

  /// Returns a hash of the plan without its service and its verification, so that the plans of one
  /// project's services have the same hash. A verify command may be removed with its service.
  private static String fingerprint(BackupPlan plan) {
    return Hashes.sha256Hex(ModelJson.write(plan.withService("").withVerify(Optional.empty())));
  }
}
