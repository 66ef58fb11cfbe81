package skep.shell.project;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import skep.client.ApiPath;
import skep.client.RouteInfo;
import skep.model.PortConfig;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.Service;
import skep.model.Task;
import skep.shell.kit.CommandContext;
import skep.shell.project.AnswerWait.Expectation;
import skep.shell.project.AnswerWait.ProbeTarget;
import skep.shell.project.HttpProbe.ProbeProtocol;
import skep.shell.project.HttpProbe.ProbeReply;
import skep.shell.project.HttpProbe.ProbeRequest;
import skep.shell.project.ProjectAddresses.ProjectAddress;

/// The addresses of a project, with a URL only for what has answered a request. Every route must
/// answer, or without routes the port that would be the project's URL. Other ports are asked once.
/// Used for one run.
final class CheckedAddresses {
  /// More ports than are shown.
  private static final int ASKED_MAX = 32;

  /// @param host the address of a node that has the port
  record Published(Service service, PortConfig port, String host) {
    ProjectAddress guess() {
      return ProjectAddresses.of(service.name(), port, host);
    }

    ProjectAddress after(ProbeReply reply) {
      var scheme =
          reply instanceof ProbeReply.Status status && reply.isGood()
              ? (status.isTls() ? "https" : "http")
              : "";
      return ProjectAddresses.of(service.name(), port, host, scheme);
    }
  }

  private final CommandContext context;
  private final AnswerWait wait;
  private final TreeMap<String, Boolean> isRunning = new TreeMap<>();
  private final List<ProjectAddress> addresses = new ArrayList<>();

  CheckedAddresses(CommandContext context, Duration limit) {
    this.context = context;
    this.wait = new AnswerWait(context.pacer(), limit, context::line);
  }

  /// @param routes those that the proxies serve
  /// @throws skep.shell.kit.UserError when the application does not answer
  List<ProjectAddress> of(List<Service> services, List<RouteInfo> routes, List<Published> ports) {
    for (var route : routes) {
      services.stream()
          .filter(service -> service.id().equals(route.serviceId()))
          .forEach(service -> add(service, route));
    }
    var open = new ArrayList<>(ports);
    open.sort(
        Comparator.comparingInt((Published each) -> -each.guess().rank())
            .thenComparing(each -> each.guess().address()));
    while (!open.isEmpty()
        && open.getFirst().guess().isUrl()
        && addresses.stream().noneMatch(ProjectAddress::isUrl)) {
      addAwaited(open.removeFirst(), ports);
    }
    addOthers(open);
    return addresses;
  }

  private void add(Service service, RouteInfo route) {
    var address = ProjectAddresses.of(route);
    if (route.targetPort() != 0 && !hasTasks(service)) {
      addresses.add(new ProjectAddress(service.name(), route.route() + " (no task runs)", 0));
      return;
    }
    if (route.targetPort() != 0) {
      var dialer = new PublishedPortDialer(context, service.id(), route.targetPort());
      var request = request(service, route);
      var _ =
          wait.await(
              new ProbeTarget(
                  service.name(),
                  address.address(),
                  route.targetPort(),
                  Expectation.ROUTE,
                  timeout -> HttpProbe.ask(dialer, request, timeout)),
              List.of());
    }
    addresses.add(address);
  }

  /// The request as the proxy would pass it on.
  private static ProbeRequest request(Service service, RouteInfo route) {
    var spec =
        RouteLabels.read(service.labels(), new TreeMap<>()).routes().stream()
            .filter(each -> each.match().toString().equals(route.route()))
            .findFirst();
    var host = route.route().replaceFirst("/.*", "");
    var path = route.route().substring(host.length());
    var rest =
        spec.stream()
            .flatMap(found -> found.strip().stream())
            .filter(path::startsWith)
            .findFirst()
            .map(prefix -> path.substring(prefix.length()))
            .orElse(path);
    return new ProbeRequest(
        host.replace("*", "www"),
        rest.startsWith("/") ? rest : "/" + rest,
        route.tls().isEmpty() ? "http" : "https",
        spec.filter(RouteSpec::isTaskHttp2).isPresent()
            ? ProbeProtocol.HTTP2
            : ProbeProtocol.PLAIN);
  }

  private void addAwaited(Published published, List<Published> all) {
    if (!hasTasks(published.service())) {
      addresses.add(published.after(new ProbeReply.NotHttp()));
      return;
    }
    var siblings =
        all.stream()
            .filter(other -> other.service().id().equals(published.service().id()))
            .filter(other -> !other.equals(published) && other.port().protocol().equals("tcp"))
            .limit(ASKED_MAX)
            .map(this::target)
            .toList();
    var target = target(published);
    var reply = wait.await(target, siblings);
    if (!reply.isGood() && target.expected() != Expectation.UNKNOWN) {
      context.warn(
          "warning: no URL for port %d of %s: %s"
              .formatted(target.port(), target.service(), AnswerWait.text(reply)));
    }
    addresses.add(published.after(reply));
  }

  private void addOthers(List<Published> others) {
    var replies = new ArrayList<CompletableFuture<ProjectAddress>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var other : others) {
        boolean isAsked = replies.size() < ASKED_MAX && ProjectAddresses.rank(other.port()) > 0;
        replies.add(
            CompletableFuture.supplyAsync(
                () ->
                    other.after(
                        isAsked
                            ? target(other).probe().apply(AnswerWait.SHORT)
                            : new ProbeReply.NotHttp()),
                threads));
      }
    }
    replies.forEach(reply -> addresses.add(reply.join()));
  }

  /// A port of a known other protocol gets a connection, but no request.
  private ProbeTarget target(Published published) {
    var port = published.port();
    var url = published.guess().address();
    var dialer = new PublishedPortDialer(context, published.service().id(), port.targetPort());
    var request =
        new ProbeRequest(
            url.replaceFirst("^https?://", "").replaceFirst("[ /].*", ""),
            "/",
            "",
            ProjectAddresses.isHttps(port)
                ? ProbeProtocol.PROBABLY_TLS
                : ProbeProtocol.PROBABLY_PLAIN);
    return new ProbeTarget(
        published.service().name(),
        url,
        port.targetPort(),
        ProjectAddresses.expectation(port),
        timeout ->
            ProjectAddresses.rank(port) > 0
                ? HttpProbe.ask(dialer, request, timeout)
                : connect(dialer));
  }

  private static ProbeReply connect(PublishedPortDialer dialer) {
    try (var _ = dialer.dial()) {
      return new ProbeReply.NotHttp();
    } catch (IOException e) {
      return new ProbeReply.NoConnection(String.valueOf(e.getMessage()));
    }
  }

  /// False for a service without replicas, or one that has completed.
  private boolean hasTasks(Service service) {
    return isRunning.computeIfAbsent(
        service.id(),
        id ->
            context.list(Task.class, ApiPath.of("tasks").filter("service", id)).stream()
                .anyMatch(Task::isLive));
  }
}
