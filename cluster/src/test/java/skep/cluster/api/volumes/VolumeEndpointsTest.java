package skep.cluster.api.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.api.SampleSwarm.T;
import static skep.cluster.api.SampleSwarm.request;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiClient;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.SampleDeployer;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.api.view.VolumeView;
import skep.core.SampleRecords;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.volumes.BackupLabels;
import skep.model.ClusterObject.Version;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.SlotNodes;
import skep.model.SlotNodes.SlotNode;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.model.TaskSpec;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.SetAside;
import skep.model.Volume.Storage;
import skep.model.VolumeBackup;
import skep.model.VolumeMove;
import skep.protocol.ImageVolumes;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.VolumeState;
import skep.spec.BackupOptions;

/// Volume `data` has its home on alpha (n1), a leftover copy on beta (n2) and one set aside on
/// gamma (w1).
final class VolumeEndpointsTest {
  private static final Marker MARKER = new Marker("id", 2);

  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  private final List<String> deletions = new ArrayList<>();
  private final Map<String, ApiResponse> responses = new TreeMap<>();
  private final SwarmApi api;

  VolumeEndpointsTest() {
    var node = new FakeNode();
    node.manager = Optional.of(manager);
    api =
        new SwarmApi(
            node,
            (_, _, _) -> CompletableFuture.failedFuture(ControlException.noLeader()),
            InstantSource.system(),
            Runnable::run,
            "test",
            LoginAccount.NONE);
    manager.write(SampleSwarm::fill);
    manager.write(draft -> {
      for (var each : draft.state().nodes().values()) {
        draft.put(each.withDescription(each.description().withLevel(Feature.LEVEL)));
        var copy =
            SampleRecords.volumeCopy(
                Storage.LOCAL, Optional.of(MARKER).filter(_ -> each.id().equals("n1")));
        draft.put(SampleRecords.nodeVolumes(each.id(), T, new TreeMap<>(Map.of("data", copy))));
      }
      draft.put(
          Volume.named("data", T)
              .plusHome(
                  Home.on(draft.state().node("n1").orElseThrow(), MARKER, HomeState.MARKED, T))
              .plusSetAside(new SetAside("w1", "gamma", T, Optional.empty())));
    });
    manager.nodes =
        (id, request, _) -> {
          if (request.method().equals("DELETE") && !responses.containsKey(id)) {
            deletions.add(id);
            reportNothing(id);
          }
          return CompletableFuture.completedFuture(
              responses.getOrDefault(id, ApiResponse.empty(200)));
        };
  }

  private void reportNothing(String nodeId) {
    manager.write(draft -> draft.put(SampleRecords.nodeVolumes(nodeId, T, new TreeMap<>())));
  }

  private void down(String nodeId) {
    var node = ModelJson.write(manager.state().node(nodeId).orElseThrow());
    manager.write(
        draft -> draft.put(ModelJson.read(Node.class, node.replace("\"ready\"", "\"down\""))));
  }

  private ApiResponse send(String method, String path) {
    return api.handle(request(method, path, "")).join();
  }

  private VolumeInfo volume() {
    return ModelJson.read(VolumeInfo.class, send("GET", "/skep/volumes/data").text());
  }

  @Test
  void copies_are_listed_without_a_leader_too() {
    manager.setGroup(SampleSwarm.leaderless());

    assertThat(volume().copies())
        .map(copy -> copy.node() + " " + copy.role().wire() + " " + copy.isPrunable())
        .containsExactly("alpha home false", "beta leftover false", "gamma set-aside true");
  }

  @Test
  void dockers_path_is_left_to_the_engine() {
    assertThat(api.isKnown("volumes")).isFalse();
  }

