package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Databases under load on host 2, for tests of backups. The service `db` is PostgreSQL with
/// checksums, on the volume `pgdata`. The service `lite` adds each row to the SQLite database in
/// the volume `first`, and then to the one in `second`.
record BackupSwarm(Skep skep) {
  static final Duration TIMEOUT = Duration.ofMinutes(2);
  static final String PASSWORD = "correct-horse-4711";

  private static final String WRITE_ROWS =
      """
      trap 'exit 0' TERM
      run() { until /usr/bin/sqlite3 -cmd '.timeout 9000' "$@"; do sleep 0.05; done; }
      for v in first second; do
        run /$v/db 'pragma journal_mode=wal; create table if not exists t (n)'
      done
      while true; do
        for v in first second; do
          run /$v/db 'insert into t values (random())'
        done
        sleep 0.05
      done
      """;

  /// Fresh hosts with a swarm and the secret `pw`.
  static BackupSwarm formed(String... roles) {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    for (var program : List.of("restic", "rsync", "sqlite3")) {
      assumeTrue(Files.isExecutable(Path.of("/usr/bin", program)), "needs " + program);
    }
    var swarm = new BackupSwarm(Skep.onFreshHosts());
    swarm.skep.form(roles);
    swarm.secret("pw", PASSWORD);
    return swarm;
  }

  Result typed(String line) {
    return sh(1, "skep " + line);
  }

  Result sh(int host, String script) {
    return skep.host(host).exec(TIMEOUT, "bash", "-o", "pipefail", "-c", script);
  }

  void secret(String name, String text) {
    sh(1, "echo '%s' | skep secret create %s -".formatted(text, name)).ok();
  }

  void createPostgres() {
    typed(
            "service create -d --name db --constraint node.hostname==docker-node02 --restart-delay 1s"
                + " --mount src=pgdata,dst=/var/lib/postgresql/data "
                + skep.image("postgres"))
        .ok();
  }

  /// The image has no SQLite, so it gets the host's.
  void createSqlite() {
    var mounts =
        Stream.concat(
            Stream.of("src=first,dst=/first", "src=second,dst=/second"),
            Stream.of("/usr", "/lib", "/lib64")
                .filter(path -> Files.exists(Path.of(path)))
                .map("type=bind,readonly,src=%1$s,dst=%1$s"::formatted));
    var words =
        Stream.of(
            Stream.of("service", "create", "-d", "--name", "lite", "--restart-delay=1s"),
            Stream.of("--constraint=node.hostname==docker-node02"),
            mounts.map("--mount="::concat),
            Stream.of(skep.image("nginx"), "sh", "-c", WRITE_ROWS));
    skep.ok(1, words.flatMap(each -> each).toArray(String[]::new));
  }

  /// Runs a script without single quotes in a service's container.
  Result in(String service, String script) {
    return sh(
        2,
        "docker exec $(docker ps -q -f label=com.docker.swarm.service.name=%s) sh -c '%s'"
            .formatted(service, script));
  }

  private Result sql(String statement) {
    return in("db", "psql -XAt -h 127.0.0.1 -c \"%s\"".formatted(statement));
  }

  void awaitPostgres() {
    Await.within(TIMEOUT, "PostgreSQL answers", () -> sql("select 1").exit() == 0);
  }

  void initPgbench() {
    awaitPostgres();
    in("db", "pgbench -i -q").ok();
    startPgbench();
    awaitHome("pgdata");
  }

  void startPgbench() {
    long before = postgresRows();
    in("db", "pgbench -n -c 2 -R 50 -T 3600 >/dev/null 2>&1 &").ok();
    awaitMorePostgresRows(before);
  }

  void awaitMorePostgresRows(long than) {
    Await.within(TIMEOUT, "pgbench writes", () -> postgresRows() > than);
  }

  /// Each transaction of pgbench adds one.
  long postgresRows() {
    return Long.parseLong(sql("select count(*) from pgbench_history").ok());
  }

  /// Reads every page, which verifies its checksum, and compares pgbench's sums.
  ///
  /// @return its rows
  long checkedPostgresRows() {
    awaitPostgres();
    assertThat(sql("show data_checksums").ok()).isEqualTo("on");
    in("db", "pg_dump postgres >/dev/null").ok();
    var sums =
        sql(
            "select sum(abalance) from pgbench_accounts union select sum(tbalance) from"
                + " pgbench_tellers union select sum(bbalance) from pgbench_branches union select"
                + " sum(delta) from pgbench_history");
    assertThat(sums.ok().lines()).as("the four sums").hasSize(1);
    return postgresRows();
  }

  /// Empty while the service starts.
  List<String> sqliteRows(String volume) {
    var select = "/usr/bin/sqlite3 -cmd \".timeout 9000\" /" + volume + "/db \"select n from t\"";
    var rows = in("lite", select);
    return rows.exit() == 0 ? rows.stdout().lines().toList() : List.of();
  }

  /// Waits until the service has written some.
  List<String> awaitSqliteRows(String volume) {
    var rows = new ArrayList<String>();
    Await.within(
        TIMEOUT,
        "SQLite has rows",
        () -> {
          rows.clear();
          rows.addAll(sqliteRows(volume));
          return rows.size() > 2;
        });
    return rows;
  }

  /// Waits until the leader knows that the home has the data.
  void awaitHome(String volume) {
    var inspect = "volume inspect -f '{{range .Copies}}{{.Generation}}{{end}}' " + volume;
    Await.within(
        TIMEOUT, volume + " is marked", () -> typed(inspect).stdout().strip().matches("\\d+"));
  }

  /// A column of `skep volume ls`.
  String column(int host, String volume, String column) {
    return sh(host, "skep volume ls --filter name=%s --format {{.%s}}".formatted(volume, column))
        .stdout()
        .strip();
  }

  /// Deletes everything of the swarm, its volumes included, and forms a new one.
  BackupSwarm lostAndFormedAgain(String... roles) {
    var next = formed(roles);
    assertThat(next.typed("volume ls -q").ok()).doesNotContain("pgdata", "first");
    return next;
  }
}
