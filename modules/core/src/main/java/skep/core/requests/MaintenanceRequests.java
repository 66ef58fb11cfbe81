package skep.core.requests;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import skep.core.requests.ControlException.Kind;
import skep.core.routing.IngressRouter;
import skep.core.routing.MaintainedRoutes;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.IpRange;
import skep.model.Limits;
import skep.model.Maintenance;
import skep.model.Maintenance.MaintenanceScope;
import skep.model.Maintenance.MaintenanceSpec;

/// Turns maintenance on and off.
record MaintenanceRequests(Draft draft, Instant now) {
  /// Each route in the ingress table has a copy of the message and the ranges.
  private static final int MESSAGE_LENGTH_MAX = 500;

  private static final int RANGES_MAX = 50;
  private static final Duration RETRY_AFTER_MAX = Duration.ofDays(7);

  /// Replaces the settings if it is on already.
  String start(ControlRequest.StartMaintenance request) {
    check(request.spec());
    var state = draft.state();
    var name = request.name();
    var scope =
        request.isProject() || isProject(name) ? MaintenanceScope.PROJECT : MaintenanceScope.HOST;
    var id = scope == MaintenanceScope.HOST ? name.toLowerCase(Locale.ROOT) : name;
    var old = state.object(Maintenance.KIND, id);
    if (old.filter(known -> known.scope() != scope).isPresent()) {
      throw new ControlException(
          Kind.EXISTS,
          "the %s %s is in maintenance".formatted(old.get().scope().wire(), id),
          "end that first: `skep maintenance off %s`".formatted(id));
    }
    var since = old.map(Maintenance::createdAt).orElse(now);
    var maintenance = new Maintenance(id, Version.NONE, since, now, scope, request.spec());
    if (old.isEmpty()) {
      requireRoutes(maintenance);
    }
    draft.put(maintenance);
    return id;
  }

  /// Unlike an id, a name is never abbreviated.
  String end(String name) {
    var found =
        find(name)
            .or(() ->
                find(name.toLowerCase(Locale.ROOT))
                    .filter(known -> known.scope() == MaintenanceScope.HOST))
            .orElseThrow(() ->
                new ControlException(
                    Kind.NOT_FOUND,
                    "no maintenance is on for " + Limits.shortened(name),
                    "see `skep maintenance ls`"));
    draft.remove(Maintenance.KIND, found.id());
    return found.id();
  }

  private Optional<Maintenance> find(String id) {
    return draft.state().object(Maintenance.KIND, id);
  }

  private boolean isProject(String name) {
    return find(name)
        .map(known -> known.scope() == MaintenanceScope.PROJECT)
        .orElseGet(() ->
            draft.state().services().values().stream().anyMatch(it -> it.stack().equals(name)));
  }

  /// With a misspelt name, the user would believe that visitors are kept out.
  private void requireRoutes(Maintenance maintenance) {
    var state = draft.state();
    var name = Limits.shortened(maintenance.id());
    if (name.isEmpty()
        || MaintainedRoutes.covered(state, IngressRouter.wantedRoutes(state), maintenance)
            .isEmpty()) {
      throw new ControlException(
          Kind.NOT_FOUND,
          maintenance.scope() == MaintenanceScope.PROJECT
              ? "project %s has no routes".formatted(name)
              : "no project or route's host is named " + name,
          "maintenance applies to the host names in `skep route ls`");
    }
    var proxy = IngressRouter.httpPortOwner(state);
    if (proxy.isPresent()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "service %s publishes port 80 or 443, so skep does not serve the routes of %s"
              .formatted(proxy.get().name(), name),
          "set up the maintenance page in that proxy");
    }
  }

  private static void check(MaintenanceSpec spec) {
    if (spec.message().length() > MESSAGE_LENGTH_MAX
        || spec.message().chars().anyMatch(Character::isISOControl)) {
      throw new ControlException(
          Kind.INVALID,
          "the message must be one line of at most %d characters".formatted(MESSAGE_LENGTH_MAX),
          "put longer texts into a page of your own, under x-skep-pages");
    }
    if (spec.allowed().size() > RANGES_MAX) {
      throw new ControlException(
          Kind.INVALID,
          "at most %d addresses or ranges can be allowed".formatted(RANGES_MAX),
          "combine them into ranges such as 10.0.0.0/8");
    }
    try {
      IpRange.checked(spec.allowed().stream().map(Limits::shortened).toList());
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
    if (spec.retryAfter().toSeconds() < 1 || spec.retryAfter().compareTo(RETRY_AFTER_MAX) > 0) {
      throw new ControlException(
          Kind.INVALID,
          "Retry-After must be between 1s and %dh".formatted(RETRY_AFTER_MAX.toHours()));
    }
  }
}
