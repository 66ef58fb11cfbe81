package skep.lab;

import java.time.Duration;
import java.util.ArrayList;

/// Runs scripts in the containers of services. Each call waits until the host has such a container.
record ServiceContainers(Skep skep) {
  private static final Duration STARTED = Duration.ofMinutes(2);

  private static final String IN_NETWORK =
      """
      set -- $(docker inspect -f '{{.State.Pid}} {{.ResolvConfPath}}' $1) "$2"
      nsenter -n -t $1 unshare -m sh -c "mount --bind $2 /etc/resolv.conf; $3"
      """;

  private static final String LOOKUP =
      "lookup() { getent ahostsv4 $1 | awk '/STREAM/ {print $1}'; }\n";

  /// The id of a running container of the service.
  String id(int host, String service) {
    var running = new ArrayList<String>();
    Await.within(
        STARTED,
        "%s runs on h%d".formatted(service, host),
        () -> running.addAll(skep.containers(host, service)));
    return running.getFirst();
  }

  /// Runs a script with the container's own programs.
  Result exec(int host, String service, String script) {
    return skep.host(host).exec("docker", "exec", id(host, service), "sh", "-c", script);
  }

  /// Runs a script as root with the host's programs, and with the container's network and resolver.
  /// In the script, `lookup NAME` prints the IPv4 addresses of a name.
  Result inNetwork(int host, String service, String script) {
    return skep.host(host).exec("sh", "-c", IN_NETWORK, "sh", id(host, service), LOOKUP + script);
  }

  /// The IPv4 address of a container that is in one network.
  String address(int host, String service) {
    var format = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}";
    return skep.host(host).exec("docker", "inspect", "-f", format, id(host, service)).ok();
  }
}
