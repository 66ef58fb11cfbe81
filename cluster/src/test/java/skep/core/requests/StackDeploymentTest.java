package skep.core.requests;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.model.Capability;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.StackFile;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.MemoryStore;
import skep.cluster.manager.StoreException;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.core.store.ClusterState;
import skep.core.store.StoredObjects;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.NetworkSpec;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileVersion;
import skep.protocol.StackDocument;
import skep.protocol.StackDocument.StackChanges;
import skep.text.JsonText;
import skep.text.Value;

/// Compose files on their way through the leader into the log.
class StackDeploymentTest {
  private static final Duration MOMENT = Duration.ofMillis(200);

  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop loop = world.process("n1");
  private final MemoryStore store = new MemoryStore(loop, ClusterState.EMPTY);
  private final AtomicInteger ids = new AtomicInteger();
  private final LeaderLoop leader = new LeaderLoop(loop, store, () -> "id" + ids.incrementAndGet());

  @BeforeEach
  void lead() {
    store.write(draft -> draft.put(StoredObjects.cluster()));
    store.lead();
    world.runFor(MOMENT);
    store.written.clear();
  }

  private CompletableFuture<String> submit(String stack, String yaml) throws ComposeException {
    var value = StackSpecs.read(stack, ProjectOptions.of(StackFile.of(yaml))).toValue();
    var document =
        ModelJson.read(
            StackDocument.class, JsonText.write(value.with("networks", Value.nothing())));
    return leader.submit(
        "request" + ids.incrementAndGet(),
        SampleDeploys.of(
            stack,
            value.get("networks").fields().values().stream()
                .map(network ->
                    ModelJson.read(NetworkSpec.class, JsonText.write(Fields.part(network))))
                .toList(),
            List.copyOf(document.secrets().values()),
            List.copyOf(document.configs().values()),
            List.copyOf(document.services().values()),
            true));
  }

  /// The changes, one a line, or the refusal.
  private String deploy(String yaml) throws ComposeException {
    var response = submit("shop", yaml);
    world.runFor(MOMENT);
    return response.isCompletedExceptionally()
        ? "refused: " + response.exceptionNow().getMessage()
        : ModelJson.read(StackChanges.class, response.resultNow()).changes().stream()
            .map(change -> change.action() + " " + change.name())
            .collect(joining("\n"));
  }

  /// A file with the services `s0`, `s1`... that all have these keys.
  private static String services(int count, String keys) {
    return IntStream.range(0, count)
        .mapToObj(i -> "  s%d: {image: nginx, %s}\n".formatted(i, keys))
        .collect(joining("", "services:\n", ""));
  }

  @ParameterizedTest
  @CsvSource({"3, 1, false, /24", "130, 1, false, /23", "2, 200, false, /22", "50, 1, true, /23"})
  void a_new_network_is_large_enough_for_its_stack(
      int count, int replicas, boolean isAttachable, String length) throws Exception {
    deploy(
        services(count, "scale: " + replicas)
            + "networks: {default: {attachable: %s}}".formatted(isAttachable));

    assertThat(store.state().all(Network.KIND).values())
        .singleElement()
        .satisfies(
            network -> assertThat(network.ipam().configs().getFirst().subnet()).endsWith(length));
    assertThat(store.state().tasks().values())
        .hasSize(count * replicas)
        .allSatisfy(task -> assertThat(task.networks()).hasSize(1));
  }

