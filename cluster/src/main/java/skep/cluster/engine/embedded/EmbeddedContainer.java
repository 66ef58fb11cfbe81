package skep.cluster.engine.embedded;

import com.sun.net.httpserver.HttpServer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.cluster.engine.LogOwner;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskMounts;
import skep.model.ContainerSpec;
import skep.model.NodeDescription;
import skep.model.PortConfig;
import skep.model.Task;

/// A simulated container. Immutable, except for its server.
///
/// @param server empty when the container is not running, or its engine has no servers
/// @param log the same for all states of the container
record EmbeddedContainer(
    String id,
    Task task,
    Phase phase,
    int exitCode,
    Instant changedAt,
    Optional<HttpServer> server,
    EmbeddedLog log) {

  /// As Docker sets it: the requested hostname, or the short container id.
  String hostname() {
    var asked = task.spec().containerSpec().hostname();
    return asked.isEmpty() ? id.substring(0, 12) : asked;
  }

  EmbeddedContainer running(Optional<HttpServer> answering, Instant now) {
    return new EmbeddedContainer(id, task, Phase.RUNNING, 0, now, answering, log);
  }

  EmbeddedContainer exited(int code, Instant now) {
    return new EmbeddedContainer(id, task, Phase.EXITED, code, now, Optional.empty(), log);
  }

  /// All ports of the service lead to the one server; without ports, port 80 does.
  TaskContainer seen() {
    var ports = new ArrayList<PortConfig>();
    if (server.isPresent()) {
      int given = server.get().getAddress().getPort();
      for (var asked : task.endpoint().ports()) {
        ports.add(PortConfig.of(asked.protocol(), asked.targetPort(), given, asked.publishMode()));
      }
      if (ports.isEmpty()) {
        ports.add(PortConfig.of("tcp", 80, given, "host"));
      }
    }
    int pid = phase == Phase.RUNNING ? Math.toIntExact(ProcessHandle.current().pid()) : 0;
    var spec = task.spec().containerSpec();
    var check = spec.healthcheck().map(it -> it.test()).orElse(List.of());
    boolean isChecked = phase == Phase.RUNNING && check.size() > 1;
    boolean isFailing = isChecked && check.getLast().equals("false");
    var otherwise = isChecked && spec.image().contains("crash") ? Health.STARTING : Health.NONE;
    return TaskContainer.created(id, task.id())
        .withOwner(
            new LogOwner(
                task.id(), task.name(), task.serviceId(), task.serviceName(), task.stack(), false))
        .withIsAttached(ContainerSpec.isAttached(task.labels()))
        .withPhase(phase)
        .withHealth(isFailing ? Health.UNHEALTHY : otherwise)
        .withFailedCheck(isFailing ? "health check exited with 1" : "")
        .withPid(pid)
        .withExitCode(exitCode)
        .withChangedAt(changedAt)
        .withPorts(List.copyOf(ports))
        .withWritten(TaskMounts.of(task, NodeDescription.UNKNOWN).written());
  }
}
