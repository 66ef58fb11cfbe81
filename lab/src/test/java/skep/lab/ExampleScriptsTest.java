package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The scripts of `examples/scripts` on a laptop, with three managers and PostgreSQL.
@Tag("slow")
@OrderedSteps
final class ExampleScriptsTest {
  @AutoClose private final BareHosts hosts = BareHosts.three();

  @AutoClose("disconnect")
  private Operator operator;

  @BeforeAll
  void bootstrap(@TempDir Path home) throws IOException {
    operator = Operator.at(home);
    Files.createDirectories(home.resolve("bin"));
    Files.createDirectories(home.resolve("checkout"));
    var skep =
        operator.write(
            "bin/skep",
            "#!/bin/sh\nexec %s \"$@\"\n".formatted(String.join(" ", operator.command())));
    assertThat(skep.toFile().setExecutable(true)).isTrue();
    sh("skep bootstrap apply -y --ssh-config $SSH_CONFIG %s %s %s"
            .formatted(hosts.login(1), hosts.login(2), hosts.login(3)))
        .ok();
  }

  @Test
  @Order(1)
  void the_deployment_runs_twice_and_fails_for_a_bad_release() {
    var first = deploy("");
    assertThat(first.ok().lines())
        .isNotEmpty()
        .allMatch(url -> url.matches("http://[\\d.]+:8080/?"));
    assertThat(first.stderr()).contains("release 1: succeeded");

    var second = deploy("");
    assertThat(second.ok()).isEqualTo(first.ok());
    assertThat(second.stderr()).contains(": unchanged");

    var bad = deploy(", entrypoint: [sh, -c, exit 3]");
    assertThat(bad.exit()).as(bad.stderr()).isEqualTo(1);
    assertThat(bad.stdout()).isEmpty();
    assertThat(bad.stderr()).contains("release 2: ");
    deploy("").ok();
  }

  @Test
  @Order(2)
  void a_dump_restores_the_rows_and_failures_lose_nothing() {
    Await.within(Newcomer.SOON, "PostgreSQL answers", () -> sql("select 1").exit() == 0);
    sql("create table orders as select n, md5(n::text) from generate_series(1, 100000) n").ok();
    sh("database.sh dump shop shop.dump && cp shop.dump copy").ok();

    assertThat(sh("PGDATABASE=absent database.sh dump shop shop.dump").exit()).isEqualTo(1);
    sh("cmp shop.dump copy").ok();

    sql("delete from orders where n > 7").ok();
    assertThat(sh("head -c 900000 copy >cut; database.sh restore shop cut").exit()).isEqualTo(1);
    assertThat(sql("select count(*) from orders").ok()).isEqualTo("7");

    sh("database.sh restore shop shop.dump").ok();
    assertThat(sql("select count(*) from orders").ok()).isEqualTo("100000");
  }

  @Test
  @Order(3)
  void the_check_is_silent_until_a_disk_is_too_full_or_a_host_dies() {
    assertThat(sh("check.sh 0 2>&1").ok()).isEmpty();

    var full = sh("check.sh 1000000");
    assertThat(full.exit()).isEqualTo(1);
    assertThat(full.stdout()).containsPattern("node docker-node01 has .* free");

    hosts.host(3).kill();
    sh("skep node wait docker-node03 --for down").ok();
    var dead = sh("check.sh 0");
    assertThat(dead.exit()).isNotZero();
    assertThat(dead.stdout()).contains("node docker-node03 is Down");
  }

  @Test
  @Order(4)
  void the_check_fails_without_a_quorum() {
    hosts.host(2).kill();
    hosts.await(1, "skep swarm status 2>&1 | grep -q 'NO QUORUM'");

    assertThat(sh("check.sh 0").exit()).isEqualTo(6);
    // On a host, the daemon itself runs a list for the launcher.
    assertThat(
            hosts
                .sh(1, "SKEP_REQUIRE_QUORUM=0 skep node ls --format '{{.Status}} {{.Stale}}'")
                .lines())
        .containsExactly("Ready true", "Unknown true", "Down true");
    Await.within(
        Newcomer.SOON,
        "the rows grow old",
        () -> sh("skep service ls --format json | jq -e '.StaleSeconds > 10'").exit() == 0);
    assertThat(sh("skep node wait --timeout 2s docker-node02").exit()).isEqualTo(5);
    for (var line :
        List.of(
            "skep node ls",
            "SKEP_REQUIRE_QUORUM=1 skep node ls",
            "skep --require-quorum --context default node ls",
            "skep --require-quorum -c 'node ls'",
            "skep -c '--require-quorum node ls'",
            "skep node ls --require-quorum")) {
      assertThat(hosts.host(1).exec("sh", "-c", line).exit()).as(line).isEqualTo(6);
    }
  }

  private Result deploy(String ofWeb) {
    operator.write(
        "checkout/compose.yaml",
        """
        services:
          web: {image: "%s", ports: ["8080:80"]%s}
          db: {image: "%s", volumes: ["data:/var/lib/postgresql/data"]}
        volumes: {data: {}}
        """
            .formatted(hosts.lab().image("nginx"), ofWeb, hosts.lab().image("postgres")));
    return sh(
        "cd checkout && deploy.sh shop ssh://%s ssh://%s"
            .formatted(hosts.login(1), hosts.login(2)));
  }

  private Result sql(String statement) {
    return sh(
        "echo '%s' | skep exec -p shop -T db psql -XAt -v ON_ERROR_STOP=1 -h 127.0.0.1"
            .formatted(statement));
  }

  private Result sh(String line) {
    var script =
        "cd %s; export SSH_CONFIG=%s PATH=$PWD/bin:%s:$PATH; %s"
            .formatted(
                operator.home(),
                operator.sshConfig(),
                Path.of("../examples/scripts").toAbsolutePath(),
                line);
    return Result.of(Operator.LIMIT, List.of("sh", "-c", script));
  }
}