  @Test
  void a_network_that_would_be_full_is_named_and_nothing_changes() throws Exception {
    deploy(services(3, "scale: 1"));

    assertThat(deploy(services(130, "scale: 1")))
        .matches(
            "refused: network shop_default \\(.*/24\\) has 253 addresses, but .* at least 261");
    assertThat(store.state().services()).hasSize(3);
    assertThat(deploy(services(126, "scale: 1"))).startsWith("create");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ports: ['8080:80']", "deploy: {labels: {skep.route.a.test: '80'}}"})
  void a_renamed_service_keeps_its_port_or_route(String keys) throws Exception {
    deploy(services(1, keys));

    assertThat(deploy(services(1, keys).replace("s0", "web")))
        .isEqualTo("remove shop_s0\ncreate shop_web");
  }

  @Test
  void a_refused_deployment_removes_nothing() throws Exception {
    deploy(services(2, ""));

    assertThat(deploy(services(1, "hostname: '{{.Nope}}'"))).startsWith("refused");
    assertThat(store.state().services()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "environment: {HTTP_PROXY: ''}",
        "labels: [empty]",
        "deploy: {labels: [empty]}",
        "mem_swappiness: 0",
        "stop_grace_period: 0s",
        "deploy: {restart_policy: {delay: 0s}}",
        "platform: linux/arm64"
      })
  void a_key_is_deployed_when_it_comes_and_when_it_goes(String keys) throws Exception {
    deploy(services(1, "").replace("nginx", "'nginx:latest@sha256:%s'".formatted("a".repeat(64))));

    assertThat(deploy(services(1, keys))).isEqualTo("update shop_s0");
    assertThat(deploy(services(1, keys))).isEmpty();
    assertThat(deploy(services(1, ""))).isEqualTo("update shop_s0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          cap_add: [NET_ADMN]            | unknown capability CAP_NET_ADMN; did you mean NET_ADMIN?
          cap_drop: [FLY]                | unknown capability CAP_FLY
          volumes: ['/a:b']              | invalid mount target, must be an absolute path: b
          volumes: ['data:/b']           | Nope
          cgroup_parent: '{{.Nope}}'     | Nope
          devices: ['/dev/{{.Nope}}']    | Nope
          """)
  void what_no_node_can_run_is_refused(String keys, String reason) throws Exception {
    var volumes = "volumes: {data: {driver_opts: {device: '{{.Nope}}'}}}";

    assertThat(deploy(services(1, keys) + volumes)).startsWith("refused").contains(reason);
  }

  @Test
  void managers_and_nodes_know_all_capabilities_of_linux() throws Exception {
    assertThat(Capability.values()).as("0 to CAP_LAST_CAP, and ALL").hasSize(42);
    var names = Arrays.stream(Capability.values()).filter(each -> each != Capability.ALL).toList();

    assertThat(deploy(services(1, "cap_drop: [ALL], cap_add: " + names)))
        .endsWith("create shop_s0");
  }

  /// The number of services in each entry of the log that has any.
  private List<Long> servicesInEntries() {
    return store.written.stream()
        .map(batch ->
            batch.actions().stream().filter(each -> each.kind().equals(Service.KIND)).count())
        .filter(count -> count > 0)
        .toList();
  }

  @Test
  void many_services_are_in_one_entry() throws Exception {
    deploy(services(300, "network_mode: host"));

    assertThat(servicesInEntries()).containsExactly(300L);
  }

  @Test
  void deployments_that_come_together_have_an_entry_each() throws Exception {
    store.actionsMax = 3;

    var first = submit("a", services(3, ""));
    var second = submit("b", services(3, ""));
    world.runFor(MOMENT);

    assertThat(first).isCompleted();
    assertThat(second).isCompleted();
    assertThat(servicesInEntries()).containsExactly(3L, 3L);
  }

  /// The versions of the config that services use.
  private List<String> usedData() {
    return store.state().services().values().stream()
        .map(service -> service.spec().taskTemplate().containerSpec().configs().getFirst().dataId())
        .distinct()
        .toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void a_lost_leader_leaves_all_services_changed_or_none(int entries) throws Exception {
    var file = services(2, "configs: [site]") + "configs: {site: {content: one}}";
    deploy(file);
    var one = usedData().getFirst();
    deploy(file.replace("one", "two"));
    // The two services and their trials.
    store.actionsMax = 4;
    store.successesBeforeFailure = entries;
    store.failures.add(new StoreException.NotLeader("deposed"));

    deploy(file);

    assertThat(usedData()).hasSize(1);
    var state = store.state();
    assertThat(
            state.object(FileVersion.KIND, one).isPresent()
                || state.all(Config.KIND).values().stream()
                    .anyMatch(site -> site.versionId().equals(one)))
        .as("the data for a rollback is there")
        .isTrue();

    store.failures.clear();
    deploy(file);
    assertThat(usedData()).containsExactly(one);
  }

  @Test
  void services_that_fit_into_no_entry_are_refused() throws Exception {
    var file =
        "x-long: &long "
            + "a".repeat(100_000)
            + "\n"
            + services(32, "scale: 0, environment: {A: *long}");

    assertThat(deploy(file)).startsWith("refused").contains("at most 3072 kB");
    assertThat(store.written).isEmpty();
  }
}
