package skep.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;

/// Three managers with the stack `shop`: a site that counts the rows of a PostgreSQL. Host 2 leads
/// and has the database, which has a standby copy. Host 3 receives the webhook's notices and keeps
/// visiting the site.
final class WatchedShop implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Pattern NOTICE = Pattern.compile("\"text\":\"(.*)\",\"id\":");
  private static final String AS_OF = "{{if .Standby}}{{.Standby.AsOf}}{{end}}";
  private static final String VISIT = "curl -sf -m 3 -H 'Host: shop.test' http://127.0.0.1/";

  private static final String STACK =
      """
      services:
        db:
          image: IMAGE
          ports: ["5432:5432"]
          volumes: ["data:/var/lib/postgresql/data"]
          healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 1m}
        web:
          image: IMAGE
          init: true
          depends_on: {db: {condition: service_healthy}}
          tmpfs: /var/lib/postgresql/data
          command: httpd -f -p 8000 -h /www
          configs: [{source: page, target: /www/cgi-bin/index.cgi, mode: 0555}]
          deploy:
            mode: global
            labels: {skep.route.shop.test: 8000/http}
      configs:
        page:
          content: |
            #!/bin/sh
            export PGCONNECT_TIMEOUT=2
            sql='create table if not exists acknowledged (n int); select count(*) from acknowledged'
            rows=$$(psql -h db -qAtc "$$sql") || printf 'Status: 500 Internal Server Error\\r\\n'
            printf 'Content-Type: text/plain\\r\\n\\r\\n%s rows\\n' "$$rows"
      volumes:
        data: {external: true, name: shop_data}
      """;

  private static final String RECEIVER =
      """
      from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
      class Handler(BaseHTTPRequestHandler):
          def do_POST(self):
              print(self.rfile.read(int(self.headers["Content-Length"])).decode(), flush=True)
              self.send_response(204)
              self.end_headers()
      ThreadingHTTPServer(("", 8099), Handler).serve_forever()
      """;

  final Skep skep;
  final RowWriter rows;

  /// Ids of the processes on host 3.
  private final String receiver;

  private final String visitor;

  WatchedShop() {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    skep = Skep.onFreshHosts();
    receiver = inBackground("exec python3 -c '%s' >/var/tmp/notices".formatted(RECEIVER));
    var image = skep.image("postgres");
    skep.lab().hosts().parallelStream()
        .forEach(host -> host.exec("docker", "pull", "-q", image).ok());
    skep.form("manager", "manager");
    ok("swarm update --webhook http://%s:8099/hook".formatted(skep.host(3).address()));
    ok("swarm transfer-leader docker-node02");
    ok("volume create --node docker-node02 shop_data");
    var deploy = "printf %s \"$0\" >/root/shop.yaml && skep stack deploy -c /root/shop.yaml shop";
    skep.host(1).exec("sh", "-c", deploy, STACK.replace("IMAGE", image)).ok();
    rows = new RowWriter(List.of(skep.host(1), skep.host(3)));
    rows.assertNothingLost("the first start");
    visitor = inBackground("while true; do %s; sleep 0.3; done".formatted(VISIT));
    ok("volume update --standby 10s --max-pause 30s shop_data");
  }

  private String inBackground(String script) {
    var start = "setsid sh -c \"$0\" >/dev/null 2>&1 </dev/null & echo $!";
    return skep.host(3).exec("sh", "-c", start, script).ok();
  }

  /// Runs a command line without quotes on host 1.
  String ok(String line) {
    return skep.typed(1, line).ok();
  }

  /// Waits for a standby copy that has all rows up to now, and returns them.
  List<String> awaitCopy() {
    var acknowledged = rows.acknowledged();
    var now = Instant.now();
    Await.within(
        TIMEOUT,
        "a standby copy from after " + now,
        () -> {
          var asOf = skep.ok(1, "volume", "inspect", "-f", AS_OF, "shop_data");
          return asOf.matches("2\\d{3}-.*Z") && Instant.parse(asOf).isAfter(now);
        });
    return acknowledged;
  }

  /// Whether the site responds with a number from its database.
  boolean isServing() {
    return skep.shell(3, VISIT).stdout().matches("\\d+ rows\n");
  }

  /// The texts of the notices so far. One that is sent again counts once.
  List<String> notices() {
    return skep.shell(3, "uniq /var/tmp/notices")
        .ok()
        .lines()
        .flatMap(line -> NOTICE.matcher(line).results())
        .map(found -> found.group(1))
        .toList();
  }

  @Override
  public void close() {
    rows.close();
    System.out.println(String.join("\n", notices()));
    System.out.println(skep.typed(1, "changes").stdout());
    skep.shell(3, "kill %s %s".formatted(receiver, visitor)).ok();
  }
}
