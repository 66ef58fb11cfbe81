package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.http.ForwardClient;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.state.ReplayedState;
import skep.cluster.node.state.SavedNode;
import skep.cluster.raft.LogStorage;
import skep.cluster.raft.RaftLog;
import skep.core.dispatch.VersionRule;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeState;
import skep.protocol.model.Epoch;
import skep.text.Failures;

/// Keeps this manager out of a group with managers that are too old for it ([VersionRule]). The
/// checks run before any part of the node starts, and change no stored data. They block.
record OlderManagers(NodeIdentity identity, SavedNode saved) {
  private static final System.Logger LOG = System.getLogger(OlderManagers.class.getName());
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /// Checks a manager that resumes its log. The log may be stale, so if it names older managers,
  /// the word of any running manager takes precedence.
  ///
  /// @param newest the newest epoch that this node has seen
  /// @throws IOException with the refusal
  void checkStart(LogStorage disk, Epoch newest) throws IOException {
    // An older manager stops at such a log, so none can be a running member of this group.
    if (!VersionRule.isTooOld(RaftLog.levelOf(disk))) {
      return;
    }
    var nodes = storedNodes(disk, newest);
    var stored = VersionRule.olderManagers(nodes, identity.nodeId());
    if (stored.isEmpty()) {
      return;
    }
    var addresses = nodes.stream().flatMap(node -> node.managerStatus().stream());
    var live = ask(Stream.concat(addresses.map(ManagerStatus::addr), saved.managers().stream()));
    var older = live.orElse(stored);
    if (!older.isEmpty()) {
      throw new IOException(VersionRule.startRefusal(older, live.isPresent()));
    }
  }

  /// Checks a manager that has just been admitted. It could not ask earlier, because managers tell
  /// their versions only to members.
  ///
  /// @throws ControlException with the refusal
  void checkJoin() {
    // A lost manager must not block the join of its replacement.
    var older =
        ask(saved.managers().stream()).orElse(List.of()).stream()
            .filter(node -> node.status().state() != NodeState.DOWN)
            .toList();
    if (!older.isEmpty()) {
      throw new ControlException(Kind.INVALID, VersionRule.groupRefusal(older, identity.nodeId()));
    }
  }

  /// Returns no nodes for the log of an earlier epoch, because its manager will not run.
  private static Collection<Node> storedNodes(LogStorage disk, Epoch newest) throws IOException {
    var replayed = new ReplayedState();
    try (var log = RaftLog.readable(disk)) {
      if (!newest.isNewerThan(log.epoch())) {
        log.replay(replayed);
      }
    } catch (RuntimeException unreadable) {
      LOG.log(Level.DEBUG, "the manager reports this entry when it starts", unreadable);
    }
    return replayed.state().nodes().values();
  }

  /// Returns the older managers according to the first manager that tells; empty if none does.
  private Optional<List<Node>> ask(Stream<String> addresses) {
    var tls = new SwarmTls(identity, _ -> false, InstantSource.system());
    try (var member = new ForwardClient(tls::forManagers);
        var anonymous = new JoinClient(tls.withoutCertificate())) {
      var first = new CompletableFuture<Optional<List<Node>>>();
      var calls =
          addresses
              .distinct()
              .filter(address -> !address.equals(saved.advertise()))
              .map(address ->
                  ask(member, anonymous, address)
                      .thenAccept(older -> older.ifPresent(_ -> first.complete(older))))
              .toArray(CompletableFuture<?>[]::new);
      var _ = CompletableFuture.allOf(calls).thenRun(() -> first.complete(Optional.empty()));
      return first
          .completeOnTimeout(Optional.empty(), TIMEOUT.toSeconds(), TimeUnit.SECONDS)
          .join();
    }
  }

  private CompletableFuture<Optional<List<Node>>> ask(
      ForwardClient member, JoinClient anonymous, String address) {
    var request =
        new ApiRequest("GET", "/nodes", new TreeMap<>(), new TreeMap<>(), "", new Origin.Local());
    return member
        .call(address, request, TIMEOUT)
        .thenApply(this::olderIn)
        // The handshake of a removed node fails, so it asks without its certificate.
        .exceptionallyCompose(_ ->
            anonymous
                .standing(address, identity.nodeId())
                .thenApply(it -> it.removed() ? Optional.of(List.of()) : Optional.empty()))
        .exceptionally(failure -> {
          LOG.log(Level.DEBUG, () -> "asking " + address + ": " + Failures.message(failure));
          return Optional.empty();
        });
  }

  /// A node that is refused as a worker has been demoted, and has no part in the group.
  private Optional<List<Node>> olderIn(ApiResponse response) {
    if (response.status() == 200) {
      var nodes = ModelJson.readList(Node.class, response.text());
      return Optional.of(VersionRule.olderManagers(nodes, identity.nodeId()));
    }
    var kind = ErrorBody.parse(response.status(), response.text()).kind();
    return kind.equals(Optional.of(Kind.NOT_A_MANAGER.name()))
        ? Optional.of(List.of())
        : Optional.empty();
  }
}
