package skep.health.problems;

import static java.util.stream.Collectors.joining;
import static skep.health.ProjectStatus.StatusState.FAILING;
import static skep.health.ProjectStatus.StatusState.NOTE;
import static skep.health.ProjectStatus.StatusState.OK;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.health.PlotUnit;
import skep.health.Problem;
import skep.health.Problem.Subject;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.QuorumText;
import skep.health.StackHealth;
import skep.model.Certificate;
import skep.model.RouteLabels;
import skep.model.StatusTexts;
import skep.protocol.StatsHistory;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;

/// The part of [ProjectCheck] that depends on the routes, which only the leader knows: URL,
/// maintenance, errors and certificate.
final class RouteCheck {
  private static final int URLS_SHOWN = 3;

  /// From this share of failed requests on, they are worth a note. When a route is failing, the
  /// leader decides.
  private static final double NOTABLE_ERROR_PERCENT = 1;

  private final StackHealth project;
  private final SwarmView swarm;
  private final ProjectRecords records;
  private final Instant now;
  private final StatusSheet sheet;
  private final List<RouteInfo> routes;

  RouteCheck(
      StackHealth project,
      SwarmView swarm,
      ProjectRecords records,
      Instant now,
      StatusSheet sheet) {
    this.project = project;
    this.swarm = swarm;
    this.records = records;
    this.now = now;
    this.sheet = sheet;
    this.routes = sheet.routes();
  }

  void addLines() {
    boolean areMissing =
        swarm.routes().stream().noneMatch(route -> sheet.hasService(route.service()))
            && project.services().stream()
                .anyMatch(row -> RouteLabels.hasOwn(row.service().spec().labels()));
    var why =
        ProjectCheck.staleness(swarm)
            .or(() -> sheet.whyUnread(StatusTopic.URL))
            .or(() -> areMissing ? Optional.of("the routes could not be read") : Optional.empty());
    if (why.isPresent()) {
      Stream.of(StatusTopic.URL, StatusTopic.ERRORS, StatusTopic.CERTIFICATE)
          .forEach(topic -> sheet.unknown(topic, why.get(), "skep route ls"));
      return;
    }
    urls();
    errors();
    certificates();
    sheet.addProblems(StatusTopic.MAINTENANCE);
  }

  private void urls() {
    var served = new ArrayList<String>();
    for (var route : routes) {
      var url = (route.tls().isEmpty() ? "http://" : "https://") + route.route();
      var problem = sheet.problemOf(route);
      var notes = route.notes().isEmpty() ? route.state() : String.join("; ", route.notes());
      var cause = problem.filter(Problem::isFixedByRollback).map(Problem::cause).orElse(notes);
      if (problem.isPresent() || route.refusesClients() || isFailing(route)) {
        var next = next(route, inspection(route));
        sheet.add(StatusTopic.URL, route.route(), FAILING, url + ": " + cause, next);
      } else if (route.notes().contains(RouteInfo.NO_TASK)) {
        var next = next(route, "skep why " + route.service());
        sheet.add(StatusTopic.URL, route.route(), FAILING, url + ": " + cause, next);
      } else if (route.state().equals(RouteInfo.SERVING) && route.notes().isEmpty()) {
        served.add(url);
      } else {
        sheet.add(StatusTopic.URL, route.route(), NOTE, url + ": " + cause, "");
      }
    }
    int more = served.size() - URLS_SHOWN;
    if (!served.isEmpty()) {
      var shown = served.stream().limit(URLS_SHOWN).collect(joining(", "));
      sheet.add(StatusTopic.URL, OK, shown + (more > 0 ? ", and %d more".formatted(more) : ""));
    }
    if (!sheet.addProblems(StatusTopic.URL) && routes.isEmpty()) {
      var ports = project.ports();
      sheet.add(
          StatusTopic.URL,
          NOTE,
          ports.isEmpty() ? "no route, no port" : "no route; published: " + ports);
    }
  }

  /// Returns the command of the route's own problem, or of an incident that stops its service.
  private String next(RouteInfo route, String otherwise) {
    return sheet
        .problemOf(route)
        .map(sheet::command)
        .or(() ->
            sheet.cure(it -> it.subject() == Subject.SERVICE && it.name().equals(route.service())))
        .orElse(otherwise);
  }

  private static boolean isFailing(RouteInfo route) {
    return route.state().equals(RouteInfo.FAILING);
  }

  private static String inspection(RouteInfo route) {
    return "skep route inspect --pretty " + ShellWords.quoted(route.route());
  }

