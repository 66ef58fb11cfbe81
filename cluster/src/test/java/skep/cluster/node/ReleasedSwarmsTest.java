package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.LIMIT_SECONDS;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.api.SampleSwarm;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.join.Founding;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.manager.SwarmBackups;
import skep.cluster.node.state.SavedNode;
import skep.cluster.node.state.StateDirectory;
import skep.core.store.ClusterState;
import skep.ingress.pem.CaException;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.model.Backup;

/// A daemon of this build starts on the state directory of each release, and restores its backup.
/// It then leads the swarm, shows the stored objects, and runs a new service.
///
/// The samples name a host of the lab. The tests put loopback addresses in its place, so that no
/// daemon dials that host.
final class ReleasedSwarmsTest extends NodesTest {
  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void the_state_directory_starts_a_leader(ReleaseData release) throws Exception {
    var stored = SwarmBackups.state(release.backup());
    var files = new StateDirectory(release.copy("state", directory("m1")));
    var address = HostPort.parse(Demo.address(), 0);
    SavedNode.load(files.path()).at(address, address).save(files.path());
    var nodeId = renewCertificate(files, stored);

    start("m1");

    assertLeads(stored);
    assertThat(info("m1").nodeId()).isEqualTo(nodeId);
  }

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void the_backup_restores_a_swarm(ReleaseData release) throws Exception {
    var backup = withManagerAt(Demo.address(), release.backup());
    start("m1");

    daemon("m1")
        .node()
        .recoveryControl()
        .restore(new RestoreRequest(address("m1"), address("m1"), backup))
        .get(LIMIT_SECONDS, TimeUnit.SECONDS);

    assertLeads(SwarmBackups.state(backup));
  }

  private void assertLeads(ClusterState stored) {
    var manager = daemon("m1").node().manager().orElseThrow();
    await("the manager leads", () -> manager.group().isLeader());
    var spec = SampleSwarm.service("-", "next", 1).spec();
    api("m1").post("/services/create", ModelJson.write(spec), "next");
    await("the new service runs", () -> running("m1", "next") == 1);

    var self = state("m1").node(info("m1").nodeId()).orElseThrow();
    assertThat(self.description().level()).isEqualTo(Feature.LEVEL);
    assertThat(tokens()).isEqualTo(stored.cluster().orElseThrow().joinTokens().orElseThrow());
    for (var service : stored.services().values()) {
      var shown = ModelJson.read(Service.class, api("m1").get("/services/" + service.id()).body());
      assertThat(shown.spec()).isEqualTo(service.spec());
    }
    assertThat(state("m1").all(Secret.KIND)).isEqualTo(stored.all(Secret.KIND));
    assertThat(state("m1").all(Config.KIND)).isEqualTo(stored.all(Config.KIND));
  }

  /// A node's certificate lasts for 90 days, so the sample's may have expired.
  ///
  /// @return the node's id
  private static String renewCertificate(StateDirectory files, ClusterState stored)
      throws IOException, CaException {
    var keys = files.keys();
    var self = NodeIdentity.load(files.certificates(), keys).self();
    var spec = stored.cluster().orElseThrow().spec();
    Founding.identity(SwarmAdmission.rootCa(stored), self, spec, new SecureRandom())
        .save(files.certificates(), keys);
    return self.nodeId();
  }

  /// A restore asks the managers of the backup whether their swarm is alive.
  private static Backup withManagerAt(String address, Backup backup) {
    var chunks =
        backup.chunks().stream()
            .map(chunk -> chunk.replaceAll("10\\.77\\.\\d+\\.11:2377", address))
            .toList();
    return new Backup(
        backup.clusterId(),
        backup.clusterName(),
        backup.takenAt(),
        backup.asOf(),
        backup.isLinearizable(),
        backup.source(),
        backup.epoch(),
        backup.revision(),
        Backup.pieces(chunks));
  }
}
