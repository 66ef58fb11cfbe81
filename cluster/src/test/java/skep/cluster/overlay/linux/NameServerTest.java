package skep.cluster.overlay.linux;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.overlay.OwnAddress;
import skep.cluster.overlay.linux.NameClients.NameClient;
import skep.cluster.overlay.linux.NameServer.Decision;
import skep.core.orchestrator.ContainerLabels;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable.OverlayTask;
import skep.core.reconcile.World;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.DnsConfig;
import skep.model.IpRange;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.NetworkTarget;
import skep.spec.ServiceLinks;

/// From the swarm's state to what a task's lookup returns. Addresses are shown as their owners.
class NameServerTest {
  private final World world =
      new World()
          .nodes("n1", "n2", "n3")
          .network("balancer", "10.0.1.0/24", false)
          .network("store", "10.0.2.0/24", false);
  private NameClients clients = NameClients.NONE;
  @TempDir private Path directory;

  @Test
  void an_address_belongs_to_its_last_owner_only() throws IOException {
    service("store_web", 1, "", "balancer", "store");
    service("store_db", 1, "", "store");
    world.run();
    var web = task("store_web", 1);
    var dead =
        ModelJson.read(
            NameClient.class,
            """
            {"IPs": {"balancer": ["%s"], "tools": ["10.0.9.3"]}, "Servers": ["192.0.2.53"],
             "Task": "dead", "Service": "gone", "Slot": "1"}
            """
                .formatted(ip(web)));
    clients = clients.with(dead);

    assertThat(ask(web, "db")).isEqualTo("vip(store_db)");
    assertThat(ask(web, "example.com")).isEqualTo("Forward[servers=[]]");
  }

  @Test
  void hostnames_resolve_on_all_nodes_from_start_to_end() throws IOException {
    service("store_web", 1, "", "store");
    world.run();
    service("store_mq", 3, "MQ-{{.Task.Slot}}", "store");
    var web = task("store_web", 1);
    var second = task("store_mq", 2).id();
    assertThat(ask(web, "mq-2")).startsWith("Forward");

    world.report(second, TaskState.STARTING, "");
    assertThat(ask(web, "mq-2")).isEqualTo("store_mq.2");
    assertThat(ask(web, "tasks.mq")).isEmpty();

    world.run();
    for (int slot = 1; slot <= 3; slot++) {
      assertThat(ask(web, "mq-%d.store".formatted(slot))).isEqualTo("store_mq." + slot);
    }

    world.scale("store_mq", 0);
    world.settle();
    assertThat(ask(web, "mq-2")).isEqualTo("store_mq.2");
    world.run();
    assertThat(ask(web, "mq-2")).startsWith("Forward");
  }

  @Test
  void composes_container_names_lead_to_their_replicas_unless_they_are_taken() throws IOException {
    service("store_web", 1, "store-mq-3", "store");
    service("store_mq", 3, "", "store");
    mark("store_mq");
    world.run();
    var web = task("store_web", 1);

    assertThat(ask(web, "store-mq-2")).isEqualTo("store_mq.2");
    assertThat(ask(web, "store-mq-3")).isEqualTo("store_web.1");
    assertThat(ask(web, "store-mq-4")).startsWith("Forward");
  }

  @Test
  void a_hostname_like_the_service_leads_to_the_task_until_it_is_healthy() throws IOException {
    service("store_web", 1, "", "store");
    world.run();
    service("store_db", 1, "db", "store");
    world.report(task("store_db", 1).id(), TaskState.STARTING, "");

    assertThat(ask(task("store_web", 1), "db")).isEqualTo("store_db.1");
    world.run();
    assertThat(ask(task("store_web", 1), "db")).isEqualTo("vip(store_db)");
  }

  @Test
  void a_starting_task_finds_itself_first_and_then_its_peers() throws IOException {
    service("store_web", 1, "", "store");
    world.run();
    world.scale("store_web", 2);
    world.settle();
    var starting = task("store_web", 2);

    for (var name : List.of("web", "store_web", "web.store", "tasks.web")) {
      assertThat(ask(starting, name)).isEqualTo("store_web.2 store_web.1");
    }
    assertThat(ask(task("store_web", 1), "web")).isEqualTo("vip(store_web)");
    world.run();
    assertThat(ask(starting, "web")).isEqualTo("vip(store_web)");
  }

