package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.SampleGroup;
import skep.core.access.Caller;
import skep.core.orchestrator.Capacity;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.health.GroupView;
import skep.model.Cluster.JoinTokens;
import skep.model.ClusterObject.Version;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.RaftConfig;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.PullOptions;
import skep.model.Feature;
import skep.model.HostList;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceMode.GlobalMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;

class ControlHandlerTest {
  private static final Instant NOW = StoredObjects.T.plusSeconds(60);
  private static final GroupView GROUP = SampleGroup.alone();
  private static final ServiceSpec WEB = StoredObjects.spec("web", 1);

  private final Draft draft = new Draft(ClusterState.EMPTY);
  private final ControlHandler handler = new ControlHandler(draft, NOW, () -> "fresh", GROUP);

  /// The swarm with manager m1, worker n1 that is ready, n2 and its twin n3 that are down, and the
  /// service web; all at version 1.
  private ControlHandler swarm() {
    handler.handle(
        new ControlRequest.InitCluster(
            StoredObjects.cluster(),
            StoredObjects.rootKey(),
            StoredObjects.node("m1", NodeRole.MANAGER)
                .withManagerStatus(
                    Optional.of(ManagerStatus.of("10.0.0.1:2377", "r1", "10.0.0.1:7800")))));
    draft.put(StoredObjects.node("n1", NodeRole.WORKER));
    for (var id : List.of("n2", "n3")) {
      draft.put(
          StoredObjects.node(id, NodeRole.WORKER)
              .withDescription(StoredObjects.node("twin", NodeRole.WORKER).description())
              .withStatus(new NodeStatus(NodeState.DOWN, "", "")));
    }
    draft.put(StoredObjects.service("s1", "web"));
    draft.put(StoredObjects.service("s12", "db"));
    draft.put(StoredObjects.service("s13", "cache"));
    return handler;
  }

  @Test
  void a_deployed_stack_warns_of_labels_that_are_not_served() {
    var own = new Draft(ClusterState.EMPTY);
    own.put(StoredObjects.cluster());
    var spec = WEB.withLabels(new TreeMap<>(Map.of("traefik.http.routers.r.rule", "nonsense(")));
    var stack = SampleDeploys.of("shop", List.of(), List.of(), List.of(), List.of(spec), false);

    assertThat(new ControlHandler(own, NOW, () -> "fresh", GROUP).handle(stack))
        .contains("service web: router r is not served");
  }

  @ParameterizedTest
  @CsvSource({"0, 48, 0.9.0, 0.10.0", "49, 0, 0.1.0, 0.10.0", "50, 49, 0.10.0, 0.11.0"})
  void a_node_with_an_older_version_than_the_swarm_needs_becomes_no_manager(
      int levelInUse, int level, String own, String needed) {
    var used = new Draft(ClusterState.of(1, levelInUse, List.of(StoredObjects.cluster())));
    var handler = new ControlHandler(used, NOW, () -> "fresh", GROUP);
    var old = NodeDescription.ofLevel(level);
    used.put(StoredObjects.node("n1", NodeRole.WORKER).withDescription(old));
    var manager = StoredObjects.node("m2", NodeRole.MANAGER).withDescription(old);

    for (var request :
        List.of(
            new ControlRequest.AddNode(manager),
            new ControlRequest.UpdateNode(
                "n1", used.nextVersion().index(), manager.spec(), false))) {
      var refusal = catchThrowableOfType(ControlException.class, () -> handler.handle(request));
      assertThat(refusal.kind()).isEqualTo(Kind.PRECONDITION);
      assertThat(refusal)
          .hasMessageContaining("it runs skep %s, and this swarm needs %s or later", own, needed);
      assertThat(refusal.hint()).contains("upgrade it with `skep bootstrap apply`");
    }
    var upgraded = NodeDescription.ofLevel(Math.max(levelInUse, Feature.OLDEST_LEVEL));
    handler.handle(new ControlRequest.AddNode(manager.withDescription(upgraded)));
  }

