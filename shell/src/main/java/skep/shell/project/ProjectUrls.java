package skep.shell.project;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.client.RouteInfo;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.core.urls.WebPorts;
import skep.model.Deployment;
import skep.model.Node;
import skep.model.PortConfig;
import skep.model.PrivatePorts;
import skep.model.Service;
import skep.model.Task.TaskState;
import skep.model.UrlCheck.UrlOutcome;
import skep.protocol.TcpProbe;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.context.DirectHosts;
import skep.shell.format.TextTable;
import skep.shell.project.CheckedAddresses.Published;
import skep.shell.project.ProjectAddresses.ProjectAddress;
import skep.shell.stack.ProjectFaults;
import skep.text.Value;

/// Waits for the certificates of a project's routes, and prints where the project is reached. The
/// last line is the application's URL, if it has one.
final class ProjectUrls {
  private static final int SHOWN_MAX = 20;
  private static final Duration PROBE_RETRIES = Duration.ofSeconds(3);
  private static final Duration PROBE_PAUSE = Duration.ofMillis(200);

  private ProjectUrls() {}

  /// @param deployment the id of the one that the command has waited for
  /// @param answerLimit how long the application may take to answer
  /// @throws UserError when the project has a [fault][ProjectFaults], a route does not serve its
  ///   clients, or the application does not answer
  static Exit print(
      CommandContext context,
      Arguments arguments,
      StackSpecs specs,
      Optional<String> deployment,
      Duration answerLimit) {
    var wait = new CertificateWait(context, specs.services().keySet(), RouteInfo::refusesClients);
    var exit = wait.run(arguments);
    if (exit != Exit.OK) {
      return exit;
    }
    // The faults come first, because the requests to the URLs would blame the application.
    ProjectFaults.requireNone(context, specs.stack());
    var services =
        context.get(ServicesApi.ofStack(specs.stack())).stream()
            .filter(service -> specs.services().containsKey(service.name()))
            .toList();
    var served = wait.routes().stream().filter(ProjectUrls::isServed).toList();
    var nodes = context.get(NodesApi.list());
    var ports = ports(context, services, nodes);
    var addresses =
        ProjectAddresses.sorted(
            new CheckedAddresses(
                    context, answerLimit, () -> hasPassed(context, specs.stack(), deployment))
                .of(services, served, ports));
    var urls = addresses.reversed().stream().filter(ProjectAddress::isUrl).toList();
    context.result().put("URLs", Value.list(urls, url -> Value.of(url.address())));
    if (!addresses.isEmpty() && nodes.stream().filter(ProjectUrls::isReady).count() > 1) {
      otherHosts(ports, addresses.getLast()).ifPresent(context::warn);
    }
    show(
        context,
        specs.stack(),
        addresses,
        wait.routes().stream().noneMatch(RouteInfo::refusesClients));
    wait.requireServed();
    return Exit.OK;
  }

  private static List<Deployment> deployments(CommandContext context, String stack) {
    return context.get(StacksApi.state(stack)).deployments();
  }

  /// Whether the leader has passed the URLs of this deployment. A command that has changed nothing
  /// repeats the last verdict about a URL that was already down.
  private static boolean hasPassed(CommandContext context, String stack, Optional<String> id) {
    var all = deployments(context, stack);
    return all.stream()
        .filter(it -> id.map(it.id()::equals).orElse(it.equals(all.getLast())))
        .flatMap(it -> it.urlCheck().stream())
        .filter(check ->
            id.isPresent() || check.baselines().stream().anyMatch(it -> it.failure().isPresent()))
        .anyMatch(check -> check.outcome() == UrlOutcome.PASSED);
  }

  /// The note for an address that names one host, although all have its port.
  static Optional<String> otherHosts(List<Published> ports, ProjectAddress best) {
    return ports.stream()
        .filter(each -> !each.port().isHostMode())
        .filter(each -> PortConfig.coversFamily(each.port().hostIps(), each.host()))
        .filter(each ->
            Stream.of("", "http", "https")
                .map(scheme ->
                    ProjectAddresses.of(best.service(), each.port(), each.host(), scheme).address())
                .anyMatch(best.address()::equals))
        .findFirst()
        .map(each ->
            "note: port %d is published on every host, not only on %s"
                .formatted(each.port().publishedPort(), each.host()));
  }

  private static boolean isReady(Node node) {
    return node.status().state() == Node.NodeState.READY;
  }

