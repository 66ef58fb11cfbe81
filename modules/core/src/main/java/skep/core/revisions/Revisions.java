package skep.core.revisions;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.Network;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.spec.KeptBackups;
import skep.spec.ServiceSetting;
import skep.spec.ServiceSetting.SettingKind;
import skep.spec.SpecDifference;
import skep.text.Value;

/// Reads the revisions of services. Nothing is stored until a service or its stack first changes,
/// so the current spec may be a revision that is only implied.
public final class Revisions {
  /// The name of the replicas in [ServiceSpec#setByCommand].
  public static final String REPLICAS =
      new ServiceSetting(SettingKind.REPLICAS, "", Value.nothing()).name();

  private Revisions() {}

  /// Oldest first; the last one has the service's spec.
  public static List<ServiceRevision> of(ClusterState state, Service service) {
    var all = new ArrayList<>(stored(state, service.id()));
    implied(state, service, service.updatedAt()).ifPresent(all::add);
    return all;
  }

  public static List<ServiceRevision> stored(ClusterState state, String serviceId) {
    return List.copyOf(
        state
            .all(ServiceRevision.KIND)
            .subMap(ServiceRevision.id(serviceId, 0), ServiceRevision.id(serviceId, Long.MAX_VALUE))
            .values());
  }

  /// The service's last stored revision. Unlike [#of], this does not read its whole stack.
  public static Optional<ServiceRevision> lastStored(ClusterState state, Service service) {
    var stored = stored(state, service.id());
    return stored.isEmpty() ? Optional.empty() : Optional.of(stored.getLast());
  }

  /// The revision for the service's spec, unless it is stored.
  ///
  /// @param changedAt when it got the spec, if it has ever changed
  static Optional<ServiceRevision> implied(ClusterState state, Service service, Instant changedAt) {
    return lastStored(state, service).filter(it -> isSame(it.spec(), service.spec())).isPresent()
        ? Optional.empty()
        : Optional.of(next(state, service, changedAt));
  }

  /// The revision for the service's spec that follows the stored ones.
  static ServiceRevision next(ClusterState state, Service service, Instant changedAt) {
    var stored = stored(state, service.id());
    var spec = kept(service.spec());
    long stackNumber =
        group(state, service).stream()
            .flatMap(member -> stored(state, member.id()).stream())
            .mapToLong(ServiceRevision::stackNumber)
            .max()
            .orElse(0);
    // An automatic rollback clears the previous spec. It belongs to the change that it undoes, or
    // `stack rollback` would return to the spec that failed.
    boolean isUndone = !stored.isEmpty() && service.previousSpec().isEmpty();
    boolean isOriginal =
        stored.isEmpty() && service.previousSpec().stream().allMatch(old -> isSame(old, spec));
    return ServiceRevision.of(
            service.id(),
            stored.isEmpty() ? 1 : stored.getLast().number() + 1,
            isUndone ? stackNumber : stackNumber + 1,
            isOriginal ? service.createdAt() : changedAt,
            spec)
        .withSource(stored.isEmpty() ? RevisionSources.ofFirst(state, service) : Optional.empty());
  }

  /// The part of a spec that a revision keeps. A restart or a new login is not a revision.
  static ServiceSpec kept(ServiceSpec spec) {
    return ComposeLabels.withoutCreated(spec)
        .withTaskTemplate(spec.taskTemplate().redacted().withForceUpdate(0));
  }

  /// Whether both are one revision. That a file takes over what a command had set is no change, nor
  /// is another source, nor in a stack another number of replicas.
  public static boolean isSame(ServiceSpec one, ServiceSpec other) {
    var scaled =
        other.labels().containsKey(ClusterObject.STACK_LABEL) ? withReplicasOf(one, other) : one;
    return withoutNotes(kept(scaled)).equals(withoutNotes(kept(other)));
  }

  /// Whether a stack's rollback from one spec to the other would change nothing.
  static boolean isSameVersion(ClusterState state, ServiceSpec one, ServiceSpec other) {
    var plain = KeptBackups.rolledBack(ReturnedSpecs.ofRelease(one, other), other);
    var rotated = ReturnedSpecs.rolledBack(state, plain, other);
    return isAlike(state, plain, other)
        || (!rotated.equals(plain) && isAlike(state, rotated, other));
  }

  /// Whether a change from one spec to the other replaces no task, unless it asks for a restart.
  public static boolean hasSameTasks(ServiceSpec one, ServiceSpec other) {
    return kept(one).taskTemplate().isEquivalent(kept(other).taskTemplate())
        && containerPorts(one).equals(containerPorts(other));
  }

  static List<String> containerPorts(ServiceSpec spec) {
    return Service.created("", Instant.EPOCH, spec, ClusterObject.Version.NONE).containerPorts();
  }

  /// Whether the [#difference] is empty. Each status request asks this for many revisions. Most
  /// revisions differ in their image, so comparing the images first avoids the comparison as JSON.
  static boolean isAlike(ClusterState state, ServiceSpec one, ServiceSpec other) {
    return image(one).equals(image(other)) && difference(state, one, other).isEmpty();
  }

  /// The version of `spec` with the replicas of `current`, which are the operator's setting.
  public static ServiceSpec withReplicasOf(ServiceSpec spec, ServiceSpec current) {
    if (spec.mode().replicated().isEmpty() || current.mode().replicated().isEmpty()) {
      return spec;
    }
    var labels = new TreeMap<>(spec.labels());
    labels.compute(ServiceMode.STOPPED_LABEL, (key, _) -> current.labels().get(key));
    var byCommand = new TreeSet<>(spec.setByCommand());
    byCommand.remove(REPLICAS);
    if (current.setByCommand().contains(REPLICAS)) {
      byCommand.add(REPLICAS);
    }
    return spec.withMode(current.mode())
        .withLabels(labels)
        .withSetByCommand(List.copyOf(byCommand));
  }

  private static ServiceSpec withoutNotes(ServiceSpec spec) {
    var labels = new TreeMap<>(spec.labels());
    ComposeLabels.NOTES.forEach(labels::remove);
    return spec.withLabels(labels).withSetByCommand(List.of());
  }

  /// The services of the service's stack, or the service alone.
  static List<Service> group(ClusterState state, Service service) {
    return service.stack().isEmpty()
        ? state.service(service.id()).stream().toList()
        : servicesOf(state, service.stack());
  }

  /// Sorted by name.
  public static List<Service> servicesOf(ClusterState state, String stack) {
    return state.services().values().stream()
        .filter(service -> service.stack().equals(stack))
        .sorted(Comparator.comparing(Service::name))
        .toList();
  }

  /// The specs that a service has or can return to.
  public static Stream<ServiceSpec> specs(ClusterState state, Service service) {
    return Stream.concat(
        ownSpecs(service), stored(state, service.id()).stream().map(ServiceRevision::spec));
  }

  /// The spec, the previous spec and the one that serves during a hold, which no limit on revisions
  /// removes.
  public static Stream<ServiceSpec> ownSpecs(Service service) {
    var held = service.rollout().keptByHold();
    return Stream.of(Optional.of(service.spec()), service.previousSpec(), held)
        .flatMap(Optional::stream);
  }

  static String image(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().image();
  }

  /// What differs, for people.
  public static List<String> difference(ClusterState state, ServiceSpec before, ServiceSpec after) {
    var old = kept(before);
    var next = kept(after);
    return old.equals(next)
        ? List.of()
        : SpecDifference.of(
            old, next, id -> state.object(Network.KIND, id).map(Network::name).orElse(id));
  }
}
