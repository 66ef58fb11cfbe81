package skep.model;

import io.avaje.jsonb.Json;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import skep.model.ContainerSpec.Mount;

/// Access that a service gets by a mount of `/var/run/docker.sock`.
public enum SocketAccess {
  /// Reading the swarm, and the containers of its node.
  READ,
  /// Everything that the operator of the node can do.
  FULL,
  /// The Docker Engine of the node, which knows no swarm.
  ENGINE;

  /// The label of a service with its access. Without it, the swarm's setting applies.
  public static final String LABEL = "skep.socket-access";

  private static final List<String> SOCKETS = List.of("/var/run/docker.sock", "/run/docker.sock");

  /// The name in labels, in JSON and on the command line.
  @Json.Value
  public String wire() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// @param labels of a service, as its nodes get them
  public static SocketAccess of(Map<String, String> labels) {
    return find(labels.getOrDefault(LABEL, "")).orElse(READ);
  }

  private static Optional<SocketAccess> find(String word) {
    return Arrays.stream(values()).filter(access -> access.wire().equals(word)).findFirst();
  }

  /// What is wrong with the label of a service.
  public static Optional<String> problem(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(LABEL))
        .filter(word -> find(word).isEmpty())
        .map(word ->
            "label %s is '%s': must be one of %s"
                .formatted(
                    LABEL,
                    Limits.shortened(word),
                    Arrays.stream(values())
                        .map(SocketAccess::wire)
                        .collect(Collectors.joining(", "))));
  }

  /// Whether the Docker Engine listens at this path.
  public static boolean isEngines(@Nullable String path) {
    return path != null && SOCKETS.contains(path);
  }

  public static boolean isAskedBy(Mount mount) {
    return mount.type().equals("bind") && isEngines(mount.source());
  }

  public static boolean isAskedBy(ServiceSpec service) {
    return service.taskTemplate().containerSpec().mounts().stream()
        .anyMatch(SocketAccess::isAskedBy);
  }

  /// The labels of a service as its nodes get them. Nodes do not know the swarm's setting, so a
  /// service that mounts the socket and has no label gets the setting as its label.
  public SortedMap<String, String> labelsFor(ServiceSpec service) {
    if (this == READ || service.labels().containsKey(LABEL) || !isAskedBy(service)) {
      return service.labels();
    }
    var labels = new TreeMap<>(service.labels());
    labels.put(LABEL, wire());
    return labels;
  }

  /// What people should know before the service starts; empty if it mounts no socket, has the
  /// label, or may do more than read.
  public Optional<String> warning(ServiceSpec service) {
    return this == READ && isAskedBy(service) && !service.labels().containsKey(LABEL)
        ? Optional.of(
            "%s can read the swarm at /var/run/docker.sock and change nothing: the label %s=full allows all"
                .formatted(service.name(), LABEL))
        : Optional.empty();
  }
}
