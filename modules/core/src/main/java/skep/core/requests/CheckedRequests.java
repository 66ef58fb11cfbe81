package skep.core.requests;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.core.access.AccessRules;
import skep.core.access.Caller;
import skep.core.access.DeployerInputs;
import skep.core.access.DueBackups;
import skep.core.access.Owners;
import skep.core.orchestrator.StopTimeouts;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.volumes.DriverOptions;
import skep.core.volumes.TypedMount;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.Feature;
import skep.model.Limits;
import skep.model.Node;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.SkepVersion;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.model.User;
import skep.model.Volume;
import skep.protocol.ProjectChange;

/// Carries out a request with the rights of its caller: on a draft of its own, which is kept only
/// if {@link AccessRules} allow the result. Notes who has stored what others may act on later.
///
/// @param before the state without the request
public record CheckedRequests(ClusterState before, Caller caller, Instant now) {

  /// @param actions those that the request itself has asked for
  public record Handled(String result, List<StoreAction> actions) {}

  /// @throws ControlException when the request is refused; `draft` is then unchanged
  public Handled handle(
      ControlRequest request, Draft draft, Function<Draft, ControlHandler> handlers) {
    return handle(request, draft, handlers, false);
  }

  /// The same for a dry run, whose draft is never stored.
  public Handled preview(
      ControlRequest request, Draft draft, Function<Draft, ControlHandler> handlers) {
    boolean isUp =
        request instanceof DeployStack deploy
            && deploy.services().stream().anyMatch(spec -> spec.rules().usesProjectFiles());
    return handle(request, draft, handlers, isUp);
  }

  private Handled handle(
      ControlRequest asked,
      Draft draft,
      Function<Draft, ControlHandler> handlers,
      boolean isBeforeBuild) {
    var request = asked.plain();
    caller.limited().ifPresent(user -> checkBefore(user, request));
    var own = new Draft(before);
    var handler = handlers.apply(own);
    var result =
        request instanceof DeployStack deploy && caller.limited().isPresent()
            ? handler.deploy(
                deploy, DeployerInputs.closedTo(caller.limited().get(), before, deploy.stack()))
            : handler.handle(request);
    var actions = own.batch().actions();
    var after = own.state();
    checkMounts(actions);
    if (caller.limited().isPresent()) {
      var user = caller.limited().get();
      refuse(
          isBeforeBuild
              ? AccessRules.checkBeforeBuild(user, before, after, actions)
              : AccessRules.check(user, before, after, actions));
      Owners.claimed(user, before, after, actions, now).forEach(own::put);
    } else {
      checkInputs(request, after, actions);
    }
    InPlaceRules.checkServices(before, after, actions);
    new PageRules(before, after).check(actions, isRollback(request));
    for (var action : actions) {
      if (action.kind().equals(Service.KIND)) {
        DriverOptions.kept(before, own.state(), action.id(), now).forEach(own::put);
      }
    }
    DueBackups.remembered(before, own.state(), actions).forEach(own::put);
    if (actions.stream().anyMatch(action -> action.kind().equals(Service.KIND))) {
      boolean vouches = request instanceof DeployStack deploy && author(deploy).isEmpty();
      new AuthServerRules(before, own).confine(caller.isAdmin(), vouches);
    }
    if (request instanceof ControlRequest.PushImage push) {
      pushed(own, result, push.hasContent());
    } else if (request instanceof DeployStack deploy && deploy.project().isPresent()) {
      variables(own, deploy.stack(), deploy.project().get());
      sources(own, deploy.stack(), deploy.project().get(), author(deploy));
    }
    CapacityCheck.require(request, before, own);
    if (!caller.isAdmin() && !(request instanceof ControlRequest.Remove)) {
      CapacityCheck.requireMargin(before, own);
    }
    Optional<Duration> stopTimeout =
        asked instanceof ControlRequest.WithStopTimeout timed
            ? Optional.of(timed.timeout())
            : Optional.empty();
    // It reaches only the tasks of services that the caller was allowed to change.
    StopTimeouts.store(before, actions, stopTimeout, own);
    var writes = own.batch().actions();
    for (var write : writes) {
      if (write instanceof StoreAction.Put(var object)) {
        requireKnown(own.state(), object.feature());
      }
    }
    writes.forEach(draft::add);
    return new Handled(result, actions);
  }

