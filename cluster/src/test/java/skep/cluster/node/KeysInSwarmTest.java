package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static skep.base.testing.Await.LIMIT_SECONDS;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.agent.Ingress;
import skep.cluster.api.Admission.RenewAsk;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.http.ForwardClient;
import skep.cluster.api.http.GroupClient;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.SwarmTls;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.raft.DirectoryStorage;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.KeyFile;
import skep.cluster.seal.UnlockKey;
import skep.cluster.transfer.Transfers;
import skep.core.SampleRecords;
import skep.core.store.ClusterState;
import skep.ingress.pem.CaException;
import skep.model.Cluster;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.CaConfig;
import skep.model.ClusterSpec.EncryptionConfig;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.RootKey;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.TransferRequest;
import skep.protocol.model.Epoch;

/// Certificates, roots and locks of whole swarms in this process, with real sockets and disks.
@Tag("lab")
final class KeysInSwarmTest {

  private final TreeMap<Integer, Daemon> daemons = new TreeMap<>();
  private final TreeMap<Integer, String> addresses = new TreeMap<>();

  @TempDir private Path directory;

  @AfterEach
  void stop() throws Exception {
    EmbeddedNodes.closeAll(daemons.values());
  }

  @Test
  @Tag("slow")
  void certificates_are_renewed_in_time_without_a_lost_session_or_leader() throws Exception {
    var validity = Duration.ofSeconds(20);
    form(settings(validity), false);
    join(2, "manager");
    join(3, "manager");
    join(4, "worker");
    await("all are ready", () -> ready() == 4);
    long term = manager(1).group().term();
    var first = serials();
    var gone = new TreeSet<NodeState>();

    watch(
        () -> {
          state().nodes().values().forEach(node -> gone.add(node.status().state()));
          return false;
        },
        validity);

    assertThat(gone).containsExactly(NodeState.READY);
    assertThat(manager(1).group().term()).isEqualTo(term);
    assertThat(serials()).doesNotContainAnyElementsOf(first);
    await("raft connections are new", () -> manager(1).group().quorum().reachable() == 3);
    createAt(4, "after", 2);
  }

  @Test
  void the_root_is_changed_under_a_running_service() throws Exception {
    form(ClusterSpec.defaults(), false);
    join(2, "manager");
    join(3, "manager");
    join(4, "worker");
    createAt(1, "web", 4);
    var tasks = tasks("web");
    var oldToken = token("worker");
    var oldRoot = rootKey().certificatePem();

    update(cluster().spec().withCaConfig(new CaConfig(Optional.empty(), "", "", 1)), "");
    assertThat(api(1).get("/swarm").body()).contains("\"RootRotationInProgress\":true");
    createAt(2, "meanwhile", 2);

    await("the root is changed", () -> !rootKey().certificatePem().equals(oldRoot));
    await(
        "all nodes trust it alone",
        () ->
            state().nodes().values().stream()
                .allMatch(node -> node.description().tlsInfo().equals(cluster().tlsInfo())));
    assertThat(cluster().rootRotationInProgress()).isFalse();
    await("all are ready", () -> ready() == 4);
    // Before the restarts: containers of this test live and die with their daemon.
    assertThat(tasks("web")).isEqualTo(tasks);
    start(5);
    assertJoinRefused(5, oldToken, "remote CA does not match fingerprint");
    join(5, "worker");
    for (int number : List.of(2, 4)) {
      restart(number);
    }
    await("all are ready after a restart", () -> ready() == 5);
  }

  @Test
  void a_node_that_is_off_while_the_root_changes_is_waited_for() throws Exception {
    form(ClusterSpec.defaults(), false);
    join(2, "worker");
    await("both are ready", () -> ready() == 2);
    var oldRoot = rootKey().certificatePem();
    stop(2);
    update(cluster().spec().withCaConfig(new CaConfig(Optional.empty(), "", "", 1)), "");
    await(
        "the manager itself is done",
        () -> daemon(1).node().tls().orElseThrow().identity().roots().size() == 2);
    assertThat(rootKey().certificatePem()).isEqualTo(oldRoot);

    start(2);

    await("the root is changed", () -> !rootKey().certificatePem().equals(oldRoot));
    await(
        "it trusts the new root alone",
        () -> daemon(2).node().tls().orElseThrow().identity().roots().size() == 1);
    await("both are ready", () -> ready() == 2);
  }

