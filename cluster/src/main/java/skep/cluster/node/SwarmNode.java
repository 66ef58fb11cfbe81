package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import skep.base.Inodes;
import skep.client.DaemonInfo.Peer;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeControl;
import skep.cluster.api.NodeControl.NodeInfo;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.NodeControl.RecoveryControl;
import skep.cluster.api.Route;
import skep.cluster.api.SwarmTexts;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.join.Founding;
import skep.cluster.node.join.Joining;
import skep.cluster.node.join.MembershipDryRun;
import skep.cluster.node.manager.ManagerRuntime;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.overlay.Overlay;
import skep.cluster.seal.UnlockKey;
import skep.cluster.transfer.Transfers;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.health.GroupView;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription;
import skep.protocol.DryRun;
import skep.protocol.ReaddressRequest;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.model.Epoch;
import skep.text.Failures;

/// Operations that operators run on this host: init, join, unlock, leave. One step at a time, on a
/// thread of its own; what the API asks is answered from the last known state.
final class SwarmNode implements NodeControl, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(SwarmNode.class.getName());

  private static final Duration RESIGN_LIMIT = Duration.ofSeconds(10);
  private static final Duration RESIGN_POLL = Duration.ofMillis(20);

  private static final Duration ANNOUNCE_RETRY = Duration.ofMillis(250);

  private final NodeSettings settings;
  private final StateDirectory directory;
  final NodeThread thread = new NodeThread();
  final Membership member;
  private final Recovery recovery;
  private final AddressKeeper addresses;

  /// @param onUnstoppable receives the reason why the process must restart
  SwarmNode(NodeSettings settings, Consumer<String> onUnstoppable) {
    this.settings = settings;
    this.directory = new StateDirectory(settings.state());
    this.member = new Membership(settings, directory, thread, onUnstoppable);
    this.recovery = new Recovery(directory, thread, member);
    this.addresses = new AddressKeeper(member, thread);
  }

  /// Resumes the membership that the state directory records, if any. The swarm may be out of
  /// reach: then the node keeps trying.
  ///
  /// @param served by the swarm port, on managers
  /// @throws IOException naming what is damaged or taken, and the way out
  void start(SwarmApi served) throws IOException {
    member.setApi(served);
    if (directory.isUnfinished()) {
      LOG.log(Level.WARNING, "an init, join or leave was interrupted; this node is in no swarm");
      directory.forget();
    }
    if (directory.isMember()) {
      // Messages from managers, such as the removal of this node, are handled after the start.
      thread.await(member::startSaved);
    } else {
      settings.onOutside().run();
    }
    addresses.start();
  }

  @Override
  public CompletableFuture<Void> readdress(ReaddressRequest request) {
    return thread.run(() -> {
      addresses.readdress(request);
      return null;
    });
  }

  @Override
  public CompletableFuture<Void> unlock(String given) {
    return thread.run(() -> {
      var local = member.condition().local();
      if (local != LocalState.LOCKED) {
        throw local == LocalState.INACTIVE
            ? new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_PART)
            : new ControlException(Kind.EXISTS, SwarmTexts.NOT_LOCKED);
      }
      if (!member.keys().unlock(parsed(given))) {
        throw new ControlException(Kind.UNAUTHENTICATED, SwarmTexts.WRONG_KEY);
      }
      try {
        member.startUnlocked();
      } catch (IOException e) {
        member.failed(Failures.message(e));
        throw new ControlException(Kind.NOT_IN_SWARM, Failures.message(e));
      }
      return null;
    });
  }

  private static UnlockKey parsed(String given) {
    try {
      return UnlockKey.parse(given.strip());
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  @Override
  public CompletableFuture<String> init(InitRequest request) {
    if (request.forceNewCluster()) {
      return recovery.forceNewCluster(request).thenApply(recovered -> recovered.id());
    }
    return thread.run(() -> {
      member.requireOutside();
      var founding = Founding.of(request, Addresses.ofThisHost(), settings.minCertExpiry());
      member.begin(founding.identity(), founding.saved(), Epoch.FIRST, () -> {});
      try {
        founding.writeFirstEntry(manager().orElseThrow());
        member.finish();
      } catch (ControlException e) {
        var reason = founding.whyUnconnected();
        member.forgetSwarm();
        throw new IOException(reason, e);
      } catch (IOException | InterruptedException | RuntimeException e) {
        member.forgetSwarm();
        throw e;
      }
      return founding.identity().nodeId();
    });
  }

  @Override
  public CompletableFuture<Void> join(JoinRequest request) {
    return thread.run(() -> {
      member.requireOutside();
      member.setCondition(LocalState.PENDING, "");
      try {
        var joined =
            Joining.join(
                request,
                Addresses.ofThisHost(),
                directory.hostId(),
                settings.canEncrypt().getAsBoolean());
        if (joined.saved().isManager()) {
          new OlderManagers(joined.identity(), joined.saved()).checkJoin();
        }
        // It lasts before it runs: a manager that got a vote must not forget its swarm.
        member.begin(joined.identity(), joined.saved(), joined.epoch(), directory::finish);
        member.awaitActive();
      } catch (IOException | RuntimeException e) {
        if (member.parts().isEmpty()) {
          member.forgetSwarm();
        }
        throw e;
      }
      return null;
    });
  }

  @Override
  public CompletableFuture<String> leave(boolean force) {
    return thread.run(() -> {
      mayLeave(force);
      var now = member.parts();
      if (now.isPresent()) {
        if (now.get().agent().isCopy()) {
          directory.forgetHostId();
        } else {
          resign(now.get());
        }
        now.get().agent().leave();
      }
      return member.forgetSwarm();
    });
  }

  @Override
  public CompletableFuture<DryRun> dryRun(Step step) {
    return thread.run(() -> {
      var hostname = info().join().description().hostname();
      var dryRun = new MembershipDryRun(hostname, Addresses.ofThisHost());
      return switch (step) {
        case Step.Init(var request) -> {
          member.requireOutside();
          yield dryRun.init(request);
        }
        case Step.Join(var request) -> {
          member.requireOutside();
          yield dryRun.join(request);
        }
        case Step.Leave(var force) -> {
          mayLeave(force);
          yield dryRun.leave(member.manager().isPresent());
        }
      };
    });
  }

  private void mayLeave(boolean force) {
    var local = member.condition().local();
    if (member.parts().isEmpty() && local == LocalState.INACTIVE) {
      throw new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_PART);
    }
    if (local == LocalState.LOCKED && !force) {
      throw new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.LEAVE_LOCKED);
    }
    var manager = member.manager();
    if (!force && manager.isPresent()) {
      throw manager.get().leaveRefusal();
    }
  }

  /// Asks the other managers to remove this one before it leaves, so that they stop counting on its
  /// vote. A forced leave happens anyway, so this gives up when the others cannot, as without a
  /// majority, or take longer than 10 s.
  private void resign(Membership.Parts now) throws InterruptedException {
    var group = now.manager().map(ManagerRuntime::group).filter(GroupView::hasQuorum);
    if (group.isEmpty()
        || group.get().quorum().voters() == 1
        || !isDemoted(now.identity().nodeId())) {
      return;
    }
    long deadline = System.nanoTime() + RESIGN_LIMIT.toNanos();
    while (member.role().filter(role -> role.role() == NodeRole.WORKER).isEmpty()) {
      if (System.nanoTime() - deadline > 0) {
        LOG.log(Level.WARNING, "the other managers have not removed this one yet");
        return;
      }
      Thread.sleep(RESIGN_POLL);
    }
  }

  /// Asks as this node's operator would. The row may change meanwhile, by a heartbeat for one.
  private boolean isDemoted(String nodeId) {
    var path = "/nodes/" + nodeId;
    var response = ApiResponse.empty(409);
    for (int attempt = 0; attempt < 3 && response.status() == 409; attempt++) {
      response = asked("GET", path, new TreeMap<>(), "");
      if (response.status() == 200) {
        var node = ModelJson.read(Node.class, response.text());
        var version = new TreeMap<>(Map.of("version", String.valueOf(node.version().index())));
        var demoted = ModelJson.write(node.spec().withRole(NodeRole.WORKER));
        response = asked("POST", path + "/update", version, demoted);
      }
    }
    if (response.status() != 200) {
      var why = response.text();
      LOG.log(Level.WARNING, () -> "the other managers still count this one: " + why);
    }
    return response.status() == 200;
  }

  private ApiResponse asked(
      String method, String path, SortedMap<String, String> query, String body) {
    return ask(method, path, query, body).join();
  }

  private CompletableFuture<ApiResponse> ask(
      String method, String path, SortedMap<String, String> query, String body) {
    var request = new ApiRequest(method, path, query, new TreeMap<>(), body, new Origin.Local());
    return member.api().handle(request);
  }

  /// Announces that this host ends: the node's tasks are replaced at once.
  void announceEnd() {
    member.parts().ifPresent(parts -> parts.agent().sayGoodbye());
  }

  /// Announces that this node's daemon ends and another begins soon: the node's tasks are not
  /// replaced meanwhile. Returns why that failed.
  Optional<String> announceRestart(Duration downtime) {
    var parts = member.parts();
    if (parts.isEmpty()) {
      return Optional.empty();
    }
    var path = "/skep/nodes/" + parts.get().identity().nodeId() + "/await";
    var query = new TreeMap<>(Map.of("seconds", String.valueOf(downtime.toSeconds())));
    return new RestartAnnouncement(
            () -> ask("POST", path, query, ""), member::hasSession, ANNOUNCE_RETRY)
        .send();
  }

  @Override
  public CompletableFuture<NodeInfo> info() {
    var local = member.condition().local();
    var error = Inodes.of(settings.state()).explain(member.condition().error(), settings.state());
    return CompletableFuture.completedFuture(
        member
            .parts()
            .map(now -> info(now, local, error))
            .orElseGet(
                () -> new NodeInfo(local, "", "", false, error, List.of(), unknownDescription())));
  }

  @Override
  public List<String> failingJobs() {
    return member
        .parts()
        .map(now ->
            Stream.concat(now.agent().failingJobs().stream(), now.trust().problems().stream())
                .toList())
        .orElse(List.of());
  }

  private NodeInfo info(Membership.Parts now, LocalState local, String error) {
    var nodeId = now.identity().nodeId();
    return new NodeInfo(
        local,
        nodeId,
        now.saved().advertiseAddress().host(),
        now.manager().isPresent(),
        Stream.of(error, addresses.problem(), now.agent().trouble())
            .filter(text -> !text.isEmpty())
            .findFirst()
            .orElse(""),
        now.saved().managers().stream().map(address -> new Peer("", address)).toList(),
        now.manager()
            .flatMap(manager -> manager.state().node(nodeId))
            .map(Node::description)
            .orElseGet(this::unknownDescription));
  }

  private NodeDescription unknownDescription() {
    return NodeDescription.UNKNOWN.withHostname(settings.hostname());
  }

  @Override
  public RecoveryControl recoveryControl() {
    return recovery;
  }

  @Override
  public Optional<Overlay> overlay() {
    return member.parts().map(parts -> parts.agent().overlay());
  }

  @Override
  public Optional<Route.NodeHandler> fence() {
    return member.parts().map(parts -> parts.agent().fence());
  }

  @Override
  public Optional<Transfers> transfers() {
    return member.parts().map(parts -> parts.agent().transfers());
  }

  @Override
  public Optional<ManagerAccess> manager() {
    return member.manager().map(manager -> manager);
  }

  Optional<SwarmTls> tls() {
    return member.parts().map(Membership.Parts::tls);
  }

  @Override
  public void close() {
    thread.close();
    member.stop();
  }
}
