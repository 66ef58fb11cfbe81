package skep.shell.project;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import skep.base.text.ShellWords;
import skep.client.RouteInfo;
import skep.cluster.probe.HttpProbe;
import skep.common.TasksApi;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.core.urls.WebPorts;
import skep.core.urls.WebPorts.Expectation;
import skep.model.ComposeOrder;
import skep.model.PortConfig;
import skep.model.RolloutLabels;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.shell.command.CommandContext;
import skep.shell.project.AnswerWait.ProbeTarget;
import skep.shell.project.ProjectAddresses.ProjectAddress;
import skep.text.Failures;

/// The addresses of a project, with a URL only for what has answered a request. Every route must
/// answer, or without routes the port that would be the project's URL. Other ports are asked once.
/// Used for one run.
final class CheckedAddresses {
  /// More ports than are shown.
  private static final int ASKED_MAX = 32;

  private static final int BAD_REQUEST = 400;

  /// @param host the address of a node that has the port
  record Published(Service service, PortConfig port, String host) {
    ProjectAddress guess() {
      return ProjectAddresses.of(service.name(), port, host);
    }

    /// @param site the host name for which it has answered, if not for its address
    ProjectAddress after(ProbeReply reply, Optional<String> site) {
      if (!(reply instanceof ProbeReply.Status status) || !reply.isGood()) {
        return ProjectAddresses.of(service.name(), port, host, "");
      }
      var scheme = status.isTls() ? "https" : "http";
      return site.map(name -> ProjectAddresses.ofSite(service.name(), port, name, scheme))
          .orElse(ProjectAddresses.of(service.name(), port, host, scheme));
    }
  }

  private final AnswerWait wait;
  private final Consumer<String> warn;
  private final Predicate<Service> hasTasks;
  private final BiFunction<Service, Integer, HttpProbe.Dialer> dialers;
  private final List<ProjectAddress> addresses = new ArrayList<>();
  private final Set<String> dependencies = new TreeSet<>();
  private final Map<Published, Optional<String>> answeredSites = new ConcurrentHashMap<>();
  private ProxiedSites sites = new ProxiedSites(List.of());

  CheckedAddresses(CommandContext context, Duration limit, BooleanSupplier isJudged) {
    this(
        new AnswerWait(context.pacer(), limit, context::line, isJudged),
        context::warn,
        service ->
            context.get(TasksApi.ofService(service.id())).stream()
                .anyMatch(task -> task.asEnded().isLive()),
        (service, port) -> new PublishedPortDialer(context, service.id(), port));
  }

  /// @param hasTasks false for a service without replicas, or one that has completed
  /// @param dialers for a port inside a service's containers
  CheckedAddresses(
      AnswerWait wait,
      Consumer<String> warn,
      Predicate<Service> hasTasks,
      BiFunction<Service, Integer, HttpProbe.Dialer> dialers) {
    this.wait = wait;
    this.warn = warn;
    this.hasTasks = hasTasks;
    this.dialers = dialers;
  }

  /// @param routes those that the proxies serve
  /// @throws skep.common.UserError when the application does not answer
  List<ProjectAddress> of(List<Service> services, List<RouteInfo> routes, List<Published> ports) {
    sites = ProxiedSites.of(services);
    services.forEach(
        service -> dependencies.addAll(ComposeOrder.of(service.spec()).dependencies().keySet()));
    for (var route : routes) {
      services.stream()
          .filter(service -> service.id().equals(route.serviceId()))
          .forEach(service -> add(service, route));
    }
    var open = new ArrayList<>(ports);
    open.sort(
        Comparator.comparingInt((Published each) -> -ranked(each.guess()).rank())
            .thenComparing(each -> each.guess().address()));
    while (!open.isEmpty()
        && open.getFirst().guess().isUrl()
        && addresses.stream().noneMatch(ProjectAddress::isUrl)) {
      addAwaited(open.removeFirst(), ports);
    }
    addOthers(open);
    return addresses;
  }

  /// Where the ports' numbers say nothing, a service that others depend on is not the application.
  private ProjectAddress ranked(ProjectAddress address) {
    return address.rank() == WebPorts.UNUSUAL && !dependencies.contains(address.service())
        ? new ProjectAddress(address.service(), address.address(), address.rank() + 1)
        : address;
  }

  private void add(Published published, ProbeReply reply) {
    var site = answeredSites.getOrDefault(published, Optional.empty());
    addresses.add(ranked(published.after(reply, site)));
  }

  private void warnOfNoUrl(Published published, ProbeReply reply) {
    warn.accept(
        "warning: no URL for port %d of %s: %s"
            .formatted(published.port().targetPort(), published.service().name(), reply.text()));
  }