  record Refused(String what, ControlRequest request, Kind kind, String text) {
    @Override
    public String toString() {
      return what;
    }
  }

  private static Refused refused(String what, ControlRequest request, Kind kind, String text) {
    return new Refused(what, request, kind, text);
  }

  /// A service that cannot be created, for the reason `text`.
  private static Refused invalid(String what, ServiceSpec spec, String text) {
    return refused(
        what,
        new ControlRequest.CreateService(spec),
        Kind.INVALID,
        "rpc error: code = InvalidArgument desc = " + text);
  }

  /// A container spec that is `json`, an image given.
  private static ServiceSpec container(String json) {
    return template("{\"ContainerSpec\":{\"Image\":\"nginx\"," + json + "}}");
  }

  private static ServiceSpec template(String json) {
    return StoredObjects.spec("new", 1).withTaskTemplate(ModelJson.read(TaskSpec.class, json));
  }

  private static ServiceSpec with(String json) {
    return template("{\"ContainerSpec\":{\"Image\":\"nginx\"}," + json + "}");
  }

  private static ServiceSpec image(String image) {
    return StoredObjects.spec("new", 1).withTaskTemplate(TaskSpec.of(ContainerSpec.ofImage(image)));
  }

  private static ServiceSpec service(String json) {
    return ModelJson.read(
        ServiceSpec.class,
        "{\"Name\":\"new\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"nginx\"}},"
            + json
            + "}");
  }

