package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.DataSwarm.TIMEOUT;

import java.nio.file.Files;
import java.nio.file.Path;

/// The service `db` on the host `home`: PostgreSQL with checksums on the volume `pgdata`.
record PostgresService(DataSwarm swarm, int home) {
  static final String DATA = "/var/lib/postgresql/data";

  /// Creates it on host 2, and returns before it answers.
  ///
  /// @param flags of `service create`
  static PostgresService create(DataSwarm swarm, String flags) {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    if (swarm.inspect("pgdata", "{{.Name}}").isEmpty()) {
      swarm.typed("volume create --node docker-node02 pgdata").ok();
    }
    swarm
        .typed(
            "service create -d --name db --restart-delay 1s --mount src=pgdata,dst=%s %s %s"
                .formatted(DATA, flags, swarm.skep().image("postgres")))
        .ok();
    return new PostgresService(swarm, 2);
  }

  PostgresService on(int host) {
    return new PostgresService(swarm, host);
  }

  /// Runs a script without single quotes in its container.
  Result sh(String script) {
    return swarm.in(home, "db", script);
  }

  /// Creates pgbench's tables, and starts it.
  void initPgbench() {
    awaitAnswer();
    sh("pgbench -i -q").ok();
    startPgbench();
    swarm.awaitMarked("pgdata");
  }

  /// pgbench runs until the container ends.
  void startPgbench() {
    sh("pgbench -n -c 2 -R 20 -T 3600 >/dev/null 2>&1 &").ok();
    awaitMoreRows();
  }

  /// Each transaction of pgbench adds one.
  long rows() {
    return Long.parseLong(sql("select count(*) from pgbench_history").ok());
  }

  void awaitMoreRows() {
    long before = rows();
    Await.within(TIMEOUT, "pgbench writes", () -> rows() > before);
  }

  /// Reads every page, which verifies its checksum, and compares pgbench's sums.
  void assertWhole() {
    awaitAnswer();
    assertThat(sql("show data_checksums").ok()).isEqualTo("on");
    sh("pg_dump postgres >/dev/null").ok();
    var sums =
        "select sum(abalance) from pgbench_accounts union select sum(tbalance) from pgbench_tellers"
            + " union select sum(bbalance) from pgbench_branches union select sum(delta) from pgbench_history";
    assertThat(sql(sums).ok().lines()).as("the four sums of pgbench").hasSize(1);
  }

  private void awaitAnswer() {
    Await.within(TIMEOUT, "PostgreSQL answers on h" + home, () -> sql("select 1").exit() == 0);
  }

  private Result sql(String statement) {
    return sh("psql -XAt -h 127.0.0.1 -c \"%s\"".formatted(statement));
  }
}
