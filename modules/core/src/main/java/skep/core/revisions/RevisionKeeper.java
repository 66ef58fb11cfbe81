package skep.core.revisions;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.model.HistoryEntry.Author;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.text.ImageName;

/// Stores a revision for each change of a service's spec, whether a request or an automatic
/// rollback made it, and removes those beyond the limits.
///
/// Nothing is stored before a service's first change, so an unchanged service needs no second copy
/// of its spec.
public final class RevisionKeeper {
  private RevisionKeeper() {}

  /// @param before the state on which `draft` is based
  /// @param isAskedBack whether a request of the pass rolls a service back
  /// @param author of the request, if the pass has only one
  public static void record(
      ClusterState before,
      Draft draft,
      Instant now,
      Predicate<Service> isAskedBack,
      Optional<Author> author) {
    recordChanges(before, draft, now, isAskedBack, author);
    for (var action : draft.batch().actions()) {
      if (action instanceof StoreAction.Put(Service service)
          && before.service(service.id()).isPresent()) {
        var old = before.service(service.id()).get();
        if (!old.labels().equals(service.labels())
            || !old.spec().mode().equals(service.spec().mode())) {
          renewNotes(draft, service);
        }
        RevisionTrust.afterUpdate(draft, old, service);
      }
    }
  }

  /// The current revision follows the labels that describe its spec, and a stack's replicas.
  private static void renewNotes(Draft draft, Service service) {
    var stored = Revisions.stored(draft.state(), service.id());
    var spec = Revisions.kept(service.spec());
    if (stored.isEmpty()) {
      return;
    }
    var last = stored.getLast();
    if (!last.spec().equals(spec) && Revisions.isSame(last.spec(), spec)) {
      draft.put(last.withSpec(spec));
    }
  }

  private static void recordChanges(
      ClusterState before,
      Draft draft,
      Instant now,
      Predicate<Service> isAskedBack,
      Optional<Author> author) {
    var changed = new ArrayList<Service>();
    for (var action : draft.batch().actions()) {
      if (action instanceof StoreAction.Put(Service service)
          && (isChange(before, service) || isScaled(before, draft.state(), service))) {
        changed.add(service);
      }
    }
    boolean isRemoval =
        draft.batch().actions().stream()
            .anyMatch(action ->
                action instanceof StoreAction.Remove && action.kind().equals(Service.KIND));
    if (changed.isEmpty() && !isRemoval) {
      return;
    }
    var members = new TreeMap<String, Service>();
    changed.forEach(
        service -> Revisions.group(before, service).forEach(old -> members.put(old.id(), old)));
    changed.forEach(
        service -> before.service(service.id()).ifPresent(old -> members.put(old.id(), old)));
    for (var old : members.values()) {
      Revisions.implied(before, old, old.updatedAt())
          .map(revision -> revision.withTrust(RevisionTrust.ofImplied(before, old)))
          .ifPresent(draft::put);
    }
    changed.forEach(service -> pinLast(draft, service));
    var recorded = draft.state();
    var sources = new RevisionSources(before, recorded, isAskedBack, author);
    for (var service : changed) {
      Revisions.implied(recorded, service, now)
          .or(() ->
              Optional.of(service)
                  .filter(it -> isScaled(before, recorded, it))
                  .map(it -> Revisions.next(recorded, it, now)))
          .map(revision -> revision.withSource(sources.of(service)))
          .map(revision -> revision.withTrust(RevisionTrust.ofChanged(recorded, service)))
          .map(it -> InheritedBlame.applied(Revisions.stored(recorded, service.id()), it))
          .ifPresent(draft::put);
    }
    RevisionLimits.excess(draft.state()).forEach(id -> draft.remove(ServiceRevision.KIND, id));
  }

  /// A new service is a change of its stack, if the stack existed.
  private static boolean isChange(ClusterState before, Service service) {
    return before
        .service(service.id())
        .map(old -> !Revisions.isSame(old.spec(), service.spec()))
        .orElseGet(() -> !Revisions.group(before, service).isEmpty());
  }

  /// Whether a command has given a service of `skep up` another number of replicas. A stop and a
  /// start are no revisions.
  private static boolean isScaled(ClusterState before, ClusterState after, Service service) {
    var mode = service.spec().mode();
    long old = before.service(service.id()).map(it -> it.spec().mode().replicas()).orElse(0L);
    return service.rules().triesNewVersions()
        && mode.replicated().isPresent()
        && old != mode.replicas()
        && Math.min(old, mode.replicas()) > 0
        && RevisionTrust.begun(after, service).isEmpty();
  }

  /// When an update pins a tag, the previous spec gets the digest that the tasks ran. So does its
  /// revision, since the tag may have moved.
  private static void pinLast(Draft draft, Service service) {
    var stored = Revisions.stored(draft.state(), service.id());
    if (stored.isEmpty() || service.previousSpec().isEmpty()) {
      return;
    }
    var last = stored.getLast();
    var previous = Revisions.kept(service.previousSpec().get());
    if (ImageName.isPinned(Revisions.image(previous), Revisions.image(last.spec()))) {
      draft.put(last.withSpec(previous));
    }
  }
}