  static Stream<Refused> badSpecs() {
    var badName = "name must be valid as a DNS name component";
    return Stream.of(
        invalid("no name", WEB.withName(""), badName),
        invalid("a dot in the name", WEB.withName("a.b"), badName),
        invalid("a dash at the end", WEB.withName("a-"), badName),
        invalid("a long name", WEB.withName("a".repeat(64)), "name must be 63 characters or fewer"),
        invalid("a name that takes long to match", WEB.withName("a".repeat(62) + "!"), badName),
        invalid(
            "a name of 8001 characters",
            WEB.withName("a-".repeat(4000) + "a"),
            "name must be 63 characters or fewer"),
        invalid(
            "an image of 30,000 characters",
            image("a:".repeat(15_000)),
            "ContainerSpec: \"%s...\" is not a valid repository/tag".formatted("a:".repeat(50))),
        invalid(
            "a text that earlier versions cannot read",
            container("\"Args\":[\"%s\"]".formatted("x".repeat(32_001))),
            "a text in the service spec is longer than 32000 bytes"),
        invalid(
            "a variable that Linux cannot take",
            container("\"Env\":[\"A=%s\"]".formatted("x".repeat(131_070))),
            "ContainerSpec: environment variable A is longer than 131071 bytes"),
        invalid(
            "more ports than a service may publish",
            service("\"EndpointSpec\":{\"Ports\":[%s{}]}".formatted("{},".repeat(2000))),
            "2001 ports, at most 2000 are possible"),
        invalid("no image", image(""), "ContainerSpec: image reference must be provided"),
        invalid(
            "a bad image",
            image("ngi nx"),
            "ContainerSpec: \"ngi nx\" is not a valid repository/tag"),
        invalid(
            "an image in capitals",
            image("Nginx:1.27"),
            "ContainerSpec: \"Nginx:1.27\" is not a valid repository/tag"),
        invalid(
            "two mounts in one place",
            container("\"Mounts\":[{\"Target\":\"/a\"},{\"Target\":\"/a\"}]"),
            "ContainerSpec: duplicate mount point: /a"),
        invalid(
            "too little cpu",
            with("\"Resources\":{\"Limits\":{\"NanoCPUs\":999999}}"),
            "invalid cpu value 9.99999E-4: Must be at least 0.001"),
        invalid(
            "too little memory",
            with("\"Resources\":{\"Reservations\":{\"MemoryBytes\":4194303}}"),
            "invalid memory value 4194303: Must be at least 4MiB"),
        invalid(
            "a negative delay",
            with("\"RestartPolicy\":{\"Delay\":-1}"),
            "TaskSpec: restart-delay cannot be negative"),
        invalid(
            "a constraint without operator",
            with("\"Placement\":{\"Constraints\":[\"node.role=worker\"]}"),
            "constraint expected one operator from ==, !="),
        invalid(
            "a negative count",
            StoredObjects.spec("new", -1),
            "Number of replicas must be non-negative"),
        invalid(
            "a ratio over 1",
            service("\"UpdateConfig\":{\"MaxFailureRatio\":1.5}"),
            "TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1"),
        invalid(
            "one port twice",
            service(
                "\"EndpointSpec\":{\"Ports\":["
                    + "{\"TargetPort\":1,\"PublishedPort\":80,\"PublishMode\":\"host\"},"
                    + "{\"TargetPort\":2,\"PublishedPort\":80,\"PublishMode\":\"host\"}]}"),
            "EndpointSpec: duplicate published ports provided"),
        invalid(
            "an ingress port in dnsrr mode",
            service("\"EndpointSpec\":{\"Mode\":\"dnsrr\",\"Ports\":[{\"TargetPort\":80}]}"),
            "EndpointSpec: port published with ingress mode can't be used with dnsrr mode"),
        invalid(
            "no target port",
            service("\"EndpointSpec\":{\"Ports\":[{\"PublishedPort\":80}]}"),
            "EndpointSpec: invalid target port 0"),
        invalid(
            "a port that is none",
            service("\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,\"PublishedPort\":65536}]}"),
            "EndpointSpec: invalid published port 65536"),
        invalid(
            "an unknown publish mode",
            service("\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,\"PublishMode\":\"x\"}]}"),
            "EndpointSpec: invalid publish mode x"),
        invalid(
            "the kernel's IPv4 rules for a port on IPv6",
            service(
                "\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,\"SkepHostIPs\":[\"::\"],"
                    + "\"SkepIngress\":{\"Accelerate\":\"nft\"}}]}"),
            "port 80: accelerate and client-address do not work on ::"),
        invalid(
            "a PROXY protocol that is none",
            service(
                "\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,"
                    + "\"SkepIngress\":{\"ProxyProtocol\":\"v1\"}}]}"),
            "port 80: invalid proxy-protocol 'v1', must be v2"),
        invalid(
            "an option of the ingress for host mode",
            service(
                "\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,\"PublishMode\":\"host\","
                    + "\"SkepIngress\":{\"Accelerate\":\"nft\"}}]}"),
            "port 80: accelerate is for publish mode ingress, not host"),
        invalid(
            "PROXY protocol for udp",
            service(
                "\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":53,\"Protocol\":\"udp\","
                    + "\"SkepIngress\":{\"ProxyProtocol\":\"v2\"}}]}"),
            "port 53: proxy-protocol is for tcp, not udp"),
        refused(
            "sctp through the ingress",
            new ControlRequest.CreateService(
                service(
                    "\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,\"Protocol\":\"sctp\"}]}")),
            Kind.UNIMPLEMENTED,
            "port 80: the ingress carries tcp and udp, publish sctp with mode=host"));
  }

