package skep.shell;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import skep.client.SwarmStatus;
import skep.health.SwarmObjects;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;

/// Views of a swarm for tests: managers m1 to m3, worker n4, one service.
public final class Views {
  public static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

  private Views() {}

  /// With this many of three managers there.
  public static SwarmView managers(int reachable) {
    return view(
        status(reachable),
        node("m1", "ready"),
        node("m2", "ready"),
        node("m3", "ready"),
        node("n4", "ready"),
        service("web", 2),
        task("web", 1, "m1", "running", "running", ""),
        task("web", 2, "n4", "running", "running", ""));
  }

  public static SwarmView view(SwarmStatus status, ClusterObject... objects) {
    return updated(SwarmView.UNKNOWN, status, objects);
  }

  /// The view after all objects were read again.
  public static SwarmView updated(SwarmView before, SwarmStatus status, ClusterObject... objects) {
    var live = new DaemonConnection.Live("m1", Duration.ofMillis(8), "");
    return before.after(
        List.of(
            new SwarmNews.Observed(status, List.of(), List.of(), List.of(), live),
            new SwarmNews.Loaded(SwarmObjects.of(1, List.of(objects)))),
        NOW);
  }

  public static SwarmStatus status(int reachable) {
    var managers = new ArrayList<String>();
    for (int number = 1; number <= 3; number++) {
      managers.add(
          """
          {"ID":"r%1$d","Hostname":"m%1$d","Addr":"","Role":"voter","Voter":true,"Reachable":%2$s,"Leader":%3$s%4$s}\
          """
              .formatted(
                  number,
                  number <= reachable,
                  number == 1,
                  number <= reachable ? ",\"ClockSkewMs\":0" : ""));
    }
    var state = reachable == 3 ? "HEALTHY" : reachable == 2 ? "DEGRADED" : "NO QUORUM";
    return ModelJson.read(
        SwarmStatus.class,
        """
        {"ClusterID":"c","Source":"m1","Now":"2026-01-01T12:00:00Z","AsOf":"2026-01-01T12:00:00Z",
         "Linearizable":true,"Revision":7,"State":"%s","Self":"r1","Role":"leader","Term":12,
         %s "LeaderlessMs":0,"CommitIndex":1,"LastIndex":1,"Voters":3,"Reachable":%d,"Quorum":2,
         "Tolerance":%d,"Writable":%s,"Warnings":[],"Managers":[%s]}\
        """
            .formatted(
                state,
                reachable > 1 ? "\"Leader\":\"r1\"," : "",
                reachable,
                Math.max(0, reachable - 2),
                reachable > 1,
                String.join(",", managers)));
  }

  /// With certificates of managers that expire after this.
  public static SwarmStatus expiring(SwarmStatus status, Duration after) {
    var end = status.now().plus(after);
    return ModelJson.read(
        SwarmStatus.class,
        ModelJson.write(status)
            .replace("\"ID\":\"r", "\"CertificateExpires\":\"" + end + "\",\"ID\":\"r"));
  }

  public static Node node(String name, String state) {
    return ModelJson.read(
        Node.class,
        """
        {"ID":"%1$s-id","Version":{"Index":%5$d},"Spec":{"Role":"%3$s","Availability":"active","Labels":{"disk":"ssd"}},
         "Description":{"Hostname":"%1$s"},"Status":{"State":"%2$s","Message":"%4$s"}}\
        """
            .formatted(
                name,
                state,
                name.startsWith("m") ? "manager" : "worker",
                state.equals("down") ? "heartbeat failure" : "",
                state.equals("down") ? 2 : 1));
  }

  public static Service service(String name, int replicas) {
    return ModelJson.read(
        Service.class,
        """
        {"ID":"%1$s-id","Spec":{"Name":"%1$s","Labels":{"team":"a"},
          "TaskTemplate":{"ContainerSpec":{"Image":"nginx:1.27"}},
          "Mode":{"Replicated":{"Replicas":%2$d}},
          "EndpointSpec":{"Ports":[{"Protocol":"tcp","TargetPort":80,"PublishedPort":8080}]}}}\
        """
            .formatted(name, replicas));
  }

  public static Task task(
      String service, int slot, String node, String desired, String state, String error) {
    return ModelJson.read(
        Task.class,
        """
        {"ID":"%1$s%2$d%4$s%5$s","ServiceID":"%1$s-id","ServiceName":"%1$s","Slot":%2$d,"NodeID":"%3$s-id",
         "Spec":{"ContainerSpec":{"Image":"nginx:1.27"}},"DesiredState":"%4$s",
         "Status":{"State":"%5$s","Err":"%6$s"}}\
        """
            .formatted(service, slot, node, desired, state, error));
  }
}
