package skep.ingress.control;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.RequestLog.Unseen;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.model.Fields;

/// A proxy's response: the logged requests if they were asked for, otherwise its counters.
///
/// @param problems of the table in the request
/// @param awaited ids of removed tasks that still handle HTTP requests
@Json
public record ProxyResponse(
    @Json.Property("Problems") List<PortProblem> problems,
    @Json.Property("Traffic") List<PortTraffic> traffic,
    @Json.Property("Routes") List<RouteCounters> routes,
    @Json.Property("Canaries") List<CanaryReport> canaries,
    @Json.Property("Awaited") List<String> awaited,
    @Json.Property("HealthCheckSeconds") Optional<Integer> healthCheckSeconds,
    @Json.Property("Log") Optional<Unseen> log) {

  public static final ProxyResponse EMPTY =
      new ProxyResponse(
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          Optional.empty(),
          Optional.empty());

  public ProxyResponse {
    problems = Fields.list(problems);
    traffic = Fields.list(traffic);
    routes = Fields.list(routes);
    canaries = Fields.list(canaries);
    awaited = Fields.list(awaited);
    healthCheckSeconds = Fields.option(healthCheckSeconds);
    log = Fields.option(log);
  }

  public static ProxyResponse of(Unseen log) {
    return new ProxyResponse(
        List.of(), List.of(), List.of(), List.of(), List.of(), Optional.empty(), Optional.of(log));
  }
}
