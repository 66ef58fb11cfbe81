package skep.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT_SECONDS;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.cluster.api.Admission.JoinAsk;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.join.Joining;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.state.SavedNode;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.raft.RaftLog;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.SkepVersion;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.model.Epoch;

/// Real daemons meet clients, joining hosts and managers of 0.9.0.
final class OlderProgramsTest extends NodesTest {
  private static final int OLD_LEVEL = 48;

  private byte[] outcomes = new byte[0];

  @BeforeEach
  void found() throws Exception {
    start("m1");
    daemon("m1").node().init(init("m1", false)).get(LIMIT_SECONDS, TimeUnit.SECONDS);
    outcomes = StoreCodec.snapshot(state("m1")).getLast();
  }

  @Test
  void a_client_is_refused_only_if_it_names_an_older_version() throws IOException {
    var own = "Skep-Version: " + SkepVersion.CURRENT;

    assertThat(response("Skep-Version: 0.9.0\r\n"))
        .startsWith("HTTP/1.1 400")
        .contains(own, "this client is skep 0.9.0");
    assertThat(response("Skep-Version: " + SkepVersion.OLDEST + "\r\n")).startsWith("HTTP/1.1 200");
    assertThat(response("")).startsWith("HTTP/1.1 200").contains(own);
  }

  @Test
  void an_older_host_cannot_join_and_is_not_stored() {
    var random = new SecureRandom();
    var csr = NodeKey.generate(random).csrPem(random);
    var ask =
        new JoinAsk(
            tokens().worker(),
            csr,
            Optional.empty(),
            "127.0.0.1:1",
            OLD_LEVEL,
            Optional.empty(),
            Optional.empty());

    try (var client = new JoinClient(SwarmTls.fetchingRoot(), Await.LIMIT)) {
      assertThatThrownBy(() -> client.join(address("m1"), ask).join())
          .hasMessageContaining("this host runs skep 0.9.0");
    }

    assertThat(state("m1").nodes()).hasSize(1);
  }

  @Test
  void a_manager_does_not_join_a_group_with_a_running_older_manager() throws Exception {
    addOlderManager();
    start("m2");

    assertThatThrownBy(() -> join("m2", tokens().manager()))
        .hasMessageContainingAll("this host has not joined", "host-old", "0.9.0");

    assertThat(info("m2").state()).isEqualTo(LocalState.INACTIVE);
  }

  @Test
  void a_manager_among_older_ones_changes_no_file_and_does_not_start() throws Exception {
    admitManagerWithOldLog();
    addOlderManager();
    var before = files("m2");

    assertThatIOException().isThrownBy(() -> start("m2")).withMessageContaining("host-old");
    taken("m1").close();
    assertThatIOException()
        .isThrownBy(() -> start("m2"))
        .withMessageContaining("m1 last ran 0.9.0, and no other manager reports an upgrade");

    assertThat(files("m2")).isEqualTo(before);
  }

  @Test
  void a_stale_log_does_not_stop_a_manager_whose_group_was_upgraded_or_has_dropped_it()
      throws Exception {
    var id = admitManagerWithOldLog();

    checkStart("m2");

    addOlderManager();
    assertThatIOException().isThrownBy(() -> checkStart("m2"));
    await("it is demoted", () -> demote(id));
    await("it is a worker", () -> state("m1").node(id).flatMap(Node::managerStatus).isEmpty());
    checkStart("m2");

    api("m1").delete("/nodes/" + id + "?force=1", "remove");
    await("it is removed", () -> state("m1").isRemoved(id));
    checkStart("m2");
  }

  @Test
  void the_only_manager_starts_from_an_old_log_that_has_older_workers() throws Exception {
    var objects = olderObjects();
    objects.add(StoredObjects.node("w1", NodeRole.WORKER));
    taken("m1").close();
    writeLog("m1", OLD_LEVEL, objects);

    start("m1");

    await("it leads", () -> daemon("m1").node().manager().orElseThrow().group().isLeader());
  }

