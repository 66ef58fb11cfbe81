package skep.cluster.api.users;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import skep.cluster.api.Call;
import skep.cluster.api.SampleDeployer;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.users.Scopes.ScopeQuery;
import skep.core.access.ImageScope;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.User.UserRole;
import skep.protocol.MountSources;
import skep.protocol.PushedImages;
import skep.protocol.TransferRequest;
import skep.protocol.tree.TreeExchange;
import skep.spec.ProjectMount;

class TransferRolesTest {
  private static final Node NODE = SampleSwarm.node("n1", "n1", "worker", false);
  private static final String TREE = "tree-" + "a".repeat(40);
  private static final PushedImage IMAGE = image("sha256:1");

  /// Has the id of [#IMAGE], as a pusher could arrange by trial.
  private static final PushedImage STORED = image("sha256:2").withId(IMAGE.id());

  private static final String SPEC =
      """
      {"Name":"shop_db","Labels":{"com.docker.stack.namespace":"shop"},
       "TaskTemplate":{"ContainerSpec":{"Image":"postgres:17","Mounts":[
        {"Type":"volume","Source":"shop_data","Target":"/a"},
        {"Type":"bind","Source":"%s/a.conf","Target":"/c","ReadOnly":true},
        {"Type":"tmpfs","Source":"blog_data","Target":"/b"}]}}}
      """
          .formatted(ProjectMount.TREES + TREE);

  private ClusterState state =
      ClusterState.of(
          1,
          0,
          List.of(
              NODE,
              STORED,
              SampleSwarm.service("s1", "", 1).withSpec(ModelJson.read(ServiceSpec.class, SPEC))));

  private static PushedImage image(String config) {
    var variant = new ImageVariant(new Platform("amd64", "linux"), config, List.of(), 1, List.of());
    return PushedImage.of("shop-web", List.of(variant));
  }

  /// The request as the leader passes it on.
  private TransferRequest ask(String kind, Map<String, String> params) {
    var body = ModelJson.write(new TransferRequest(NODE.id(), kind, params));
    var call = new Call(SampleDeployer.request("POST", "/skep/transfers", body), "");
    return TransferRoles.check(new ScopeQuery(SampleDeployer.USER, UserRole.DEPLOY, state, call))
        .body(TransferRequest.class);
  }

  @Test
  void the_source_of_a_tmpfs_is_no_own_volume() {
    var _ = ask(TreeExchange.COMPARE, Map.of(TreeExchange.VOLUME, "shop_data"));

    assertThatThrownBy(() -> ask(TreeExchange.COMPARE, Map.of(TreeExchange.VOLUME, "blog_data")))
        .hasMessage("the volume blog_data belongs to no stack of ci");
  }

  private static Service mounting(String name, boolean isPrivileged, String mount) {
    var spec =
        """
        {"Name":"shop_%s","Labels":{"com.docker.stack.namespace":"shop"},
         "TaskTemplate":{"ContainerSpec":{"Image":"a","CapabilityAdd":[%s],"Mounts":[
          {"Type":"volume","Source":"shop_data","Target":"/a"%s}]}}}
        """
            .formatted(name, isPrivileged ? "\"CAP_SYS_ADMIN\"" : "", mount);
    return SampleSwarm.service(name, "", 1).withSpec(ModelJson.read(ServiceSpec.class, spec));
  }

  private void deploy(ClusterObject... objects) {
    var all = new ArrayList<>(List.of(objects));
    all.add(NODE);
    state = ClusterState.of(1, 0, all);
  }

  private TransferRequest compare() {
    return ask(TreeExchange.COMPARE, Map.of(TreeExchange.VOLUME, "shop_data"));
  }

  @Test
  void the_volume_of_a_privileged_service_is_not_compared() {
    deploy(mounting("agent", true, ""));

    assertThatThrownBy(() -> compare())
        .hasMessageContainingAll("service shop_agent has", "only an administrator may enter it");
  }

  @Test
  void the_volume_of_a_project_in_place_is_not_compared() {
    var origin =
        """
        {"ID":"shop","UpdatedAt":"2026-01-01T00:00:00Z","Location":{},"Selection":{},
         "InPlace":{"NodeID":"n1","Node":"n1","Directory":"/srv/shop"}}
        """;
    deploy(mounting("web", false, ""), ModelJson.read(StackOrigin.class, origin));

    assertThatThrownBy(() -> compare()).hasMessageContaining("a project that runs in place");
  }

  @Test
  void a_volume_that_the_deployer_can_read_through_another_service_is_compared() {
    deploy(mounting("agent", true, ""), mounting("web", false, ""));

    assertThat(compare().params()).containsOnlyKeys(TreeExchange.VOLUME);
  }

  @Test
  void the_node_gets_the_refusal_for_project_files_of_a_privileged_service() {
    var files =
        """
        ,"VolumeOptions":{"Labels":
         {"skep.files.path":"data","skep.files.version":"1","skep.files.tree":"%s"}}
        """
            .formatted(TREE);
    deploy(mounting("agent", true, files));

    assertThat(compare().param("refusal")).contains("only an administrator may enter it");
  }

  @Test
  void a_pull_gets_the_scope_that_the_leader_knows() {
    var forged = Map.of(ImageScope.PARAMETER, ModelJson.write(new ImageScope("ci", List.of("*"))));

    var scope =
        ModelJson.read(
            ImageScope.class, ask(MountSources.PULL, forged).param(ImageScope.PARAMETER));

    assertThat(scope.refusal("reg.local/shop/web:1")).isEmpty();
    assertThat(scope.refusal("postgres:18")).isEmpty();
    assertThat(scope.refusal("127.0.0.1:9900/a/b:1")).isPresent();
  }

  @Test
  void a_pull_keeps_its_request_for_progress_and_no_other_parameter() {
    var asked = ask(MountSources.PULL, Map.of(MountSources.WITH_PROGRESS, "1", "x", "y"));

    assertThat(asked.params()).containsOnlyKeys(MountSources.WITH_PROGRESS, ImageScope.PARAMETER);
  }

  @Test
  void only_the_project_files_of_an_own_stack_can_be_fetched() {
    var _ = ask(TreeExchange.GET, Map.of(TreeExchange.TREE, TREE));

    assertThatThrownBy(
            () -> ask(TreeExchange.GET, Map.of(TreeExchange.TREE, TREE.replace('a', 'b'))))
        .hasMessage("these project files belong to no stack of ci");
  }

  @Test
  void an_image_cannot_take_the_id_of_another_one() {
    var params =
        Map.of(
            PushedImages.IMAGE, IMAGE.reference(),
            PushedImages.CONFIG, "sha256:1",
            PushedImages.CONFIGS, "sha256:1");

    assertThatThrownBy(() -> ask(PushedImages.RECEIVE, params))
        .hasMessage("another image has this id");
  }
}
