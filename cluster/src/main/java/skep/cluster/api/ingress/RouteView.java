package skep.cluster.api.ingress;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.client.RouteInfo;
import skep.client.RouteInfo.RequestsOfNode;
import skep.client.RouteInfo.RouteTask;
import skep.core.certificates.PortWait;
import skep.core.certificates.RouteCertificates;
import skep.core.deployments.DownUrls;
import skep.core.deployments.GoodRelease;
import skep.core.revisions.Revisions;
import skep.core.routing.IngressRouter;
import skep.core.routing.MaintainedRoutes;
import skep.core.store.ClusterState;
import skep.core.urls.UrlTargets;
import skep.ingress.table.ErrorSpell;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.RouteOutcomes;
import skep.model.Maintenance;
import skep.model.Node;
import skep.model.RouteGuards.RateLimit;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.spec.ErrorThreshold;
import skep.text.GoDuration;

/// State of the HTTP routes for people: what services ask for, with the nodes' reports.
public record RouteView(ClusterState state, IngressFacts facts) {
  /// Time in which nodes get a new table and report the requests from before it.
  private static final Duration SETTLING = Duration.ofSeconds(5);

  public List<RouteInfo> routes(Instant now) {
    var certificates = new RouteCertificates(state, now);
    var owners = new TreeMap<Match, HttpRoute>();
    IngressRouter.wantedRoutes(state).forEach(route -> owners.put(route.match(), route));
    var taken = IngressRouter.httpPortOwner(state);
    var shared = IngressRouter.sharedLabels(state);
    var all = new ArrayList<RouteInfo>();
    for (var service : state.services().values()) {
      var read = RouteLabels.read(service.routeLabels(), shared);
      var notes = new ArrayList<>(read.faults());
      notes.addAll(read.notes());
      for (var spec : read.routes()) {
        all.add(info(service, spec, owners.get(spec.match()), taken, certificates, notes, now));
      }
      if (read.routes().isEmpty() && !notes.isEmpty()) {
        var nothing = RouteSpec.of(new Match("", ""), 0);
        all.add(info(service, nothing, null, taken, certificates, notes, now));
      }
    }
    all.sort(Comparator.comparing(RouteInfo::route).thenComparing(RouteInfo::service));
    return all;
  }

  private RouteInfo info(
      Service service,
      RouteSpec spec,
      @Nullable HttpRoute owner,
      Optional<Service> taken,
      RouteCertificates certificates,
      List<String> labelNotes,
      Instant now) {
    var notes = new ArrayList<String>();
    var maintenance = MaintainedRoutes.deciding(state(), service, spec.match().host());
    var state = RouteInfo.SERVING;
    if (owner == null) {
      state = RouteInfo.UNUSED;
    } else if (!owner.serviceId().equals(service.id())) {
      state = RouteInfo.UNUSED;
      notes.add("service " + owner.serviceName() + " has it");
    } else if (taken.isPresent()) {
      state = RouteInfo.SLEEPING;
      notes.add("service " + taken.get().name() + " publishes port 80 or 443");
      if (spec.closed().isEmpty()) {
        authProblem(owner).ifPresent(notes::add);
      }
      if (needsMiddlewaresOf(taken.get(), service, spec)) {
        notes.add(
            "it closes without the middlewares of service %s: copy their labels to service %s"
                .formatted(taken.get().name(), service.name()));
      }
    } else if (!spec.closed().isEmpty()) {
      state = RouteInfo.CLOSED;
    } else if (authProblem(owner).isPresent()) {
      state = RouteInfo.CLOSED;
      notes.add(authProblem(owner).get());
    } else if (owner.backends().isEmpty() && spec.targetPort() != 0 && maintenance.isEmpty()) {
      notes.add(whyNoTask(service));
    }
    notes.addAll(labelNotes);
    boolean isServed = state.equals(RouteInfo.SERVING) || state.equals(RouteInfo.CLOSED);
    if (state.equals(RouteInfo.SERVING)) {
      var health = certificates.of(spec);
      if (health.coverage() == RouteCertificates.Coverage.ORDERING) {
        var opening = PortWait.opening(state(), facts);
        if (!opening.isEmpty()) {
          notes.add("port 80 is not open yet on " + String.join(", ", opening));
        }
      }
      notes.addAll(health.notes());
      state =
          switch (health.coverage()) {
            case COVERED -> RouteInfo.SERVING;
            case ORDERING -> RouteInfo.ORDERING;
            case MISSING -> RouteInfo.NO_CERTIFICATE;
          };
      var blocked = new BlockedPorts(state(), facts).stateOf(spec);
      if (state.equals(RouteInfo.SERVING) || blocked.equals(Optional.of(RouteInfo.BLOCKED))) {
        state = blocked.orElse(state);
      }
    }
    boolean isWorse = false;
    var nodes = isServed ? nodes(spec) : List.<RequestsOfNode>of();
    if (state.equals(RouteInfo.SERVING) && maintenance.isPresent()) {
      state = stateOfProxies(nodes);
      state = state.equals(RouteInfo.SERVING) ? RouteInfo.MAINTENANCE : state;
    } else if (state.equals(RouteInfo.SERVING) && owner != null) {
      var failure = failure(owner, ErrorThreshold.percent(service.labels()), now);
      failure.ifPresent(sum ->
          notes.addFirst(
              "%d of the last %d requests failed".formatted(sum.failed(), sum.requests())));
      isWorse = failure.filter(sum -> isWorse(service, spec, sum)).isPresent();
      var probe = DownUrls.failure(state(), service.stack(), UrlTargets.name(spec));
      boolean isDown = probe.isPresent() && !owner.backends().isEmpty();
      if (isDown && failure.isEmpty()) {
        notes.addFirst(StatusTexts.probeFailed(probe.get()));
      }
      state = failure.isPresent() || isDown ? RouteInfo.FAILING : stateOfProxies(nodes);
    }
    var recent = isServed ? recent(spec.match()) : List.<Recent>of();
    return new RouteInfo(
        spec.match().toString(),
        service.id(),
        service.name(),
        spec.targetPort(),
        spec.tls(),
        options(spec),
        state,
        notes,
        recent.stream().mapToDouble(one -> one.perSecond(one.answered())).sum(),
        recent.stream().mapToDouble(one -> one.perSecond(one.counters().errors())).sum(),
        p95(recent),
        recent.stream().mapToLong(one -> one.counters().active()).sum(),
        isServed && owner != null ? tasks(owner) : List.of(),
        nodes,
        isServed ? maintenance.map(Maintenance::name).orElse("") : "",
        state.equals(RouteInfo.FAILING)
            ? outcomes(spec.match()).spell().map(ErrorSpell::since)
            : Optional.empty(),
        isWorse);
  }

