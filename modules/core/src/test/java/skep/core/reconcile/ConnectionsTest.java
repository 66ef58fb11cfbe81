package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.orchestrator.AwaitedPorts;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.overlay.table.OverlayTable.OverlayTask;
import skep.core.routing.IngressRouter;
import skep.ingress.table.IngressTable.Backend;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.ServiceSpec;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.PortStatus;

/// Tests which tasks get new connections, and which tasks keep their open connections.
final class ConnectionsTest {
  private static final String UP = "'skep.compose':'true'";

  private final World world = new World();

  /// The arguments are JSON with `'` for `"`.
  private void start(int replicas, String labels, String ports) {
    var json =
        """
        {'Name':'web','Labels':{%s},'Mode':{'Replicated':{'Replicas':%d}},'EndpointSpec':{'Ports':[%s]},
         'TaskTemplate':{'ContainerSpec':{'Image':'v1'},'Networks':[{'Target':'app'}]}}
        """
            .formatted(labels, replicas, ports);
    world.nodes("n1").network("app", "10.0.1.0/24", false);
    world.service(ModelJson.read(ServiceSpec.class, json.replace('\'', '"'))).run();
  }

  private Task task(String id) {
    return world.state().task(id).orElseThrow();
  }

  private List<String> awaited(String taskId) {
    var service = world.state().service("web").orElseThrow();
    return AwaitedPorts.beforeConnections(world.state(), service, task(taskId)).ports();
  }

  private OverlayService place() {
    return OverlayRouter.places(world.state(), "web").firstEntry().getValue();
  }

  private void reportListening(String taskId, boolean listens) {
    var bound = List.of(PortConfig.of("tcp", 80, 40080, "ingress"));
    var ports = new PortStatus(List.of(), Optional.of(new IngressAddress("172.17.0.2", bound)));
    var status = task(taskId).status().withPortStatus(Optional.of(ports));
    world.put(
        task(taskId)
            .withStatus(status.withMessage(listens ? "started" : StatusTexts.NOT_LISTENING)));
  }

  private void assertConnectionsGoTo(String... ids) {
    assertThat(place().balanced()).extracting(OverlayTask::id).containsExactly(ids);
    assertThat(IngressRouter.routes(world.state(), "web").getFirst().backends())
        .extracting(Backend::taskId)
        .containsExactly(ids);
    assertThat(IngressRouter.httpRoutes(world.state()).getFirst().backends())
        .extracting(Backend::taskId)
        .containsExactly(ids);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          true  | ""                                 | ""                | any
          true  | ""                                 | {'TargetPort':80} | 80/tcp
          true  | ,'skep.compose.expose':'8000/tcp'  | ""                | 8000/tcp
          true  | ,'skep.compose.ready':'started'    | {'TargetPort':80} | ""
          true  | ,'skep.cluster':'kv'               | {'TargetPort':80} | ""
          false | ""                                 | {'TargetPort':80} | ""
          """)
  void an_added_replica_awaits_its_declared_ports_or_any(
      boolean isOfUp, String labels, String ports, String expected) {
    start(1, isOfUp ? UP + labels : "", ports);
    world.scale("web", 2);
    world.settle();

    assertThat(String.join(",", awaited("t2"))).isEqualTo(expected);
    assertThat(awaited("t1")).isEmpty();
  }

  @Test
  void the_only_replica_awaits_nothing() {
    start(0, UP, "");
    world.scale("web", 1);
    world.settle();

    assertThat(awaited("t1")).isEmpty();
  }

  @Test
  void a_replica_that_does_not_listen_keeps_its_name_and_gets_connections_only_as_the_last_one() {
    start(2, UP + ",'skep.route.web.test':'80'", "{'TargetPort':80,'PublishedPort':8080}");
    reportListening("t1", true);

    reportListening("t2", false);
    assertConnectionsGoTo("t1");
    assertThat(place().backends()).hasSize(2);
    assertThat(awaited("t2")).containsExactly("80/tcp");

    reportListening("t1", false);
    assertConnectionsGoTo("t1", "t2");

    reportListening("t2", true);
    assertConnectionsGoTo("t2");
  }

  @Test
  void a_task_waits_for_its_node_until_it_has_a_successor() {
    start(1, UP, "");

    world.nodeState("n1", NodeState.DOWN);
    world.settle();
    assertThat(place().waiting()).extracting(OverlayTask::id).containsExactly("t1");
    assertThat(place().backends()).isEmpty();

    world.nodes("n2").run();
    assertThat(place().waiting()).isEmpty();
    assertThat(place().backends()).extracting(OverlayTask::id).containsExactly("t2");
  }
}