  @Test
  void a_locked_manager_needs_the_key_after_a_restart() throws Exception {
    form(ClusterSpec.defaults(), true);
    var key = rootKey().unlockKey();
    await("the disk is locked", () -> isLocked(1));
    assertThat(api(1).get("/swarm").body()).doesNotContain(key);
    assertUnlockRefused(1, key, 409, "swarm is not locked");
    restart(1);
    assertThat(localState(1)).isEqualTo(LocalState.LOCKED);
    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() -> api(1).get("/nodes"))
        .withMessageContaining("Swarm is encrypted and needs to be unlocked");

    assertUnlockRefused(1, "hello", 400, "invalid unlock key");
    assertUnlockRefused(1, UnlockKey.random().text(), 401, "invalid key provided");
    assertThat(localState(1)).isEqualTo(LocalState.LOCKED);
    unlock(1, key);

    await("it leads again", () -> manager(1).group().isLeader());
    createAt(1, "after", 1);
  }

  @Test
  void autolock_and_its_key_reach_all_managers() throws Exception {
    form(ClusterSpec.defaults(), false);
    join(2, "manager");
    join(3, "worker");
    await("all are ready", () -> ready() == 3);
    update(cluster().spec().withEncryption(new EncryptionConfig(true)), "");
    await("both are locked", () -> isLocked(1) && isLocked(2));
    assertThat(isLocked(3)).as("a worker has nothing to lock").isFalse();
    var first = rootKey().unlockKey();
    var before = keyFile(2);
    update(cluster().spec(), "&rotateManagerUnlockKey=true");
    await("the key is another", () -> !keyFile(2).equals(before));

    restart(2);
    assertUnlockRefused(2, first, 401, "invalid key provided");
    unlock(2, rootKey().unlockKey());
    await("all are ready", () -> ready() == 3);
    update(cluster().spec().withEncryption(new EncryptionConfig(false)), "");
    await("none is locked", () -> !isLocked(1) && !isLocked(2));
    assertThat(rootKey().unlockKey()).isEmpty();
  }

  @Test
  void no_earlier_key_opens_a_locked_manager_also_one_that_was_away() throws Exception {
    form(ClusterSpec.defaults(), false);
    join(2, "manager");
    join(3, "manager");
    await("all vote", () -> manager(1).group().quorum().voters() == 3);
    stop(3);
    var kept = new StateDirectory(stateOf(3)).copy(Instant.EPOCH);
    var plain = KeyFile.load(kept.resolve("data.key"));

    update(cluster().spec().withEncryption(new EncryptionConfig(true)), "");
    awaitNewKey(2);
    var first = opened(stateOf(2)).orElseThrow();
    update(cluster().spec(), "&rotateManagerUnlockKey=true");
    start(3);

    for (int number : List.of(1, 2, 3)) {
      awaitNewKey(number);
      assertOpensWhole(stateOf(number), opened(stateOf(number)).orElseThrow());
      assertThat(daemon(number).node().failingJobs()).isEmpty();
    }
    assertOpensNothing(stateOf(2), first);
    assertOpensNothing(stateOf(3), plain);
    assertThat(KeyFile.load(kept.resolve("data.key")).isLocked()).isTrue();
    assertOpensWhole(kept, opened(kept).orElseThrow());

    var locked = opened(stateOf(3)).orElseThrow();
    setRole(3, NodeRole.WORKER);
    await("its key is new", () -> !isLocked(3) && keysOf(stateOf(3)).all().size() == 1);
    assertOpensNothing(stateOf(3), locked);
    assertOpensNothing(kept, keysOf(stateOf(3)));
    assertOpensWhole(kept, opened(kept).orElseThrow());
    restart(3);
    await("all are ready", () -> localState(3) == LocalState.ACTIVE && ready() == 3);
  }

  @Test
  void a_manager_that_died_during_a_key_change_completes_it() throws Exception {
    form(ClusterSpec.defaults(), true);
    var key = rootKey().unlockKey();
    awaitNewKey(1);
    createAt(1, "web", 0);
    stop(1);
    var state = new StateDirectory(stateOf(1));
    var keys = state.keys();
    assertThat(keys.unlock(UnlockKey.parse(key))).isTrue();
    keys.follow(Optional.of(UnlockKey.random()), 1000, List.of());
    keys.follow(Optional.of(UnlockKey.parse(key)), 1001, List.of());
    var ring = keyFile(1);
    var before = Files.move(state.copy(Instant.EPOCH), directory.resolve("before"));

    // After the first round, the parts that are not named are already under the new key.
    for (var old : List.of("raft certificates", "raft", "certificates", "data.key")) {
      for (var part : old.split(" ", -1)) {
        Directories.deleteTree(stateOf(1).resolve(part));
        try (var files = Files.walk(before.resolve(part))) {
          for (var file : files.toList()) {
            Files.copy(file, stateOf(1).resolve(before.relativize(file)));
          }
        }
      }
      Files.writeString(stateOf(1).resolve("data.key"), ring);
      start(1);
      unlock(1, key);

      await(
          "it leads",
          () -> manager(1).group().isLeader() && state().serviceIds().containsKey("web"));
      awaitNewKey(1);
      stop(1);
      assertOpensWhole(stateOf(1), keys.current());
    }
  }

  @Test
  void what_a_recovery_kept_is_locked_and_stays_so_after_leaving() throws Exception {
    form(ClusterSpec.defaults(), false);
    var again = SampleRecords.initRequest(address(1), true, false, Optional.empty());
    daemon(1).node().init(again).get(LIMIT_SECONDS, TimeUnit.SECONDS);
    update(cluster().spec().withEncryption(new EncryptionConfig(true)), "");
    awaitNewKey(1);
    var kept =
        Directories.list(stateOf(1)).stream()
            .filter(each -> each.toString().contains("/kept-"))
            .findAny()
            .orElseThrow();
    assertOpensNothing(stateOf(1), opened(kept).orElseThrow());
    var key = UnlockKey.parse(rootKey().unlockKey());

    api(1).post("/swarm/leave?force=true", "", "leave");

    var keys = keysOf(kept);
    assertThat(keys.isLocked()).isTrue();
    assertThat(keys.unlock(key)).isTrue();
    assertOpensWhole(kept, keys);
    assertThat(stateOf(1).resolve("data.key")).doesNotExist();
  }

  private Path stateOf(int number) {
    return directory.resolve("node" + number);
  }

  private static KeyFile keysOf(Path state) {
    try {
      return KeyFile.load(state.resolve("data.key"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Empty unless the file is locked with the swarm's current unlock key.
  private Optional<KeyFile> opened(Path state) {
    var key = rootKey().unlockKey();
    return Optional.of(keysOf(state))
        .filter(keys -> !key.isEmpty() && keys.isLocked() && keys.unlock(UnlockKey.parse(key)));
  }

  private void awaitNewKey(int number) throws Exception {
    await(
        "node" + number + " has only a new key",
        () -> opened(stateOf(number)).filter(keys -> !keys.hasEarlierKeys()).isPresent());
  }

  private static void assertOpensWhole(Path state, DataKeys keys) throws Exception {
    assertThat(keys.all()).hasSize(1);
    assertThat(NodeIdentity.load(state.resolve("certificates"), keys).role())
        .isEqualTo(NodeRole.MANAGER);
    assertThat(state.resolve("raft/raft.log")).exists();
    assertThat(DirectoryStorage.isSealedWith(state.resolve("raft"), keys.current())).isTrue();
  }

  private static void assertOpensNothing(Path state, DataKeys keys) throws IOException {
    assertThatExceptionOfType(CaException.class)
        .isThrownBy(() -> NodeIdentity.load(state.resolve("certificates"), keys));
    if (Files.exists(state.resolve("raft"))) {
      assertThat(DirectoryStorage.isSealedWith(state.resolve("raft"), keys.current())).isFalse();
    }
  }

  @Test
  void a_removed_node_is_shut_out_at_once_and_one_that_was_off_learns_of_it() throws Exception {
    form(ClusterSpec.defaults(), false);
    join(2, "worker");
    join(3, "worker");
    await("all are ready", () -> ready() == 3);
    var here = daemon(2).node().tls().orElseThrow();
    var id = here.identity().nodeId();
    stop(3);
    var off =
        state().nodes().values().stream()
            .filter(node -> node.hostname().equals("node3"))
            .findFirst()
            .orElseThrow()
            .id();

    api(1).delete("/nodes/" + id + "?force=true", "rm-2");
    api(1).delete("/nodes/" + off + "?force=true", "rm-3");

    try (var client = new JoinClient(here.mutual(Set.of(NodeRole.MANAGER)))) {
      assertThat(client.renew(address(1), new RenewAsk("csr", address(1), "")))
          .failsWithin(Await.LIMIT)
          .withThrowableOfType(ExecutionException.class)
          .withMessageContaining("SSL");
    }
    await("it leaves", () -> localState(2) == LocalState.INACTIVE);
    start(3);
    await("the other learns of it", () -> localState(3) == LocalState.INACTIVE);
    assertThat(rootKey().removedNodes()).containsOnlyKeys(id, off);
  }

  @Test
  void a_worker_sees_nothing_until_it_may_and_a_token_only_once_it_has_joined_as_a_manager()
      throws Exception {
    form(ClusterSpec.defaults(), false);
    join(2, "worker");

    for (var path : List.of("/swarm", "/nodes", "/services")) {
      assertThatExceptionOfType(ApiException.class)
          .isThrownBy(() -> api(2).get(path))
          .withMessageContaining("This node is not a swarm manager.")
          .withMessageContaining("Managers: node1 (" + address(1) + ")");
    }
    assertThat(api(2).get("/skep/status").body()).contains("\"State\":\"HEALTHY\"");
    assertThat(api(2).get("/nodes/" + daemon(2).node().info().join().nodeId()).body())
        .contains("node2");

    update(cluster().spec().withWorkerAccess(Optional.of(WorkerAccess.READ)), "");
    assertThat(api(2).get("/nodes").body()).contains("node1", "node2");
    assertThat(api(2).get("/swarm").body()).contains("\"read\"").doesNotContain("SKEPTKN");

    update(cluster().spec().withWorkerAccess(Optional.empty()), "");
    assertThat(cluster().spec().workersMay()).isEqualTo(WorkerAccess.READ);

    api(2).post("/swarm/leave", "", "leave");
    join(2, "manager");
    await("it votes", () -> manager(1).group().quorum().voters() == 2);
    createAt(2, "web", 1);
    assertThat(api(2).get("/swarm").body()).contains("SKEPTKN");
  }

  @Test
  void a_node_that_forwards_requests_has_a_managers_rights_from_its_promotion_to_its_demotion()
      throws Exception {
    form(ClusterSpec.defaults(), false);
    join(2, "worker");
    transfers(1).register("name", (grant, stream) -> stream.writeText(grant.sourceName()));
    assertThatExceptionOfType(ApiException.class).isThrownBy(() -> api(2).get("/nodes"));

    setRole(2, NodeRole.MANAGER);
    await(
        "it votes",
        () -> {
          api(2).get("/skep/status");
          return manager(1).group().quorum().voters() == 2;
        });

    createAt(2, "web", 1);
    try (var stream = transfers(2).open(new TransferRequest("node1", "name", Map.of()))) {
      assertThat(stream.readText()).isEqualTo("node2");
    }
    for (int number : List.of(1, 2)) {
      assertThat(api(number).get("/skep/status?check=1").body()).doesNotContain("\"Problem\"");
    }

    assertThatItsCertificateHasAWorkersRightsAfterADemotion();
  }

  private void assertThatItsCertificateHasAWorkersRightsAfterADemotion() throws Exception {
    var before = certificateOf(2);
    var asLeader = new Origin.Forwarded(id(1), NodeRole.MANAGER);
    try (var client = new ForwardClient(before::forManagers);
        var group = new GroupClient(before::forManagers);
        var events = events(client);
        var softly = new AutoCloseableSoftAssertions()) {
      assertThat(get(client, "/swarm", asLeader).text()).contains("SKEPTKN");

      setRole(2, NodeRole.WORKER);
      await("it is a worker", () -> certificateOf(2).identity().role() == NodeRole.WORKER);

      softly.assertThat(endsWithin(events, Duration.ofSeconds(10))).as("stream ends").isTrue();
      softly.assertThat(get(client, "/swarm", new Origin.Local()).status()).isEqualTo(503);
      softly.assertThat(get(client, "/swarm", asLeader).status()).as("forwards").isEqualTo(503);
      group.ask(address(1), new Epoch(2, "later")).get(LIMIT_SECONDS, TimeUnit.SECONDS);
      watch(() -> daemon(1).node().manager().isEmpty(), Duration.ofSeconds(1));
      softly.assertThat(daemon(1).node().manager().isPresent()).as("still manages").isTrue();
    }
  }

  @Test
  @Tag("slow")
  void a_connection_under_the_old_root_ends_after_a_rotation() throws Exception {
    form(ClusterSpec.defaults().withWorkerAccess(Optional.of(WorkerAccess.READ)), false);
    join(2, "worker");
    var oldRoot = rootKey().certificatePem();
    try (var client = new ForwardClient(certificateOf(2)::forManagers);
        var events = events(client)) {
      update(cluster().spec().withCaConfig(new CaConfig(Optional.empty(), "", "", 1)), "");
      await("the root is changed", () -> !rootKey().certificatePem().equals(oldRoot));

      assertThat(endsWithin(events, Duration.ofSeconds(30))).isTrue();
    }
    assertThat(api(2).get("/nodes").body()).contains("node1", "node2");
    createAt(1, "web", 2);
  }

  /// The node's present certificate, which does not change when the node gets another.
  private SwarmTls certificateOf(int number) {
    var identity = daemon(number).node().tls().orElseThrow().identity();
    return new SwarmTls(identity, _ -> false, InstantSource.system());
  }

  private ApiResponse get(ForwardClient client, String path, Origin origin) {
    var request = new ApiRequest("GET", path, new TreeMap<>(), new TreeMap<>(), "", origin);
    return client.call(address(1), request, Await.LIMIT).join();
  }

  private LineSource events(ForwardClient client) {
    return ((Body.Lines) get(client, "/events", new Origin.Local()).body()).source();
  }

  private static boolean endsWithin(LineSource lines, Duration limit) throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (System.nanoTime() < deadline) {
      if (lines.next(Duration.ofMillis(100)).isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private Transfers transfers(int number) {
    return daemon(number).node().transfers().orElseThrow();
  }

  private String id(int number) {
    return daemon(number).node().info().join().nodeId();
  }

  private void setRole(int number, NodeRole role) {
    await("all are ready", () -> ready() == daemons.size());
    var node = state().node(id(number)).orElseThrow();
    api(1)
        .post(
            "/nodes/%s/update?version=%d".formatted(node.id(), node.version().index()),
            ModelJson.write(node.spec().withRole(role)),
            "role-" + System.nanoTime());
  }

  private static ClusterSpec settings(Duration certificateValidity) {
    return ClusterSpec.defaults()
        .withCaConfig(new CaConfig(Optional.of(certificateValidity), "", "", 0))
        .withWorkerAccess(Optional.of(WorkerAccess.FULL));
  }

  private void form(ClusterSpec spec, boolean isLocked) throws Exception {
    start(1);
    var request = SampleRecords.initRequest(address(1), false, isLocked, Optional.of(spec));
    daemon(1).node().init(request).get(Await.LIMIT.toSeconds(), TimeUnit.SECONDS);
  }

  private void join(int number, String role) throws Exception {
    if (!daemons.containsKey(number)) {
      start(number);
    }
    daemon(number).node().join(joining(number, token(role))).get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  private JoinRequest joining(int number, String token) {
    return new JoinRequest(
        address(number), address(number), List.of(address(1)), token, Optional.empty(), "");
  }

  private void assertJoinRefused(int number, String token, String why) {
    assertThat(daemon(number).node().join(joining(number, token)))
        .failsWithin(Await.LIMIT)
        .withThrowableOfType(ExecutionException.class)
        .withMessageContaining(why);
  }

  private void start(int number) throws IOException {
    var name = "node" + number;
    if (!addresses.containsKey(number)) {
      addresses.put(number, Demo.address());
    }
    daemons.put(
        number,
        new Daemon(
            new NodeSettings(
                    directory.resolve(name),
                    directory.resolve(name + ".sock"),
                    name,
                    _ -> new EmbeddedEngine(name, "test", new ConcurrentHashMap<>()),
                    _ -> Ingress.NONE,
                    "test")
                .withMinCertExpiry(Duration.ofSeconds(1))));
  }

  private void stop(int number) throws IOException {
    Optional.ofNullable(daemons.remove(number)).orElseThrow().close();
  }

  private void restart(int number) throws IOException {
    stop(number);
    start(number);
  }

  private Daemon daemon(int number) {
    return Optional.ofNullable(daemons.get(number)).orElseThrow();
  }

  private String address(int number) {
    return Optional.ofNullable(addresses.get(number)).orElseThrow();
  }

  private ApiClient api(int number) {
    return ApiClient.unix(directory.resolve("node" + number + ".sock")).withTimeout(Await.LIMIT);
  }

  private ManagerAccess manager(int number) {
    return daemon(number).node().manager().orElseThrow();
  }

  private ClusterState state() {
    return manager(1).state();
  }

  private Cluster cluster() {
    return state().cluster().orElseThrow();
  }

  private RootKey rootKey() {
    return state().rootKey().orElseThrow();
  }

  private String token(String role) {
    var tokens = cluster().joinTokens().orElseThrow();
    return role.equals("manager") ? tokens.manager() : tokens.worker();
  }

  private void update(ClusterSpec spec, String more) {
    var path = "/swarm/update?version=" + cluster().version().index() + more;
    assertThat(api(1).post(path, ModelJson.write(spec), "u" + System.nanoTime()).status())
        .isEqualTo(200);
  }

  private void unlock(int number, String key) {
    api(number).post("/swarm/unlock", "{\"UnlockKey\":\"" + key + "\"}", "unlock");
  }

  private void assertUnlockRefused(int number, String key, int status, String why) {
    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() -> unlock(number, key))
        .withMessageContaining(why)
        .satisfies(refusal -> assertThat(refusal.status()).isEqualTo(status));
  }

  private LocalState localState(int number) {
    return daemon(number).node().info().join().state();
  }

  private String keyFile(int number) {
    try {
      return Files.readString(directory.resolve("node" + number).resolve("data.key"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean isLocked(int number) {
    return keyFile(number).contains("\"Wrapping\":\"\"");
  }

  private List<String> serials() {
    return daemons.values().stream()
        .map(daemon -> daemon.node().tls().orElseThrow().identity().certificate().leaf())
        .map(leaf -> leaf.getSerialNumber().toString(36))
        .toList();
  }

  private long ready() {
    return state().nodes().values().stream()
        .filter(node -> node.status().state() == NodeState.READY)
        .count();
  }

  private void createAt(int number, String name, int replicas) {
    var spec = ModelJson.write(SampleSwarm.service("-", name, replicas).spec());
    assertThat(api(number).post("/services/create", spec, "create-" + name).status())
        .isEqualTo(201);
    await(name + " runs", () -> tasks(name).size() == replicas);
  }

  private List<String> tasks(String service) {
    return state().tasksOfService(state().serviceIds().getOrDefault(service, "")).values().stream()
        .filter(task -> task.state() == TaskState.RUNNING)
        .map(Task::id)
        .toList();
  }

  /// Until it holds or the time is up.
  private static void watch(BooleanSupplier condition, Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    while (!condition.getAsBoolean() && System.nanoTime() < deadline) {
      LockSupport.parkNanos(20_000_000);
    }
  }
}