  @Test
  void the_own_stack_wins_in_any_network() throws IOException {
    service("store_web", 1, "", "balancer", "store");
    service("store_app", 1, "", "store");
    service("blog_app", 1, "", "balancer");
    service("store_cache", 1, "", "balancer");
    service("blog_cache", 1, "", "balancer");
    service("blog_other", 1, "web", "balancer");
    world.run();

    assertThat(ask(task("store_web", 1), "app")).isEqualTo("vip(store_app)");
    assertThat(ask(task("store_web", 1), "app.balancer")).isEqualTo("vip(blog_app)");
    assertThat(ask(task("store_web", 1), "cache")).isEqualTo("vip(store_cache)");
    assertThat(ask(task("store_web", 1), "tasks.cache")).isEqualTo("store_cache.1");
    assertThat(ask(task("store_cache", 1), "web")).isEqualTo("vip(store_web)");
    assertThat(ask(task("blog_app", 1), "cache")).isEqualTo("vip(blog_cache)");
    assertThat(ask(task("store_web", 1), "other")).isEqualTo("vip(blog_other)");
  }

  @Test
  void links_and_other_names_depend_on_the_client() throws IOException {
    service("store_web", 1, "", "store");
    service("store_db", 1, "", "store");
    world.run();
    var web = task("store_web", 1);

    assertThat(ask(labelled(web, ServiceLinks.label("sql"), "store_db"), "sql"))
        .isEqualTo("vip(store_db)");
    join(web, true);
    assertThat(answer(web, "example.com", DnsQuery.A))
        .as("internal")
        .isEqualTo("Code[code=3, isOurs=true]");
    assertThat(ask(withOwnServer(web), "example.com")).isEqualTo("Code[code=5, isOurs=false]");
  }

  @Test
  void a_one_off_container_resolves_names_as_its_service_does() throws IOException {
    var run = oneOffBesideTwoDatabases();

    assertThat(ask(run, "db")).isEqualTo("vip(store_db)");
    assertThat(ask(run, "tasks.db")).isEqualTo("store_db.1");
    assertThat(ask(run, "store-db-1")).isEqualTo("store_db.1");
    assertThat(ask(run, "db.balancer")).isEqualTo("vip(blog_db)");
    assertThat(ask(labelled(run, ServiceLinks.label("db"), "blog_db"), "db"))
        .isEqualTo("vip(blog_db)");
  }

  @Test
  void a_label_of_the_container_does_not_change_its_project() throws IOException {
    var ofCompose =
        oneOffBesideTwoDatabases()
            .withServiceLabels(new TreeMap<>(Map.of(ContainerLabels.RUN_STACK, "store")));

    for (var task : List.of(task("store_web", 1), ofCompose)) {
      assertThat(ask(labelled(task, ClusterObject.STACK_LABEL, "blog"), "db"))
          .isEqualTo("vip(store_db)");
    }
  }

  @Test
  void a_task_that_an_earlier_version_started_keeps_its_project() throws IOException {
    oneOffBesideTwoDatabases();
    var web = task("store_web", 1);
    var saved =
        """
        {"Clients": {"balancer %1$s": {"IPs": {"balancer": ["%1$s"], "store": []},
          "Task": "%2$s", "Service": "store_web", "Slot": "1"}}}
        """
            .formatted(ip(web), web.id());
    clients = ModelJson.read(NameClients.class, saved);

    assertThat(answer(web, "db", DnsQuery.A)).isEqualTo("vip(store_db)");
  }

  @Test
  void a_public_name_as_alias_hostname_or_link_hides_only_addresses_and_mail_servers()
      throws IOException {
    int soa = 6;
    int txt = 16;
    service("store_web", 1, "", "balancer", "store");
    service("store_example.com", 1, "Mail.example.com", "store");
    world.run();
    var web = labelled(task("store_web", 1), ServiceLinks.label("example.org"), "store_web");
    var container = "store_web.1." + web.id();

    join(web, false);
    for (var name : List.of("example.com", "mail.example.com", "example.org")) {
      assertThat(answer(web, name, DnsQuery.A)).as(name).contains("store_");
      assertThat(answer(web, name, DnsQuery.AAAA) + answer(web, name, DnsQuery.MX))
          .as(name)
          .isEmpty();
      assertThat(answer(web, name, soa)).as(name).startsWith("Forward");
      assertThat(answer(web, name, txt)).as(name).startsWith("Forward");
    }
    for (var name :
        List.of("web", "web.store", "tasks.example.com", "example.com.store", container)) {
      assertThat(answer(web, name, txt)).as(name).isEmpty();
    }
    join(withOwnServer(web), false);
    assertThat(answer(web, "example.com", txt)).isEqualTo("Code[code=5, isOurs=false]");
    join(web, true);
    assertThat(answer(web, "example.com", txt)).as("internal").isEmpty();
  }

