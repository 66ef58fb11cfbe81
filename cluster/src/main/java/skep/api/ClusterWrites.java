package skep.api;

import java.net.URI;
import java.net.URISyntaxException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.ca.CaException;
import skep.ca.NextRoot;
import skep.client.ApiClient;
import skep.client.DryRun;
import skep.client.RandomName;
import skep.client.ServiceCreated;
import skep.client.ServiceCreated.FileCreated;
import skep.client.ServiceCreated.ServiceUpdated;
import skep.client.StackDocument;
import skep.client.SwarmRequests.LeaderTransferred;
import skep.manager.ClusterSecrets;
import skep.manager.ControlException;
import skep.manager.ControlException.Kind;
import skep.manager.ControlRequest;
import skep.manager.LeaderLoop.Preview;
import skep.manager.Lookup;
import skep.manager.RouteRules;
import skep.model.AddressPool;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.CaConfig;
import skep.model.ContainerSpec.PullOptions;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeSpec;
import skep.model.RootKey;
import skep.model.RootKey.RootRotation;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StoredFile;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Webhook;
import skep.seal.UnlockKey;
import skep.store.ClusterState;
import skep.store.StoreAction;
import skep.view.GroupView;
import skep.volumes.VolumeWarnings;

/// Changes of the swarm, on the leader: converts Docker's requests for the leader loop.
record ClusterWrites(ManagerAccess manager) {
  private static final SecureRandom RANDOM = new SecureRandom();

  /// Shorter than a client's time limit. A leader without a quorum notices within a second.
  private static final Duration PATIENCE = Duration.ofSeconds(8);

  CompletableFuture<ApiResponse> updateSwarm(Call call) {
    return submit(call, new SwarmUpdate(manager).of(call), _ -> ApiResponse.empty(200));
  }

  CompletableFuture<ApiResponse> createService(Call call) {
    var given = withCredentials(call, call.body(ServiceSpec.class));
    var spec = given.name().isEmpty() ? given.withName(RandomName.next(RANDOM)) : given;
    var request = new ControlRequest.CreateService(spec);
    var warnings = new ArrayList<>(RouteRules.warnings(manager.state(), spec));
    manager.state().socketAccess().warning(spec).ifPresent(warnings::add);
    var service = Service.created("new", manager.asOf(), spec, ClusterObject.Version.NONE);
    return withDataWarnings(call, service, warnings)
        .thenCompose(
            all ->
                submit(
                    call, request, all, id -> ApiResponse.json(201, new ServiceCreated(id, all))));
  }

  /// Docker's clients get all warnings here; skep's commands ask for some when the tasks run.
  private CompletableFuture<List<String>> withDataWarnings(
      Call call, Service service, List<String> others) {
    var warnings = new ArrayList<>(others);
    warnings.addAll(VolumeWarnings.of(manager.state(), service.spec()));
    return call.isForDocker()
        ? DataWarnings.texts(manager, service)
            .thenApply(more -> Stream.concat(warnings.stream(), more.stream()).toList())
        : CompletableFuture.completedFuture(warnings);
  }

  CompletableFuture<ApiResponse> updateService(Call call) {
    long version = call.version("service");
    boolean isRollback = isRollback(call);
    var service = Lookup.service(manager.state(), call.id());
    var spec =
        isRollback
            ? previousSpec(service, call.id())
            : withCredentials(call, call.body(ServiceSpec.class, Optional.of(service.spec())));
    var warnings = RouteRules.warnings(manager.state(), spec);
    var request = new ControlRequest.UpdateService(call.id(), version, spec, isRollback);
    return withDataWarnings(call, service.withSpec(spec), warnings)
        .thenCompose(
            all -> submit(call, request, all, _ -> ApiResponse.json(200, new ServiceUpdated(all))));
  }

