package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.await;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.SwarmTexts;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.RootCa;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.manager.SwarmBackups;
import skep.cluster.node.state.StateDirectory;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.protocol.ManagerReport.Survey;

/// Nodes whose certificates expire while their daemons do not run.
final class ExpiredCertificateTest extends NodesTest {
  @Test
  void a_wrong_clock_is_named_in_place_of_the_advice_to_leave_or_to_recover() throws Exception {
    found();
    var identity = daemon("m1").node().tls().orElseThrow().identity();
    var ahead = InstantSource.offset(InstantSource.system(), Duration.ofDays(400));

    assertThat(new ExpiredCertificate(identity, List.of(address("m1")), ahead).reason())
        .contains("ahead of that of manager " + address("m1"))
        .doesNotContain("leave", "recover");
    assertThat(new ExpiredCertificate(identity, List.of(Demo.address()), ahead).reason())
        .contains("skep swarm recover", "If this host's clock");
  }

  @Test
  void the_only_manager_forces_a_new_cluster_and_keeps_its_new_certificate() throws Exception {
    var self = found();
    expire(SwarmAdmission.rootCa(state("m1")), "m1");

    api("m1").post("/swarm/init", ModelJson.write(init("m1", true)), "force");

    taken("m1").close();
    start("m1");
    assertThat(info("m1").nodeId()).isEqualTo(self);
    assertThat(info("m1").state()).isEqualTo(LocalState.ACTIVE);
  }

  @Test
  @Tag("lab")
  void a_swarm_is_backed_up_and_recovered_only_when_no_manager_has_a_valid_certificate()
      throws Exception {
    found();
    var tokens = tokens();
    var root = SwarmAdmission.rootCa(state("m1"));
    start("m2");
    join("m2", tokens.manager());
    start("w1");
    join("w1", tokens.worker());
    api("m1")
        .post(
            "/services/create", ModelJson.write(SampleSwarm.service("-", "web", 1).spec()), "web");
    var others = List.of(info("m2").nodeId(), info("w1").nodeId());

    expire(root, "m1");
    var valid = "The manager " + address("m2") + " has a valid certificate";
    assertThat(info("m1").error()).startsWith(SwarmTexts.EXPIRED).contains(valid);
    assertThatThrownBy(() -> api("m1").post("/skep/recover", "", "a")).hasMessageContaining(valid);
    assertThatThrownBy(() -> api("m1").post("/swarm/init", ModelJson.write(init("m1", true)), "b"))
        .hasMessageContaining(valid);

    expire(root, "m2");
    expire(root, "w1");
    expire(root, "m1");
    assertThat(info("m1").state()).isEqualTo(LocalState.ERROR);
    assertThatThrownBy(() -> api("m1").get("/nodes")).hasMessageContaining("skep swarm recover");
    assertThatThrownBy(() -> api("w1").get("/skep/survey"))
        .hasMessageContainingAll(SwarmTexts.EXPIRED, "skep swarm recover");
    var backup = daemon("m1").node().recoveryControl().backup().join();
    assertThat(SwarmBackups.state(backup).serviceIds()).containsKey("web");
    var survey = ModelJson.read(Survey.class, api("m1").get("/skep/survey").body());
    assertThat(survey.silent()).as("peers refuse expired certificates").hasSize(1);

    api("m1").post("/skep/recover", "", "c");

    assertThat(info("m1").error()).isEmpty();
    assertThat(api("m1").get("/services").body()).contains("web");
    assertThat(others).noneMatch(id -> isIn("m1", id, NodeState.READY));
    for (var name : List.of("m2", "w1")) {
      var id = others.get(name.equals("m2") ? 0 : 1);
      assertThat(daemon(name).node().recoveryControl().memberState().join().hasExpired()).isTrue();
      var ticket = daemon("m1").node().recoveryControl().rejoinTicket(id).join();
      daemon(name).node().recoveryControl().rejoin(ticket).join();
      await(name + " is back under its id", () -> isIn("m1", id, NodeState.READY));
    }
  }

  private String found() throws Exception {
    start("m1");
    return daemon("m1").node().init(init("m1", false)).join();
  }

  /// Restarts a node with a certificate that has expired.
  private void expire(RootCa root, String name) throws Exception {
    taken(name).close();
    var files = new StateDirectory(directory(name));
    var keys = files.keys();
    var self = NodeIdentity.load(files.certificates(), keys).self();
    var random = new SecureRandom();
    var key = NodeKey.generate(random);
    var issued = Instant.now().minus(Duration.ofMinutes(10));
    var certificate = root.sign(key.csrPem(random), self, Duration.ofMinutes(1), issued, random);
    NodeIdentity.of(key, certificate).save(files.certificates(), keys);
    start(name);
  }
}
