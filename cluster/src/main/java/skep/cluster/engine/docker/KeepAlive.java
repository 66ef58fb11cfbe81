package skep.cluster.engine.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.HostConfig;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import skep.core.orchestrator.ContainerLabels;
import skep.model.Fields;

/// Makes a container's kernel give up a dead TCP peer after about two minutes instead of two hours,
/// so that a database frees the sessions and locks of a host that has died.
///
/// The settings are written after the start. As sysctls of the container they could fail its start,
/// and would not reach the containers that run through an upgrade. Thread-safe.
final class KeepAlive {
  private static final System.Logger LOG = System.getLogger(KeepAlive.class.getName());

  /// The nine probes of an idle connection span 56 s. Their number stays, because programs that set
  /// their own interval rely on it. Data is retransmitted for 51 s, and given up after 102 s.
  private static final List<String> SETTINGS =
      List.of(
          "net.ipv4.tcp_keepalive_time=60",
          "net.ipv4.tcp_keepalive_intvl=7",
          "net.ipv4.tcp_retries2=8");

  /// The start time of the run that has the settings, by container id.
  private final Map<String, String> applied = new ConcurrentHashMap<>();

  /// Whether `container` runs, and this is the first call for that run.
  boolean isDue(InspectContainerResponse container) {
    var startedAt = Fields.text(container.getState().getStartedAt());
    return Boolean.TRUE.equals(container.getState().getRunning())
        && !startedAt.equals(applied.put(container.getId(), startedAt));
  }

  void forget(String containerId) {
    applied.remove(containerId);
  }

  /// One at a time, because a daemon that starts may find hundreds of containers.
  synchronized void apply(InspectContainerResponse running) {
    var settings = settings(running);
    if (settings.isEmpty()) {
      return;
    }
    var program = Stream.concat(Stream.of("sysctl", "-qw"), settings.stream()).toList();
    var result = ContainerNamespace.run(running, program);
    if (!result.isOk()) {
      // A short job has often ended by now.
      LOG.log(
          Level.INFO,
          "%s has the kernel's keep-alive times: %s".formatted(running.getName(), result.why()));
    }
  }

  /// None for a namespace that is not the container's own, and for a project in place, which
  /// behaves as under Docker Compose.
  static List<String> settings(InspectContainerResponse container) {
    var config = Optional.ofNullable(container.getHostConfig()).orElseGet(HostConfig::new);
    var mode = Fields.text(config.getNetworkMode());
    var labels = Optional.ofNullable(container.getConfig().getLabels()).orElse(Map.of());
    if (List.of("", "host", "none").contains(mode)
        || mode.startsWith("container:")
        || labels.containsKey(ContainerLabels.DIRECTORY)) {
      return List.of();
    }
    var own = Optional.ofNullable(config.getSysctls()).orElse(Map.of()).keySet();
    return SETTINGS.stream()
        .filter(it -> own.stream().noneMatch(key -> it.startsWith(key.replace('/', '.') + "=")))
        .toList();
  }
}