  /// @throws ControlException naming the managers whose version of skep does not know `feature`
  private static void requireKnown(ClusterState state, Feature feature) {
    var older = state.managersWithout(feature).stream().map(Node::name).sorted().toList();
    if (!older.isEmpty()) {
      throw ControlException.rpc(
              Kind.PRECONDITION,
              "%s needs skep %s on %s"
                  .formatted(
                      feature.name(),
                      SkepVersion.ofLevel(feature.level()),
                      String.join(", ", older)))
          .withHint(
              "upgrade these managers with `skep bootstrap apply`; demote one that will not come back");
    }
  }

  /// Checks the rights of a deployer that must be checked before the request is validated.
  private void checkBefore(User user, ControlRequest request) {
    refuse(AccessRules.checkOwners(user, before, compared(request)));
    // Check the right to remove a volume before its use is checked. A dry run asks for that right
    // while the services that it would remove still mount the volume.
    if (request instanceof ControlRequest.RemoveVolume(var name)) {
      var removal = new Draft(before);
      VolumeRequests.forget(removal, name, now);
      refuse(AccessRules.check(user, before, removal.state(), removal.batch().actions()));
    }
  }

  private static boolean isRollback(ControlRequest request) {
    return request instanceof ControlRequest.RollBack
        || (request instanceof ControlRequest.UpdateService update && update.isRollback());
  }

  private static void refuse(Optional<String> refusal) {
    if (refusal.isPresent()) {
      throw new ControlException(Kind.FORBIDDEN, refusal.get());
    }
  }

  /// A mount that is stored already passes, so that its service can still be scaled or rolled back.
  private void checkMounts(List<StoreAction> actions) {
    for (var action : actions) {
      if (action instanceof StoreAction.Put(Service service)) {
        for (var mount : mounts(service.spec())) {
          var fault = TypedMount.fault(mount);
          if (fault.isPresent()
              && before.service(service.id()).stream()
                  .flatMap(stored -> Revisions.specs(before, stored))
                  .noneMatch(spec -> mounts(spec).contains(mount))) {
            throw ControlException.invalid(
                "ContainerSpec: invalid mount at %s: %s"
                    .formatted(Limits.shortened(mount.target()), fault.get()));
          }
        }
      }
    }
  }

  private static List<Mount> mounts(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().mounts();
  }

  /// The objects that the request may find equal to its own, or absent, without writing them.
  private List<? extends ClusterObject> compared(ControlRequest request) {
    return switch (request) {
      case DeployStack deploy ->
          Stream.of(
                  Stream.of(ProjectVariables.none(deploy.stack())),
                  named(Secret.KIND, deploy.secrets()),
                  named(Config.KIND, deploy.configs()))
              .<ClusterObject>flatMap(some -> some)
              .toList();
      case ControlRequest.UpdateFile update ->
          List.of(Lookup.find(before, update.kind(), update.name()));
      case ControlRequest.RollBack(var name, var isStack, _, _, _, _) ->
          List.of(isStack ? ProjectVariables.none(name) : Lookup.service(before, name));
      // Its data is deleted before its record, and it may have none.
      case ControlRequest.RemoveVolume(var name) when before.object(Volume.KIND, name).isEmpty() ->
          List.of(Volume.named(name, now));
      default -> List.of();
    };
  }

  private <T extends ClusterObject> Stream<T> named(
      ClusterObject.ObjectKind<T> kind, List<FileSpec> files) {
    return files.stream()
        .flatMap(
            file -> before.object(kind, before.ids(kind).getOrDefault(file.name(), "")).stream());
  }

