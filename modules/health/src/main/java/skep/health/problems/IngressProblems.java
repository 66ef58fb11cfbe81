package skep.health.problems;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.health.Advice;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ProblemStep.StepKind;
import skep.health.QuorumText;
import skep.health.Remedy;
import skep.health.Remedy.Consent;
import skep.health.ServiceHealth;
import skep.health.Tone;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.Node;
import skep.model.PortConfig;
import skep.model.StatusTexts;
import skep.model.SuspectRelease;

/// The part of [ProblemList] about ports, proxies, routes and certificates.
///
/// @param absent nodes that are not ready, which have a problem of their own
record IngressProblems(
    List<ServiceHealth> services,
    List<Node> absent,
    Collection<Certificate> certificates,
    SwarmReports reports,
    Instant now) {

  /// How long a new route may wait for port 80, the checks of its name and the CA.
  private static final Duration ORDERING_TIME = Duration.ofMinutes(5);

  /// How long proxies and firewalls get to follow a change of a service.
  private static final Duration SETTLING = Duration.ofMinutes(1);

  /// What one node reports about the port or route of a service.
  private record Fault(String nodeId, String node, String text, String service, boolean isError) {
    boolean isProxyDown() {
      return StatusTexts.isProxyDown(text);
    }
  }

  List<Problem> all() {
    var problems = new ArrayList<Problem>();
    var faults = new TreeMap<String, List<Fault>>();
    for (var fault : proxyFaults()) {
      faults.computeIfAbsent(fault.nodeId(), _ -> new ArrayList<>()).add(fault);
    }
    faults.values().forEach(ofNode -> problems.add(proxy(ofNode)));
    reports.ports().forEach(port -> port(port).ifPresent(problems::add));
    for (var row : services) {
      if (row.running() > 0) {
        row.service().freedPorts().forEach(port -> problems.add(lost(row, port)));
      }
    }
    var ofCertificates = certificates.stream().flatMap(each -> certificate(each).stream()).toList();
    reports.routes().forEach(route -> route(route, ofCertificates).ifPresent(problems::add));
    problems.addAll(ofCertificates);
    var closed = new TreeMap<String, List<RouteInfo>>();
    reports.routes().stream()
        .filter(RouteInfo::isInMaintenance)
        .forEach(it -> closed.computeIfAbsent(it.maintenance(), _ -> new ArrayList<>()).add(it));
    closed.forEach((name, routes) -> problems.add(maintenance(name, routes)));
    return problems;
  }

  /// One warning for all routes that the same `maintenance on` has closed.
  private static Problem maintenance(String name, List<RouteInfo> routes) {
    return new Problem(
        ProblemKind.MAINTENANCE,
        routes.getFirst().route(),
        name,
        Tone.WARNING,
        "shows its maintenance page",
        name + " shows its maintenance page",
        "skep maintenance off " + name,
        routes.stream().map(RouteInfo::service).distinct().toList(),
        List.of());
  }

  private boolean isAbsent(String nodeId) {
    return absent.stream().anyMatch(node -> node.id().equals(nodeId));
  }

  private boolean isChangedWithin(Duration time, String service) {
    return services.stream()
        .anyMatch(
            row -> row.name().equals(service) && row.service().updatedAt().plus(time).isAfter(now));
  }

  private List<Fault> proxyFaults() {
    var faults = new ArrayList<Fault>();
    for (var route : reports.routes()) {
      boolean isBlocked =
          route.state().equals(RouteInfo.BLOCKED) || route.state().equals(RouteInfo.PARTLY_BLOCKED);
      for (var node : route.nodes()) {
        // A ready node is without a session for a moment after each election.
        if (!node.text().isEmpty() && !StatusTexts.hasNoSession(node.text())) {
          faults.add(
              new Fault(node.nodeId(), node.node(), node.text(), route.service(), isBlocked));
        }
      }
    }
    for (var port : reports.ports()) {
      port.nodes().stream()
          .map(node -> new Fault(node.nodeId(), node.node(), node.text(), port.service(), true))
          .filter(Fault::isProxyDown)
          .forEach(faults::add);
    }
    faults.removeIf(fault -> isAbsent(fault.nodeId()));
    faults.removeIf(fault ->
        !fault.isError() && !fault.isProxyDown() && isChangedWithin(SETTLING, fault.service()));
    return faults;
  }

  /// One problem for a node, however many routes it fails to serve.
  private static Problem proxy(List<Fault> faults) {
    var first = faults.getFirst();
    var down = faults.stream().filter(Fault::isProxyDown).findFirst();
    var texts = new TreeSet<String>();
    faults.forEach(fault -> texts.addAll(List.of(fault.text().split("; ", -1))));
    var cause =
        down.map(fault -> "serves no routes: " + fault.text())
            .orElse("does not serve all routes: " + String.join("; ", texts));
    return new Problem(
        ProblemKind.PROXY_FAILING,
        first.nodeId(),
        first.node(),
        down.isPresent() || faults.stream().anyMatch(Fault::isError) ? Tone.BAD : Tone.WARNING,
        cause,
        first.node() + " " + cause,
        down.isPresent()
            ? "read that log on " + first.node() + "; its daemon keeps trying"
            : "skep route ls",
        faults.stream().map(Fault::service).distinct().toList(),
        List.of());
  }

  /// `docker start` has started a service whose port another service has taken meanwhile.
  private static Problem lost(ServiceHealth row, PortConfig port) {
    var name = port.published();
    var cause =
        "%s runs without its port %s, which another service has".formatted(row.name(), name);
    var hint = "`skep service ls` names that service; publish another port in one of the two";
    return new Problem(
        ProblemKind.PORT_FAILING,
        name,
        name,
        Tone.BAD,
        cause,
        cause,
        hint,
        List.of(row.name()),
        List.of());
  }

  /// One problem for a port, however many nodes fail to serve it.
  private Optional<Problem> port(IngressPort port) {
    var failed =
        port.nodes().stream()
            .filter(node -> node.state().equals("failed") && !isAbsent(node.nodeId()))
            .filter(node -> !StatusTexts.isProxyDown(node.text()))
            .toList();
    if (failed.isEmpty()) {
      return reports.releases().orElse(List.of()).stream()
          .flatMap(release -> brokenPort(port, release).stream())
          .findFirst();
    }
    var name = port.publishedPort() + "/" + port.protocol();
    var why = failed.getFirst().text();
    var where = failed.stream().map(IngressPort.OnNode::node).collect(joining(", "));
    return Optional.of(
        new Problem(
            ProblemKind.PORT_FAILING,
            name,
            name,
            Tone.BAD,
            why + " on " + where,
            "%s is failed on %s: %s".formatted(name, where, why),
            List.of(port.service()),
            Advice.of(
                Remedy.byHand(
                    "free the port on that host, or publish another one",
                    "skep ingress inspect --pretty " + name))));
  }

  /// The tasks behind the port have failed the leader's requests since the release.
  static Optional<Problem> brokenPort(IngressPort port, SuspectRelease release) {
    if (!port.protocol().equals("tcp") || !release.hasBrokenPort(port.publishedPort())) {
      return Optional.empty();
    }
    var name = port.publishedPort() + "/tcp";
    var cause = "skep's own last request failed";
    return Optional.of(
        new Problem(
            ProblemKind.PORT_FAILING,
            name,
            name,
            Tone.BAD,
            cause,
            name + ": " + cause,
            "skep service logs " + port.service(),
            List.of(port.service()),
            List.of()));
  }

  private Optional<Problem> route(RouteInfo route, List<Problem> ofCertificates) {
    var state = route.state();
    boolean isFailing = state.equals(RouteInfo.FAILING);
    var health =
        services.stream().filter(row -> row.service().id().equals(route.serviceId())).findFirst();
    var notes = new ArrayList<>(route.notes());
    // The tasks are starting, or their service has the problem.
    if (health.filter(row -> !row.state().isSettled()).isPresent()
        && (notes.remove(RouteInfo.NO_TASK) || isFailing)
        && (isFailing || notes.isEmpty())
        && (route.tasks().isEmpty() || health.get().trouble().isPresent())) {
      return Optional.empty();
    }
    boolean isExplained =
        certificates.stream()
            .filter(each -> ofCertificates.stream().anyMatch(one -> one.id().equals(each.id())))
            .anyMatch(each -> isFor(each, route));
    if (isExplained && !isFailing && !state.equals(RouteInfo.CLOSED)) {
      return Optional.empty();
    }
    if (state.equals(RouteInfo.ORDERING) && isChangedWithin(ORDERING_TIME, route.service())) {
      return Optional.empty();
    }
    boolean isError =
        isFailing || state.equals(RouteInfo.CLOSED) || state.equals(RouteInfo.NO_CERTIFICATE);
    boolean isUnserved =
        List.of(RouteInfo.ORDERING, RouteInfo.SLEEPING, RouteInfo.UNUSED).contains(state);
    if (!isError && !isUnserved && notes.isEmpty()) {
      return Optional.empty();
    }
    var name = route.route().isEmpty() ? route.service() : route.route();
    var cause = notes.isEmpty() ? state : String.join("; ", notes);
    var inspection =
        route.route().isEmpty() ? "skep route ls" : "skep route inspect --pretty " + route.route();
    return Optional.of(
        new Problem(
            isFailing ? ProblemKind.ROUTE_FAILING : ProblemKind.ROUTE_UNSERVED,
            name,
            name,
            isError ? Tone.BAD : Tone.WARNING,
            cause,
            name + ": " + cause,
            List.of(route.service()),
            Advice.of(
                isFailing
                    ? Remedy.byHand(
                        "read the service's log, and fix the error",
                        "skep service logs " + route.service())
                    : Remedy.byHand(
                        "correct the route's labels, or wait if it is new", inspection))));
  }

  /// Whether the route gets the certificate, or would prefer it if it were valid.
  private boolean isFor(Certificate certificate, RouteInfo route) {
    var name = certificate.name();
    return (name.equals(route.host()) && !route.tls().isEmpty())
        || (certificate.isFor(route.host())
            && (name.equals(route.tls()) || served(route).anyMatch(certificate::equals)));
  }

  private Stream<Certificate> served(RouteInfo route) {
    return route.certificate(reports.routes(), certificates, now).stream();
  }

  private Optional<Problem> certificate(Certificate certificate) {
    var left = certificate.notAfter().map(end -> Duration.between(now, end));
    boolean isValid = left.filter(Duration::isPositive).isPresent();
    boolean endsSoon = isValid && left.get().compareTo(ProblemList.EXPIRES_SOON) < 0;
    boolean isRefused = !certificate.problem().isEmpty();
    if (!isRefused && !endsSoon && (isValid || certificate.isOrdering())) {
      return Optional.empty();
    }
    var name = certificate.name();
    var routes = reports.routes().stream().filter(route -> isFor(certificate, route)).toList();
    Predicate<RouteInfo> lacksOne = it -> served(it).noneMatch(one -> one.covers(it.host(), now));
    var uncovered = routes.stream().filter(lacksOne).toList();
    boolean isReplaced = !isValid && !routes.isEmpty() && uncovered.isEmpty();
    var affected = uncovered.isEmpty() ? routes : uncovered;
    var status =
        endsSoon && !isRefused
            ? "valid, but expires in " + QuorumText.age(left.get())
            : certificate.status(now) + (isReplaced ? "; another certificate serves instead" : "");
    return Optional.of(
        new Problem(
            ProblemKind.CERTIFICATE_FAILING,
            certificate.id(),
            name,
            isValid || isReplaced ? Tone.WARNING : Tone.BAD,
            "certificate: " + status,
            name + (isRefused && !isValid ? " is missing: " : " is ") + status,
            affected.stream().map(RouteInfo::service).distinct().toList(),
            advice(certificate)));
  }

  private static Advice advice(Certificate certificate) {
    var name = certificate.name();
    var inspection = "skep certificate inspect " + name;
    if (certificate.source() != CertificateSource.GIVEN) {
      return Advice.of(
          Remedy.byHand(
              "let the name lead to the swarm's port 80; skep tries again by itself", inspection));
    }
    var command = "skep certificate add %s FILES".formatted(ShellWords.quoted(name));
    return Advice.of(
        Remedy.byHand(
            "add a new certificate, because skep does not renew one that was added", inspection),
        Remedy.of(
                StepKind.ADD_CERTIFICATE.of(name),
                "add a new certificate",
                command,
                Consent.PLACEHOLDER)
            .withNote("Type the names of the files with its chain and its key."));
  }
}
