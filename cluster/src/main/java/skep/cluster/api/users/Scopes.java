package skep.cluster.api.users;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.cluster.api.Call;
import skep.core.access.AccessRules;
import skep.core.access.ImageScope;
import skep.core.access.Owners;
import skep.core.access.RunOutput;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.Lookup;
import skep.core.store.ClusterState;
import skep.core.volumes.TypedMount;
import skep.core.volumes.TypedMount.HostBind;
import skep.core.volumes.TypedMount.ProjectVolumeMount;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.Mount;
import skep.model.Limits;
import skep.model.Network;
import skep.model.Service;
import skep.model.Task;
import skep.model.User;
import skep.model.User.UserRole;
import skep.protocol.MountSources;
import skep.protocol.SavedLogs;

/// Checks that a request of a viewer or deployer is about their own stacks. Pure.
final class Scopes {
  static final ScopeCheck ANY = ScopeQuery::call;

  private Scopes() {}

  @FunctionalInterface
  interface ScopeCheck {
    /// The call for the handler.
    ///
    /// @throws ControlException when it is refused
    Call check(ScopeQuery asked);
  }

  /// @param role that the route needs
  record ScopeQuery(User user, UserRole role, ClusterState state, Call call) {
    Stream<Service> ownServices() {
      return state.services().values().stream()
          .filter(each -> user.has(role, Owners.stackOf(each.spec())));
    }

    Stream<ContainerSpec> ownContainers() {
      return ownServices().map(service -> service.spec().taskTemplate().containerSpec());
    }

    void require(ClusterObject object) {
      var stack =
          switch (object) {
            case Task task ->
                state.service(task.serviceId()).map(it -> Owners.stackOf(it.spec())).orElse("");
            case Service service -> Owners.stackOf(service.spec());
            default -> object.stack();
          };
      if (stack.isEmpty()) {
        throw refused(
            "%s %s belongs to no stack, so only administrators have it"
                .formatted(object.kind().word(), object.name()));
      }
      requireStack(stack);
    }

    void requireLog(ClusterObject object) {
      require(object);
      var service = state.service(object instanceof Task task ? task.serviceId() : object.id());
      var refusal = service.flatMap(it -> RunOutput.refusal(user, state, it));
      if (refusal.isPresent()) {
        throw refused(refusal.get());
      }
    }

    void requireStack(String stack) {
      if (!user.has(role, stack)) {
        throw refused(
            "the user %s has no grant for the stack %s; %s"
                .formatted(
                    user.name(),
                    Limits.shortened(stack),
                    AccessRules.advice(user, "--stack", Limits.shortened(stack))));
      }
    }
  }

  static ControlException refused(String message) {
    return new ControlException(Kind.FORBIDDEN, message);
  }

  /// The path names a stack.
  static Call stack(ScopeQuery asked) {
    asked.requireStack(asked.call().id());
    return asked.call();
  }

  /// The path names an object. A read gets its id, so that the handler finds no other. A write is
  /// passed on even without the object: it may be the retry of a removal.
  static ScopeCheck object(ObjectKind<?> kind) {
    return asked -> {
      var call = asked.call();
      boolean isRead = call.request().method().equals("GET");
      ClusterObject object;
      try {
        object =
            kind.equals(Network.KIND)
                ? Lookup.network(asked.state(), call.id())
                : Lookup.find(asked.state(), kind, call.id());
      } catch (ControlException unknown) {
        if (isRead) {
          throw unknown;
        }
        return call;
      }
      asked.require(object);
      return isRead ? new Call(call.request(), object.id(), call.caller()) : call;
    };
  }

  /// Returns the check for a route that reads the log of the service or task in its path.
  static ScopeCheck log(ObjectKind<?> kind) {
    return asked -> {
      asked.requireLog(Lookup.find(asked.state(), kind, asked.call().id()));
      return object(kind).check(asked);
    };
  }

  /// Refuses the services and tasks in `of` that are not the user's. The endpoint itself leaves out
  /// the logs of other stacks, also of services that are created later.
  static Call logs(ScopeQuery asked) {
    var request = asked.call().request();
    var state = asked.state();
    var of = request.query("of").filter(text -> !text.isEmpty());
    boolean hasNames = request.query("names").filter(text -> !text.isEmpty()).isPresent();
    for (var name : of.map(text -> List.of(text.split(",", -1))).orElse(List.of())) {
      var object = state.task(name).<ClusterObject>map(it -> it).or(() -> state.service(name));
      // A log that is followed by names outlasts the ids with which it began.
      if (object.isPresent() || !hasNames) {
        asked.requireLog(object.orElseGet(() -> Lookup.service(state, name)));
      }
    }
    if (of.isEmpty()
        && !hasNames
        && request.query(SavedLogs.PARAMETER).isEmpty()
        && asked.ownServices().findAny().isEmpty()) {
      throw new ControlException(
          Kind.NOT_FOUND, "no service is in the stacks of the user " + asked.user().name());
    }
    return asked.call();
  }

  /// Only host paths that an administrator has mounted in one of the user's stacks.
  static Call mountSources(ScopeQuery asked) {
    for (var path : asked.call().body(MountSources.class).paths()) {
      if (!AccessRules.TIME_ZONE.contains(path)
          && asked
              .ownContainers()
              .flatMap(container -> container.mounts().stream())
              .noneMatch(mount -> hostPath(mount).equals(Optional.of(path)))) {
        throw refused(
            "the host path %s needs the role admin; use a named volume or a path in the project"
                .formatted(Limits.shortened(path)));
      }
    }
    return asked.call();
  }

  private static Optional<String> hostPath(Mount mount) {
    return switch (TypedMount.of(mount)) {
      case HostBind _ -> Optional.of(mount.source());
      case ProjectVolumeMount(_, var it) when it.isHostDirectory() ->
          Optional.of(it.subpath().isEmpty() ? it.path() : it.path() + "/" + it.subpath());
      default -> Optional.empty();
    };
  }

  /// A single copy is deleted without a request to the leader's loop, which decides about volumes.
  static Call wholeVolume(ScopeQuery asked) {
    var call = asked.call();
    if (call.request().query("node").isPresent() || call.flag("setAside")) {
      UserGate.requireRole(asked.user(), UserRole.ADMIN);
    }
    return call;
  }

  /// The parameter `image` is granted, so the swarm's login may be used for it.
  static Call image(ScopeQuery asked) {
    var image = asked.call().request().query("image").orElse("");
    var refusal = ImageScope.of(asked.user(), asked.state()).refusal(image);
    if (refusal.isPresent()) {
      throw refused(refusal.get());
    }
    return asked.call();
  }
}
