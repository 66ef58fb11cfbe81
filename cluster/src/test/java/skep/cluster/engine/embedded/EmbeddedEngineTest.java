package skep.cluster.engine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.engine.Engine;
import skep.cluster.engine.EngineContract;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskStreamsContract;
import skep.core.overlay.table.OverlayTable;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.Task.NetworkAttachment;

class EmbeddedEngineTest implements TaskStreamsContract {
  private static final String TABLE =
      """
      {"Version":1,"Networks":[{"ID":"net1","Settings":{"Name":"app","VXLAN":4097,
        "Subnets":[{"Subnet":"10.0.1.0/24","Gateway":"10.0.1.1"}]},
       "Services":[{"ID":"s2","Name":"api","VirtualIPs":["10.0.1.3"],
         "Tasks":[{"ID":"api","Slot":"1","IPs":["10.0.1.8"]}]}]}]}\
      """;

  @AutoClose
  private final EmbeddedEngine engine =
      new EmbeddedEngine("host1", "0.1", new ConcurrentHashMap<>());

  @Override
  public Engine engine() {
    return engine;
  }

  @Override
  public ContainerSpec lasting() {
    return ContainerSpec.ofImage("nginx:1");
  }

  @Override
  public ContainerSpec crashing() {
    return ContainerSpec.ofImage("crash");
  }

  @Override
  public ContainerSpec missing() {
    return ContainerSpec.ofImage("nosuch:1");
  }

  @Override
  public ContainerSpec talking() {
    return lasting();
  }

  @Override
  public List<String> echo(String text) {
    return List.of("echo", text);
  }

  @Override
  public List<String> exiting(int code) {
    return List.of("exit", String.valueOf(code));
  }

  @Override
  public List<String> copying() {
    return List.of("cat");
  }

  @Test
  void a_crashing_image_never_passes_its_health_check() {
    var spec =
        ModelJson.read(
            ContainerSpec.class,
            "{\"Image\":\"crash\",\"Healthcheck\":{\"Test\":[\"CMD\",\"true\"]}}");
    var standing = new EmbeddedEngine.Timing(InstantSource.system(), (_, _) -> {});
    try (var own = new EmbeddedEngine("host1", "0.1", new ConcurrentHashMap<>(), standing)) {
      var id = own.create(EngineContract.task("t1", spec), TaskNetworks.NONE).join().containerId();
      own.start(id).join();

      assertThat(own.inspect(id).join().awaitsHealth()).isTrue();
    }
  }

  @Test
  void a_task_answers_on_the_port_it_was_given() throws Exception {
    var id = run(EngineContract.task("t1", lasting()));
    var port = EngineContract.get(engine.inspect(id)).ports().getFirst();
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:%d/".formatted(port.publishedPort())))
            .timeout(Await.LIMIT)
            .build();

    try (var client = HttpClient.newHttpClient()) {
      assertThat(client.send(request, BodyHandlers.ofString()).body())
          .isEqualTo("this is %s (web.1) on host1\n".formatted(id.substring(0, 12)));
    }
  }

  @Test
  void containers_of_two_nodes_reach_each_other_by_name() throws Exception {
    var ports = new ConcurrentHashMap<String, Integer>();
    try (var one = new EmbeddedEngine("host1", "test", ports);
        var other = new EmbeddedEngine("host2", "test", ports)) {
      var web = inNetwork("web", "10.0.1.7");
      var api = inNetwork("api", "10.0.1.8");
      for (var started : List.of(Map.entry(one, web), Map.entry(other, api))) {
        var made =
            EngineContract.get(started.getKey().create(started.getValue(), TaskNetworks.NONE));
        EngineContract.get(started.getKey().start(made.containerId()));
        EngineContract.get(
            started.getKey().overlay().serve(ModelJson.read(OverlayTable.class, TABLE)));
      }

      assertThat(TaskStreamsContract.output(one, "web", "nslookup", "API"))
          .contains("Address: 10.0.1.3\n");
      assertThat(TaskStreamsContract.output(one, "web", "getent", "hosts", "tasks.api"))
          .startsWith("10.0.1.8 ");
      assertThat(TaskStreamsContract.output(one, "web", "wget", "-qO-", "http://api:8080/x"))
          .contains("on host2");
      assertThat(TaskStreamsContract.output(one, "web", "nslookup", "nobody")).contains("NXDOMAIN");
      assertThat(TaskStreamsContract.output(one, "web", "reboot")).isEqualTo("reboot: not found\n");
    }
  }

  @Test
  void a_one_off_container_finds_the_names_of_its_stack_first() throws Exception {
    var table =
        """
        {"Version":1,"Networks":[{"ID":"net1","Settings":{"Name":"app","VXLAN":4097,
          "Subnets":[{"Subnet":"10.0.1.0/24","Gateway":"10.0.1.1"}]},"Services":[
           {"ID":"s1","Name":"a_db","Stack":"a","Aliases":["db"],"VirtualIPs":["10.0.1.2"]},
           {"ID":"s2","Name":"b_db","Stack":"b","Aliases":["db"],"VirtualIPs":["10.0.1.3"]}]}]}\
        """;
    var run = inNetwork("run", "10.0.1.7");
    var container =
        run.spec().containerSpec().withLabels(new TreeMap<>(Map.of(Task.STACK_LABEL, "b")));
    var task = run.withSpec(run.spec().withContainerSpec(container));
    var made = EngineContract.get(engine.create(task, TaskNetworks.NONE));
    EngineContract.get(engine.start(made.containerId()));
    EngineContract.get(engine.overlay().serve(ModelJson.read(OverlayTable.class, table)));

    assertThat(TaskStreamsContract.output(engine, "run", "getent", "hosts", "db"))
        .startsWith("10.0.1.3 ");
  }

  private static Task inNetwork(String id, String address) {
    return EngineContract.task(id, ContainerSpec.ofImage("nginx:1"))
        .withNetworks(List.of(NetworkAttachment.of("net1", List.of(address + "/24"))));
  }
}
