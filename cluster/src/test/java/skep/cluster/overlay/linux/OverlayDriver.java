package skep.cluster.overlay.linux;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.cluster.engine.docker.DockerEngine;
import skep.core.overlay.table.OverlayTable;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.Task.NetworkAttachment;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskBuilder;
import skep.model.TaskSpec;

/// Builds a node's networks without a swarm, for tests and benchmarks on hosts: serves a table that
/// it reads, one network more each time, then starts containers. Each is one argument, `NAME IMAGE
/// NETWORK=IP/BITS...`.
public final class OverlayDriver {
  private OverlayDriver() {}

  /// @param arguments node id, containers
  public static void main(String[] arguments) throws Exception {
    var table = ModelJson.read(OverlayTable.class, System.in.readAllBytes());
    try (var engine = DockerEngine.ofEnvironment("driven");
        var overlay =
            new LinuxOverlay(engine, arguments[0], Path.of("/tmp/overlay.json"), () -> {})) {
      for (int count = 1; count <= table.networks().size(); count++) {
        var part = new OverlayTable(count, table.nodes(), table.networks().subList(0, count));
        long begun = System.nanoTime();
        var problems = overlay.serve(part).get();
        say("served in %d ms %s".formatted((System.nanoTime() - begun) / 1_000_000, problems));
      }
      for (var given : List.of(arguments).subList(1, arguments.length)) {
        var task = task(given.split(" "), arguments[0]);
        var made = engine.create(task, overlay.join(task).get()).get();
        engine.start(made.containerId()).get();
        say(task.id() + " " + made.containerId().substring(0, 12));
      }
    }
  }

  private static void say(String line) {
    System.out.write((line + "\n").getBytes(UTF_8), 0, line.length() + 1);
    System.out.flush();
  }

  private static Task task(String[] words, String nodeId) {
    var networks = new ArrayList<NetworkAttachment>();
    for (var place : List.of(words).subList(2, words.length)) {
      var sides = place.split("=");
      networks.add(NetworkAttachment.of(sides[0], List.of(sides[1].split(","))));
    }
    return TaskBuilder.builder()
        .id(words[0])
        .serviceId(words[0])
        .serviceName(words[0])
        .slot(1)
        .nodeId(Optional.of(nodeId))
        .spec(TaskSpec.of(ContainerSpec.ofImage(words[1])))
        .status(TaskStatus.of(Instant.EPOCH, TaskState.ASSIGNED, ""))
        .build()
        .withNetworks(networks);
  }
}