  @Test
  void a_compose_service_is_reached_before_any_task_is_healthy() throws IOException {
    service("store_setup", 1, "", "store");
    world.run();
    service("store_db", 2, "db", "store");
    var setup = task("store_setup", 1);
    world.report(task("store_db", 1).id(), TaskState.STARTING, "");
    world.report(task("store_db", 2).id(), TaskState.STARTING, "");
    assertThat(balanced("store_db")).isEmpty();

    mark("store_db");
    assertThat(ask(setup, "db")).isEqualTo("vip(store_db)");
    assertThat(balanced("store_db")).containsExactly("store_db.1", "store_db.2");
    assertThat(ask(setup, "tasks.db").split(" ")).containsOnly("store_db.1", "store_db.2");

    world.report(task("store_db", 2).id(), TaskState.RUNNING, "");
    assertThat(balanced("store_db")).containsExactly("store_db.2");
    assertThat(ask(setup, "tasks.db")).isEqualTo("store_db.2");
  }

  @Test
  void each_replica_of_a_compose_service_gets_itself_first_at_any_time() throws IOException {
    service("store_cache", 2, "", "balancer", "store");
    var first = task("store_cache", 1);
    world.run();
    assertThat(ask(first, "cache")).isEqualTo("vip(store_cache)");

    mark("store_cache");
    for (var name : List.of("cache", "store_cache", "cache.store")) {
      assertThat(ask(first, name)).isEqualTo("store_cache.1 store_cache.2");
      assertThat(ask(task("store_cache", 2), name)).isEqualTo("store_cache.2 store_cache.1");
    }
  }

  @Test
  void a_successor_neither_gets_traffic_nor_sees_its_predecessor() throws IOException {
    service("store_cache", 1, "", "store");
    mark("store_cache");
    var startFirst = ModelJson.read(UpdateConfig.class, "{\"Order\":\"start-first\"}");
    world.update("store_cache", spec -> spec.withUpdateConfig(Optional.of(startFirst)));
    world.run();
    var old = task("store_cache", 1);
    world.image("store_cache", "y");
    world.settle();
    var next =
        world.state().tasksOfService("store_cache").values().stream()
            .filter(task -> !task.id().equals(old.id()))
            .findFirst()
            .orElseThrow();
    assertThat(ask(next, "cache")).isEqualTo("store_cache.1");

    world.report(next.id(), TaskState.STARTING, "");
    assertThat(ask(next, "cache")).isEqualTo("store_cache.1");
    assertThat(ask(old, "cache")).isEqualTo("store_cache.1");
    assertThat(
            Objects.requireNonNull(OverlayRouter.places(world.state(), "store_cache").get("store"))
                .backends())
        .extracting(OverlayTask::id)
        .containsExactly(old.id());
  }

  @Test
  void other_networks_reach_the_own_address_unless_an_alias_sets_it_apart() {
    service("store_cache", 1, "", "balancer", "store");
    var plain = task("store_cache", 1);
    var marked = plain.withServiceLabels(new TreeMap<>(Map.of(ComposeLabels.MARK, "true")));
    var targets = marked.spec().networks();
    var admin =
        ModelJson.read(
            NetworkTarget.class, "{\"Target\":\"balancer\",\"Aliases\":[\"cache\",\"admin\"]}");

    assertThat(OwnAddress.of(plain)).isEmpty();
    assertThat(OwnAddress.of(marked)).isEqualTo(ip(marked));
    assertThat(
            OwnAddress.of(
                marked.withSpec(marked.spec().withNetworks(List.of(admin, targets.getLast())))))
        .isEmpty();
  }

  /// Returns the task of `skep run store_web`. Its first network has another project's `db`.
  private Task oneOffBesideTwoDatabases() {
    service("store_web", 1, "", "balancer", "store");
    service("store_db", 1, "", "store");
    service("blog_db", 1, "", "balancer");
    mark("store_db");
    var job =
        """
        {"Name": "run", "Mode": {"ReplicatedJob": {"TotalCompletions": 1}},
         "TaskTemplate": {"ContainerSpec": {"Image": "x", "Labels": {"%s": "store"}},
                          "Networks": [{"Target": "balancer"}, {"Target": "store"}]}}
        """
            .formatted(ClusterObject.STACK_LABEL);
    world.service(ModelJson.read(ServiceSpec.class, job));
    world.run();
    return world.state().tasksOfService("run").values().iterator().next();
  }