  static Stream<Refused> badRequests() {
    var nodeSpec = StoredObjects.node("n1", NodeRole.WORKER).spec();
    var global =
        new ServiceMode(
            Optional.empty(), Optional.of(new GlobalMode()), Optional.empty(), Optional.empty());
    return Stream.of(
        refused(
            "a name that is taken",
            new ControlRequest.CreateService(WEB),
            Kind.EXISTS,
            "rpc error: code = AlreadyExists desc = name conflicts with an existing object: service"
                + " web already exists"),
        refused(
            "an old version",
            new ControlRequest.UpdateService("web", 0, WEB),
            Kind.OUT_OF_SEQUENCE,
            "rpc error: code = Unknown desc = update out of sequence"),
        refused(
            "another name",
            new ControlRequest.UpdateService("web", 1, WEB.withName("www")),
            Kind.UNIMPLEMENTED,
            "rpc error: code = Unimplemented desc = renaming services is not supported"),
        refused(
            "another mode",
            new ControlRequest.UpdateService("web", 1, WEB.withMode(global)),
            Kind.UNIMPLEMENTED,
            "rpc error: code = Unimplemented desc = service mode change is not allowed"),
        refused(
            "an unknown service",
            new ControlRequest.Remove(Service.KIND, "nobody"),
            Kind.NOT_FOUND,
            "service nobody not found"),
        refused(
            "a prefix of two services",
            new ControlRequest.UpdateService("s", 1, WEB),
            Kind.INVALID,
            "service s is ambiguous (3 matches found)"),
        refused(
            "removing a manager",
            new ControlRequest.RemoveNode("m1", true),
            Kind.PRECONDITION,
            "rpc error: code = FailedPrecondition desc = node m1 is a cluster manager and is a"
                + " member of the raft cluster. It must be demoted to worker before removal"),
        refused(
            "removing a node that is up",
            new ControlRequest.RemoveNode("n1", false),
            Kind.PRECONDITION,
            "rpc error: code = FailedPrecondition desc = node n1 is not down and can't be removed"),
        refused(
            "an unknown node",
            new ControlRequest.RemoveNode("nobody", true),
            Kind.NOT_FOUND,
            "node nobody not found"),
        refused(
            "a hostname of two nodes",
            new ControlRequest.RemoveNode("host-twin", false),
            Kind.INVALID,
            "node host-twin is ambiguous (2 matches" + " found)"),
        refused(
            "waiting for a restart for an hour",
            new ControlRequest.AwaitNode("n1", Duration.ofHours(1)),
            Kind.INVALID,
            "a restart is waited for 0 to 120 s"),
        refused(
            "an old version of a node",
            new ControlRequest.UpdateNode("n1", 7, nodeSpec, false),
            Kind.OUT_OF_SEQUENCE,
            "rpc error: code = Unknown desc = update out of sequence"),
        refused(
            "an old version of the swarm",
            new ControlRequest.UpdateCluster(
                0, ClusterSpec.defaults(), ClusterSecrets.NONE, Optional.empty()),
            Kind.OUT_OF_SEQUENCE,
            "rpc error: code = Unknown desc = update out of sequence"),
        refused(
            "forming the swarm twice",
            new ControlRequest.InitCluster(
                StoredObjects.cluster(),
                StoredObjects.rootKey(),
                StoredObjects.node("m1", NodeRole.MANAGER)),
            Kind.EXISTS,
            "this swarm is initialised already"));
  }

  @ParameterizedTest
  @MethodSource({"badSpecs", "badRequests"})
  void what_cannot_be_is_refused_in_dockers_words_and_changes_nothing(Refused refused) {
    swarm();
    var before = draft.state();

    var refusal =
        catchThrowableOfType(ControlException.class, () -> handler.handle(refused.request()));

    assertThat(refusal).hasMessage(refused.text());
    assertThat(refusal.kind()).isEqualTo(refused.kind());
    assertThat(draft.state()).isSameAs(before);
  }

  private String refusal(ServiceSpec spec) {
    return String.valueOf(
        catchThrowableOfType(
                ControlException.class, () -> checked(new ControlRequest.CreateService(spec)))
            .getMessage());
  }

  private void checked(ControlRequest request) {
    var _ =
        new CheckedRequests(draft.state(), Caller.OPERATOR, NOW)
            .handle(request, draft, own -> new ControlHandler(own, NOW, () -> "fresh", GROUP));
  }