  private void add(Service service, RouteInfo route) {
    var address = ProjectAddresses.of(route);
    if (route.isInMaintenance()) {
      warn.accept(
          "note: %s is in maintenance, and was not checked; `skep maintenance off %s` ends it"
              .formatted(address.address(), ShellWords.quoted(route.maintenance())));
      addresses.add(address);
      return;
    }
    if (route.targetPort() != 0 && !hasTasks.test(service)) {
      addresses.add(new ProjectAddress(service.name(), route.route() + " (no task runs)", 0));
      return;
    }
    if (route.targetPort() != 0 && RolloutLabels.checksUrl(service.labels())) {
      var dialer = dialers.apply(service, route.targetPort());
      var request = request(service, route);
      var reply =
          wait.await(
              new ProbeTarget(
                  service.name(),
                  address.address(),
                  route.targetPort(),
                  Expectation.ROUTE,
                  timeout -> ask(dialer, request, timeout)),
              List.of());
      if (!reply.isGood() && route.state().equals(RouteInfo.FAILING)) {
        warn.accept("warning: %s does not work: %s".formatted(address.address(), reply.text()));
      } else if (reply instanceof ProbeReply.Status status && status.code() == BAD_REQUEST) {
        // A new host name has no earlier response with which the leader could compare this one.
        warn.accept(
            "warning: %s: %s; %ssee `skep logs`"
                .formatted(address.address(), reply.text(), reply.hint(route.targetPort())));
      }
    }
    addresses.add(address);
  }

  /// The request as the proxy would pass it on.
  private static ProbeRequest request(Service service, RouteInfo route) {
    var spec =
        RouteLabels.read(service.labels(), new TreeMap<>()).routes().stream()
            .filter(each -> each.match().toString().equals(route.route()))
            .findFirst();
    var host = route.host();
    var path = route.route().substring(host.length());
    var plain = RouteSpec.of(new Match(host, path.isEmpty() ? "/" : path), route.targetPort());
    return ProbeRequest.of(spec.orElse(plain).withTls(route.tls()), service.labels());
  }

  private void addAwaited(Published published, List<Published> all) {
    if (!RolloutLabels.checksUrl(published.service().labels())
        || !hasTasks.test(published.service())) {
      add(published, new ProbeReply.NotHttp());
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
      warnOfNoUrl(published, reply);
    }
    add(published, reply);
  }

  private void addOthers(List<Published> others) {
    var replies = new ArrayList<CompletableFuture<ProbeReply>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var other : others) {
        boolean isAsked = replies.size() < ASKED_MAX && WebPorts.rank(other.port()) > 0;
        replies.add(
            CompletableFuture.supplyAsync(
                () ->
                    isAsked
                        ? target(other).probe().apply(AnswerWait.SHORT)
                        : new ProbeReply.NotHttp(),
                threads));
      }
    }
    for (int i = 0; i < others.size(); i++) {
      var reply = replies.get(i).join();
      if (reply instanceof ProbeReply.Status && !reply.isGood()) {
        warnOfNoUrl(others.get(i), reply);
      }
      add(others.get(i), reply);
    }
  }

  /// A port of a known other protocol gets a connection, but no request.
  private ProbeTarget target(Published published) {
    var port = published.port();
    var url = published.guess().address();
    var dialer = dialers.apply(published.service(), port.targetPort());
    return new ProbeTarget(
        published.service().name(),
        url,
        port.targetPort(),
        WebPorts.expectation(port),
        timeout -> WebPorts.rank(port) > 0 ? ask(published, dialer, timeout) : connect(dialer));
  }

  private ProbeReply ask(Published published, HttpProbe.Dialer dialer, Duration timeout) {
    var answer =
        sites.ask(
            published.service(),
            published.guess().address().replaceFirst("^https?://", "").replaceFirst("[ /].*", ""),
            host ->
                ask(
                    dialer,
                    ProbeRequest.of(published.port(), host, published.service().labels()),
                    timeout));
    answeredSites.put(published, answer.site());
    return answer.reply();
  }

  private static ProbeReply ask(HttpProbe.Dialer dialer, ProbeRequest request, Duration timeout) {
    return request.judged(HttpProbe.ask(dialer, request, timeout), Optional.empty());
  }

  private static ProbeReply connect(HttpProbe.Dialer dialer) {
    try (var _ = dialer.dial()) {
      return new ProbeReply.NotHttp();
    } catch (IOException e) {
      return new ProbeReply.NoConnection(Failures.message(e));
    }
  }
}
