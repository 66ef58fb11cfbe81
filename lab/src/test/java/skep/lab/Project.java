package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// A Compose project in root's home on host 1 of a bootstrapped swarm, where its commands are
/// typed.
record Project(Lab lab, String name) implements AutoCloseable {
  private static final Duration RECOVERED = Duration.ofMinutes(2);

  /// Its files find the lab's registry in the variable `REGISTRY`.
  static Project copy(Lab lab, Path directory) {
    var home = lab.host(1).root().resolve("root");
    Result.of(Operator.LIMIT, List.of("cp", "-r", directory.toString(), home.toString())).ok();
    var project = new Project(lab, directory.getFileName().toString());
    project.type("echo REGISTRY=" + lab.registry() + " >.env").ok();
    return project;
  }

  /// Runs a line of shell in the project's directory, and prints it with its output.
  Result type(String line) {
    System.out.printf("%s %s$ %s%n", Instant.now(), name, line);
    var result = lab.host(1).exec(Operator.LIMIT, "sh", "-ec", "cd ~/" + name + "; " + line);
    System.out.printf("%s%s[exit %d]%n", result.stdout(), result.stderr(), result.exit());
    return result;
  }

  /// Sets the variable `TZ`, and asserts that `up` replaces the containers of these services.
  void redeploy(String... services) {
    var before = containers(services);
    type("echo TZ=Etc/GMT >>.env; skep up").ok();
    assertThat(containers(services)).hasSameSizeAs(before).doesNotContainAnyElementsOf(before);
  }

  /// Reboots every host on which a container of the project runs.
  void reboot() {
    var hosts =
        lab.hosts().stream()
            .filter(host -> !containers(host, "com.docker.stack.namespace=" + name).isEmpty())
            .toList();
    assertThat(hosts).isNotEmpty();
    System.out.printf("%s rebooting %s%n", Instant.now(), hosts);
    hosts.parallelStream().forEach(Host::shutDown);
    hosts.forEach(Host::start);
  }

  /// Repeats `assertions` until they hold, for a server that is still starting.
  static void eventually(Runnable assertions) {
    try {
      Await.within(RECOVERED, "the assertions hold", () -> hold(assertions));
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

  private List<String> containers(String... services) {
    return lab.hosts().stream()
        .flatMap(
            host ->
                Stream.of(services)
                    .flatMap(
                        one ->
                            containers(host, "com.docker.swarm.service.name=" + name + "_" + one)
                                .stream()))
        .toList();
  }

  private List<String> containers(Host host, String label) {
    return host.exec("docker", "ps", "-q", "-f", "label=" + label).ok().lines().toList();
  }

  /// Prints the last state, which explains a failure, and removes the project.
  @Override
  public void close() {
    type("timeout 20 skep stack ps " + name + " || true");
    type("timeout 20 skep logs --tail 8 " + name + " 2>&1 | cut -c -240");
    type("skep down");
  }
}
