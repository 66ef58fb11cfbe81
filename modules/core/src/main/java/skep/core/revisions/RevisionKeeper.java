package skep.core.revisions;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.HeapCost;
import skep.core.store.StoreAction;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileVersion;
import skep.text.ImageName;

/// Stores a revision for each change of a service's spec, whether a request or an automatic
/// rollback made it, and removes those beyond the limits.
///
/// Nothing is stored before a service's first change, so an unchanged service needs no second copy
/// of its spec.
public final class RevisionKeeper {
  /// For each service, with the current one.
  public static final int COUNT_MAX = 10;

  /// For the whole swarm: earlier specs, and data of secrets and configs that only they need.
  static final long STATE_BYTES_MAX = 8 << 20;

  /// For the whole swarm: pushed images that only earlier revisions need. Shared layers count for
  /// each image.
  static final long IMAGE_BYTES_MAX = 10L << 30;

  private RevisionKeeper() {}

  /// @param before the state on which `draft` is based
  /// @param isAskedBack whether a request of the pass rolls a service back
  public static void record(
      ClusterState before, Draft draft, Instant now, Predicate<Service> isAskedBack) {
    recordChanges(before, draft, now, isAskedBack);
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
      ClusterState before, Draft draft, Instant now, Predicate<Service> isAskedBack) {
    var changed = new ArrayList<Service>();
    for (var action : draft.batch().actions()) {
      if (action instanceof StoreAction.Put(Service service) && isChange(before, service)) {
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
    var sources = new RevisionSources(before, recorded, isAskedBack);
    for (var service : changed) {
      Revisions.implied(recorded, service, now)
          .map(revision -> revision.withSource(sources.of(service)))
          .map(revision -> revision.withTrust(RevisionTrust.ofChanged(recorded, service)))
          .ifPresent(draft::put);
    }
    excess(draft.state()).forEach(id -> draft.remove(ServiceRevision.KIND, id));
  }

  /// A new service is a change of its stack, if the stack existed.
  private static boolean isChange(ClusterState before, Service service) {
    return before
        .service(service.id())
        .map(old -> !Revisions.isSame(old.spec(), service.spec()))
        .orElseGet(() -> !Revisions.group(before, service).isEmpty());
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
    if (ImageName.isPinned(image(previous), image(last.spec()))) {
      draft.put(last.withSpec(previous));
    }
  }

  private static String image(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().image();
  }

  /// Ids of the revisions to remove. Newer ones get their share of the limits first, and a service
  /// keeps its current one. It has a gap only after its last good version, which always stays.
  private static List<String> excess(ClusterState state) {
    var counted = new TreeSet<String>();
    state.services().values().stream()
        .flatMap(Revisions::ownSpecs)
        .forEach(spec -> counted.addAll(needs(spec)));
    var newestFirst =
        state.all(ServiceRevision.KIND).values().stream()
            .sorted(
                Comparator.comparingLong((ServiceRevision each) -> each.version().index())
                    .thenComparing(each -> each.id())
                    .reversed())
            .toList();
    var counts = new TreeMap<String, Integer>();
    var excess = new ArrayList<String>();
    long stateBytes = 0;
    long imageBytes = 0;
    for (var revision : newestFirst) {
      int count = counts.merge(revision.serviceId(), 1, Integer::sum);
      if (count > COUNT_MAX || state.service(revision.serviceId()).isEmpty()) {
        excess.add(revision.id());
      } else if (count > 1) {
        var needs = needs(revision.spec()).stream().filter(id -> !counted.contains(id)).toList();
        long data = bytes(revision) + needs.stream().mapToLong(id -> fileBytes(state, id)).sum();
        long images = needs.stream().mapToLong(id -> imageBytes(state, id)).sum();
        if (stateBytes + data > STATE_BYTES_MAX || imageBytes + images > IMAGE_BYTES_MAX) {
          excess.add(revision.id());
          counts.put(revision.serviceId(), COUNT_MAX);
        } else {
          stateBytes += data;
          imageBytes += images;
          counted.addAll(needs);
        }
      }
    }
    return withoutLastGood(state, excess);
  }

  private static List<String> withoutLastGood(ClusterState state, List<String> excess) {
    var lastGood = new TreeSet<String>();
    excess.stream()
        .flatMap(id -> state.object(ServiceRevision.KIND, id).stream())
        .flatMap(revision -> state.service(revision.serviceId()).stream())
        .map(Service::stack)
        .filter(stack -> !stack.isEmpty())
        .distinct()
        .forEach(stack ->
            lastGood.addAll(new Releases(RevisionHistory.ofStack(state, stack)).lastGood()));
    return excess.stream().filter(id -> !lastGood.contains(id)).toList();
  }

  /// A spec of very many short entries takes far more memory than its JSON suggests.
  private static long bytes(ServiceRevision revision) {
    return Math.max(revision.bytes(), HeapCost.of(revision.spec()) / HeapCost.COPIES);
  }

  /// Ids of a spec's file data and pushed image.
  private static List<String> needs(ServiceSpec spec) {
    var files = spec.taskTemplate().containerSpec().files().stream().map(FileReference::dataId);
    return Stream.concat(files, PushedImage.idIn(image(spec)).stream()).distinct().toList();
  }

  private static long fileBytes(ClusterState state, String id) {
    return state.object(FileVersion.KIND, id).map(file -> file.spec().data().length()).orElse(0);
  }

  private static long imageBytes(ClusterState state, String id) {
    return state.object(PushedImage.KIND, id).stream()
        .flatMap(image -> image.variants().stream())
        .mapToLong(ImageVariant::size)
        .max()
        .orElse(0);
  }
}
