package skep.overlay.linux;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import skep.model.ClusterObject;
import skep.model.IpRange;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.overlay.linux.NameClients.NameClient;
import skep.overlay.linux.NameServer.Decision;
import skep.overlay.table.OverlayRouter;
import skep.reconcile.World;

/// From the swarm's state to what a task's lookup returns. Addresses are shown as their owners.
class NameServerTest {
  private final World world =
      new World()
          .nodes("n1", "n2", "n3")
          .network("balancer", "10.0.1.0/24", false)
          .network("store", "10.0.2.0/24", false);
  private NameClients clients = NameClients.NONE;

  @Test
  void an_address_belongs_to_its_last_owner_only() throws IOException {
    service("store_web", 1, "", "balancer", "store");
    service("store_db", 1, "", "store");
    world.run();
    var web = task("store_web", 1);
    var dead =
        new NameClient(
            new TreeMap<>(Map.of("balancer", List.of(ip(web)), "tools", List.of("10.0.9.3"))),
            List.of("192.0.2.53"),
            "dead",
            "gone",
            new TreeMap<>(),
            false,
            false);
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
    var links = new TreeMap<>(Map.of("sql", "store_db"));

    assertThat(
            ask(
                web,
                "sql",
                own -> new NameClient(own.ips(), List.of(), "", "", links, false, false)))
        .isEqualTo("vip(store_db)");
    assertThat(
            ask(
                web,
                "example.com",
                own -> new NameClient(own.ips(), List.of(), "", "", links, false, true)))
        .as("internal")
        .isEqualTo("Code[code=3, isOurs=true]");
    assertThat(
            ask(
                web,
                "example.com",
                own -> new NameClient(own.ips(), List.of(), "", "", links, true, false)))
        .as("with its own DNS servers")
        .isEqualTo("Code[code=5, isOurs=false]");
  }

  /// @param name `STACK_ALIAS`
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
    return ask(task, name, client -> client);
  }

  private String ask(Task task, String name, UnaryOperator<NameClient> change) throws IOException {
    var ips = new TreeMap<String, List<String>>();
    task.networks()
        .forEach(
            each ->
                ips.put(
                    each.network().id(),
                    each.addresses().stream().map(IpRange::withoutLength).toList()));
    var client =
        new NameClient(ips, List.of(), task.id(), task.serviceId(), new TreeMap<>(), false, false);
    clients = clients.with(change.apply(client));
    var query = DnsQuery.parse(ByteBuffer.wrap(OverlayResolverTest.query(name, DnsQuery.A)));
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