  CompletableFuture<ApiResponse> createFile(ObjectKind<? extends StoredFile> kind, Call call) {
    var request = new ControlRequest.CreateFile(kind, call.body(FileSpec.class));
    return submit(call, request, id -> ApiResponse.json(201, new FileCreated(id)));
  }

  CompletableFuture<ApiResponse> updateFile(ObjectKind<? extends StoredFile> kind, Call call) {
    long version = call.version(kind.word());
    var before = Lookup.find(manager.state(), kind, call.id());
    var spec = call.body(FileSpec.class, Optional.of(before.spec()));
    var request = new ControlRequest.UpdateFile(kind, call.id(), version, spec, call.flag("roll"));
    return submit(call, request, _ -> ApiResponse.empty(200));
  }

  /// Makes a stack have the objects of a document, and answers with the changes.
  CompletableFuture<ApiResponse> deployStack(Call call) {
    var given = call.body(StackDocument.class);
    var request =
        new ControlRequest.DeployStack(
            call.id(),
            given.networks().values().stream().map(NetworkEndpoints::spec).toList(),
            List.copyOf(given.secrets().values()),
            List.copyOf(given.configs().values()),
            List.copyOf(given.services().values()),
            call.flag("prune"));
    var before = manager.state();
    var changes =
        call.flag("dryRun")
            ? manager.preview(request).thenApply(AffectedVolumes::ofStack)
            : manager
                .submit(call.requestId(), request)
                .thenApply(json -> AffectedVolumes.ofStack(json, before, manager.state()));
    return limited(changes.thenApply(result -> ApiResponse.json(200, result)));
  }

  CompletableFuture<ApiResponse> removeFile(ObjectKind<? extends StoredFile> kind, Call call) {
    return submit(call, new ControlRequest.Remove(kind, call.id()), _ -> ApiResponse.empty(204));
  }

  CompletableFuture<ApiResponse> remove(ObjectKind<?> kind, Call call) {
    return submit(call, new ControlRequest.Remove(kind, call.id()), _ -> ApiResponse.empty(200));
  }

  CompletableFuture<ApiResponse> restartTask(Call call) {
    return submit(call, new ControlRequest.RestartTask(call.id()), _ -> ApiResponse.empty(200));
  }

  CompletableFuture<ApiResponse> updateNode(Call call) {
    long version = call.version("node");
    var before = Lookup.node(manager.state(), call.id()).spec();
    var spec = call.body(NodeSpec.class, Optional.of(before));
    var request = new ControlRequest.UpdateNode(call.id(), version, spec);
    return submit(call, request, _ -> ApiResponse.empty(200));
  }

  /// Announces a restart of a node's daemon.
  CompletableFuture<ApiResponse> awaitNode(Call call) {
    var seconds = call.request().query("seconds").orElse("");
    if (!seconds.matches("\\d{1,4}")) {
      throw new ControlException(
          Kind.INVALID, "seconds is '%s': how long to wait for the node".formatted(seconds));
    }
    return submit(
        call,
        new ControlRequest.AwaitNode(call.id(), Duration.ofSeconds(Integer.parseInt(seconds))),
        _ -> ApiResponse.empty(200));
  }

  CompletableFuture<ApiResponse> removeNode(Call call) {
    return submit(
        call,
        new ControlRequest.RemoveNode(call.id(), call.flag("force")),
        _ -> ApiResponse.empty(200));
  }

  /// Transfers leadership to the named manager, or to the one with the longest log.
  CompletableFuture<ApiResponse> transferLeader(Call call) {
    var group = manager.group();
    var asked = call.request().query("to").filter(name -> !name.isEmpty());
    var target =
        asked.isPresent() ? voter(asked.get(), group) : manager.mostAdvancedFollower().orElse("");
    if (target.isEmpty()) {
      throw ControlException.rpc(
          Kind.PRECONDITION, "no other manager with a vote answers: the leadership stays");
    }
    if (call.flag("dryRun")) {
      return CompletableFuture.completedFuture(
          ApiResponse.json(200, rehearsedTransfer(group.self(), target)));
    }
    var done = ApiResponse.json(200, new LeaderTransferred(group.self(), target));
    return target.equals(group.self())
        ? CompletableFuture.completedFuture(done)
        : manager
            .transferLeadership(target)
            .copy()
            .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
            .thenApply(_ -> done);
  }

