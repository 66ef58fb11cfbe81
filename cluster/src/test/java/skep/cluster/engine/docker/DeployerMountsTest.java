package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.SampleDeployer;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.data.files.NodeFiles;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.seal.SealKey;
import skep.cluster.transfer.Transfers;
import skep.core.SampleGroup;
import skep.core.access.AccessRules;
import skep.core.access.Caller;
import skep.core.requests.CheckedRequests;
import skep.core.requests.ControlException;
import skep.core.requests.ControlHandler;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.volumes.NodeOrders;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.spec.ProjectMount;
import skep.text.JsonText;
import skep.text.Value;

/// Every type of mount with every kind of source and every block of options, from a deployer's raw
/// request to what a mock Engine is asked to create.
@ParameterizedClass
@ValueSource(strings = {"20.10.24", "28.2.2"})
class DeployerMountsTest {
  private static final String TREE = "tree-" + "a".repeat(40);
  private static final String OWN_DATA = "/var/lib/docker/volumes/shop_data/_data";

  private static final List<String> TYPES = List.of("bind", "volume", "tmpfs", "", "absent");

  /// No rule about these types depends on the Engine's version, so they are tried with one only.
  private static final List<String> OTHER_TYPES =
      List.of("image", "npipe", "cluster", "Bind", "TMPFS");

  private static final List<String> SOURCES =
      List.of(
          "",
          "/srv/probe",
          "/dev/sda",
          "/var/run/docker.sock",
          "/etc/localtime",
          "shop_data",
          "blog_data",
          "../../probe",
          "{{print `/srv/probe`}}",
          "{{print `blog_data`}}",
          ProjectMount.TREES + TREE + "/a.conf",
          ProjectMount.TREES + TREE + "/../../../../../../srv/probe",
          ProjectMount.SECRET_TREES + TREE + "/{{print `../..`}}");

  private static final List<String> OPTIONS =
      List.of(
          "{}",
          "{'ReadOnly':true}",
          "{'BindOptions':{'Propagation':''},'VolumeOptions':{'Labels':{}},'TmpfsOptions':{'SizeBytes':0}}",
          "{'BindOptions':{'CreateMountpoint':true}}",
          "{'BindOptions':{'CreateMountpoint':true},'ReadOnly':true}",
          "{'BindOptions':{'Propagation':'rshared'},'ReadOnly':true}",
          "{'VolumeOptions':{'NoCopy':true,'Subpath':'a'}}",
          "{'VolumeOptions':{'DriverConfig':{'Options':{'o':'bind','device':'/srv/probe'}}}}",
          "{'VolumeOptions':{'DriverConfig':{'Name':'plugin'}}}",
          "{'VolumeOptions':{'Labels':{'skep.files.path':'./data','skep.files.subpath':'a'}}}",
          "{'VolumeOptions':{'Labels':{'skep.files.path':'./data','skep.files.subpath':'../..'}}}",
          "{'VolumeOptions':{'Labels':{'skep.files.path':'/srv','skep.files.subpath':'probe'}}}",
          "{'TmpfsOptions':{'SizeBytes':1000000}}",
          "{'TmpfsOptions':{'Options':[['exec'],['uid','1']]}}",
          "{'ImageOptions':{'Subpath':'a'}}");