  private boolean isWorse(Service service, RouteSpec spec, RouteOutcomes.Outcome failure) {
    var recorded = facts.recorded().getOrDefault(spec.match(), List.of());
    return GoodRelease.before(state, service)
        .filter(good -> good.isExceeded(state, UrlTargets.name(spec), failure, recorded))
        .isPresent();
  }

  /// Requests from before the route's newest task started, or before its project was rolled back,
  /// say nothing about the version that serves.
  private Optional<RouteOutcomes.Outcome> failure(HttpRoute route, double threshold, Instant now) {
    var starts =
        route.backends().stream()
            .flatMap(backend -> state.task(backend.taskId()).stream())
            .map(RouteView::settledAt);
    var rollbacks =
        state.service(route.serviceId()).stream()
            .flatMap(own ->
                own.stack().isEmpty()
                    ? Stream.of(own)
                    : Revisions.servicesOf(state, own.stack()).stream())
            .filter(service -> service.rollout().isRollback())
            .flatMap(service -> service.updateStatus().stream())
            .flatMap(update -> update.completedAt().or(update::startedAt).stream());
    var since = Stream.concat(starts, rollbacks).max(Comparator.naturalOrder()).orElse(Instant.MIN);
    return outcomes(route.match()).shownFailure(since, now, threshold);
  }

  private RouteOutcomes outcomes(Match match) {
    return facts.outcomes().getOrDefault(match, RouteOutcomes.NONE);
  }

  /// Each kill for memory updates a task, so frequent kills would hide the errors that they cause.
  static Instant settledAt(Task task) {
    return (task.oomKills().isPresent() ? task.createdAt() : task.updatedAt()).plus(SETTLING);
  }

  private static String stateOfProxies(List<RequestsOfNode> nodes) {
    var connected = nodes.stream().filter(node -> !StatusTexts.hasNoSession(node.text())).toList();
    long down = connected.stream().filter(node -> StatusTexts.isProxyDown(node.text())).count();
    if (down == 0) {
      return RouteInfo.SERVING;
    }
    return down == connected.size() ? RouteInfo.DOWN : RouteInfo.DEGRADED;
  }

  /// Whether an open route closes when the proxy's service is removed.
  private boolean needsMiddlewaresOf(Service proxy, Service service, RouteSpec spec) {
    var left = IngressRouter.sharedLabelsWithout(state, proxy.name());
    return spec.closed().isEmpty()
        && RouteLabels.read(service.labels(), left).routes().stream()
            .anyMatch(route -> route.match().equals(spec.match()) && !route.closed().isEmpty());
  }

  /// Why an auth server cannot be asked, so that all clients are refused.
  private Optional<String> authProblem(HttpRoute route) {
    return Optional.of(route.spec().closed())
        .filter(reason -> !reason.isEmpty())
        .or(() ->
            route.authServices().stream()
                .filter(auth -> auth.backends().isEmpty())
                .flatMap(auth -> state.service(auth.serviceId()).stream())
                .map(auth -> "auth server %s: %s".formatted(auth.name(), whyNoTask(auth)))
                .findFirst());
  }