  private DryRun rehearsedTransfer(String leader, String target) {
    if (target.equals(leader)) {
      return new DryRun(List.of(), List.of());
    }
    var name = ManagerEndpoints.nameOf(manager.state(), target);
    var from = ManagerEndpoints.nameOf(manager.state(), leader);
    var change = new DryRun.Change("update", "cluster", "", name, "leads in place of " + from);
    return new DryRun(List.of(change), List.of());
  }

  private String voter(String name, GroupView group) {
    var raftId = raftId(name);
    var member = group.members().stream().filter(known -> known.id().equals(raftId)).findFirst();
    if (member.isEmpty()) {
      throw ControlException.rpc(Kind.PRECONDITION, "node %s is not a manager".formatted(name));
    }
    if (!member.get().voter()) {
      throw ControlException.rpc(
          Kind.PRECONDITION, "manager %s has no vote yet: it is catching up".formatted(name));
    }
    if (!group.answers(member.get())) {
      throw ControlException.rpc(Kind.PRECONDITION, "manager %s does not answer".formatted(name));
    }
    return raftId;
  }

  /// If several nodes have this hostname, the manager is meant: the others are left from earlier
  /// memberships of the same host.
  private String raftId(String name) {
    var named =
        manager.state().nodes().values().stream()
            .filter(node -> node.hostname().equals(name))
            .flatMap(node -> node.managerStatus().stream())
            .map(ManagerStatus::raftId)
            .toList();
    return named.size() == 1
        ? named.getFirst()
        : Lookup.node(manager.state(), name).managerStatus().map(ManagerStatus::raftId).orElse("");
  }

  /// @param done makes the answer from the id of the created object
  CompletableFuture<ApiResponse> submit(
      Call call, ControlRequest request, Function<String, ApiResponse> done) {
    return submit(call, request, List.of(), done);
  }

  /// @param warnings for a dry run
  private CompletableFuture<ApiResponse> submit(
      Call call,
      ControlRequest request,
      List<String> warnings,
      Function<String, ApiResponse> done) {
    var answer =
        call.flag("dryRun")
            ? manager
                .preview(request)
                .thenApply(preview -> ApiResponse.json(200, DryRunView.of(preview, warnings)))
            : manager.submit(call.requestId(), request).thenApply(done);
    return limited(answer);
  }