  private static void show(
      CommandContext context, String stack, List<ProjectAddress> addresses, boolean isServed) {
    boolean hasUrl = !addresses.isEmpty() && addresses.getLast().isUrl();
    if (addresses.size() > (hasUrl ? 1 : 0)) {
      var table = new TextTable("SERVICE  ADDRESS");
      addresses.reversed().stream()
          .limit(SHOWN_MAX)
          .forEach(each -> table.row(each.service(), each.address()));
      context.console().out().print(table.toString());
      if (addresses.size() > SHOWN_MAX) {
        context.line("and %d more; see `skep ingress ls`".formatted(addresses.size() - SHOWN_MAX));
      }
    }
    var live = context.console().table();
    if (live.isPresent() && isServed) {
      var url = hasUrl ? ": " + addresses.getLast().address() : "";
      context.line("%s is up in %s%s".formatted(stack, live.get().elapsed(), url));
    } else {
      context.line(hasUrl ? addresses.getLast().address() : stack + " is up");
    }
  }

  private static boolean isServed(RouteInfo route) {
    return route.isProxied()
        || List.of(RouteInfo.PARTLY_BLOCKED, RouteInfo.MAINTENANCE).contains(route.state());
  }

  private static List<Published> ports(
      CommandContext context, List<Service> services, List<Node> nodes) {
    if (services.stream().allMatch(service -> service.ports().isEmpty())) {
      return List.of();
    }
    var hosts = sshHosts(context);
    var host =
        hosts.isEmpty()
            ? ownAddress(nodes)
            : services.stream()
                .flatMap(service ->
                    service.ports().stream()
                        .filter(port -> !PrivatePorts.isPrivate(service.spec(), port, List.of())))
                .filter(port -> !port.isHostMode())
                .filter(port -> PortConfig.coversFamily(port.hostIps(), hosts.getFirst()))
                .filter(port -> WebPorts.rank(port) > 0)
                .max(Comparator.comparingInt(WebPorts::rank))
                .map(port -> reachable(context, hosts, port.publishedPort()))
                .orElse(hosts.getFirst());
    var addresses = new ArrayList<Published>();
    for (var service : services) {
      for (var port : service.ports()) {
        if (port.isHostMode()) {
          addresses.addAll(hostPorts(context, service, port, nodes));
        } else {
          addresses.add(new Published(service, port, host));
        }
      }
    }
    return List.copyOf(addresses);
  }

  /// A port in host mode exists only where a task runs.
  private static List<Published> hostPorts(
      CommandContext context, Service service, PortConfig port, List<Node> nodes) {
    var running =
        context.get(TasksApi.ofStack(service.stack())).stream()
            .filter(task ->
                task.serviceId().equals(service.id()) && task.desiredState() == TaskState.RUNNING)
            .flatMap(task -> task.nodeId().stream())
            .toList();
    return nodes.stream()
        .filter(node -> port.publishedPort() != 0 && running.contains(node.id()))
        .limit(1)
        .map(node -> new Published(service, port, node.status().addr()))
        .toList();
  }

  /// The addresses by which this machine logs in, which behind NAT are not the nodes' own.
  private static List<String> sshHosts(CommandContext context) {
    try {
      return context.api().isLocal()
          ? List.of()
          : DirectHosts.of(context.api().place(), context.console().environment());
    } catch (IOException _) {
      return List.of();
    }
  }

  /// The first of `hosts` at which this machine reaches the port. Only this test passes a
  /// provider's firewall.
  private static String reachable(CommandContext context, List<String> hosts, int port) {
    var found = firstReachable(hosts, host -> TcpProbe.failure(host, port).isEmpty());
    if (found.isEmpty()) {
      context.warn(
          "warning: this machine cannot reach port %d of %s; allow it in your provider's firewall and in the host's own rules (`skep bootstrap check` reads those)"
              .formatted(port, hosts.getFirst()));
    }
    return found.orElse(hosts.getFirst());
  }

  /// A proxy may open its port a moment after the task runs, so a quick refusal is not final.
  static Optional<String> firstReachable(List<String> hosts, Predicate<String> accepts) {
    long deadline = System.nanoTime() + PROBE_RETRIES.toNanos();
    while (true) {
      var found = hosts.stream().limit(3).filter(accepts).findFirst();
      if (found.isPresent() || System.nanoTime() - deadline > 0) {
        return found;
      }
      try {
        Thread.sleep(PROBE_PAUSE);
      } catch (InterruptedException _) {
        throw UserError.interrupted("interrupted", "the services run");
      }
    }
  }

  private static String ownAddress(List<Node> nodes) {
    return nodes.stream()
        .filter(ProjectUrls::isReady)
        .map(node -> node.status().addr())
        .filter(address -> !address.isEmpty())
        .sorted()
        .findFirst()
        .orElse("localhost");
  }
}