  private static Task labelled(Task task, String label, String value) {
    var container = task.spec().containerSpec();
    var labels = new TreeMap<>(container.labels());
    labels.put(label, value);
    return task.withSpec(task.spec().withContainerSpec(container.withLabels(labels)));
  }

  private static Task withOwnServer(Task task) {
    var dns = ModelJson.read(DnsConfig.class, "{\"Nameservers\":[\"192.0.2.53\"]}");
    var container = task.spec().containerSpec().withDnsConfig(Optional.of(dns));
    return task.withSpec(task.spec().withContainerSpec(container));
  }

  private void mark(String service) {
    world.update(
        service,
        spec -> {
          var labels = new TreeMap<>(spec.labels());
          labels.put(ComposeLabels.MARK, "true");
          return spec.withLabels(labels);
        });
  }

  /// The tasks behind a service's virtual address, in the rules of a client's node.
  private List<String> balanced(String service) {
    var vip =
        Objects.requireNonNull(OverlayRouter.places(world.state(), service).get("store"))
            .virtualIps()
            .getFirst();
    var node = task(service, 1).nodeId().orElseThrow();
    return VirtualIpRules.of(OverlayRouter.table(world.state()), node, Set.of())
        .backends()
        .entrySet()
        .stream()
        .filter(each -> each.getKey().ip().equals(vip))
        .flatMap(each -> each.getValue().stream())
        .map(ip -> owner(InetAddress.ofLiteral(ip).getAddress()))
        .sorted()
        .toList();
  }

  private void service(String name, int replicas, String hostname, String... networks) {
    var parts = name.split("_", 2);
    var targets =
        List.of(networks).stream()
            .map(each -> "{'Target':'%s','Aliases':['%s']}".formatted(each, parts[1]))
            .collect(joining(","));
    var json =
        """
        {'Name':'%s','Labels':{'%s':'%s'},'Mode':{'Replicated':{'Replicas':%d}},
         'TaskTemplate':{'ContainerSpec':{'Image':'x','Hostname':'%s'},'Networks':[%s]}}
        """
            .formatted(name, ClusterObject.STACK_LABEL, parts[0], replicas, hostname, targets);
    world.service(ModelJson.read(ServiceSpec.class, json.replace('\'', '"'))).settle();
  }

  private Task task(String service, int slot) {
    return world.state().tasksOfService(service).values().stream()
        .filter(task -> task.slot() == slot)
        .findFirst()
        .orElseThrow();
  }

  private static String ip(Task task) {
    return IpRange.withoutLength(task.networks().getFirst().addresses().getFirst());
  }

  private String ask(Task task, String name) throws IOException {
    join(task, false);
    return answer(task, name, DnsQuery.A);
  }

  /// Adds the task to the DNS clients, in the form that its node saves. [NetworkServices] opens no
  /// socket here, because it gets no overlay table.
  private void join(Task task, boolean isInternal) throws IOException {
    var file = directory.resolve(LinuxOverlay.CLIENTS_FILE);
    try (var services = new NetworkServices("n1", directory.resolve("none"), file, _ -> {})) {
      services.joined(task, isInternal);
    }
    for (var client :
        ModelJson.read(NameClients.class, Files.readAllBytes(file)).clients().values()) {
      clients = clients.with(client);
    }
  }

  private String answer(Task task, String name, int type) throws IOException {
    var query = DnsQuery.parse(ByteBuffer.wrap(OverlayResolverTest.query(name, type)));
    var decision =
        NameServer.EMPTY
            .next(OverlayRouter.table(world.state()), clients, task.nodeId().orElseThrow(), true)
            .decide(
                query.orElseThrow(),
                task.networks().getFirst().network().id(),
                InetAddress.ofLiteral(ip(task)).getAddress())
            .orElseThrow();
    return decision instanceof Decision.Addresses(var found, var first)
        ? IntStream.range(0, found.size())
            .mapToObj(i -> owner(found.get((first + i) % found.size())))
            .collect(joining(" "))
        : decision.toString();
  }

  private String owner(byte[] ip) {
    var owners = new TreeMap<String, String>();
    for (var service : world.state().services().values()) {
      service
          .endpoint()
          .orElseThrow()
          .virtualIps()
          .forEach(each -> owners.put(each.address(), "vip(" + service.name() + ")"));
    }
    for (var task : world.state().tasks().values()) {
      task.networks().forEach(each -> owners.put(each.addresses().getFirst(), task.name()));
    }
    try {
      return owners.getOrDefault(InetAddress.getByAddress(ip).getHostAddress() + "/24", "nobody");
    } catch (UnknownHostException e) {
      throw new AssertionError(e);
    }
  }
}
