package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The disaster: a swarm is lost, and its project comes back from its directory and the
/// repository's credentials. Host 1 is the lost swarm. Host 2 has S3 and the new swarm.
@Tag("slow")
@SuppressWarnings("NullAway.Init") // set before each test needs them
final class ProjectRestoreTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(100);
  private static final String TOKEN = "only-in-the-swarm-4711";

  private static final String SETTINGS =
      """
      x-skep-backup:
        repo: s3:${S3}/backups
        password-secret: restic
        s3-key-id-secret: s3-id
        s3-key-secret: s3-key
        schedule: "* * * * *"
        keep: last=1
        max-pause: 1m
        exclude: [cache]
      """;

  @TempDir Path homes;
  private Lab lab;
  private String variables = "";

  @Test
  void a_project_comes_back_on_a_new_swarm() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    lab = Lab.recreate(2, "--systemd");
    try (var s3 = S3Server.start(lab.host(2))) {
      variables =
          "export S3=%s RESTIC=%s S3_ID=%s S3_KEY=%s; "
              .formatted(s3.url(), BackupSwarm.PASSWORD, S3Server.KEY_ID, S3Server.KEY);
      var second = CompletableFuture.runAsync(() -> prepare(2));
      prepare(1);
      second.join();
      s3.awaitReady();
      var lost = runAndBackUp();
      lab.host(1).kill();
      restore();
      continueTheBackups(lost);
      restoreTheSwarm();
    } finally {
      Skep.scrap(lab);
    }
  }

  private void prepare(int host) {
    var home = homes.resolve("h" + host);
    assertThat(home.toFile().mkdir()).isTrue();
    Operator.at(home).skep("bootstrap", "apply", "--yes", "root@" + lab.host(host).address()).ok();
    var script =
        "mkdir -p /srv/shop/uploads; cd /srv/shop; echo seed >uploads/seed; cat >compose.yaml <<'END'\n%sEND"
            .formatted(
                """
      services:
        db:
          image: %s
        web:
          image: %s
          stop_grace_period: 1s
          volumes: ["./uploads:/up", "thumbs:/thumbs", "cache:/cache"]
          secrets: [token]
      volumes: {thumbs: {}, cache: {}}
      secrets:
        token: {external: true}
        restic: {environment: RESTIC}
        s3-id: {environment: S3_ID}
        s3-key: {environment: S3_KEY}
      """
                    .formatted(lab.image("postgres"), lab.image("nginx")));
    lab.host(host).exec("sh", "-ec", script).ok();
  }

  /// @return the swarm's id
  private String runAndBackUp() {
    sh(1, "echo %s | skep secret create token - && skep up -q".formatted(TOKEN)).ok();
    sql(1, "create table t as select generate_series(1, 5000) n");
    in(1, "web", "rm /up/seed; echo a >/up/photo; echo b >/thumbs/photo; echo c >/cache/x").ok();
    var containers = sh(1, "docker ps -qf label=com.docker.stack.namespace=shop").ok();

    assertThat(sh(1, addSettings() + "skep up -q").ok()).doesNotContain("warning");

    assertThat(sh(1, "docker ps -qf label=com.docker.stack.namespace=shop").ok())
        .isEqualTo(containers);
    awaitBackups(1);
    return sh(1, "skep volume snapshots --format {{.Swarm}} shop_thumbs | tail -n 1").ok();
  }

  private void restore() {
    var other = sh(2, addSettings() + "skep up -q --restore -p other");
    assertThat(other.exit()).isNotZero();
    assertThat(other.stdout()).contains("other_thumbs: it has no snapshot", "--restore-skip");
    assertThat(sh(2, "skep service ls -q; skep volume ls -q").ok()).isEmpty();

    var interrupted =
        """
        skep up -q --restore >/tmp/up 2>&1 &
        until grep -qs '^installing' /tmp/up || ! kill -0 $!; do sleep 0.1; done
        kill -9 $!; cat /tmp/up
        """;
    assertThat(sh(2, interrupted).ok()).contains("restored secret token");
    assertThat(sh(2, "skep up -q --restore").ok()).contains("shop is up");

    assertThat(sql(2, "select count(*) from t")).isEqualTo("5000");
    assertThat(in(2, "web", "find /up /thumbs /cache -type f; cat /run/secrets/token").ok().lines())
        .containsExactly("/up/photo", "/thumbs/photo", TOKEN);
    sql(2, "insert into t values (0)");
    assertThat(sh(2, "skep up -q --restore").ok()).contains("nothing to restore", "up to date");
    assertThat(sql(2, "select count(*) from t")).isEqualTo("5001");
  }

  private void continueTheBackups(String old) {
    awaitBackups(2);
    assertThat(sh(2, "skep volume snapshots --all shop_thumbs | grep " + old).ok())
        .contains("shop_db-", "shop__dir--uploads, shop_thumbs", "secrets@shop");
    assertThat(sh(2, "journalctl -u skep --no-pager").ok())
        .doesNotContain(TOKEN, BackupSwarm.PASSWORD, S3Server.KEY);

    var down = "until skep down; do sleep 2; done; skep volume rm --yes shop_thumbs";
    sh(2, down).ok();
    assertThat(sh(2, "skep up -q --restore").exit()).as("two swarms").isEqualTo(9);
    sh(2, "skep up -q --restore --restore-from " + old).ok();
    assertThat(in(2, "web", "cat /thumbs/photo").ok()).isEqualTo("b");
  }

  private void restoreTheSwarm() {
    var plan =
        "skep swarm backup --repo s3:$S3/state --password-secret shop_restic --schedule @daily"
            + " --s3-key-id-secret shop_s3-id --s3-key-secret shop_s3-key";
    assertThat(sh(2, plan + " && skep swarm backup").ok()).contains("the swarm's state");
    assertThat(
            sh(
                    2,
                    """
        set -e; skep swarm leave --force; echo "$RESTIC" >/root/password
        export AWS_ACCESS_KEY_ID=$S3_ID AWS_SECRET_ACCESS_KEY=$S3_KEY
        skep swarm restore --repo s3:$S3/state --passphrase-file /root/password --advertise-addr %s
        skep secret ls
        """
                        .formatted(lab.host(2).address()))
                .ok())
        .contains("shop_restic");
  }

  private static String addSettings() {
    return "cat >>compose.yaml <<'END'\n" + SETTINGS + "END\n";
  }

  private void awaitBackups(int host) {
    try {
      Await.within(
          Duration.ofSeconds(130),
          "the schedule has backed up all volumes",
          () ->
              lab.host(host)
                      .exec("sh", "-c", "sleep 2; skep volume ls --format {{.LastBackup}}")
                      .stdout()
                      .lines()
                      .filter(line -> line.matches("just now|\\w+ ago"))
                      .count()
                  == 3);
    } finally {
      sh(host, "skep volume inspect --pretty $(skep volume ls -q) | grep -A4 Backup:");
    }
  }

  private String sql(int host, String statement) {
    var ready = "until pg_isready -q -h 127.0.0.1; do sleep 0.5; done; ";
    return in(host, "db", ready + "psql -XAt -h 127.0.0.1 -c \"" + statement + "\"").ok();
  }

  private Result in(int host, String service, String script) {
    return sh(
        host,
        "docker exec $(docker ps -qf label=com.docker.swarm.service.name=shop_%s) sh -c '%s'"
            .formatted(service, script));
  }

  /// Runs in the project's directory, with both streams as the output.
  private Result sh(int host, String script) {
    var result =
        lab.host(host).exec(TIMEOUT, "sh", "-c", "exec 2>&1; cd /srv/shop; " + variables + script);
    System.out.printf(
        "%tT h%d$ %s%n%s", LocalTime.now(ZoneOffset.UTC), host, script, result.stdout());
    return result;
  }
}
