package skep.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds the ports that a service publishes on all addresses although they are not meant for
/// everybody: those of databases, caches, brokers, debuggers and Docker, and all ports of a service
/// that has only internal networks. Compose files for development often publish such ports, without
/// a password. A port is recognized by its number in the container, whatever its published number
/// is. The ports of mail, DNS, SSH and game servers are meant to be public, so they are not listed.
public final class PrivatePorts {
  /// The label of a service, or of its containers, that lists the container ports which are public
  /// on purpose.
  public static final String LABEL = "skep.public-ports";

  /// Ports that web applications also use, such as 8123 and 9000, are left out.
  private static final List<String> DATABASES =
      List.of(
          """
          1433/tcp SQL Server, 1521/tcp Oracle, 1883/tcp MQTT, 2181/tcp ZooKeeper, 2379/tcp etcd
          3306/tcp MySQL, 4222/tcp NATS, 5432/tcp PostgreSQL, 5672/tcp RabbitMQ, 5984/tcp CouchDB
          6333/tcp Qdrant, 6379/tcp Redis, 6432/tcp PgBouncer, 7687/tcp Neo4j, 7700/tcp Meilisearch
          8086/tcp InfluxDB, 8108/tcp Typesense, 9042/tcp Cassandra, 9092/tcp Kafka
          9200/tcp Elasticsearch, 9300/tcp Elasticsearch, 11211/tcp Memcached, 11211/udp Memcached
          11300/tcp Beanstalkd, 15672/tcp RabbitMQ, 26257/tcp CockroachDB, 26379/tcp Redis Sentinel
          27017/tcp MongoDB, 33060/tcp MySQL, 61616/tcp ActiveMQ
          """
              .split(", |\n", 0));

  /// Debuggers and Docker's API. Earlier versions opened these in firewalls, and kept no record.
  private static final List<String> CONTROLS =
      List.of(
          "2345/tcp Delve",
          "2375/tcp Docker",
          "2376/tcp Docker",
          "5005/tcp the Java debugger",
          "5858/tcp the Node.js debugger",
          "9229/tcp the Node.js debugger");

  private PrivatePorts() {}

  /// The program that usually listens on the container's port.
  private static Optional<String> program(PortConfig port) {
    var start = port.target() + " ";
    return Stream.concat(DATABASES.stream(), CONTROLS.stream())
        .filter(row -> row.startsWith(start))
        .map(row -> row.substring(start.length()))
        .findFirst();
  }

  /// Whether `spec` asks for a private `port` on all IPv4 or all IPv6 addresses, without declaring
  /// it public.
  ///
  /// @param internal ids of internal networks
  public static boolean isPrivate(ServiceSpec spec, PortConfig port, List<String> internal) {
    return (port.hostIps().isEmpty() || port.hasWildcard())
        && (program(port).isPresent() || isInternal(spec, internal))
        && !declared(spec).contains(String.valueOf(port.targetPort()));
  }

  /// Whether `port` is private because it belongs to a database, a cache or a broker.
  public static boolean isDatabase(ServiceSpec spec, PortConfig port) {
    return isPrivate(spec, port, List.of())
        && DATABASES.stream().anyMatch(row -> row.startsWith(port.target() + " "));
  }

  static boolean isInternal(ServiceSpec spec, List<String> internal) {
    var networks = spec.taskTemplate().networkIds();
    return !networks.isEmpty() && internal.containsAll(networks);
  }

  /// The private ports that listen on all addresses, because an earlier version of skep has
  /// deployed them or because the service runs in place.
  public static List<PortConfig> exposed(Service service, List<String> internal) {
    return service.spec().endpointSpec().ports().stream()
        .filter(port -> isPrivate(service.spec(), port, internal) && !service.confines(port))
        .toList();
  }

  /// Describes one of the [#exposed] ports: `shop_db publishes PostgreSQL's port 5432 on all
  /// addresses`.
  public static String text(ServiceSpec spec, PortConfig port) {
    return "%s publishes %s on all addresses%s"
        .formatted(spec.name(), name(port), cause(port, "although"));
  }

  private static String name(PortConfig port) {
    boolean isRenumbered = port.publishedPort() != 0 && port.publishedPort() != port.targetPort();
    return "%sport %d%s"
        .formatted(
            program(port).map(name -> name + "'s ").orElse(""),
            port.targetPort(),
            isRenumbered ? " as " + port.publishedPort() : "");
  }

  private static String cause(PortConfig port, String conjunction) {
    return program(port).isPresent()
        ? ""
        : ", %s it has only internal networks".formatted(conjunction);
  }

  /// Returns a line for each private port of `service` that says where the port listens, and how to
  /// change that.
  public static List<String> notes(Service service) {
    var spec = service.spec();
    var notes = new ArrayList<String>();
    for (var port : spec.endpointSpec().ports()) {
      if (service.confines(port)) {
        var forward =
            "reach it with `skep forward %s %d`, or ".formatted(spec.name(), port.targetPort());
        notes.add(
            "%s publishes %s on the nodes' loopback address only%s%s; %sopen it to everybody with the label %s"
                .formatted(
                    spec.name(),
                    name(port),
                    cause(port, "because"),
                    port.isHostMode() ? "" : ", except where a firewall rule of yours allows it",
                    port.protocol().equals("tcp") ? forward : "",
                    declaring(spec, port)));
      } else if (isPrivate(spec, port, List.of())) {
        notes.add(text(spec, port) + "; " + advice(spec, port));
      }
    }
    return notes;
  }

  /// Explains how to make an [#exposed] port private, and how to declare it public.
  public static String advice(ServiceSpec spec, PortConfig port) {
    var forward =
        " and connect with `skep forward %s %d`".formatted(spec.name(), port.targetPort());
    return "publish it as \"%s\"%s; if it is public on purpose, add %s to deploy.labels"
        .formatted(
            loopbackMapping(port),
            port.protocol().equals("tcp") ? forward : "",
            declaring(spec, port));
  }

  /// Returns the port mapping for the loopback address, in the syntax of Compose files and
  /// `--publish`.
  public static String loopbackMapping(PortConfig port) {
    return "127.0.0.1:%d:%s"
        .formatted(
            port.publishedPort() == 0 ? port.targetPort() : port.publishedPort(),
            port.target().replace("/tcp", ""));
  }

  /// The label that declares `port` public, besides the ports that are already.
  private static String declaring(ServiceSpec spec, PortConfig port) {
    var ports = new ArrayList<>(declared(spec));
    // The label takes the container's number, and users may have tried the published one.
    ports.removeIf(number ->
        spec.endpointSpec().ports().stream()
            .noneMatch(it -> number.equals(String.valueOf(it.targetPort()))));
    ports.add(String.valueOf(port.targetPort()));
    return LABEL + "=" + String.join(",", ports);
  }

  /// Returns the ports that [#LABEL] declares public.
  private static List<String> declared(ServiceSpec spec) {
    return Stream.of(spec.labels(), spec.taskTemplate().containerSpec().labels())
        .flatMap(labels -> Stream.of(labels.getOrDefault(LABEL, "").split(",", -1)))
        .map(String::strip)
        .filter(entry -> !entry.isEmpty())
        .toList();
  }

  /// Returns an error message if [#LABEL] has an entry that is not a port number.
  public static Optional<String> problem(ServiceSpec spec) {
    return declared(spec).stream()
        .filter(entry -> !entry.matches("[1-9]\\d{0,4}"))
        .findFirst()
        .map(entry ->
            "label %s has '%s': it must list ports of the container, such as 5432,6379"
                .formatted(LABEL, Limits.shortened(entry)));
  }
}
