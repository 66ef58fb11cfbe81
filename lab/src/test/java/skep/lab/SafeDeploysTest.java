package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.ProjectSwarm.curl;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// `skep up` neither damages a database nor takes a site down, and fails when a deploy is bad.
@Tag("lab")
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@DeletesHosts
final class SafeDeploysTest {
  private static final int LEDGER_PORT = 8000;
  private static final int GUESTBOOK_PORT = 8081;
  private static final String MIGRATION_RUNS =
      "skep exec ledger_db psql -U ledger -Atc 'select version from migration_runs order by 1'";

  @AutoClose private ProjectSwarm swarm;

  @BeforeAll
  void bootstrap(@TempDir Path scratch) {
    swarm = ProjectSwarm.bootstrap(scratch);
  }

  @Test
  void postgres_survives_a_slow_import_a_failing_migration_and_a_reboot() throws Exception {
    try (var ledger = swarm.project("ledger", "postgres")) {
      ledger.type("skep up").ok();
      curl("-d", "written", url(1, LEDGER_PORT)).ok();
      assertLedger("version 1", "imported first", "imported last", "written");

      swarm.assertNoRequestFails(
          LEDGER_PORT,
          1, // each request starts psql
          () -> {
            var failed = ledger.type("VERSION=2 skep up");
            assertThat(failed.exit()).isEqualTo(1);
            assertThat(failed.stdout() + failed.stderr())
                .contains("relation \"entrys\" does not exist");
            assertLedger("version 1", "imported first", "imported last", "written");
            assertThat(ledger.type(MIGRATION_RUNS).ok().lines()).containsExactly("1", "2");
          });

      ledger.type("echo VERSION=3 >>.env").ok();
      ledger.redeploy("db", "web");
      curl("-d", "later", url(2, LEDGER_PORT)).ok();
      Runnable hasAllRows =
          () -> assertLedger("version 3", "imported first", "imported last", "written", "later");
      hasAllRows.run();

      ledger.reboot();
      Project.eventually(hasAllRows);
      Project.eventually(
          () ->
              assertThat(ledger.type(MIGRATION_RUNS).ok().lines()).containsExactly("1", "2", "3"));
    }
  }

  @Test
  void the_example_answers_throughout_a_good_deploy_and_three_bad_ones() throws Exception {
    try (var guestbook = example()) {
      guestbook.type("skep up").ok();
      curl("-d", "text=hello", url(1, GUESTBOOK_PORT)).ok();

      swarm.assertNoRequestFails(
          GUESTBOOK_PORT,
          5,
          () -> {
            guestbook.type("sed -i s/first/second/ nginx.conf").ok();
            guestbook.type("sed -i 's/\"Guestbook\"/\"Good\"/' web/app.py").ok();
            guestbook.type("skep up; cp -r web good").ok();
            assertGoodVersionServes();

            assertThat(
                    deployBad(
                        guestbook, "s/create table/create tabel/; s/select text/select body/"))
                .contains("syntax error at or near \"tabel\"");
            assertThat(deployBad(guestbook, "s/^import html$/import htlm/"))
                .contains("No module named 'htlm'");

            guestbook.type(shortenStartTimeout()).ok();
            assertThat(deployBad(guestbook, "s/ThreadingHTTPServer(.*/signal.pause()/"))
                .contains("guestbook_web", "8000");

            guestbook.type("rm compose.override.yaml; cp good/* web; skep up").ok();
            assertGoodVersionServes();
          });
    }
  }

  /// With the lab's registry in place of Docker Hub.
  private Project example() {
    var lab = swarm.lab();
    var engine = "unix://" + lab.host(1).root().resolve("run/docker.sock");
    Result.of(Operator.LIMIT, List.of("./example-images", engine, lab.registry())).ok();
    var guestbook = Project.copy(lab, Path.of("../examples/guestbook"));
    guestbook
        .type(
            "sed -Ei 's#(image:|FROM) #&%s/library/#' compose.yaml web/Dockerfile"
                .formatted(lab.registry()))
        .ok();
    return guestbook;
  }

  /// The default is 15 minutes.
  private static String shortenStartTimeout() {
    return "echo 'services: {web: {deploy: {labels: {skep.compose.start-timeout: 10s}}}}'"
        + " >compose.override.yaml";
  }

  /// Deploys the good version with another title and a fault, and returns what `up` printed.
  ///
  /// @param fault a script for `sed`
  private String deployBad(Project guestbook, String fault) {
    guestbook.type("cp good/* web; sed -i 's/\"Good\"/\"Bad\"/; " + fault + "' web/*.py").ok();
    var result = guestbook.type("skep up");
    assertThat(result.exit()).as("the exit code after " + fault).isEqualTo(1);
    assertGoodVersionServes();
    return result.stdout() + result.stderr();
  }

  private void assertGoodVersionServes() {
    for (int host = 1; host <= 3; host++) {
      assertThat(curl("-i", url(host, GUESTBOOK_PORT)).ok())
          .contains("X-Guestbook: second", "<h1>Good", "<li>hello");
    }
  }

  private void assertLedger(String... lines) {
    for (int host = 1; host <= 3; host++) {
      assertThat(curl(url(host, LEDGER_PORT)).ok().lines()).containsExactly(lines);
    }
  }

  private String url(int host, int port) {
    return "http://%s:%d/".formatted(swarm.lab().host(host).address(), port);
  }
}
