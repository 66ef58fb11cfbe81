package skep.lab;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/// The deploy whose cost is measured: ten services with three replicas each in one overlay network,
/// on three hosts, by Docker's own client.
///
/// @param socket of the swarm's API on host 1, without the first slash
record FixedStack(Skep skep, String socket) {
  private static final int SERVICES = 10;
  private static final int REPLICAS = 3;
  private static final List<Integer> HOSTS = List.of(1, 2, 3);
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  static FixedStack onSkep(Skep skep) {
    return new FixedStack(skep, "run/skep/skep.sock");
  }

  /// The test image as Docker's client pins it, so that no node asks the registry.
  static String image(Skep skep) {
    return skep.host(1)
        .exec("docker", "inspect", "-f", "{{index .RepoDigests 0}}", skep.image("nginx"))
        .ok();
  }

  /// The swarm must have no other tasks.
  ///
  /// @return seconds until all replicas ran
  double deploy() {
    return deploy(_ -> "", "");
  }

  /// The same with a route to each service, and an attachable network as `skep up` makes it.
  double deployWithRoutes() {
    return deploy("skep.route.s%d.test=80"::formatted, "networks: {default: {attachable: true}}\n");
  }

  /// @param label of the service with this number; empty: none
  /// @param networks that section of the file
  private double deploy(IntFunction<String> label, String networks) {
    var image = image(skep);
    var file = new StringBuilder(networks + "services:\n");
    for (int number = 1; number <= SERVICES; number++) {
      file.append(
          "  s%d: {image: '%s', deploy: {replicas: %d, labels: [%s]}}\n"
              .formatted(number, image, REPLICAS, label.apply(number)));
    }
    var api = new SwarmSocket(skep.host(1).root().resolve(socket));
    long started = System.nanoTime();
    docker("stack deploy --resolve-image never -c - bench <<END\n" + file + "END");
    Await.within(TIMEOUT, "the stack runs", () -> isRunning(api));
    double seconds = (System.nanoTime() - started) / 1e9;
    Await.within(TIMEOUT, "its containers run", () -> count("ps") == SERVICES * REPLICAS);
    return seconds;
  }

  private static boolean isRunning(SwarmSocket api) {
    try {
      return api.tasks().stream().filter(task -> task.isRunning()).count() == SERVICES * REPLICAS;
    } catch (UncheckedIOException busy) {
      return false;
    }
  }

  /// Adds a service with a route to the stack, and waits until each node's proxy serves it.
  void addRoute() {
    docker(
        "service create -d --no-resolve-image --name bench_routed --network bench_default"
            + " -l com.docker.stack.namespace=bench -l skep.route.bench.test=80 "
            + image(skep));
    var request = "curl -sf -m 2 -H 'Host: bench.test' http://127.0.0.1/";
    Predicate<Integer> isServing = host -> skep.shell(host, request).exit() == 0;
    Await.within(TIMEOUT, "all nodes serve the route", () -> HOSTS.stream().allMatch(isServing));
  }

  void remove() {
    docker("stack rm bench");
    Await.within(TIMEOUT, "its containers are gone", () -> count("ps") == 0);
    Await.within(TIMEOUT, "its network is gone", () -> count("network ls") == 0);
  }

  private void docker(String arguments) {
    skep.shell(1, "docker -H unix:///" + socket + " " + arguments).ok();
  }

  /// The stack's objects that the Engines list.
  private long count(String list) {
    return HOSTS.stream()
        .mapToLong(
            host -> skep.shell(host, "docker " + list + " -qf name=bench_").ok().lines().count())
        .sum();
  }
}
