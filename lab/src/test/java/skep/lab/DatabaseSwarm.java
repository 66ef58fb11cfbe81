package skep.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// Three bootstrapped systemd hosts with the stack `shop`: PostgreSQL on a named volume.
record DatabaseSwarm(Lab lab, Operator operator) implements AutoCloseable {
  static final String SERVICE = "shop_db";
  static final String VOLUME = "shop_data";

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /// New hosts, without skep.
  static DatabaseSwarm up(Path home) {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    return new DatabaseSwarm(Lab.recreate(3, "--systemd"), Operator.at(home));
  }

  /// Installs or upgrades skep.
  ///
  /// @param role of hosts 2 and 3
  void bootstrap(Operator by, String role) {
    var inventory =
        """
        cluster: lab
        ssh: {user: root}
        hosts:
          - {name: h1, address: %s, role: manager}
          - {name: h2, address: %s, role: %s}
          - {name: h3, address: %s, role: %s}
        """
            .formatted(
                lab.host(1).address(), lab.host(2).address(), role, lab.host(3).address(), role);
    by.skep("bootstrap", "apply", "--yes", "-f", by.write("hosts.yaml", inventory).toString()).ok();
  }

  /// @param order of updates; another one also changes the container
  Result deploy(String order, String... flags) {
    var stack =
        """
        services:
          db:
            image: %1$s
            environment: {ORDER: %2$s}
            ports: ["5432:5432"]
            volumes: ["data:/var/lib/postgresql/data"]
            deploy:
              update_config: {order: %2$s, monitor: 1s}
              restart_policy: {delay: 1s}
        volumes:
          data:
        """
            .formatted(lab.image("postgres"), order);
    lab.host(1).install(operator.write("shop.yaml", stack), "/root/shop.yaml");
    return skep("stack deploy -c /root/shop.yaml shop " + String.join(" ", flags));
  }

  /// Runs a command line without quotes on host 1.
  Result skep(String line) {
    return skep(lab.host(1), line);
  }

  Result skep(Host host, String line) {
    return host.exec(Operator.LIMIT, ("skep " + line).split(" "));
  }

  /// Repeats a command until its output has all `texts`.
  void awaitOutput(Host host, String line, String... texts) {
    try {
      Await.within(
          TIMEOUT,
          line + " says " + List.of(texts),
          () -> Stream.of(texts).allMatch(skep(host, line).stdout()::contains));
    } catch (AssertionError timeout) {
      throw new AssertionError(timeout.getMessage() + "\n" + skep(host, line), timeout);
    }
  }

  /// Waits until the swarm says that the database does not run, and names its volume.
  void awaitWaiting(Host asked, Host named) {
    awaitOutput(asked, "service ls", "0/1");
    awaitOutput(asked, "service why " + SERVICE, VOLUME, node(named));
  }

  /// Waits until the database runs on `host` and nowhere else.
  void awaitOn(Host host) {
    Await.within(
        TIMEOUT, "the database runs on " + host.name(), () -> running().equals(List.of(host)));
  }

  void stop() {
    skep("scale " + SERVICE + "=0").ok();
    Await.within(TIMEOUT, "the database stops", () -> running().isEmpty());
  }

  List<Host> running() {
    return lab.hosts().stream().filter(host -> !container(host).isEmpty()).toList();
  }

  /// Hosts whose Engine has the volume.
  List<Host> copies() {
    return lab.hosts().stream()
        .filter(host -> host.exec("docker", "volume", "inspect", VOLUME).exit() == 0)
        .toList();
  }

  /// Id of the database's running container; empty without one.
  static String container(Host host) {
    return host.exec("docker", "ps", "-q", "-f", "name=" + SERVICE).ok();
  }

  static String node(Host host) {
    return host.name().replace("h", "docker-node0");
  }

  /// Prints the last state, which explains a failure.
  @Override
  public void close() {
    try {
      for (var line : List.of("node ls", "volume ls", "service ps --no-trunc " + SERVICE)) {
        System.out.println(skep(line).stdout());
      }
    } finally {
      Skep.scrap(lab);
    }
  }
}
