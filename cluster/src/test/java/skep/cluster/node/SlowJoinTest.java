package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.agent.Ingress;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.join.Joining;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.node.state.StateDirectory;
import skep.core.store.ClusterState;
import skep.protocol.SwarmRequests.JoinRequest;

@Timeout(120)
class SlowJoinTest {
  private @TempDir Path directory;

  @Test
  void a_manager_joins_although_the_leader_dialled_it_before_it_listened() throws IOException {
    var address = Demo.address();
    try (var first = new Daemon(EmbeddedNodes.settings(path("m1"), path("m1.sock"), "m1"))) {
      first.node().init(EmbeddedNodes.init(address)).join();
      var leader = first.node().manager().orElseThrow();
      var token = leader.state().cluster().orElseThrow().joinTokens().orElseThrow().manager();
      var slow =
          new NodeSettings(
              path("m2"),
              path("m2.sock"),
              "m2",
              _ -> new EmbeddedEngine("m2", "test", new ConcurrentHashMap<>()),
              _ -> {
                await("the leader reports its dial", () -> hasFailedDial(leader.state()));
                return Ingress.NONE;
              },
              "test");

      try (var second = new Daemon(slow)) {
        var own = Demo.address();
        var request = new JoinRequest(own, own, List.of(address), token, Optional.empty(), "");
        second.node().join(request).join();

        assertThat(second.node().manager().orElseThrow().group().quorum().voters()).isEqualTo(2);
      }
    }
  }

  @Test
  void two_joins_of_one_host_have_its_id_and_another_host_has_its_own() throws IOException {
    var address = Demo.address();
    try (var first = new Daemon(EmbeddedNodes.settings(path("m1"), path("m1.sock"), "m1"));
        var second = new Daemon(EmbeddedNodes.settings(path("w1"), path("w1.sock"), "w1"))) {
      first.node().init(EmbeddedNodes.init(address)).join();
      var leader = first.node().manager().orElseThrow();
      var token = leader.state().cluster().orElseThrow().joinTokens().orElseThrow().worker();
      var own = Demo.address();
      var request = new JoinRequest(own, own, List.of(address), token, Optional.empty(), "");
      var hosts = new ArrayList<String>();
      for (var host : List.of("w1", "w2")) {
        // The host never stores this response, as after a power cut.
        var state = new StateDirectory(path(host));
        var lost = Joining.join(request, Addresses.ofThisHost(), state.hostId(), true);
        state.forget();
        hosts.add(
            leader.state().node(lost.identity().nodeId()).orElseThrow().hostId().orElseThrow());
      }

      second.node().join(request).join();

      assertThat(hosts).doesNotHaveDuplicates();
      assertThat(leader.state().nodes().values().stream().flatMap(node -> node.hostId().stream()))
          .containsExactlyInAnyOrder(hosts.getFirst(), hosts.getFirst(), hosts.getLast());
    }
  }

  private Path path(String name) {
    return directory.resolve(name);
  }

  private static boolean hasFailedDial(ClusterState state) {
    return state.nodes().values().stream()
        .flatMap(node -> node.managerStatus().stream())
        .anyMatch(status -> status.message().contains("could not connect"));
  }
}
