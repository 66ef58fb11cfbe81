package skep.core.revisions;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.store.HeapCost;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileVersion;

/// Chooses the revisions that the swarm no longer keeps.
public final class RevisionLimits {

  /// For each service, with the current one. Revisions that replaced no task are counted apart.
  public static final int COUNT_MAX = 10;

  /// For the whole swarm: earlier specs, and data of secrets and configs that only they need.
  static final long STATE_BYTES_MAX = 8 << 20;

  /// For the whole swarm: pushed images that only earlier revisions need. Shared layers count for
  /// each image.
  static final long IMAGE_BYTES_MAX = 10L << 30;

  private RevisionLimits() {}

  /// Ids of the revisions to remove. Newer ones get their share of the limits first, and a service
  /// keeps its current one. [Releases#lastGood] names those that always stay.
  static List<String> excess(ClusterState state) {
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
    var tooMany = new TreeSet<String>();
    state.services().values().forEach(service -> tooMany.addAll(beyondCount(state, service)));
    var seen = new TreeSet<String>();
    var full = new TreeSet<String>();
    var excess = new ArrayList<String>();
    long stateBytes = 0;
    long imageBytes = 0;
    for (var revision : newestFirst) {
      if (tooMany.contains(revision.id())
          || full.contains(revision.serviceId())
          || state.service(revision.serviceId()).isEmpty()) {
        excess.add(revision.id());
      } else if (!seen.add(revision.serviceId())) {
        var needs = needs(revision.spec()).stream().filter(id -> !counted.contains(id)).toList();
        long data = bytes(revision) + needs.stream().mapToLong(id -> fileBytes(state, id)).sum();
        long images = needs.stream().mapToLong(id -> imageBytes(state, id)).sum();
        if (stateBytes + data > STATE_BYTES_MAX || imageBytes + images > IMAGE_BYTES_MAX) {
          excess.add(revision.id());
          full.add(revision.serviceId());
        } else {
          stateBytes += data;
          imageBytes += images;
          counted.addAll(needs);
        }
      }
    }
    return withoutLastGood(state, excess);
  }

  /// Ids of the service's revisions beyond [#COUNT_MAX]. An old minor revision stays if the service
  /// had it or the one before it in a judged release, which would otherwise be unknown.
  private static List<String> beyondCount(ClusterState state, Service service) {
    var member = Revisions.stored(state, service.id());
    if (member.size() <= COUNT_MAX) {
      return List.of();
    }
    var judged = new TreeSet<Long>();
    for (var other : Revisions.group(state, service)) {
      var revisions = Revisions.stored(state, other.id());
      revisions.stream()
          .filter(it -> !RevisionHistory.isMinor(revisions, it))
          .forEach(it -> judged.add(it.stackNumber()));
    }
    var ids = new ArrayList<String>();
    int major = 0;
    int minor = 0;
    for (int i = member.size() - 1; i >= 0; i--) {
      var revision = member.get(i);
      if (major == COUNT_MAX) {
        ids.add(revision.id());
      } else if (!RevisionHistory.isMinor(member, revision)) {
        major++;
      } else if (++minor > COUNT_MAX) {
        var before = member.get(i - 1);
        long from = (before.number() + 1 == revision.number() ? before : revision).stackNumber();
        boolean isFollowed = member.get(i + 1).number() == revision.number() + 1;
        long to = isFollowed ? member.get(i + 1).stackNumber() : revision.stackNumber() + 1;
        if (judged.subSet(from, to).isEmpty()) {
          ids.add(revision.id());
        }
      }
    }
    return List.copyOf(ids);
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
    return Stream.concat(files, PushedImage.idIn(Revisions.image(spec)).stream())
        .distinct()
        .toList();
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
