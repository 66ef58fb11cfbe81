package skep.model;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds the ports of databases, caches and brokers that a service publishes on all addresses.
/// Compose files for development often publish such ports, without a password. A port is recognized
/// by its number in the container, whatever its published number is. The ports of mail, DNS, SSH
/// and game servers are meant to be public, so they are not listed.
public final class DatabasePorts {
  /// The label of a service, or of its containers, that lists the container ports which are public
  /// on purpose.
  public static final String LABEL = "skep.public-ports";

  /// Ports that web applications also use, such as 8123 and 9000, are left out.
  private static final List<String> PROGRAMS =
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

  private DatabasePorts() {}

  /// The program that usually listens on the container's port.
  private static Optional<String> program(PortConfig port) {
    var start = port.target() + " ";
    return PROGRAMS.stream()
        .filter(row -> row.startsWith(start))
        .map(row -> row.substring(start.length()))
        .findFirst();
  }

  /// Whether `port` is a database's port that the service publishes on all IPv4 or all IPv6
  /// addresses, without declaring it public.
  public static boolean isExposed(ServiceSpec spec, PortConfig port) {
    return program(port).isPresent()
        && (port.hostIps().isEmpty() || port.hasWildcard())
        && !declared(spec).contains(String.valueOf(port.targetPort()));
  }

  /// The ports of the spec that are [#isExposed].
  public static List<PortConfig> exposed(ServiceSpec spec) {
    return spec.endpointSpec().ports().stream().filter(port -> isExposed(spec, port)).toList();
  }

  /// Describes one of the [#exposed] ports: `shop_db publishes PostgreSQL's port 5432 on all
  /// addresses`.
  public static String text(ServiceSpec spec, PortConfig port) {
    boolean isRenumbered = port.publishedPort() != 0 && port.publishedPort() != port.targetPort();
    return "%s publishes %s's port %d%s on all addresses"
        .formatted(
            spec.name(),
            program(port).orElseThrow(),
            port.targetPort(),
            isRenumbered ? " as " + port.publishedPort() : "");
  }

  /// Returns a warning for each port that a rollback from `now` to `earlier` would expose.
  public static List<String> rollbackWarnings(ServiceSpec now, ServiceSpec earlier) {
    return exposed(earlier).stream()
        .filter(port -> !exposed(now).contains(port))
        .map(port -> "after the rollback, %s again".formatted(text(earlier, port)))
        .toList();
  }

  /// Returns the ports that [#LABEL] declares public.
  public static List<String> declared(ServiceSpec spec) {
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
