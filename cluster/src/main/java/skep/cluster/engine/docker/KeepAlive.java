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

/// Makes a container's TCP connections to a dead peer time out after about two minutes instead of
/// two hours, so that a database frees the sessions and locks of a host that has died.
///
/// The settings are written after the container has started. As sysctls in the container's
/// configuration, they could make the start fail, and would not reach containers that keep running
/// during an upgrade of skep. Thread-safe.
final class KeepAlive {
  private static final System.Logger LOG = System.getLogger(KeepAlive.class.getName());

  /// The nine keep-alive probes of an idle connection span 56 s. The number of probes keeps its
  /// default, because programs that set their own interval rely on it. Unacknowledged data is
  /// retransmitted for 51 s, and the connection times out after 102 s.
  private static final List<String> SETTINGS =
      List.of(
          "net.ipv4.tcp_keepalive_time=60",
          "net.ipv4.tcp_keepalive_intvl=7",
          "net.ipv4.tcp_retries2=8");

  /// The start time of each container when it last got the settings, by container id.
  private final Map<String, String> applied = new ConcurrentHashMap<>();

  /// Returns whether `container` is running and this is the first call since it started.
  boolean isDue(InspectContainerResponse container) {
    var startedAt = Fields.text(container.getState().getStartedAt());
    return Boolean.TRUE.equals(container.getState().getRunning())
        && !startedAt.equals(applied.put(container.getId(), startedAt));
  }

  void forget(String containerId) {
    applied.remove(containerId);
  }

  /// Writes the settings into a container's namespace. Calls are serialized, because a starting
  /// daemon may find hundreds of containers.
  synchronized void apply(InspectContainerResponse running) {
    var settings = settings(running);
    if (settings.isEmpty()) {
      return;
    }
    var program = Stream.concat(Stream.of("sysctl", "-qw"), settings.stream()).toList();
    var result = ContainerNamespace.run(running, program);
    if (!result.isOk()) {
      // This is no warning, because a short job has often exited before the settings are written.
      LOG.log(
          Level.INFO,
          "%s has the kernel's keep-alive times: %s".formatted(running.getName(), result.why()));
    }
  }

  /// Returns the settings that the container does not set itself. Returns none if the container has
  /// no network or shares another namespace, or if it belongs to an in-place project, which must
  /// behave as under Docker Compose.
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