  @Test
  void more_tasks_than_the_managers_can_hold_are_refused_with_the_number_that_fits() {
    swarm();
    describe("m1", 256);
    var text = refusal(StoredObjects.spec("new", 1_000_000_000));

    assertThat(text)
        .startsWith(
            "rpc error: code = InvalidArgument desc = 1000000000 replicas do not fit into the"
                + " memory of the managers: ");
    long room = Long.parseLong(text.replaceAll(".*: ([0-9]+) do;.*", "$1"));
    assertThat(text).contains("raise SKEP_HEAP (now 256m) in /etc/default/skep on ");
    assertThat(refusal(StoredObjects.spec("new", room + 1))).contains(room + " do");
    handler.handle(new ControlRequest.CreateService(StoredObjects.spec("new", room)));

    var more = new ControlRequest.UpdateService("web", 1, StoredObjects.spec("web", 100));
    assertThat(catchThrowableOfType(ControlException.class, () -> checked(more)))
        .hasMessageContaining("100 replicas do not fit");
  }

  private void describe(String nodeId, long heapMebibytes) {
    var node = draft.state().node(nodeId).orElseThrow();
    var description =
        node.description().withLevel(Feature.LEVEL).withHeapBytes(Optional.of(heapMebibytes << 20));
    draft.put(node.withDescription(description));
  }

  @Test
  void an_outdated_change_of_a_user_brings_back_neither_rights_nor_the_user() {
    swarm();
    describe("m1", 2048);
    var read =
        new User("ann", new Version(7), Instant.EPOCH, UserRole.ADMIN, List.of(), UserGrants.NONE);
    var outdated = new ControlRequest.PutUser(read);

    assertThatThrownBy(() -> handler.handle(outdated)).hasMessageContaining("out of sequence");
    draft.put(
        new User("ann", Version.NONE, Instant.EPOCH, UserRole.VIEW, List.of(), UserGrants.NONE));
    assertThatThrownBy(() -> handler.handle(outdated)).hasMessageContaining("out of sequence");
  }

  @Test
  void the_manager_with_the_smallest_heap_limits_the_swarm() {
    swarm();
    describe("m1", 2048);
    describe("n1", 512);
    draft.put(StoredObjects.service("s2", "large").withSpec(StoredObjects.spec("large", 30_000)));
    var worker = draft.state().node("n1").orElseThrow();
    var promotion =
        new ControlRequest.UpdateNode("n1", 1, worker.spec().withRole(NodeRole.MANAGER), false);

    assertThat(catchThrowableOfType(ControlException.class, () -> handler.handle(promotion)))
        .hasMessageContaining("n1 cannot be a manager: the swarm needs 119 % of its capacity")
        .hasMessageContaining("SKEP_HEAP (now 512m)");

    describe("n1", 640);
    handler.handle(promotion);
    assertThat(refusal(StoredObjects.spec("more", 5_000)))
        .contains("SKEP_HEAP (now 640m) in /etc/default/skep on host-n1");
  }

  @Test
  void a_swarm_above_its_capacity_can_still_shrink() {
    swarm();
    describe("m1", 2048);
    handler.handle(new ControlRequest.CreateService(StoredObjects.spec("large", 30_000)));
    describe("m1", 256);

    handler.handle(
        new ControlRequest.UpdateService("large", 1, StoredObjects.spec("large", 29_000)));

    assertThat(Capacity.of(draft.state()).percent()).isGreaterThan(100);
  }

  @Test
  void the_list_of_hosts_needs_safe_values_and_the_last_version() {
    swarm();
    Function<String, Kind> refusal =
        json ->
            catchThrowableOfType(
                    ControlException.class,
                    () ->
                        handler.handle(
                            new ControlRequest.PutHosts(ModelJson.read(HostList.class, json))))
                .kind();
    var valid = "{\"Hosts\":[{\"Name\":\"m1\",\"SSH\":{\"Address\":\"h1\"}}]}";
    assertThat(refusal.apply(valid.replace("h1", "-v"))).isEqualTo(Kind.INVALID);
    handler.handle(new ControlRequest.PutHosts(ModelJson.read(HostList.class, valid)));
    assertThat(draft.state().all(HostList.KIND)).hasSize(1);
    assertThat(refusal.apply(valid)).isEqualTo(Kind.OUT_OF_SEQUENCE);
  }

