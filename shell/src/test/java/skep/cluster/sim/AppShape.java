package skep.cluster.sim;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// A column of the table of applications: the project around the service `web`.
enum AppShape {
  ROUTE,
  STICKY,
  /// Only a published port.
  PORT,
  /// The project's own nginx has the route, and does not change.
  PROXY,
  VOLUME,
  MIGRATION,
  /// A good `api` with its own route and a good `worker` change together with `web`.
  SEVERAL;

  static final String HOST = "shop.test";
  static final String WEB = "web";
  static final String API = "api";
  static final String WORKER = "worker";
  static final String MIGRATE = "migrate";
  static final String ADMIN = "admin";
  static final String NGINX = "proxy";

  /// The default is longer than `up` waits, so a task that never listens would get no verdict.
  private static final String START_TIMEOUT = "labels: {skep.compose.start-timeout: 45s}";

  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// Whether skep's proxy sees the visitors' requests.
  boolean hasRoute() {
    return this != PORT;
  }

  /// Whether skep's proxy chooses between the two versions for each visitor.
  boolean dividesVisitors() {
    return hasRoute() && this != VOLUME && this != PROXY;
  }

  /// The services that get a new version and keep running.
  List<String> changed() {
    return this == SEVERAL ? List.of(WEB, API, WORKER) : List.of(WEB);
  }

  String composeFile(int version, int replicas, boolean hasHealthCheck, Broken broken) {
    var hosts = broken == Broken.OTHER_URL ? List.of(HOST, Broken.ROUTE) : List.of(HOST);
    var route = routes(hosts, this == STICKY ? ",sticky" : "");
    var web =
        switch (this) {
          case ROUTE, STICKY, SEVERAL -> route;
          case PORT -> "ports: ['8080:80']";
          case PROXY -> "expose: [80]";
          case VOLUME -> route + ", volumes: ['data:/data']";
          case MIGRATION ->
              route + ", depends_on: {migrate: {condition: service_completed_successfully}}";
        };
    var check = hasHealthCheck ? ", healthcheck: {test: [CMD, 'true'], interval: 1s}" : "";
    var rest =
        switch (this) {
          case ROUTE, STICKY, PORT -> "";
          case PROXY -> service(NGINX, 1, ", depends_on: [web], " + route);
          case VOLUME -> "volumes: {data: {}}\n";
          case MIGRATION -> service(MIGRATE, version, "");
          case SEVERAL ->
              service(API, version, ", " + routes(List.of("api." + HOST), ""))
                  + service(WORKER, version, "");
        };
    return "name: shop\nservices:\n"
        + (broken == Broken.OTHER_SERVICE
            ? service(ADMIN, 1, ", " + routes(List.of(Broken.ROUTE), ""))
            : "")
        + service(
            WEB,
            version,
            ", deploy: {replicas: %d, %s}, %s%s".formatted(replicas, START_TIMEOUT, web, check))
        + rest;
  }

  private static String routes(List<String> hosts, String options) {
    return hosts.stream()
        .map(host -> "skep.route.%s: '80,tls=off%s'".formatted(host, options))
        .collect(Collectors.joining(", ", "labels: {", "}"));
  }

  private static String service(String name, int version, String settings) {
    return "  %s: {image: '%s:%d'%s}\n".formatted(name, name, version, settings);
  }
}
