package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import skep.core.SampleGroup;
import skep.core.SampleRecords;
import skep.core.access.Caller;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest.CreateFile;
import skep.core.requests.ControlRequest.CreateNetwork;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.requests.ControlRequest.PushImage;
import skep.core.requests.ControlRequest.UpdateService;
import skep.core.requests.ControlRequest.UpdateVolume;
import skep.core.revisions.RevisionKeeper;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.Network.NetworkSpec;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.Volume.Storage;
import skep.text.JsonText;
import skep.text.Value;

/// A deployer of `shop` beside an administrator's stack `blog`. Specs are JSON with single quotes,
/// merged into a plain service; `C` stands for the container and `T` for the task template.
abstract class DeployerFixture {
  static final String STACK = "'com.docker.stack.namespace'";
  static final User CI =
      new User(
          "ci",
          Version.NONE,
          Instant.EPOCH,
          UserRole.DEPLOY,
          List.of(),
          new UserGrants(
              List.of("shop", "shop-pr-*", "blog_db"),
              List.of("*.shop.test", "*.all.test"),
              List.of("app"),
              List.of("8080"),
              List.of("shared")));
  static final Caller DEPLOYER = new Caller(Optional.of(CI));
  static final Caller ADMIN = Caller.OPERATOR;
  static final String BACKUP =
      "C.Mounts=[{'Source':'shop_data','Target':'/d','VolumeOptions':{'Labels':{'skep.backup.repo':'/mnt/b','skep.backup.password-secret':'shop_restic'}}}]";
  static final String PRIVILEGED = "C.SkepOptions={'Privileged':true}";

  World world = new World().nodes("n1");
  private int ids;

  @BeforeEach
  void blog() {
    var copies = Map.of("shop_old", SampleRecords.volumeCopy(Storage.LOCAL));
    world.put(
        StoredObjects.cluster(),
        CI,
        SampleRecords.nodeVolumes("n1", Instant.EPOCH, new TreeMap<>(copies)));
    ask(ADMIN, new CreateNetwork(network("blog", "blog_net", "")));
    ask(ADMIN, new CreateNetwork(network("", "shared", "")));
    ask(ADMIN, new CreateNetwork(network("", "other", "")));
    ask(ADMIN, new CreateNetwork(network("shop", "shop_net", "")));
    ask(ADMIN, new CreateFile(Secret.KIND, file("blog", "blog_key", "YQ==")));
    ask(ADMIN, new CreateFile(Config.KIND, file("blog", "blog_conf", "YQ==")));
    ask(ADMIN, new CreateFile(Secret.KIND, file("", "external", "YQ==")));
    ask(ADMIN, new CreateFile(Secret.KIND, file("shop", "shop_restic", "YQ==")));
    ask(ADMIN, push("blog-web", 'b'));
    ask(
        ADMIN,
        deploy(
            spec(
                "blog_web",
                "C.Image='blog-web'",
                "C.Mounts=[{'Source':'blog_db_data','Target':'/d'},{'Source':'blog_db_x{{.Task.Slot}}','Target':'/x'}]",
                "T.Networks=[{'Target':'shared','Aliases':['site','sso']}]",
                "Labels={'skep.route.blog.all.test':'80,forward-auth=http://sso:90','traefik.http.middlewares.shop-auth.basicauth.users':'a:b'}")));
  }

  void ask(Caller caller, ControlRequest request) {
    var before = world.state();
    var draft = new Draft(before);
    var _ =
        new CheckedRequests(before, caller, world.now())
            .handle(
                request,
                draft,
                own ->
                    new ControlHandler(own, world.now(), () -> "id" + ++ids, SampleGroup.alone()));
    RevisionKeeper.record(before, draft, world.now(), _ -> false, Optional.empty());
    world.commit(draft);
  }

