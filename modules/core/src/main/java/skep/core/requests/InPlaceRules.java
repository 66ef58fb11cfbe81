package skep.core.requests;

import java.util.List;
import java.util.Optional;
import skep.core.images.HostPins;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.Service;
import skep.model.ServiceRules;
import skep.model.StackOrigin;
import skep.model.StackOrigin.InPlaceSite;
import skep.protocol.ProjectChange;
import skep.text.ImageName;

/// Keeps a stack that runs in place on its node and in its directory. Anywhere else, its services
/// would start on other data.
final class InPlaceRules {
  private InPlaceRules() {}

  private static Optional<InPlaceSite> site(ClusterState state, String stack) {
    return state.object(StackOrigin.KIND, stack).flatMap(StackOrigin::inPlace);
  }

  /// Refuses files that come from elsewhere. A removal and a change of variables bring none.
  static void checkSource(ClusterState state, DeployStack request) {
    var stored = site(state, request.stack());
    boolean bringsFiles =
        request.origin().isPresent()
            || (!request.services().isEmpty()
                && request.project().filter(ProjectChange::changesVariables).isEmpty());
    if (stored.isPresent()
        && bringsFiles
        && !request.terms().changesSite()
        && !stored.equals(request.origin().flatMap(StackOrigin::inPlace))) {
      throw new ControlException(
          Kind.PRECONDITION,
          "stack %s runs in place, in %s, and this deployment does not come from there"
              .formatted(request.stack(), stored.get().text()),
          "run `skep up` in that directory, where `skep up --movable` lets you deploy from anywhere; nothing was changed");
    }
  }

  /// Refuses any request after which a service does not agree with its stack, such as an update by
  /// `docker stack deploy`.
  static void checkServices(ClusterState before, ClusterState after, List<StoreAction> actions) {
    for (var action : actions) {
      if (action instanceof StoreAction.Put(Service service)) {
        check(after, service);
      } else if (action.kind().equals(StackOrigin.KIND)
          && !site(before, action.id()).equals(site(after, action.id()))) {
        Revisions.servicesOf(after, action.id()).forEach(service -> check(after, service));
      }
    }
  }

  private static void check(ClusterState state, Service service) {
    var site = site(state, service.stack());
    var directory = ServiceRules.directory(service.labels());
    var image = service.spec().taskTemplate().containerSpec().image();
    if (directory.isEmpty() && HostPins.isOne(image)) {
      throw new ControlException(
          Kind.PRECONDITION,
          "service %s does not run in place, and its image is that of one host"
              .formatted(service.name()),
          "on that host, run `skep image push %s`, and deploy that name; nothing was changed"
              .formatted(ImageName.withoutDigest(image)));
    }
    if (site.isEmpty()) {
      // The jobs of `run` have the label of their service, and are in no stack.
      if (directory.isPresent() && !service.stack().isEmpty()) {
        throw new ControlException(
            Kind.PRECONDITION,
            "service %s would run in place, and stack %s does not"
                .formatted(service.name(), service.stack()),
            "deploy the whole project with `skep up`; nothing was changed");
      }
    } else if (!directory.equals(site.map(InPlaceSite::directory))
        || !service.taskSpec().placement().constraints().contains(site.get().constraint())) {
      throw new ControlException(
          Kind.PRECONDITION,
          "stack %s runs in place, in %s, and service %s would not"
              .formatted(service.stack(), site.get().text(), service.name()),
          "change the Compose file, and run `skep up` in that directory; nothing was changed");
    }
  }
}