  private void errors() {
    var stats = "skep stats " + project.name();
    var failing =
        routes.stream()
            .filter(RouteCheck::isFailing)
            .filter(route -> route.notes().stream().noneMatch(StatusTexts::isProbeFailure))
            .findFirst();
    var traffic = new ArrayList<String>();
    double rate = routes.stream().mapToDouble(RouteInfo::requestsPerSecond).sum();
    double failures = routes.stream().mapToDouble(RouteInfo::errorsPerSecond).sum();
    if (rate > 0 || failures > 0) {
      traffic.add(
          failures > 0
              ? "now %s of %s requests/s fail"
                  .formatted(
                      PlotUnit.RATE.format(failures),
                      PlotUnit.RATE.format(Math.max(rate, failures)))
              : "now %s requests/s".formatted(PlotUnit.RATE.format(rate)));
    }
    var points =
        records.numbers().flatMap(all -> all.find(SeriesKind.STACK, project.name())).stream()
            .map(StatsSeries::points)
            .flatMap(List::stream)
            .toList();
    long requests = points.stream().mapToLong(point -> point.requests().orElse(0L)).sum();
    long errors = points.stream().mapToLong(point -> point.errors().orElse(0L)).sum();
    // Requests are recorded a minute or two after they came.
    if (errors > 0 || (requests > 0 && failures == 0) || traffic.isEmpty()) {
      records.numbers().ifPresent(all -> traffic.addFirst(recorded(all, requests, errors)));
    }
    var text = String.join("; ", traffic);
    var missing = records.numbers().map(StatsHistory::notes).orElse(List.of());

    if (routes.isEmpty() && requests == 0) {
      sheet.add(StatusTopic.ERRORS, NOTE, "not counted without a route" + connections());
    } else if (failing.isPresent()) {
      var next = next(failing.get(), inspection(failing.get()));
      sheet.add(StatusTopic.ERRORS, "", FAILING, text.isEmpty() ? "requests fail" : text, next);
    } else if (records.numbers().isEmpty()) {
      sheet.unknown(
          StatusTopic.ERRORS, records.unread().getOrDefault(StatusTopic.ERRORS, "not read"), stats);
    } else if (!missing.isEmpty()) {
      sheet.unknown(StatusTopic.ERRORS, text + "; " + String.join(" ", missing), stats);
    } else if (failures > 0 || (errors > 0 && 100.0 * errors >= NOTABLE_ERROR_PERCENT * requests)) {
      sheet.add(StatusTopic.ERRORS, "", NOTE, text, stats);
    } else {
      sheet.add(StatusTopic.ERRORS, requests == 0 && rate == 0 ? NOTE : OK, text);
    }
  }

  /// The traffic to published ports; empty without any.
  private String connections() {
    double rate =
        swarm.ports().stream()
            .filter(port -> sheet.hasService(port.service()))
            .mapToDouble(IngressPort::connectionsPerSecond)
            .sum();
    return rate > 0 ? "; now %s connections/s".formatted(PlotUnit.RATE.format(rate)) : "";
  }

  /// `12 of 3.4k requests failed in 1h`
  private static String recorded(StatsHistory numbers, long requests, long errors) {
    // The range ends with the last recorded minute, so it is a little shorter than was asked for.
    long hours = Duration.between(numbers.since(), numbers.until()).plusMinutes(30).toHours();
    var range = hours < 48 ? Math.max(1, hours) + "h" : (hours + 12) / 24 + "d";
    if (requests == 0 && errors == 0) {
      return "no requests recorded in " + range;
    }
    return "%s of %s requests failed in %s"
        .formatted(
            PlotUnit.COUNT.format((double) errors),
            PlotUnit.COUNT.format((double) Math.max(requests, errors)),
            range);
  }

  private void certificates() {
    var secure = routes.stream().filter(route -> !route.tls().isEmpty()).toList();
    if (secure.isEmpty()) {
      sheet.add(StatusTopic.CERTIFICATE, NOTE, "no route uses HTTPS");
      return;
    }
    if (sheet.isUnread(StatusTopic.CERTIFICATE, "skep certificate ls")
        || sheet.addProblems(StatusTopic.CERTIFICATE)) {
      return;
    }
    var valid = new ArrayList<Certificate>();
    for (var route : secure) {
      var host = route.host();
      var all = swarm.objects().certificates().values();
      var best = route.certificate(swarm.routes(), all, now).filter(it -> it.covers(host, now));
      if (best.isPresent()) {
        valid.add(best.get());
      } else if (route.state().equals(RouteInfo.ORDERING)) {
        sheet.add(
            StatusTopic.CERTIFICATE, host, NOTE, "being ordered for " + host, inspection(route));
      } else if (route.state().equals(RouteInfo.NO_CERTIFICATE)) {
        sheet.add(StatusTopic.CERTIFICATE, host, FAILING, "none for " + host, inspection(route));
      } else if (host.startsWith("*")) {
        // Its hosts may each have a certificate of their own.
        sheet.add(StatusTopic.CERTIFICATE, host, NOTE, "none for " + host, "");
      } else {
        sheet.unknown(StatusTopic.CERTIFICATE, "none found for " + host, "skep certificate ls");
      }
    }
    long count = valid.stream().distinct().count();
    valid.stream()
        .min(Comparator.comparing(certificate -> certificate.notAfter().orElseThrow()))
        .ifPresent(first ->
            sheet.add(StatusTopic.CERTIFICATE, first.name(), OK, validity(first, count), ""));
  }

  /// @param first the one of `count` that expires first
  private String validity(Certificate first, long count) {
    return "%svalid for %s, %s"
        .formatted(
            count > 1 ? "first to expire of %d: %s, ".formatted(count, first.name()) : "",
            QuorumText.age(Duration.between(now, first.notAfter().orElseThrow())),
            switch (first.source()) {
              case ACME -> "renewed automatically";
              case LOCAL -> "from the swarm's own CA";
              case GIVEN -> "renewed by hand";
            });
  }
}