  void refused(Caller caller, ControlRequest request, String... texts) {
    assertThatThrownBy(() -> ask(caller, request))
        .isInstanceOfSatisfying(
            ControlException.class,
            e -> {
              assertThat(e.getMessage()).contains(texts);
              assertThat(e.kind()).isEqualTo(ControlException.Kind.FORBIDDEN);
            });
  }

  static Value json(String text) {
    return JsonText.read(text.replace('\'', '"'));
  }

  static <T> T read(Class<T> type, Value json) {
    return ModelJson.read(type, JsonText.write(json));
  }

  static ServiceSpec spec(String name, String... fields) {
    var stack = name.substring(0, name.lastIndexOf('_'));
    var spec =
        json("{'Name':'%s','TaskTemplate':{'ContainerSpec':{'Image':'app:1'}}}".formatted(name));
    for (var field : fields) {
      var parts = field.split("=", 2);
      var path =
          parts[0].replaceFirst("^C\\.", "T.ContainerSpec.").replaceFirst("^T\\.", "TaskTemplate.");
      spec = spec.with(path, json(parts[1]));
    }
    var read = read(ServiceSpec.class, spec);
    var labels = new TreeMap<>(read.labels());
    labels.put(ClusterObject.STACK_LABEL, stack);
    return read.withLabels(labels);
  }

  /// As `skep run` makes it.
  static ServiceSpec job(ServiceSpec spec) {
    var labels = new TreeMap<>(spec.labels());
    var container = spec.taskTemplate().containerSpec();
    var ofContainer = new TreeMap<>(container.labels());
    ofContainer.putIfAbsent(ClusterObject.STACK_LABEL, labels.remove(ClusterObject.STACK_LABEL));
    return spec.withName(spec.name() + "-run-1")
        .withLabels(labels)
        .withMode(SampleRecords.jobMode(1, 1))
        .withTaskTemplate(spec.taskTemplate().withContainerSpec(container.withLabels(ofContainer)));
  }

  static String labels(String stack) {
    return stack.isEmpty() ? "{}" : "{%s:'%s'}".formatted(STACK, stack);
  }

  static NetworkSpec network(String stack, String name, String more) {
    return read(
        NetworkSpec.class,
        json("{'Name':'%s','Labels':%s%s}".formatted(name, labels(stack), more)));
  }

  static FileSpec file(String stack, String name, String data) {
    return read(
        FileSpec.class,
        json("{'Name':'%s','Labels':%s,'Data':'%s'}".formatted(name, labels(stack), data)));
  }

  static PushImage push(String name, char digit) {
    var config = "sha256:" + String.valueOf(digit).repeat(64);
    var variant = new ImageVariant(new Platform("amd64", "linux"), config, List.of(), 1, List.of());
    return new PushImage(PushedImage.of(name, List.of(variant)), true, true);
  }

  static DeployStack deploy(ServiceSpec... specs) {
    var stack = specs[0].labels().getOrDefault(ClusterObject.STACK_LABEL, "");
    return SampleDeploys.of(stack, List.of(), List.of(), List.of(), List.of(specs), false);
  }

  static DeployStack down(String stack) {
    return SampleDeploys.of(stack, List.of(), List.of(), List.of(), List.of(), true);
  }

  Service service(String name) {
    return Lookup.service(world.state(), name);
  }

  UpdateService update(ServiceSpec spec) {
    return new UpdateService(spec.name(), service(spec.name()).version().index(), spec);
  }

  static UpdateVolume label(String volume, String label, String value) {
    return new UpdateVolume(volume, new TreeMap<>(Map.of(label, value)), List.of());
  }

  static String mount(String fields) {
    return "C.Mounts=[{'Target':'/m',%s}]".formatted(fields);
  }

  static String traefik(String rule, String more) {
    return "Labels={'traefik.http.routers.r.rule':'%s','traefik.http.services.r.loadbalancer.server.port':'80'%s}"
        .formatted(rule, more);
  }
}