  /// Admits a manager that never starts, so that `m1` keeps its majority. Returns its node id.
  private String admitManagerWithOldLog() throws Exception {
    start("m2");
    var own = address("m2");
    taken("m2").close();
    var directory = new StateDirectory(directory("m2"));
    var joined =
        Joining.join(
            new JoinRequest(
                own, own, List.of(address("m1")), tokens().manager(), Optional.empty(), ""),
            Addresses.ofThisHost(),
            directory.hostId(),
            true);
    joined.identity().save(directory.certificates(), directory.newKeys());
    joined.saved().save(directory.path());
    writeLog("m2", OLD_LEVEL, olderObjects());
    return joined.identity().nodeId();
  }

  private List<ClusterObject> objects() {
    var state = state("m1");
    var objects = new ArrayList<ClusterObject>(state.nodes().values());
    objects.add(state.cluster().orElseThrow());
    objects.add(state.rootKey().orElseThrow());
    return objects;
  }

  /// The swarm of `m1` as it would be stored if all nodes ran 0.9.0.
  private List<ClusterObject> olderObjects() {
    var objects = objects();
    objects.replaceAll(object ->
        object instanceof Node node
            ? node.withDescription(
                node.description().withLevel(OLD_LEVEL).withSkepVersion(Optional.empty()))
            : object);
    return objects;
  }

  private void writeLog(String name, int level, List<ClusterObject> objects) throws IOException {
    var directory = new StateDirectory(directory(name));
    directory.forgetLog();
    try (var log = RaftLog.open(directory.logStorage(directory.keys()))) {
      var chunks = new ArrayList<>(StoreCodec.snapshot(ClusterState.of(100, level, objects)));
      // The last chunk has the outcomes of requests, and a real swarm always has some.
      chunks.set(chunks.size() - 1, outcomes);
      log.found(SavedNode.load(directory.path()).raftId(), Epoch.FIRST, chunks);
    }
  }

  /// Restarts `m1` with one more Ready manager, which has 0.9.0 and no vote. A request could not
  /// add it, and the current level of the log lets `m1` start beside it.
  private void addOlderManager() throws Exception {
    var old = StoredObjects.node("old", NodeRole.MANAGER);
    var status = SwarmAdmission.managerStatus("old", HostPort.parse(Demo.address(), 0));
    var objects = objects();
    objects.add(
        old.withDescription(old.description().withLevel(OLD_LEVEL))
            .withManagerStatus(Optional.of(status)));
    taken("m1").close();
    writeLog("m1", Feature.LEVEL, objects);
    start("m1");
    await("m1 is back", daemon("m1").node().member::hasSession);
  }

  /// Returns false if the leader has changed the node meanwhile.
  private boolean demote(String id) {
    var node = state("m1").node(id).orElseThrow();
    var path = "/nodes/%s/update?version=%d".formatted(id, node.version().index());
    try {
      api("m1").post(path, ModelJson.write(node.spec().withRole(NodeRole.WORKER)), "demote");
      return true;
    } catch (ApiException outOfSequence) {
      return false;
    }
  }

  private void checkStart(String name) throws Exception {
    var directory = new StateDirectory(directory(name));
    var keys = directory.keys();
    new OlderManagers(
            NodeIdentity.load(directory.certificates(), keys), SavedNode.load(directory.path()))
        .checkStart(directory.logStorage(keys), Epoch.FIRST);
  }

  private SortedMap<Path, String> files(String name) throws IOException {
    var files = new TreeMap<Path, String>();
    try (var paths = Files.walk(directory(name))) {
      for (var path : paths.filter(Files::isRegularFile).toList()) {
        files.put(path, HexFormat.of().formatHex(Files.readAllBytes(path)));
      }
    }
    return files;
  }

  private String response(String header) throws IOException {
    try (var connection = DaemonDialer.unix(socket("m1")).dial()) {
      var request = "GET /nodes HTTP/1.1\r\nHost: skep\r\nConnection: close\r\n" + header + "\r\n";
      connection.out().write(request.getBytes(UTF_8));
      return new String(connection.in().readAllBytes(), UTF_8);
    }
  }
}
