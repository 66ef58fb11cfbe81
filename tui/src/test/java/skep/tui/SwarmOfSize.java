package skep.tui;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import skep.health.SwarmObjects;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.ServiceMode;
import skep.model.Task.TaskState;
import skep.tui.cells.Area.Size;
import skep.tui.keys.KeyMap;
import skep.tui.model.DashModel;
import skep.tui.model.DemoMode;

/// A healthy swarm with as many nodes, services and tasks as a test wants.
public final class SwarmOfSize {
  private SwarmOfSize() {}

  /// @param tasks of each service, which are spread over all nodes
  public static DashModel dashboard(Size size, int nodes, int services, int tasks) {
    var objects = new ArrayList<ClusterObject>();
    for (int number = 1; number <= nodes; number++) {
      objects.add(SampleSwarm.node(number));
    }
    int next = 0;
    for (int service = 1; service <= services; service++) {
      var name = "app%02d".formatted(service);
      objects.add(
          SampleSwarm.service(name, ServiceMode.replicated(tasks), "example/app:" + service, 0));
      for (int slot = 1; slot <= tasks; slot++) {
        int number = next++ % nodes + 1;
        var node = (number <= 3 ? "m" : "n") + number;
        objects.add(SampleSwarm.task(SampleSwarm.task(name, slot), node, TaskState.RUNNING, ""));
      }
    }
    objects.add(ModelJson.read(Cluster.class, "{\"ID\":\"c\",\"Spec\":{\"Name\":\"prod\"}}"));
    var settings =
        new DashModel.Settings(false, false, false, false, ZoneOffset.UTC, "", "", DemoMode.NONE);
    var model = DashModel.start(size, KeyMap.DEFAULT, settings, SampleSwarm.NOW);
    return SampleSwarm.withNews(
        model,
        SampleSwarm.observed(List.of()),
        new SwarmNews.Loaded(SwarmObjects.of(100, objects)));
  }

  /// Three nodes on which nothing runs yet.
  public static DashModel of0(Size size) {
    return dashboard(size, 3, 0, 0);
  }

  /// 3 tasks on 3 nodes.
  public static DashModel of3(Size size) {
    return dashboard(size, 3, 1, 3);
  }

  /// 200 tasks on 12 nodes.
  public static DashModel of200(Size size) {
    return dashboard(size, 12, 20, 10);
  }

  /// 5,000 tasks on 100 nodes.
  public static DashModel of5000(Size size) {
    return dashboard(size, 100, 50, 100);
  }
}