  private void checkInputs(ControlRequest request, ClusterState after, List<StoreAction> actions) {
    var services = new ArrayList<Service>();
    for (var action : actions) {
      if (action instanceof StoreAction.Put(Service service)) {
        services.add(service);
      }
    }
    refuse(DeployerInputs.check(before, after, services, request instanceof DeployStack));
    if (request instanceof DeployStack deploy) {
      for (var author : sourceAuthors(deploy)) {
        var rights = DeployerInputs.rightsOf(before, author, deploy.stack());
        refuse(
            AccessRules.check(rights, before, after, actions)
                .map(text ->
                    "%1$s has deployed the files of %2$s, so a change of its variables has the rights of %1$s until you run `skep up`:\n%3$s"
                        .formatted(author, deploy.stack(), text)));
      }
    }
  }

  /// The deployers whose stored files the client has read to change variables.
  private List<String> sourceAuthors(DeployStack deploy) {
    return deploy.project().filter(ProjectChange::changesVariables).stream()
        .flatMap(change -> change.sources().stream())
        .flatMap(source -> source.services().stream())
        .flatMap(name -> before.service(before.serviceIds().getOrDefault(name, "")).stream())
        .flatMap(service -> source(before, service).stream())
        .map(ProjectSource::author)
        .filter(author -> !author.isEmpty())
        .distinct()
        .toList();
  }

  private static Optional<ProjectSource> source(ClusterState state, Service service) {
    return state.object(
        ProjectSource.KIND, service.labels().getOrDefault(ComposeLabels.SOURCE, ""));
  }

  /// Empty if the deployment's sources are an administrator's.
  private String author(DeployStack deploy) {
    return caller
        .limited()
        .map(User::name)
        .or(() -> sourceAuthors(deploy).stream().findFirst())
        .orElse("");
  }

  /// An administrator vouches for a source by deploying the same.
  private void sources(Draft own, String stack, ProjectChange change, String author) {
    var given = change.sources().stream().map(ProjectChange.ServicesSource::data).toList();
    for (var source : own.state().all(ProjectSource.KIND).values()) {
      boolean isNew = before.object(ProjectSource.KIND, source.id()).isEmpty();
      if (source.stack().equals(stack)
          && given.contains(source.data())
          && (isNew || author.isEmpty())
          && !source.author().equals(author)) {
        own.put(source.withAuthor(author));
      }
    }
  }

  /// An administrator vouches for a value by setting it again, unless the request names its author.
  private void variables(Draft own, String stack, ProjectChange change) {
    var old = before.object(ProjectVariables.KIND, stack).orElse(ProjectVariables.none(stack));
    var authors = new TreeMap<>(old.authors());
    change
        .set()
        .forEach((name, value) -> {
          if (caller.isAdmin()) {
            authors.compute(name, (_, _) -> change.authors().get(name));
          } else if (!value.equals(old.values().get(name))) {
            authors.put(name, caller.limited().orElseThrow().name());
          }
        });
    change.removed().forEach(authors::remove);
    own.state()
        .object(ProjectVariables.KIND, stack)
        .filter(stored -> !stored.authors().equals(authors))
        .ifPresent(stored -> own.put(stored.withAuthors(authors)));
  }

  /// An administrator vouches for an image by pushing its content, not by giving it a name.
  private void pushed(Draft own, String id, boolean hasContent) {
    var old = before.object(PushedImage.KIND, id);
    var owners = new ArrayList<>(old.map(PushedImage::owners).orElse(List.of()));
    if (caller.isAdmin() && owners.isEmpty()) {
      return;
    }
    if ((caller.isAdmin() && hasContent) || old.filter(PushedImage::isTrusted).isPresent()) {
      owners.add(PushedImage.ADMINISTRATORS);
    }
    caller.limited().ifPresent(user -> owners.add(user.name()));
    own.put(own.state().object(PushedImage.KIND, id).orElseThrow().withOwners(owners));
  }
}
