package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.requests.ControlRequest;
import skep.core.requests.ControlRequest.CreateNetwork;
import skep.core.requests.ControlRequest.CreateService;
import skep.model.ModelJson;
import skep.model.Network.NetworkSpec;
import skep.model.ServiceSpec;
import skep.model.Task.TaskState;

/// The work for 30 tasks with a network, a port and a route, on three managers. Time is virtual, so
/// the counts do not depend on the machine.
class DeployWorkTest {
  private static final int TASKS = 30;

  private final SimScheduler world = new SimScheduler(1);
  private final SimCluster cluster = new SimCluster(world, 3);
  private int requests;

  /// The limits are a sixth above the counts, since any change of the simulation shifts its timing.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          services | log entries | messages | overlay tables | ingress tables
          1        | 46          | 450      | 126            | 67
          10       | 55          | 580      | 150            | 109
          """)
  void a_deploy_stays_within_its_counts(
      int services, int entries, int messages, int overlayTables, int ingressTables) {
    var log = cluster.group().log();
    var sent = cluster.network().sent;
    cluster.group().loseNoResponses();
    cluster.network().repeatNoMessages();
    world.runFor(Duration.ofSeconds(5));
    var network = ask(new CreateNetwork(ModelJson.read(NetworkSpec.class, "{\"Name\": \"net\"}")));
    int earlierEntries = log.size();
    sent.clear();
    cluster.hosts().values().forEach(host -> host.engine.calls.clear());

    for (int number = 1; number <= services; number++) {
      ask(new CreateService(service(number, network, TASKS / services)));
    }
    world.runFor(Duration.ofSeconds(10));

    assertThat(cluster.committed().tasks().values())
        .hasSize(TASKS)
        .allMatch(task -> task.state() == TaskState.RUNNING);
    assertThat(engineCalls())
        .isEqualTo(Map.of("pull", TASKS, "create", TASKS, "start", TASKS, "inspect", TASKS));
    assertThat(log.size() - earlierEntries).as("log entries").isLessThanOrEqualTo(entries);
    sent.keySet().removeIf(kind -> kind.startsWith("Heartbeat"));
    assertThat(sent.values().stream().mapToInt(count -> count).sum())
        .as("messages: %s", sent)
        .isLessThanOrEqualTo(messages);
    assertThat(sent.get("OverlayNetworks")).as("overlay tables").isLessThanOrEqualTo(overlayTables);
    assertThat(sent.get("IngressRoutes")).as("ingress tables").isLessThanOrEqualTo(ingressTables);
  }

  private static ServiceSpec service(int number, String network, int replicas) {
    return ModelJson.read(
        ServiceSpec.class,
        """
        {"Name": "s%1$d", "Labels": {"skep.route.s%1$d.test": "80"},
         "TaskTemplate": {"ContainerSpec": {"Image": "app"}, "Networks": [{"Target": "%2$s"}]},
         "Mode": {"Replicated": {"Replicas": %3$d}},
         "EndpointSpec": {"Ports": [{"Protocol": "tcp", "TargetPort": 81, "PublishMode": "ingress"}]}}
        """
            .formatted(number, network, replicas));
  }

  private Map<String, Integer> engineCalls() {
    var all = new TreeMap<String, Integer>();
    for (var host : cluster.hosts().values()) {
      host.engine.calls.forEach((call, count) -> all.merge(call, count, Integer::sum));
    }
    return all;
  }

  private String ask(ControlRequest request) {
    var response = cluster.submit("request " + ++requests, request).orElseThrow();
    assertThat(world.runUntil(response::isDone, Duration.ofSeconds(5))).isTrue();
    return response.join();
  }
}