  @Test
  void nothing_is_created_before_the_swarm_is() {
    for (var request :
        List.of(
            new ControlRequest.CreateService(WEB),
            new ControlRequest.AddNode(StoredObjects.node("n1", NodeRole.WORKER)))) {
      var refusal = catchThrowableOfType(ControlException.class, () -> handler.handle(request));

      assertThat(refusal.kind()).isEqualTo(Kind.NOT_IN_SWARM);
    }
    assertThat(draft.batch().isEmpty()).isTrue();
  }

  @Test
  void a_service_is_created_under_a_fresh_id() {
    var id = swarm().handle(new ControlRequest.CreateService(StoredObjects.spec("new", 3)));

    assertThat(id).isEqualTo("fresh");
    var service = draft.state().service("fresh").orElseThrow();
    assertThat(service.createdAt()).isEqualTo(NOW);
    assertThat(service.specVersion()).isEqualTo(draft.nextVersion());
  }

  @Test
  void the_name_of_a_removed_service_is_free_again() {
    swarm().handle(new ControlRequest.Remove(Service.KIND, "web"));

    assertThat(handler.handle(new ControlRequest.CreateService(WEB))).isEqualTo("fresh");
  }

  record Update(String what, boolean isTemplateChanged, UnaryOperator<ServiceSpec> change) {
    @Override
    public String toString() {
      return what;
    }
  }

  static Stream<Update> updates() {
    return Stream.of(
        new Update("nothing", false, spec -> spec),
        new Update("a count", false, spec -> spec.withMode(ServiceMode.replicated(9))),
        new Update("a label", false, spec -> labelled(spec, EndpointSpec.NONE)),
        new Update("an image", true, spec -> image("httpd").withName("web")),
        new Update(
            "a port",
            true,
            spec ->
                labelled(
                    spec, new EndpointSpec("vip", List.of(PortConfig.of("tcp", 80, 80, "host"))))));
  }

  private static ServiceSpec labelled(ServiceSpec spec, EndpointSpec endpoint) {
    var labels = new TreeMap<String, String>();
    labels.put("tier", "front");
    return spec.withLabels(labels).withEndpointSpec(endpoint);
  }

  @ParameterizedTest
  @MethodSource("updates")
  void only_a_change_that_tasks_are_made_from_is_a_new_spec_version(Update update) {
    var next = new Draft(stored());
    var before = next.state().service("s1").orElseThrow();

    new ControlHandler(next, NOW, () -> "fresh", GROUP)
        .handle(new ControlRequest.UpdateService("web", 1, update.change().apply(before.spec())));

    var after = next.state().service("s1").orElseThrow();
    assertThat(after.previousSpec()).contains(before.spec());
    assertThat(after.updatedAt()).isEqualTo(NOW);
    assertThat(after.specVersion())
        .isEqualTo(update.isTemplateChanged() ? next.nextVersion() : before.specVersion());
  }

  /// The swarm in the store, at revision 1.
  private ClusterState stored() {
    swarm();
    return StoredObjects.applied(ClusterState.EMPTY, draft.batch());
  }

  @Test
  void a_spec_that_was_read_and_sent_back_keeps_its_registry_credentials() {
    swarm();
    var secret = new PullOptions("secret");
    var shown = WEB.taskTemplate().containerSpec();
    var spec = WEB.withTaskTemplate(TaskSpec.of(shown.withPullOptions(Optional.of(secret))));
    handler.handle(new ControlRequest.UpdateService("web", 1, spec));
    var versionOfSecret = draft.state().service("s1").orElseThrow().specVersion();

    handler.handle(new ControlRequest.UpdateService("web", 1, WEB));

    var after = draft.state().service("s1").orElseThrow();
    assertThat(after.spec().taskTemplate().containerSpec().pullOptions()).contains(secret);
    assertThat(after.specVersion()).isEqualTo(versionOfSecret);

    var other = new PullOptions("other");
    handler.handle(
        new ControlRequest.UpdateService(
            "web",
            1,
            WEB.withTaskTemplate(TaskSpec.of(shown.withPullOptions(Optional.of(other))))));
    var replaced = draft.state().service("s1").orElseThrow();
    assertThat(replaced.spec().taskTemplate().containerSpec().pullOptions()).contains(other);
  }

