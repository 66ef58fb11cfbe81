package skep.lab;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// A Compose project in `/srv` of host 1, where its commands are typed.
record Project(Lab lab, String name) {
  private static final Duration LIMIT = Duration.ofMinutes(4);
  private static final Duration RECOVERED = Duration.ofMinutes(2);

  /// Its files find the lab's registry in the variable `REGISTRY`.
  static Project copy(Lab lab, Path directory) {
    var parent = lab.host(1).root().resolve("srv");
    Result.of(LIMIT, List.of("cp", "-r", directory.toString(), parent.toString())).ok();
    var project = new Project(lab, directory.getFileName().toString());
    project.type("echo REGISTRY=" + lab.registry() + " >.env").ok();
    return project;
  }

  /// A new directory with only a Compose file.
  ///
  /// @param compose in which `IMAGES/` stands for the prefix of the lab's test images
  static Project create(Lab lab, String name, String compose) {
    lab.host(1).exec("sh", "-ec", "rm -rf /srv/%1$s; mkdir -p /srv/%1$s".formatted(name)).ok();
    var project = new Project(lab, name);
    project.write(compose);
    return project;
  }

  /// Replaces the Compose file, see {@link #create}.
  void write(String compose) {
    var text = compose.replace("IMAGES/", lab.image(""));
    var file = "/srv/" + name + "/compose.yaml";
    lab.host(1).exec("sh", "-c", "printf %s \"$1\" >" + file, "sh", text).ok();
  }

  /// Runs a line of shell in the project's directory, and prints it with its output.
  Result type(String line) {
    var began = Instant.now();
    var result = lab.host(1).exec(LIMIT, "sh", "-ec", "cd /srv/" + name + "; " + line);
    System.out.printf(
        "%s %s$ %s%n%s%s[exit %d after %d s]%n",
        began,
        name,
        line,
        result.stdout(),
        result.stderr(),
        result.exit(),
        Duration.between(began, Instant.now()).toSeconds());
    return result;
  }

  /// Runs a script that must succeed in a container of a service, through that host's own Engine.
  String in(String service, String script) {
    return in(service, "", script);
  }

  /// @param user empty for the container's own
  String in(String service, String user, String script) {
    for (var host : lab.hosts()) {
      var ids = containers(host, service);
      if (!ids.isEmpty()) {
        return host.exec("docker", "exec", "--user=" + user, ids.getFirst(), "sh", "-c", script)
            .ok();
      }
    }
    throw new AssertionError("no container of %s_%s runs".formatted(name, service));
  }

  /// The hosts on which a service runs.
  List<Host> hosts(String service) {
    return lab.hosts().stream().filter(host -> !containers(host, service).isEmpty()).toList();
  }

  /// The ids of a service's running containers on all hosts.
  List<String> containers(String service) {
    return lab.hosts().stream().flatMap(host -> containers(host, service).stream()).toList();
  }

  private List<String> containers(Host host, String service) {
    var filter = "label=com.docker.swarm.service.name=" + name + "_" + service;
    return host.exec("docker", "ps", "-q", "--no-trunc", "-f", filter).ok().lines().toList();
  }

  /// Repeats `assertions` until they hold, and otherwise fails with their own message.
  static void eventually(Runnable assertions) {
    eventually(RECOVERED, assertions);
  }

  /// The same with a limit of its own.
  static void eventually(Duration limit, Runnable assertions) {
    try {
      Await.within(limit, "the assertions hold", () -> hold(assertions));
    } catch (AssertionError _) {
      assertions.run();
    }
  }

  private static boolean hold(Runnable assertions) {
    try {
      assertions.run();
      return true;
    } catch (AssertionError _) {
      return false;
    }
  }
}
