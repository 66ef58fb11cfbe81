package skep.core.requests;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.model.StackOrigin.WrittenPaths;
import skep.model.Volume;

/// Keeps where stacks were deployed from.
public final class StackOrigins {
  private static final int BYTES_MAX = 64 << 10;

  private StackOrigins() {}

  /// Those of stacks that still have a service, a volume or data on a host, or that run in place.
  public static List<StackOrigin> current(ClusterState state) {
    return state.all(StackOrigin.KIND).values().stream()
        .filter(origin -> isInUse(state, origin.id()))
        .toList();
  }

  private static boolean isInUse(ClusterState state, String stack) {
    return state
            .object(StackOrigin.KIND, stack)
            .filter(it -> it.inPlace().isPresent() || it.hostData().isPresent())
            .isPresent()
        || state.services().values().stream().anyMatch(service -> service.stack().equals(stack))
        || state.all(Volume.KIND).values().stream()
            .anyMatch(volume ->
                volume.stack().equals(stack)
                    || stack.equals(volume.labels().get(ComposeLabels.VOLUME_PROJECT))
                    || volume.name().startsWith(stack + "_"));
  }

  /// Writes nothing if neither a service nor the origin has changed.
  ///
  /// @param draft has the deployment and nothing else
  static void deployed(ClusterState before, Draft draft, DeployStack request, Instant now) {
    var stack = request.stack();
    // Only the deployments of `skep up` have an origin.
    request.origin().ifPresent(origin -> ServiceSpecCheck.size("origin", origin, BYTES_MAX));
    var stored = before.object(StackOrigin.KIND, stack);
    var given = request.origin().map(origin -> origin.withHostData(hostData(origin, stored)));
    boolean isChanged =
        draft.batch().actions().stream()
            .anyMatch(action -> action instanceof StoreAction.Put(Service _));
    if (given.isEmpty()) {
      boolean isReplaced = isChanged && Revisions.servicesOf(before, stack).isEmpty();
      if (stored.isPresent() && (isReplaced || request.terms().changesSite())) {
        draft.remove(StackOrigin.KIND, stack);
      }
    } else if (isChanged || stored.filter(old -> isAlike(old, given.get())).isEmpty()) {
      var origin = given.get();
      var source = isChanged ? origin.source() : stored.flatMap(StackOrigin::source);
      draft.put(
          new StackOrigin(
              stack,
              Version.NONE,
              now,
              origin.location(),
              origin.selection(),
              source,
              origin.inPlace(),
              origin.hostData()));
    }
    // Only deployments that write anyway clean up, so that an unchanged one stays without an entry.
    if (!draft.batch().isEmpty()) {
      for (var name : draft.state().all(StackOrigin.KIND).keySet()) {
        if (!isInUse(draft.state(), name)) {
          draft.remove(StackOrigin.KIND, name);
        }
      }
    }
  }

  private static Optional<WrittenPaths> hostData(StackOrigin given, Optional<StackOrigin> stored) {
    return given
        .hostData()
        .or(() -> stored.flatMap(StackOrigin::hostData))
        .filter(data -> !data.isEmpty());
  }

  private static boolean isAlike(StackOrigin one, StackOrigin other) {
    return one.location().equals(other.location())
        && one.selection().equals(other.selection())
        && one.inPlace().equals(other.inPlace())
        && one.hostData().equals(other.hostData());
  }
}
