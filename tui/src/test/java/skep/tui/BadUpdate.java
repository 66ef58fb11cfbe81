package skep.tui;

import static skep.tui.SampleSwarm.pressed;

import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.client.RouteInfo;
import skep.health.SwarmObjects;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceMode;
import skep.model.Task.TaskState;
import skep.protocol.NodeUsage;
import skep.protocol.NodeUsage.UsageReport;
import skep.tui.cells.Area.Size;
import skep.tui.keys.KeyMap;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DemoMode;

/// A story in six screens: an update breaks a service, the dashboard says so, and a key takes the
/// update back.
public final class BadUpdate {
  private static final List<String> NODES = List.of("m1", "m2", "m3", "n4", "n5");

  private BadUpdate() {}

  public static List<DashModel> screens(Size size) {
    var healthy = healthy(size);
    var updated = service("shop/pay:9").withPreviousSpec(Optional.of(service("shop/pay:8").spec()));
    var updating =
        SampleSwarm.changed(
            later(healthy, 2),
            change(
                updated.withUpdateStatus(Optional.of(UpdateStatus.updating(SampleSwarm.NOW, 2)))),
            task(1, "n4", TaskState.STARTING, ""),
            task(2, "n5", TaskState.STARTING, ""));
    var failing =
        SampleSwarm.changed(
            later(updating, 5),
            change(updated),
            task(1, "n4", TaskState.FAILED, "task: non-zero exit (1)"),
            task(2, "n5", TaskState.FAILED, "task: non-zero exit (1)"));
    failing =
        SampleSwarm.after(failing, new DashEvent.LastWords("t-pay-1", "no such table: orders"));
    var seen = pressed(pressed(later(failing, 8), "Shift-Tab"), "k");
    var asked = pressed(later(seen, 11), "b");
    var running = pressed(later(asked, 13), "y");
    var well =
        SampleSwarm.changed(
            SampleSwarm.after(later(running, 15), new DashEvent.Ran(1, 0, "pay\n", "")),
            change(service("shop/pay:8")),
            recovered(1, "n4"),
            recovered(2, "n5"));
    return List.of(healthy, updating, failing, seen, asked, well);
  }

  private static DashModel healthy(Size size) {
    var objects = new ArrayList<ClusterObject>();
    for (int number = 1; number <= NODES.size(); number++) {
      objects.add(SampleSwarm.node(number));
    }
    objects.add(SampleSwarm.service("web", ServiceMode.replicated(4), "nginx:1.27", 443));
    objects.add(SampleSwarm.service("api", ServiceMode.replicated(5), "shop/api:43", 0));
    objects.add(SampleSwarm.service("db", ServiceMode.replicated(1), "postgres:17", 0));
    objects.add(service("shop/pay:8"));
    int next = 0;
    for (var slots : List.of("web 4", "api 5", "db 1", "pay 2")) {
      var name = slots.split(" ")[0];
      for (int slot = 1; slot <= Integer.parseInt(slots.split(" ")[1]); slot++) {
        objects.add(
            SampleSwarm.task(
                SampleSwarm.task(name, slot),
                NODES.get(next++ % NODES.size()),
                TaskState.RUNNING,
                ""));
      }
    }
    objects.add(ModelJson.read(Cluster.class, "{\"ID\":\"c\",\"Spec\":{\"Name\":\"prod\"}}"));
    var routes =
        ModelJson.readList(
            RouteInfo.class,
            """
            [{"Route":"shop.example.com","ServiceID":"s-web","Service":"web","TargetPort":80,
              "Tls":"auto","State":"serving","RequestsPerSecond":1240.5,"P95Millis":50}]
            """);
    var settings =
        new DashModel.Settings(false, false, true, false, ZoneOffset.UTC, "", "", DemoMode.NONE);
    var model = DashModel.start(size, KeyMap.DEFAULT, settings, SampleSwarm.NOW);
    model =
        SampleSwarm.withNews(
            model,
            SampleSwarm.observed(routes),
            new SwarmNews.Loaded(SwarmObjects.of(100, objects)));
    for (int sample = 0; sample < 8; sample++) {
      var nodes = new ArrayList<NodeUsage>();
      for (int i = 0; i < NODES.size(); i++) {
        double cpu = 18 + 9 * i + 3 * (sample * (i + 2) % 5);
        nodes.add(
            NodeUsage.of(SampleSwarm.NOW, cpu, (2L + i) << 30, 8L << 30, 0, 0, List.of())
                .of(NODES.get(i), NODES.get(i), List.of()));
      }
      model =
          SampleSwarm.withNews(
              model, new SwarmNews.Measured(new UsageReport(SampleSwarm.NOW, nodes)));
    }
    return SampleRecord.read(model);
  }

  private static Service service(String image) {
    return SampleSwarm.service("pay", ServiceMode.replicated(2), image, 0);
  }

  private static ObjectChange change(Service service) {
    return new ObjectChange(300, SampleSwarm.NOW.plusSeconds(2), false, service, "");
  }

  private static ObjectChange task(int slot, String node, TaskState state, String error) {
    return SampleSwarm.change(
        301, SampleSwarm.task(SampleSwarm.task("pay", slot), node, state, error));
  }

  private static ObjectChange recovered(int slot, String node) {
    return task(slot, node, TaskState.RUNNING, "");
  }

  private static DashModel later(DashModel model, int seconds) {
    var ticked =
        SampleSwarm.after(model, new DashEvent.Ticked(SampleSwarm.NOW.plusSeconds(seconds)));
    var swarm = ticked.swarm();
    var live = new SwarmView.DaemonConnection.Live("m2", Duration.ofMillis(8), "");
    return SampleSwarm.withNews(
        ticked,
        new SwarmView.SwarmNews.Observed(
            swarm.status().orElseThrow(), swarm.ports(), swarm.routes(), swarm.problems(), live));
  }
}
