package skep.core.revisions;

import java.util.Optional;
import java.util.function.Predicate;
import skep.core.store.ClusterState;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.HistoryEntry.Author;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.StackOrigin;

/// Tells what made the revisions of one pass.
///
/// @param isAskedBack whether a request of the pass rolled a service back; a job has no status that
///   says so
/// @param author of the request, if the pass has only one
record RevisionSources(
    ClusterState before,
    ClusterState after,
    Predicate<Service> isAskedBack,
    Optional<Author> author) {

  /// For a service whose spec has changed in the pass.
  Optional<RevisionSource> of(Service service) {
    // A small change during a rollback leaves the service's status as it is.
    boolean wasRollback =
        before.service(service.id()).filter(it -> it.rollout().isRollback()).isPresent();
    if (isAskedBack.test(service) || (service.rollout().isRollback() && !wasRollback)) {
      // The revision to which a stack returns may be removed before this one.
      return RevisionTrust.deployments(after, service.stack()).stream()
          .filter(each -> each.revision() == 0 && each.cause() == DeploymentCause.ROLLBACK)
          .map(Deployment::source)
          .findFirst()
          .or(() -> Optional.of(takenBackTo(service).withRollback(true)));
    }
    // A deployment has a pass of its own, and writes the origin if it changes a service.
    var earlier = before.object(StackOrigin.KIND, service.stack());
    return after
        .object(StackOrigin.KIND, service.stack())
        .filter(origin -> !earlier.equals(Optional.of(origin)))
        .flatMap(StackOrigin::source)
        .or(() -> ofCommand(service));
  }

  /// A change by command has no commit, and its author is who has asked for it.
  private Optional<RevisionSource> ofCommand(Service service) {
    return author
        .filter(_ -> service.rules().usesProjectFiles())
        .map(it -> new RevisionSource("", false, it.text(), false, Optional.empty()));
  }

  /// The source of the release to which an automatic rollback returns.
  private RevisionSource takenBackTo(Service service) {
    if (isAskedBack.test(service)
        || service.stack().isEmpty()
        || Revisions.servicesOf(before, service.stack()).isEmpty()) {
      return RevisionSource.NONE;
    }
    var history = RevisionHistory.ofStack(before, service.stack());
    return new Releases(history).newest().map(history::source).orElse(RevisionSource.NONE);
  }

  /// For a service without stored revisions: nothing has changed since its stack was deployed.
  static Optional<RevisionSource> ofFirst(ClusterState state, Service service) {
    return state.object(StackOrigin.KIND, service.stack()).flatMap(StackOrigin::source);
  }
}
