package skep.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.node.EarlierVersionTest.keepsAll;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.Directories;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.manager.SwarmBackups;
import skep.cluster.node.state.EpochFile;
import skep.cluster.node.state.ReplayedState;
import skep.cluster.node.state.SavedNode;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.raft.RaftLog;
import skep.cluster.raft.RaftStateMachine;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.ingress.pem.CaException;
import skep.model.ModelJson;
import skep.model.Node.NodeRole;
import skep.protocol.backup.BackupException;

/// This build opens the state directory and the backup of each release, and writes their content
/// back without the loss or change of a name or value. No daemon starts, so the certificates may
/// have expired. [ReleasedSwarmsTest] starts daemons, and the other classes named `Released...Test`
/// open a worker's remaining files, each in the package of their owner.
class ReleaseDataTest {
  @TempDir Path directory;

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void the_backup_loses_nothing(ReleaseData release) throws IOException, BackupException {
    var backup = release.backup();

    var state = SwarmBackups.state(backup);

    assertThat(state.serviceIds()).containsKey("web").hasSize(release.hasProject() ? 6 : 1);
    assertThat(state.tasks()).isNotEmpty();
    assertThat(SwarmAdmission.rootCa(state)).isNotNull();
    keepsSnapshot(backup.chunks().stream().map(chunk -> chunk.getBytes(UTF_8)).toList(), state);
  }

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void the_log_loses_nothing_and_leads_to_the_state_of_the_backup(ReleaseData release)
      throws IOException, BackupException {
    var node = copyState(release);
    var backup = release.backup();
    var replay = new CheckedReplay();

    try (var log = RaftLog.open(node.logStorage(node.keys()))) {
      assertThat(log.isInitialized()).isTrue();
      assertThat(log.epoch()).isEqualTo(backup.epoch());
      log.replay(replay);
    }

    assertThat(replay.hasSnapshot).isTrue();
    assertThat(replay.states)
        .filteredOn(state -> state.revision() == backup.revision())
        .containsOnly(SwarmBackups.state(backup));
  }

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void the_node_keeps_its_identity_and_addresses(ReleaseData release)
      throws IOException, BackupException, CaException {
    var node = copyState(release);
    var backup = release.backup();

    var identity = NodeIdentity.load(node.certificates(), node.keys());
    var saved = SavedNode.load(node.path());

    assertThat(SwarmBackups.state(backup).manager(saved.raftId()).orElseThrow().id())
        .isEqualTo(identity.nodeId());
    assertThat(EpochFile.open(node.path()).newest()).isEqualTo(backup.epoch());
    keepsAll(Files.readString(node.path().resolve("node.json")), ModelJson.write(saved));
  }

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void the_worker_keeps_its_identity_and_its_managers(ReleaseData release)
      throws IOException, CaException {
    var node = release.copyWorker(directory);

    var identity = NodeIdentity.load(node.certificates(), node.keys());
    var saved = SavedNode.load(node.path());

    assertThat(node.isMember()).isTrue();
    assertThat(identity.role()).isEqualTo(NodeRole.WORKER);
    assertThat(saved.isManager()).isFalse();
    assertThat(saved.managersForAgent()).singleElement().asString().endsWith(".11:2377");
    ReleaseData.assertWhole(release.path("worker/state/node.json"), saved);
    if (release.level() >= 45) {
      assertThat(release.path("worker/state/host-id")).hasContent(node.hostId());
    }
  }

  /// A release that keeps another file needs a test that opens it, and then an entry here.
  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void a_test_opens_each_of_the_workers_files(ReleaseData release) throws IOException {
    assertThat(Directories.list(release.path("worker/state")))
        .map(file -> String.valueOf(file.getFileName()))
        .isSubsetOf(
            "access-log",
            "certificates",
            "data.key",
            "files",
            "host-id",
            "images",
            "ingress.json",
            "ingress.json.host-ips",
            "ingress.json.level-45",
            "logs",
            "node.json",
            "overlay-clients.json",
            "overlay.json",
            "web-certificates");
  }

  private StateDirectory copyState(ReleaseData release) throws IOException {
    return new StateDirectory(release.copy("state", directory.resolve("state")));
  }

  private static void keepsSnapshot(List<byte[]> chunks, ClusterState state) {
    var written = StoreCodec.snapshot(state);
    assertThat(written).hasSameSizeAs(chunks);
    assertThat(written.getFirst()).as("level and revision").isEqualTo(chunks.getFirst());
    for (int i = 1; i < chunks.size(); i++) {
      keepsAll(new String(chunks.get(i), UTF_8), new String(written.get(i), UTF_8));
    }
  }

  private static void keepsBatch(byte[] batch, ClusterState before) {
    var written = StoreCodec.encode(StoreCodec.decode(batch, before), before);
    int header = StoreCodec.levelOf(batch) == 0 ? 1 : 2;
    assertThat(written).as("format and level").startsWith(Arrays.copyOf(batch, header));
    keepsAll(
        new String(batch, UTF_8).substring(header), new String(written, UTF_8).substring(header));
  }

  /// Checks the snapshot and each entry of a log, and records the state after each entry.
  private static final class CheckedReplay implements RaftStateMachine {
    private final ReplayedState replayed = new ReplayedState();
    private final List<ClusterState> states = new ArrayList<>();
    private boolean hasSnapshot;

    @Override
    public void install(long index, List<byte[]> chunks) {
      replayed.install(index, chunks);
      keepsSnapshot(chunks, replayed.state());
      hasSnapshot = true;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
      keepsBatch(command, replayed.state());
      var result = replayed.apply(index, command);
      states.add(replayed.state());
      return result;
    }

    @Override
    public List<byte[]> snapshot() {
      return replayed.snapshot();
    }
  }
}