  @Test
  void a_home_that_is_down_or_without_its_data_stops_pruning() {
    reportNothing("n1");
    assertThat(volume().state()).isEqualTo(VolumeState.MISSING);
    assertThat(send("DELETE", "/skep/volumes/data?node=w1&setAside=1").text())
        .contains("cannot be pruned");

    down("n1");
    assertThat(volume().state()).isEqualTo(VolumeState.UNAVAILABLE);
    assertThat(volume().problem()).isEqualTo("volume data is on alpha, which is down");
    assertThat(volume().copies()).noneMatch(CopyInfo::isPrunable);
    assertThat(deletions).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "dat, volume dat not found",
    "data?node=alpha, alpha is the home",
    "data?node=, not found",
    "data?setAside=1, not found",
    "data?node=beta&setAside=1, cannot be pruned",
    "data?dryRun=1, 'deletes its data on alpha, beta, gamma'",
  })
  void these_requests_delete_nothing(String path, String text) {
    assertThat(send("DELETE", "/skep/volumes/" + path).text()).contains(text);
    assertThat(deletions).isEmpty();
    assertThat(manager.submitted).isEmpty();
  }

  @Test
  void nothing_is_deleted_while_a_node_with_a_copy_is_down() {
    down("w1");

    assertThat(send("DELETE", "/skep/volumes/data").text()).contains("on gamma, which is down");
    assertThat(deletions).isEmpty();
  }

  @Test
  void a_deployer_deletes_no_single_copy() {
    manager.write(draft -> draft.put(SampleDeployer.USER));

    for (var query : List.of("node=beta", "node=gamma&setAside=1")) {
      var request = SampleDeployer.request("DELETE", "/skep/volumes/data?" + query, "");
      assertThat(api.handle(request).join().text()).contains("needs the role admin");
    }
    assertThat(deletions).isEmpty();
  }

  @Test
  void no_copy_is_deleted_during_a_move() {
    var move =
        """
        {"ID":"m","Cause":"move","Phase":"copying","SourceID":"n1","Volumes":{"data":{"ID":"id"}},
         "Target":{"ID":"c","NodeID":"n2","NodeName":"beta"}}
        """;
    manager.write(draft -> draft.put(ModelJson.read(VolumeMove.class, move)));

    assertThat(send("DELETE", "/skep/volumes/data?node=beta").text()).contains("is being moved");
    assertThat(deletions).isEmpty();
  }

  @Test
  void a_copy_is_not_deleted_before_its_task_has_ended() {
    addStoppedService("volume", "data");
    var template = manager.state().service("s9").orElseThrow().spec().taskTemplate();
    manager.write(draft -> draft.put(SampleSwarm.task("t9", "s9", 1, "n2").withSpec(template)));

    assertThat(send("DELETE", "/skep/volumes/data?node=beta").text())
        .contains("in use by a task on beta");
    assertThat(deletions).isEmpty();
  }

  @Test
  void the_home_and_the_record_go_last() {
    responses.put("n2", ApiResponse.error(409, "container abc uses it"));
    assertThat(send("DELETE", "/skep/volumes/data").text())
        .contains("not deleted on beta: container abc");
    responses.put("n2", ApiResponse.empty(202));
    assertThat(send("DELETE", "/skep/volumes/data").status()).isEqualTo(202);
    assertThat(deletions).doesNotContain("n1");
    assertThat(manager.submitted).isEmpty();

    responses.clear();

    assertThat(send("DELETE", "/skep/volumes/data").status()).isEqualTo(200);
    assertThat(deletions).contains("n2", "w1").endsWith("n1");
    assertThat(manager.submitted).containsExactly(new ControlRequest.RemoveVolume("data"));
  }

  @Test
  void an_unmounted_volume_of_the_image_is_reported_to_dockers_client_too() {
    responses.put("n1", ApiResponse.json(200, List.of(new ImageVolumes("t1", List.of("/db")))));
    var spec = ModelJson.write(SampleSwarm.service("s1", "web", 3).spec());
    var update =
        request("POST", "/services/web/update?version=1", spec)
            .withHeader(ApiClient.FOR_DOCKER, "1");

    assertThat(send("GET", "/skep/services/web/data-warnings").text())
        .contains("declares VOLUME /db");
    assertThat(api.handle(update).join().text()).contains("Warnings", "declares VOLUME /db");
  }

  @Test
  void shared_storage_is_not_deleted_as_one_nodes_copy() {
    var shared = new TreeMap<>(Map.of("data", SampleRecords.volumeCopy(Storage.SHARED)));
    manager.write(draft -> draft.put(SampleRecords.nodeVolumes("w1", T, shared)));

    assertThat(volume().copies()).noneMatch(CopyInfo::isPrunable);
    assertThat(send("DELETE", "/skep/volumes/data?node=w1").text()).contains("on shared storage");
    assertThat(deletions).isEmpty();
  }

  private void addStoppedService(String type, String source) {
    var service = SampleSwarm.service("s9", "kv", 0);
    var template =
        ModelJson.read(
            TaskSpec.class,
            """
            {"ContainerSpec":{"Image":"kv","Mounts":[{"Type":"%s","Source":"%s","Target":"/d"}]}}
            """
                .formatted(type, source));
    manager.write(draft -> draft.put(service.withSpec(service.spec().withTaskTemplate(template))));
  }

  @Test
  void a_stopped_service_uses_the_volumes_of_its_slots() {
    addStoppedService("volume", "{{.Service.Name}}-{{.Task.Slot}}");
    manager.write(draft ->
        List.of("kv-12", "kv-0", "other-1").forEach(name -> draft.put(Volume.named(name, T))));

    assertThat(new VolumeView(manager.state()).all())
        .filteredOn(volume -> volume.state() != VolumeState.UNUSED)
        .map(volume -> volume.name() + " " + volume.services())
        .containsExactly("kv-12 [kv]");
  }

  @Test
  void the_last_nodes_of_a_stopped_service_are_known() {
    addStoppedService("bind", "/srv/kv");
    var slots = List.of(new SlotNode(1, "n2", "beta", "", T));
    manager.write(draft -> draft.put(new SlotNodes("kv", Version.NONE, T, slots)));

    assertThat(send("GET", "/skep/services/kv/last-nodes").text()).contains("\"NodeID\":\"n2\"");
  }

  @Test
  void the_secrets_of_a_scheduled_backup_are_listed_as_used() {
    var options = Map.of("repo", "/backups", "password-secret", "pw", "schedule", "0 3 * * *");
    var plan = BackupLabels.checked(BackupOptions.ofFlags(new TreeMap<>(options)));
    var spec = new FileSpec("pw", new TreeMap<>(), "cHc=", Optional.empty(), Optional.empty());
    manager.write(draft -> {
      draft.put(new Secret("f1", T, spec));
      draft.put(VolumeBackup.of("data").withPlan(Optional.of(plan)));
    });

    assertThat(send("GET", "/skep/file-users").text().strip())
        .isEqualTo("[{\"ID\":\"f1\",\"Kind\":\"backup\",\"Name\":\"data\"}]");
  }
}