  @Test
  void tasks_stay_when_a_registry_did_not_tell_the_digest_of_the_same_tag() {
    swarm();
    var digest = "@sha256:" + "a".repeat(64);
    var first = draft.state().service("s1").orElseThrow().specVersion();

    assertThat(imageAfter("nginx:1")).isEqualTo("nginx:1");
    var tagged = draft.state().service("s1").orElseThrow().specVersion();
    assertThat(tagged).isNotEqualTo(first);
    assertThat(imageAfter("nginx:1" + digest)).isEqualTo("nginx:1" + digest);
    var pinned = draft.state().service("s1").orElseThrow().specVersion();
    assertThat(imageAfter("nginx:1")).isEqualTo("nginx:1" + digest);
    assertThat(draft.state().service("s1").orElseThrow().specVersion()).isEqualTo(pinned);
    assertThat(imageAfter("nginx:2")).isEqualTo("nginx:2");
  }

  private String imageAfter(String update) {
    var container = WEB.taskTemplate().containerSpec().withImage(update);
    handler.handle(
        new ControlRequest.UpdateService("web", 1, WEB.withTaskTemplate(TaskSpec.of(container))));
    return draft.state().service("s1").orElseThrow().spec().taskTemplate().containerSpec().image();
  }

  @Test
  void a_node_that_is_down_is_removed_and_any_worker_by_force() {
    swarm();

    handler.handle(new ControlRequest.RemoveNode("n2", false));
    handler.handle(new ControlRequest.RemoveNode("host-n1", true));

    assertThat(draft.state().nodes()).containsOnlyKeys("m1", "n3");
    assertThat(draft.batch().actions())
        .filteredOn(action -> action.kind().equals(Node.KIND))
        .hasSize(4);
  }

  @Test
  void a_node_is_drained() {
    swarm();
    var spec = StoredObjects.node("n1", NodeRole.WORKER).spec();

    var id =
        handler.handle(
            new ControlRequest.UpdateNode(
                "host-n1", 1, spec.withAvailability(Availability.DRAIN), false));

    assertThat(id).isEqualTo("n1");
    assertThat(draft.state().node("n1").orElseThrow().spec().availability())
        .isEqualTo(Availability.DRAIN);
  }