  private static <T> CompletableFuture<T> limited(CompletableFuture<T> answer) {
    return answer.copy().orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  private static boolean isRollback(Call call) {
    var given = call.request().query("rollback").orElse("");
    if (!given.isEmpty() && !given.equals("previous")) {
      throw new ControlException(Kind.INVALID, "unrecognized rollback option " + given);
    }
    return !given.isEmpty();
  }

  /// Adds the registry credentials, which Docker's clients send in a header.
  private static ServiceSpec withCredentials(Call call, ServiceSpec spec) {
    var template = spec.taskTemplate();
    return call.request()
        .header(ApiClient.REGISTRY_AUTH)
        .filter(credentials -> !credentials.isEmpty())
        .map(PullOptions::new)
        .map(credentials -> template.containerSpec().withPullOptions(Optional.of(credentials)))
        .map(container -> spec.withTaskTemplate(template.withContainerSpec(container)))
        .orElse(spec);
  }

  private static ServiceSpec previousSpec(Service service, String name) {
    return service
        .previousSpec()
        .orElseThrow(
            () ->
                ControlException.rpc(
                    Kind.PRECONDITION, "service %s does not have a previous spec".formatted(name)));
  }

  /// Converts `POST /swarm/update` for the leader loop. Random values (tokens, keys, a root CA) are
  /// created here.
  record SwarmUpdate(ManagerAccess manager) {
    private static final SecureRandom RANDOM = new SecureRandom();

    /// @throws ControlException when a setting is invalid
    ControlRequest.UpdateCluster of(Call call) {
      long version = call.version("swarm");
      var secrets = ClusterSecrets.NONE;
      if (call.flag("rotateWorkerToken")) {
        secrets = secrets.withWorkerToken(Optional.of(manager.newJoinTokens().worker()));
      }
      if (call.flag("rotateManagerToken")) {
        secrets = secrets.withManagerToken(Optional.of(manager.newJoinTokens().manager()));
      }
      var cluster =
          manager
              .state()
              .cluster()
              .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_READY));
      var spec = call.body(ClusterSpec.class, Optional.of(cluster.spec()));
      if (isKeyNeeded(cluster, spec, call.flag("rotateManagerUnlockKey"))) {
        secrets = secrets.withUnlockKey(Optional.of(UnlockKey.random().text()));
      }
      var root =
          manager
              .state()
              .rootKey()
              .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_READY));
      if (isRootAsked(cluster, root, spec.caConfig())) {
        secrets = secrets.withRotation(Optional.of(next(cluster, root, spec.caConfig())));
      }
      var webhook = spec.webhook().orElse("");
      if (!webhook.equals(cluster.spec().webhook().orElse(""))) {
        check(webhook);
        secrets = secrets.withWebhook(Optional.of(webhook));
        spec = spec.withWebhook(spec.webhook().map(Webhook::shown));
      }
      return new ControlRequest.UpdateCluster(version, spec, secrets, pool(call, cluster));
    }

    /// The pool is not part of Docker's spec, so it comes in the query.
    private static Optional<AddressPool> pool(Call call, Cluster cluster) {
      var ranges = call.request().query("defaultAddrPool");
      var size = call.request().query("subnetSize");
      if (ranges.isEmpty() && size.isEmpty()) {
        return Optional.empty();
      }
      if (size.filter(text -> !text.matches("\\d{1,9}")).isPresent()) {
        throw ControlException.rpc(
            Kind.INVALID,
            "subnet size '%s': must be between 8 and 29".formatted(size.orElseThrow()));
      }
      var pool =
          new AddressPool(
              ranges.map(text -> List.of(text.split(",", -1))).orElse(cluster.addressPool()),
              size.map(Integer::valueOf).orElse(cluster.subnetSize()));
      if (pool.problem().isPresent()) {
        throw ControlException.rpc(Kind.INVALID, pool.problem().get());
      }
      return Optional.of(pool);
    }

    /// The refusal does not repeat the address, which is a secret.
    private static void check(String webhook) {
      if (webhook.isEmpty()) {
        return;
      }
      try {
        var url = new URI(webhook);
        if (url.getHost() != null && List.of("http", "https").contains(url.getScheme())) {
          return;
        }
      } catch (URISyntaxException e) {
        throw ControlException.rpc(
            Kind.INVALID,
            "the webhook is no URL: %s at its character %d"
                .formatted(e.getReason().toLowerCase(Locale.ROOT), e.getIndex() + 1));
      }
      throw ControlException.rpc(
          Kind.INVALID, "the webhook is no URL such as https://hooks.example.com/TOKEN");
    }

    private static boolean isKeyNeeded(Cluster cluster, ClusterSpec spec, boolean isRotated) {
      boolean isOn = spec.encryption().autoLockManagers();
      if (isRotated && !isOn) {
        throw new ControlException(Kind.PRECONDITION, SwarmTexts.NO_AUTOLOCK);
      }
      return isOn && (isRotated || !cluster.spec().encryption().autoLockManagers());
    }

    /// A spec that was read and sent back changes nothing, even during a rotation.
    private static boolean isRootAsked(Cluster cluster, RootKey root, CaConfig asked) {
      boolean isForced = asked.forceRotate() != cluster.spec().caConfig().forceRotate();
      var given = asked.signingCaCert().strip();
      boolean isGiven =
          !given.isEmpty()
              && !given.equals(root.certificatePem().strip())
              && root.rotation()
                  .map(RootRotation::certificatePem)
                  .filter(next -> given.equals(next.strip()))
                  .isEmpty();
      return isForced || isGiven;
    }

    private static RootRotation next(Cluster cluster, RootKey root, CaConfig asked) {
      var now = InstantSource.system().instant();
      try {
        if (asked.signingCaCert().isBlank()) {
          if (!asked.signingCaKey().isBlank()) {
            throw new ControlException(Kind.INVALID, "a CA key needs its CA certificate");
          }
          return NextRoot.generated(root, cluster.id(), now, RANDOM);
        }
        if (asked.signingCaKey().isBlank()) {
          throw ControlException.rpc(
              Kind.INVALID,
              "a CA certificate needs its key: skep signs itself and knows no external CAs");
        }
        return NextRoot.given(root, asked.signingCaCert(), asked.signingCaKey(), now, RANDOM);
      } catch (CaException e) {
        throw ControlException.rpc(Kind.INVALID, String.valueOf(e.getMessage()));
      }
    }
  }

  /// Text of a dry run, for people.
  static final class DryRunView {
    private DryRunView() {}

    static DryRun of(Preview preview, List<String> warnings) {
      var changes = new ArrayList<DryRun.Change>();
      for (var action : preview.batch().actions()) {
        if (action.kind().access() == Access.HIDDEN || action.kind().equals(Volume.KIND)) {
          continue;
        }
        Optional<? extends ClusterObject> before =
            preview.before().object(action.kind(), action.id());
        switch (action) {
          case StoreAction.Put(var object) -> {
            var verb = before.isPresent() ? "update" : "create";
            changes.add(change(verb, object, detail(preview, before, object)));
          }
          case StoreAction.Remove _ ->
              before.ifPresent(gone -> changes.add(change("remove", gone, "")));
        }
      }
      changes.addAll(AffectedVolumes.of(preview));
      return new DryRun(changes, preview.causes(), warnings);
    }

    private static DryRun.Change change(String action, ClusterObject object, String detail) {
      return new DryRun.Change(action, object.kind().word(), object.id(), object.name(), detail);
    }

    private static String detail(
        Preview preview, Optional<? extends ClusterObject> before, ClusterObject now) {
      return switch (now) {
        case Node node when before.orElse(null) instanceof Node then -> detail(then, node);
        case Task task when before.orElse(null) instanceof Task then -> detail(then, task);
        case Task task -> placed(preview.before(), task);
        default -> "";
      };
    }

    private static String detail(Node before, Node now) {
      var said = new ArrayList<String>();
      if (before.spec().availability() != now.spec().availability()) {
        said.add(
            "availability %s -> %s"
                .formatted(before.spec().availability().wire(), now.spec().availability().wire()));
      }
      if (before.spec().role() != now.spec().role()) {
        said.add("role %s -> %s".formatted(before.spec().role().wire(), now.spec().role().wire()));
      }
      if (!before.spec().labels().equals(now.spec().labels())) {
        said.add("labels %s -> %s".formatted(before.spec().labels(), now.spec().labels()));
      }
      return String.join(", ", said);
    }

    private static String detail(Task before, Task now) {
      return before.desiredState() == now.desiredState()
          ? ""
          : "desired %s -> %s".formatted(before.desiredState().wire(), now.desiredState().wire());
    }

    private static String placed(ClusterState state, Task task) {
      return task.nodeId()
          .flatMap(state::node)
          .map(node -> "on " + node.hostname())
          .orElse(task.status().err().isEmpty() ? "on no node yet" : task.status().err());
    }
  }
}