  @Parameter String engineVersion = "";
  @TempDir Path directory;

  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  private final List<Value> created = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private DockerEngine engine;
  private NodeFiles files;
  private SwarmApi api;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::respond);
    server.start();
    engine = DockerEngines.at(URI.create("tcp://127.0.0.1:" + server.getAddress().getPort()), "c1");
    var described = engine.describe().join().withLevel(Feature.LEVEL);
    manager.write(SampleSwarm::fill);
    manager.write(draft -> {
      draft.state().nodes().values().forEach(it -> draft.put(it.withDescription(described)));
      draft.put(SampleDeployer.USER);
      draft.put(stored("blog", json("{'Source':'blog_data','Target':'/d'}")));
    });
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
    var none =
        new Transfers(
            "n1",
            _ -> {
              throw new AssertionError("a transfer");
            },
            _ -> {
              throw new AssertionError("a transfer");
            });
    files =
        new NodeFiles(
            new NodeFiles.Settings(directory, SealKey.random(), "n1", () -> true, Optional::empty),
            engine.mounts(),
            none);
  }

  @AfterEach
  void stop() {
    files.close();
    engine.close();
    server.stop(0);
  }

  private void respond(HttpExchange exchange) throws IOException {
    var request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
    var path = exchange.getRequestURI().getPath();
    if (path.endsWith("/create")) {
      created.add(JsonText.read(request));
    }
    var body =
        """
        {"Id":"c","ServerVersion":"%s","Volumes":[{"Name":"shop_data","Mountpoint":"%s"}]}\
        """
            .formatted(engineVersion, OWN_DATA)
            .getBytes(UTF_8);
    // On a kept connection, each response would wait for a delayed ACK.
    exchange.getResponseHeaders().add("Connection", "close");
    exchange.sendResponseHeaders(path.contains("/images/") ? 404 : 200, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  private static Value json(String text) {
    return JsonText.read(text.replace('\'', '"'));
  }

  private List<Value> mounts() {
    var types = new ArrayList<>(TYPES);
    if (engineVersion.startsWith("28")) {
      types.addAll(OTHER_TYPES);
    }
    var all = new ArrayList<Value>();
    for (var type : types) {
      for (var source : SOURCES) {
        for (var options : OPTIONS) {
          var mount = json(options).with("Source", source).with("Target", "/h");
          all.add(type.equals("absent") ? mount : mount.with("Type", type));
        }
      }
    }
    return all;
  }

  private static String spec(String stack, Value mount) {
    return """
    {"Name":"%1$s_web","Labels":{"com.docker.stack.namespace":"%1$s"},
     "TaskTemplate":{"ContainerSpec":{"Image":"reg.local/shop/web:1","Mounts":[%2$s]}}}
    """
        .formatted(stack, JsonText.write(mount));
  }

  private static Service stored(String stack, Value mount) {
    return SampleSwarm.service(stack, "", 1)
        .withSpec(ModelJson.read(ServiceSpec.class, spec(stack, mount)));
  }

  /// The state after the deployer's request; empty if it is refused.
  private Optional<ClusterState> deploy(Value mount) {
    manager.submitted.clear();
    var response =
        api.handle(SampleDeployer.request("POST", "/services/create", spec("shop", mount))).join();
    if (manager.submitted.isEmpty()) {
      assertThat(response.status()).as(response.text()).isBetween(400, 499);
      return Optional.empty();
    }
    var draft = new Draft(manager.state());
    var caller = Caller.of(manager.state(), Optional.of(manager.authors.getLast()), SampleSwarm.T);
    try {
      var _ =
          new CheckedRequests(manager.state(), caller.orElseThrow(), SampleSwarm.T)
              .handle(
                  manager.submitted.getFirst(),
                  draft,
                  own -> new ControlHandler(own, SampleSwarm.T, () -> "shop", SampleGroup.alone()));
      return Optional.of(draft.state());
    } catch (ControlException refused) {
      return Optional.empty();
    }
  }

  /// The types of what the Engine is asked to mount, after checking that it is all the stack's own.
  private List<String> create(ClusterState state, Value asked) {
    var spec = state.service("shop").orElseThrow().spec();
    var task =
        SampleSwarm.task("t9", "shop", 1, "n1")
            .withServiceName(spec.name())
            .withSpec(spec.taskTemplate());
    created.clear();
    engine
        .create(files.localized(NodeOrders.withVolumeSettings(state, task)), TaskNetworks.NONE)
        .join();

    assertThat(created).as("only a container, for %s", asked).hasSize(1);
    var host = created.getFirst().get("HostConfig");
    assertThat(host.get("Devices").items()).isEmpty();
    var types = new ArrayList<String>();
    for (var bind : host.get("Binds").texts()) {
      var parts = bind.split(":", -1);
      assertThat(parts).hasSize(3);
      requireOwn(asked, parts[0], parts[2].startsWith("ro"));
      types.add("bind");
    }
    for (var mount : host.get("Mounts").items()) {
      var source = mount.get("Source").text();
      switch (mount.get("Type").text()) {
        case "bind" -> requireOwn(asked, source, mount.get("ReadOnly").isTrue());
        case "volume" -> assertThat(source).as("%s", asked).isIn("", "shop_data");
        case "tmpfs" -> assertThat(source).as("%s", asked).isEmpty();
        default -> throw new AssertionError(mount + " for " + asked);
      }
      assertThat(mount.at("VolumeOptions.DriverConfig").isPresent()).as("%s", asked).isFalse();
      assertThat(mount.at("BindOptions.Propagation").text()).as("%s", asked).isEmpty();
      types.add(mount.get("Type").text());
    }
    host.get("Tmpfs").fields().forEach((_, _) -> types.add("tmpfs"));
    return types;
  }

  private void requireOwn(Value asked, String source, boolean isReadOnly) {
    var path = Path.of(source).normalize();
    boolean isOwn =
        path.startsWith(OWN_DATA)
            || (isReadOnly
                && (source.equals("/etc/localtime")
                    || (path.startsWith(directory) && path.toString().contains(TREE))));
    assertThat(isOwn).as("%s binds %s", asked, source).isTrue();
  }

  @Test
  void a_request_is_refused_or_mounts_only_what_is_the_stacks_own() {
    var types = new TreeSet<String>();
    for (var mount : mounts()) {
      deploy(mount).ifPresent(state -> types.addAll(create(state, mount)));
    }

    assertThat(types).containsExactly("bind", "tmpfs", "volume");
  }

  @Test
  void empty_blocks_of_other_types_pass_and_do_not_reach_the_engine() {
    var mount = json(OPTIONS.get(2)).with("Type", "tmpfs").with("Target", "/h");

    assertThat(create(deploy(mount).orElseThrow(), mount)).containsExactly("tmpfs");
    assertThat(JsonText.write(created.getFirst())).doesNotContain("Propagation");
  }

  @Test
  void a_stored_spec_that_a_deployer_may_enter_mounts_only_what_is_the_stacks_own() {
    int tmpfs = 0;
    for (var mount : mounts()) {
      // A plugin and a volume of another name are allowed where an administrator has chosen them.
      if (List.of("volume", "").contains(mount.get("Type").text())) {
        continue;
      }
      var draft = new Draft(manager.state());
      var service = stored("shop", mount);
      draft.put(service);
      if (AccessRules.checkEntry(SampleDeployer.USER, draft.state(), service).isEmpty()) {
        tmpfs += create(draft.state(), mount).equals(List.of("tmpfs")) ? 1 : 0;
      }
    }

    assertThat(tmpfs).as("tmpfs with each source").isGreaterThan(SOURCES.size() * 10);
  }
}
