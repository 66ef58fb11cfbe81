package skep.lab;

import java.time.Duration;
import java.util.List;

/// A Compose project whose directory is on host 1.
record ProjectOnHost(Skep skep, String name) {
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(3);

  /// Writes its Compose file, with the lab's nginx in place of the word `IMAGE`.
  ProjectOnHost compose(String yaml) {
    return write("compose.yaml", yaml.replace("IMAGE", skep.image("nginx")));
  }

  ProjectOnHost write(String file, String text) {
    var script = "mkdir -p /srv/$1 && printf %s \"$3\" >/srv/$1/$2";
    skep.host(1).exec("sh", "-c", script, "sh", name, file, text).ok();
    return this;
  }

  /// Runs a shell line in its directory.
  Result run(String line) {
    return skep.host(1).exec(COMMAND_LIMIT, "sh", "-ec", "cd /srv/%s; %s".formatted(name, line));
  }

  /// The ids of its running containers on all hosts.
  List<String> containers() {
    var filter = "label=com.docker.stack.namespace=" + name;
    return skep.lab().hosts().stream()
        .flatMap(host -> host.exec("docker", "ps", "-qf", filter).ok().lines())
        .toList();
  }
}