  /// Tasks that were created before the labels have no port for the route.
  private String whyNoTask(Service service) {
    boolean isRunning =
        state.tasksOfService(service.id()).values().stream()
            .anyMatch(task -> IngressRouter.isServing(state, task));
    return isRunning
        ? "the tasks are older than the route: skep service update --force " + service.name()
        : RouteInfo.NO_TASK;
  }

  private static List<String> options(RouteSpec spec) {
    var options = new ArrayList<String>();
    if (!spec.redirect().isEmpty()) {
      options.add("redirect=" + spec.redirect() + spec.redirectPath());
    }
    if (!spec.strip().isEmpty()) {
      options.add("strip");
    }
    if (!spec.users().isEmpty()) {
      options.add("auth");
    }
    spec.guards()
        .allowLists()
        .forEach(list -> list.ranges().forEach(range -> options.add("allow=" + range)));
    spec.guards().rateLimits().forEach(limit -> options.add("rate-limit=" + rate(limit)));
    // The query of the address may hold a secret.
    spec.guards()
        .forwardAuths()
        .forEach(auth -> options.add("forward-auth=" + auth.server().authority()));
    if (!spec.cookie().isEmpty()) {
      options.add("sticky");
    }
    if (spec.bodyMax() > 0) {
      options.add("max-body=" + spec.bodyMax());
    }
    if (spec.isCompressed()) {
      options.add("compress");
    }
    spec.responseHeaders().forEach((name, value) -> options.add(header(name, value)));
    if (spec.isLogged()) {
      options.add("access-log");
    }
    return options;
  }

  /// Leaves the value out, because it may be long, or a secret.
  private static String header(String name, String value) {
    if (name.equals("strict-transport-security") && value.matches("max-age=\\d+")) {
      return value.replace("max-age", "hsts");
    }
    return "header=" + name + (value.isEmpty() ? ":" : ":...");
  }

  private static String rate(RateLimit limit) {
    var period = GoDuration.format(limit.period());
    return limit.average()
        + "/"
        + period.replaceFirst("(?<=[hm])(0m)?0s$", "").replaceFirst("^1(?=[hms]$)", "");
  }

  private List<RouteTask> tasks(HttpRoute route) {
    return route.backends().stream()
        .map(backend ->
            new RouteTask(
                backend.taskId(),
                state.task(backend.taskId()).map(Task::name).orElse(""),
                state.node(backend.nodeId()).map(Node::name).orElse(backend.nodeId()),
                backend.nodeAddress() + ":" + backend.port()))
        .toList();
  }

  private List<RequestsOfNode> nodes(RouteSpec spec) {
    var match = spec.match();
    return state.nodes().values().stream()
        .map(node -> {
          var reported = Optional.ofNullable(facts.nodes().get(node.id()));
          var counters =
              reported.stream()
                  .flatMap(report -> report.routes().stream())
                  .filter(route -> route.match().equals(match))
                  .findFirst();
          return new RequestsOfNode(
              node.id(),
              node.name(),
              reported.map(report -> fault(report, spec)).orElse(RequestsOfNode.NO_SESSION),
              counters.map(RouteCounters::answers).orElse(List.of()),
              counters.map(RouteCounters::unanswered).orElse(0L),
              counters.map(RouteCounters::active).orElse(0L),
              counters.map(RouteCounters::bytesIn).orElse(0L),
              counters.map(RouteCounters::bytesOut).orElse(0L));
        })
        .toList();
  }

  private static String fault(NodeFacts node, RouteSpec spec) {
    return node.faults().stream()
        .filter(fault -> HttpPorts.DEFAULT.of(spec).contains(fault.port()))
        .map(PortFault::text)
        .distinct()
        .collect(Collectors.joining("; "));
  }

  /// Counters of one node for the seconds between its last reports.
  private record Recent(double seconds, RouteCounters counters) {
    long answered() {
      return counters.requests() - counters.unanswered();
    }

    double perSecond(long count) {
      return count / seconds;
    }
  }

  private List<Recent> recent(Match match) {
    return facts.nodes().values().stream()
        .flatMap(node ->
            node.recent().routes().stream()
                .filter(route -> route.match().equals(match))
                .map(route -> new Recent(node.recent().seconds(), route)))
        .toList();
  }

  private static int p95(List<Recent> recent) {
    var limits = RouteCounters.LIMITS_MILLIS;
    var counts = new long[limits.size() + 1];
    long all = 0;
    for (var one : recent) {
      for (int i = 0; i < one.counters().times().size(); i++) {
        counts[i] += one.counters().times().get(i);
        all += one.counters().times().get(i);
      }
    }
    long seen = 0;
    for (int i = 0; i < limits.size(); i++) {
      seen += counts[i];
      if (all > 0 && seen >= 0.95 * all) {
        return limits.get(i);
      }
    }
    return all == 0 ? 0 : limits.getLast();
  }
}
