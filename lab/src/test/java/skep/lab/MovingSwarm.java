package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Two databases under load whose volumes belong together; their first home is host 2. The service
/// `db` is PostgreSQL with checksums on `pgdata`. The service `lite` has SQLite on `litedata`, and
/// notes each row that it has committed in a file of its host.
final class MovingSwarm implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final String ACKNOWLEDGED = "/var/tmp/acknowledged";

  /// A power cut can tear the last line of that file, or leave zeros in its place.
  private static final Pattern ROW = Pattern.compile("\\w{8}(-\\w{4}){3}-\\w{12}(?=\\n|$)");

  private static final String WRITE_ROWS =
      """
      sql() { /usr/bin/sqlite3 -cmd '.timeout 9000' /data/db "$1"; }
      sql 'pragma journal_mode=wal; create table if not exists t (n)'
      while true; do
        row=$(cat /proc/sys/kernel/random/uuid)
        sql "insert into t values ('$row')" && echo "$row" >>/acknowledged/rows
        /usr/bin/sync /acknowledged/rows
        sleep 0.1
      done
      """;

  final Skep skep;
  private final RowWriter rows;

  /// What both databases had acknowledged before `time`.
  record Acknowledged(List<String> postgres, List<String> sqlite, Instant time) {}

  /// @param role of hosts 2 and 3
  /// @param onStop shell command that `lite` runs when it is told to stop
  MovingSwarm(String role, String onStop) {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    for (var program : List.of("rsync", "sqlite3")) {
      assumeTrue(Files.isExecutable(Path.of("/usr/bin", program)), "needs " + program);
    }
    skep = Skep.onFreshHosts();
    IntStream.rangeClosed(1, 3)
        .parallel()
        .forEach(
            host ->
                skep.shell(
                        host,
                        "rm -rf %1$s /var/lib/docker/skep-copies; mkdir %1$s; touch %1$s/rows; docker pull -q %2$s && sync -f /"
                            .formatted(ACKNOWLEDGED, skep.image("postgres")))
                    .ok());
    skep.form(role, role);
    skep.typed(1, "volume create --node " + node(2) + " pgdata").ok();
    skep.typed(
            1,
            "service create -d --name db -p 5432:5432 --restart-delay 1s"
                + " --mount src=pgdata,dst=/var/lib/postgresql/data "
                + skep.image("postgres"))
        .ok();
    createSqlite(onStop);
    rows = new RowWriter(List.copyOf(skep.lab().hosts().subList(0, 3)));
    rows.assertNothingLost("the first start");
    in(2, "db", "pgbench -i -q").ok();
    startPgbench(2);
  }

  /// The image has no SQLite, so it gets the host's.
  private void createSqlite(String onStop) {
    var words =
        new ArrayList<>(List.of("service", "create", "-d", "--name=lite", "--restart-delay=1s"));
    words.add("--mount=src=litedata,dst=/data");
    words.add("--mount=src=pgdata,dst=/pgdata,readonly,volume-nocopy");
    words.add("--mount=type=bind,src=" + ACKNOWLEDGED + ",dst=/acknowledged");
    Stream.of("/usr", "/lib", "/lib64")
        .filter(path -> Files.exists(Path.of(path)))
        .forEach(path -> words.add("--mount=type=bind,readonly,src=%1$s,dst=%1$s".formatted(path)));
    words.addAll(
        List.of(
            skep.image("nginx"), "sh", "-c", "trap '" + onStop + "; exit 0' TERM\n" + WRITE_ROWS));
    skep.ok(1, words.toArray(String[]::new));
  }

  static String node(int host) {
    return "docker-node0" + host;
  }

  Result typed(int host, String line) {
    return skep.host(host).exec(Duration.ofMinutes(5), ("skep " + line).split(" "));
  }

  /// Runs a script without single quotes in a service's container. Docker cannot start it during
  /// the freeze of a standby round, so then it is tried again.
  Result in(int host, String service, String script) {
    var exec = "docker exec $(docker ps -q -f name=%s.1.) sh -c '%s'".formatted(service, script);
    var results = new ArrayList<Result>();
    Await.within(
        TIMEOUT,
        service + " is not frozen",
        () -> {
          var result = skep.shell(host, exec);
          results.add(result);
          return !(result.stdout() + result.stderr()).contains("OCI runtime");
        });
    return results.getLast();
  }

  private Result sql(int host, String statement) {
    return in(host, "db", "psql -XAt -h 127.0.0.1 -c \"%s\"".formatted(statement));
  }

  void startPgbench(int host) {
    var count = "select count(*) from pgbench_history";
    var before = sql(host, count).ok();
    in(host, "db", "pgbench -n -c 2 -R 50 -T 3600 >/dev/null 2>&1 &").ok();
    Await.within(TIMEOUT, "pgbench writes", () -> !sql(host, count).ok().equals(before));
  }

  /// A field of `skep volume inspect pgdata`; empty if the host cannot tell.
  String inspect(int host, String template) {
    return skep.run(host, "volume", "inspect", "-f", template, "pgdata").stdout().strip();
  }

  /// @param hosts those that are up
  Acknowledged acknowledged(int... hosts) {
    var sqlite =
        IntStream.of(hosts)
            .mapToObj(host -> skep.shell(host, "cat " + ACKNOWLEDGED + "/rows").ok())
            .flatMap(text -> ROW.matcher(text).results().map(MatchResult::group))
            .toList();
    return new Acknowledged(rows.acknowledged(), sqlite, Instant.now());
  }

  /// Waits for a standby copy whose instant is later than `time`.
  ///
  /// @return the number of its host
  int awaitCopyAfter(int asked, Instant time) {
    Await.within(
        TIMEOUT,
        "a standby copy from after " + time,
        () -> {
          var instant = inspect(asked, "{{if .Standby}}{{.Standby.AsOf}}{{end}}");
          return instant.matches("2\\d{3}-.*Z") && Instant.parse(instant).isAfter(time);
        });
    return Integer.parseInt(inspect(asked, "{{.Standby.Node}}").replace("docker-node0", ""));
  }

  /// Both databases are whole, take writes on `home`, and have these rows.
  void assertHas(int home, Acknowledged expected, String after) {
    Await.within(
        TIMEOUT, "PostgreSQL answers after " + after, () -> sql(home, "select 1").exit() == 0);
    rows.assertHas(expected.postgres(), after);
    assertThat(sql(home, "show data_checksums").ok()).isEqualTo("on");
    // Reads every page, which verifies its checksum.
    in(home, "db", "pg_dump postgres >/dev/null").ok();
    var sums =
        "select sum(abalance) from pgbench_accounts union select sum(tbalance) from pgbench_tellers"
            + " union select sum(bbalance) from pgbench_branches union select sum(delta) from pgbench_history";
    assertThat(sql(home, sums).ok().lines()).as("the four sums of pgbench").hasSize(1);

    int before = acknowledged(home).sqlite().size();
    Await.within(
        TIMEOUT, "SQLite writes after " + after, () -> acknowledged(home).sqlite().size() > before);
    var sqlite = "/usr/bin/sqlite3 -cmd \".timeout 9000\" /data/db \"%s\"";
    assertThat(in(home, "lite", sqlite.formatted("pragma integrity_check")).ok()).isEqualTo("ok");
    assertThat(in(home, "lite", sqlite.formatted("select n from t")).ok().lines())
        .as("rows of SQLite after " + after)
        .containsAll(expected.sqlite());
    assertThat(expected.sqlite()).isNotEmpty();
  }

  @Override
  public void close() {
    rows.close();
    for (var line : List.of("volume inspect --pretty pgdata", "service ps --no-trunc db lite")) {
      System.out.println(typed(1, line).stdout());
    }
  }
}