  @Test
  void a_restart_is_waited_for_whatever_the_clock_said_when_it_was_announced() {
    swarm();

    handler.handle(new ControlRequest.AwaitNode("host-n1", Duration.ofSeconds(60)));

    var status = draft.state().node("n1").orElseThrow().status();
    var until = status.awaitedUntil().orElseThrow();
    assertThat(status.isAwaited(until.minusSeconds(60))).isTrue();
    assertThat(status.isAwaited(until.minusMillis(1))).isTrue();
    assertThat(status.isAwaited(until)).isFalse();
    assertThat(status.isAwaited(until.minusSeconds(86_400))).as("a clock set back").isFalse();

    handler.handle(new ControlRequest.AwaitNode("host-n1", Duration.ofSeconds(30)));
    assertThat(draft.state().node("n1").orElseThrow().status().awaitedUntil())
        .as("a second announcement shortens nothing")
        .contains(until);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          5000 | 1  | 1 | 10 | ''
          5000 | 1  | 3 | 3  | Raft.ElectionTick is 3: must be greater than HeartbeatTick, which is 3
          -1   | 1  | 1 | 10 | Raft.SnapshotInterval is -1: must not be negative
          5000 | -2 | 1 | 10 | Raft.KeepOldSnapshots is -2: must not be negative
          """)
  void raft_settings_that_make_no_sense_are_refused(
      long interval, long kept, int heartbeat, int election, String refusal) {
    swarm();
    var raft = new RaftConfig(interval, Optional.of(kept), 500, heartbeat, election);
    var update =
        new ControlRequest.UpdateCluster(
            1, ClusterSpec.defaults().withRaft(raft), ClusterSecrets.NONE, Optional.empty());

    if (refusal.isEmpty()) {
      handler.handle(update);
      assertThat(draft.state().cluster().orElseThrow().spec().raft()).isEqualTo(raft);
    } else {
      assertThatThrownBy(() -> handler.handle(update)).hasMessageContaining(refusal);
    }
  }

  @Test
  void metrics_need_an_address_and_a_port_that_no_service_publishes() {
    swarm();
    var manager = draft.state().node("m1").orElseThrow();
    draft.put(manager.withDescription(NodeDescription.ofLevel(Feature.LEVEL)));
    var web = StoredObjects.service("s1", "web");
    var port = PortConfig.of("tcp", 80, 9323, "ingress");
    draft.put(web.withSpec(web.spec().withEndpointSpec(new EndpointSpec("vip", List.of(port)))));

    assertThatThrownBy(() -> metricsAt("0.0.0.0:9323"))
        .hasMessageContaining("port 9323 is published by service 'web'");
    assertThatThrownBy(() -> metricsAt("everywhere"))
        .hasMessageContaining("\"everywhere\" is not an IP address with a port");
    metricsAt("0.0.0.0:9324");
    assertThat(draft.state().cluster().orElseThrow().spec().metricsAddress())
        .contains("0.0.0.0:9324");
  }

  @Test
  void the_label_for_encryption_is_true_or_false() {
    swarm();
    var spec =
        ClusterSpec.defaults().withLabels(new TreeMap<>(Map.of(ClusterSpec.ENCRYPT_LABEL, "no")));
    long version = draft.state().cluster().orElseThrow().version().index();

    assertThatThrownBy(() ->
            handler.handle(
                new ControlRequest.UpdateCluster(
                    version, spec, ClusterSecrets.NONE, Optional.empty())))
        .hasMessageContaining("the label skep.encrypt must be true or false");
  }

  private void metricsAt(String address) {
    long version = draft.state().cluster().orElseThrow().version().index();
    var spec = ClusterSpec.defaults().withMetricsAddress(Optional.of(address));
    handler.handle(
        new ControlRequest.UpdateCluster(version, spec, ClusterSecrets.NONE, Optional.empty()));
  }

  @Test
  void a_task_is_stopped_to_be_replaced_unless_it_has_ended() {
    swarm();
    draft.put(StoredObjects.task("t1", "n1"));

    handler.handle(new ControlRequest.RestartTask("t1"));

    assertThat(draft.state().task("t1").orElseThrow().desiredState()).isEqualTo(TaskState.SHUTDOWN);
    var refusal =
        catchThrowableOfType(
            ControlException.class, () -> handler.handle(new ControlRequest.RestartTask("t1")));
    assertThat(refusal).hasMessageContaining("task t1 is stopped already");
  }

  @Test
  void a_token_is_rotated_alone() {
    swarm();
    var cluster = draft.state().cluster().orElseThrow();
    draft.put(cluster.withJoinTokens(Optional.of(new JoinTokens("w1", "m1"))));

    handler.handle(
        new ControlRequest.UpdateCluster(
            1,
            ClusterSpec.defaults(),
            ClusterSecrets.NONE.withWorkerToken(Optional.of("w2")),
            Optional.empty()));

    assertThat(draft.state().cluster().orElseThrow().joinTokens())
        .contains(new JoinTokens("w2", "m1"));
  }
}
