package skep.core.requests;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.core.images.ReplacedImages;
import skep.core.requests.ControlException.Kind;
import skep.core.revisions.BadReleases;
import skep.core.revisions.Releases;
import skep.core.revisions.ReturnedSpecs;
import skep.core.revisions.RevisionHistory;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.upgrade.OpenedPorts;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;

/// Returns a service, or all services of a stack, to a kept revision.
public final class Rollbacks {
  private Rollbacks() {}

  /// @throws ControlException if there is no such service or stack
  public static RevisionHistory history(ClusterState state, String name, boolean isStack) {
    if (!isStack) {
      return RevisionHistory.ofService(state, Lookup.service(state, name));
    }
    var history = RevisionHistory.ofStack(state, name);
    if (name.isEmpty() || history.members().isEmpty()) {
      throw new ControlException(
          Kind.NOT_FOUND, "nothing found in stack: " + name, "see `skep stack ls`");
    }
    return history;
  }

  /// Whether the request asks to roll this service back.
  public static boolean concerns(ControlRequest request, Service service) {
    var names = List.of(service.id(), service.name());
    return switch (request) {
      case ControlRequest.RollBack(var name, var isStack, _, _, _, _) ->
          isStack ? name.equals(service.stack()) : names.contains(name);
      case ControlRequest.UpdateService update ->
          update.isRollback() && names.contains(update.service());
      default -> false;
    };
  }

  /// @param handler of `draft`, which the caller discards after a refusal
  static StackChanges run(ControlRequest.RollBack request, Draft draft, ControlHandler handler) {
    var before = draft.state();
    var history = history(before, request.name(), request.isStack());
    requireKept(request, history.numbers());
    if (request.isPlain()
        && !new Releases(history).rollbackTarget().equals(Optional.of(request.number()))) {
      throw new ControlException(
          Kind.OUT_OF_SEQUENCE,
          "the last good release of %s has changed while this command ran"
              .formatted(request.name()),
          "run it again; nothing was changed");
    }
    var changes = new ArrayList<StackChange>();
    var warnings = new ArrayList<String>();
    var returned = new ArrayList<String>();
    for (var member : history.members()) {
      var service = before.service(member.getLast().serviceId()).orElseThrow();
      var target =
          history
              .at(member, request.number())
              .map(ServiceRevision::spec)
              .map(it -> request.isStack() ? ReturnedSpecs.ofRelease(it, service.spec()) : it);
      var kept = target.map(it -> ReturnedSpecs.rolledBack(before, it, service.spec()));
      target.stream()
          .flatMap(it -> ReturnedSpecs.warnings(before, it, service.spec()))
          .filter(text -> !warnings.contains(text))
          .forEach(warnings::add);
      target.ifPresent(_ -> returned.add(service.name()));
      if (target.isEmpty()) {
        warnings.add(
            "%1$s was created after release %2$d and stays; `skep service rm %1$s` removes it"
                .formatted(service.name(), request.number()));
      } else if (!Revisions.difference(before, service.spec(), kept.orElseThrow()).isEmpty()
          || service.replacedImage(target.get().taskTemplate()).isPresent()) {
        ReplacedImages.warning(service, target.get()).ifPresent(warnings::add);
        warnings.addAll(OpenedPorts.warnings(before, OpenedPorts.planned(before, target.get())));
        if (!request.isStack()) {
          BadReleases.warning(before, service, target.get()).ifPresent(warnings::add);
        }
        update(handler, service, target.get());
        var stored = draft.state().service(service.id()).orElseThrow().spec();
        changes.add(
            new StackChange(
                StackChange.UPDATE,
                Service.KIND.word(),
                service.id(),
                service.name(),
                Revisions.difference(before, service.spec(), stored)));
      }
    }
    if (request.isStack() && !changes.isEmpty()) {
      for (var migration : new Releases(history).migrationsSince(request.number())) {
        warnings.add(
            "%s has run since release %d, and a rollback does not undo what it did to the data; if that release fails with this data, `--to %d` undoes the rollback"
                .formatted(migration, request.number(), history.numbers().getLast()));
      }
    }
    int unchanged = history.members().size() - changes.size();
    if (request.isStack()) {
      changes.addAll(
          new DeployOrder(before, draft, handler)
              .rolledBack(request.name(), request.number(), returned));
    }
    var after = draft.state();
    VolumeGuards.checkServices(
        before,
        after,
        changes.stream().flatMap(each -> after.service(each.id()).stream()).toList());
    var changed = changes.stream().flatMap(each -> before.service(each.id()).stream()).toList();
    BadReleases.leaving(before, changed).ifPresent(warnings::add);
    var result = StackChanges.of(changes, unchanged, warnings);
    StackDeployment.requireOneEntry(draft, result);
    return result;
  }

  private static void requireKept(ControlRequest.RollBack request, List<Long> kept) {
    if (!kept.contains(request.number())) {
      var noun = request.isStack() ? "stack" : "service";
      throw new ControlException(
          Kind.NOT_FOUND,
          "%s %s has no revision %d%s; choose one from `skep %s revisions %s` (oldest %d, current %d)"
              .formatted(
                  noun,
                  request.name(),
                  request.number(),
                  request.number() > 0 && request.number() < kept.getLast() ? " any more" : "",
                  noun,
                  request.name(),
                  kept.getFirst(),
                  kept.getLast()));
    }
  }

  /// Returns the spec to which a plain rollback of the service leads. That is its previous spec,
  /// unless the service is of `skep up` and skep has blamed that version.
  ///
  /// @param name as the request has it
  /// @param warnings gets the reason for another choice
  /// @throws ControlException if there is no such spec
  public static ServiceSpec previous(
      ClusterState state, Service service, String name, List<String> warnings) {
    if (service.previousSpec().isEmpty()) {
      var refusal =
          ControlException.rpc(
              Kind.PRECONDITION, "service %s does not have a previous spec".formatted(name));
      throw service.rules().triesNewVersions() && service.rollout().isRollback()
          ? refusal.withHint("skep has taken its last change back; --to goes further back")
          : refusal;
    }
    var previous = service.previousSpec().get();
    var blame = BadReleases.warning(state, service, previous);
    if (blame.isEmpty() || !service.rules().triesNewVersions()) {
      blame.ifPresent(warnings::add);
      return previous;
    }
    var good =
        Revisions.stored(state, service.id()).reversed().stream()
            .filter(it -> it.isGood() && !Revisions.isSame(it.spec(), service.spec()))
            .findFirst()
            .orElseThrow(() ->
                new ControlException(
                    Kind.PRECONDITION,
                    blame.get()
                        + ", and the service has no other good revision; nothing was changed",
                    "see `skep service revisions %s`, and choose one with --to"
                        .formatted(service.name())));
    warnings.add(
        "%s, so the rollback returns to revision %d".formatted(blame.get(), good.number()));
    return withRestarts(Revisions.withReplicasOf(good.spec(), service.spec()), service);
  }

  /// A revision has no counter of restarts.
  private static ServiceSpec withRestarts(ServiceSpec spec, Service service) {
    return spec.withTaskTemplate(
        spec.taskTemplate().withForceUpdate(service.spec().taskTemplate().forceUpdate()));
  }

  private static void update(ControlHandler handler, Service service, ServiceSpec target) {
    try {
      handler.handle(
          new ControlRequest.UpdateService(
              service.id(), service.version().index(), withRestarts(target, service), true));
    } catch (ControlException e) {
      throw new ControlException(
          e.kind(),
          "service %s: %s; nothing was changed".formatted(service.name(), e.getMessage()),
          e.hint().orElse(""));
    }
  }
}
