package skep.core.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.base.Hashes;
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

/// The backups that the volumes of one state have, and those that they are due. After a deployer's
/// write, no service may write a volume that lacks the backups which it was due before.
///
/// A volume that loses its backups while nothing writes it, as after `down`, remembers them in a
/// label. One that an administrator deploys without backups has no such label, and is due none.
public final class DueBackups {
  /// Of a volume: the [#fingerprint] of the plan that it had when it went out of service.
  private static final String LABEL = ComposeLabels.MARK + ".backups-due";

  private final VolumeFacts facts;
  private final SortedMap<String, List<BackupPlan>> plans;

  /// The jobs of `skep run` come and go unchecked, so no backup may depend on them.
  ///
  /// @param jobs ids of those that count nevertheless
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

  /// Why a deployer's write is refused, one line for each volume.
  static List<String> refusals(ClusterState before, ClusterState after, List<StoreAction> actions) {
    if (!changesMounts(before, after, actions)
        && actions.stream().noneMatch(action -> action.kind().equals(Volume.KIND))) {
      return List.of();
    }
    var old = new DueBackups(before, List.of());
    var names = new TreeSet<>(old.plans.keySet());
    names.addAll(before.all(Volume.KIND).keySet());
    var lines = new ArrayList<String>();
    // A job that the write starts needs the backups too, and must not replace them.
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
    return lines;
  }

  private static String refusal(Service service, String volume) {
    return "service %s would write volume %s without its backup settings, which only an administrator may end or change; keep them, or have an administrator run `skep up -p %s`"
        .formatted(service.name(), volume, Owners.stackOf(service.spec()));
  }

  /// The records to store with anybody's write, so that volumes remember their backups exactly
  /// while they are out of service.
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
    return records;
  }

  /// Any other write leaves all plans as they are, and need not pay for finding them.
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

  /// A writer that takes the volume for scratch or shared storage may run where no backup looks.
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

  /// Equal for the plans that the services of one project give to a volume, because a command that
  /// verifies ends with its service.
  private static String fingerprint(BackupPlan plan) {
    return Hashes.sha256Hex(ModelJson.write(plan.withService("").withVerify(Optional.empty())));
  }
}
