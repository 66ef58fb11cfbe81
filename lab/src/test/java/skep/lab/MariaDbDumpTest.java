package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A real MariaDB is dumped and loaded with the manual's lines, on a manager and a worker.
@Tag("slow")
@OrderedSteps
@SuppressWarnings("NullAway.Init") // set before the first step
final class MariaDbDumpTest {
  private static final String SERVICES =
      """
      services:
        db:
          image: REGISTRY/apps/mariadb
          environment: {MARIADB_DATABASE: shop, MARIADB_USER: app, MARIADB_PASSWORD: hush}
          volumes: ["data:/var/lib/mysql", "./my.cnf:/etc/mysql/my.cnf:ro"]
          secrets: [token]
          healthcheck: {test: mariadb-admin ping -h 127.0.0.1, interval: 1s, start_period: 3m}
          deploy: {placement: {constraints: [node.role==manager]}}
      volumes: {data: {}}
      secrets: {token: {file: ./token}}
      """;

  private static final String SETTINGS =
      """
        repo: /srv/repo
        password-secret: pw
        schedule: "0 0 29 2 *"
        verify-command: {db: test -s /run/secrets/token -a -d /var/lib/mysql/archive}
      """;

  private static final String DATA =
      """
      create table shop.orders select seq id, md5(seq) note from shop.seq_1_to_300000;
      create database archive; create table archive.files (body blob);
      insert into archive.files values (0x00ff0a27);
      create user reader identified by 'read'; grant select on shop.* to reader;
      create function shop.twice(n int) returns int deterministic return 2 * n;
      """;

  private static final String CONTENT =
      "mariadb -Nh 127.0.0.1 -ureader -pread -e 'select count(*), sum(id) from shop.orders';"
          + " mariadb -Ne 'select hex(body), shop.twice(2) from archive.files'";

  private static final String WHOLE = "300000\t45000150000\n00FF0A27\t4";
  private static final String DAMAGED = "1000\t500500\n00FF0A27\t4";
  private static final String RESTORE = "skep volume restore --confirm shop_data shop_data";

  /// Passes on the first 3 MB of the dump, creates `/tmp/half`, and then stalls the load.
  private static final String HALTING = "head -c 3000000; touch /tmp/half; sleep 600;";

  @SuppressWarnings("UnusedVariable") // JUnit closes it
  @AutoClose
  private ProjectSwarm hosts;

  private Skep skep;
  private Project shop;
  private String file;

  @BeforeAll
  void deploy(@TempDir Path scratch) {
    DataSwarm.requireProgram("restic");
    assumeTrue(images("missing").isEmpty(), "needs `lab/application-images fetch mariadb`");
    skep = Skep.onNewHosts(2, "--systemd");
    hosts = new ProjectSwarm(skep.lab(), scratch);
    images("push", skep.lab().registry());
    skep.form("worker");
    var lines = ManualBlock.under("data/large-backups.md", "MariaDB").getFirst().text();
    file = SERVICES.replace("REGISTRY", skep.lab().registry()) + lines + SETTINGS;
    shop = Project.create(skep.lab(), "shop", file);
    shop.type(
            "printf '[mariadbd]\\ndatadir=/var/lib/mysql\\nskip-name-resolve\\n' >my.cnf; echo t >token")
        .ok();
    shop.type("echo hush | skep secret create pw -; skep up -q").ok();
    sql(DATA);
  }

  private static String images(String... words) {
    var command = new ArrayList<>(List.of("./application-images"));
    command.addAll(List.of(words));
    command.add("mariadb");
    return Result.of(Operator.LIMIT, command).ok();
  }

  private void sql(String statements) {
    shop.in("db", "mariadb <<'END'\n%s\nEND".formatted(statements));
  }

  private String scratchContainers() {
    return shop.type("docker ps -aq -f name=skep-scratch").ok();
  }

  private void deployWithLoad(String instead) {
    assertThat(file).containsOnlyOnce(" cat;");
    shop.write(file.replace(" cat;", " " + instead));
    shop.type("skep up -q").ok();
    new DataSwarm(skep).awaitResponse(1, "/skep/volume-backups/shop_data", instead);
  }

  @Test
  @Order(1)
  void the_dump_is_verified_by_loading_it() {
    assertThat(shop.type("skep backup --verify").ok()).contains("dump of shop_data");
    assertThat(scratchContainers()).isEmpty();
    assertThat(shop.in("db", CONTENT)).isEqualTo(WHOLE);
    sql("delete from shop.orders where id > 1000");
  }

  @Test
  @Order(2)
  void a_load_that_is_interrupted_in_the_middle_changes_nothing() {
    var container = shop.containers("db");
    deployWithLoad(HALTING);
    for (var interruption :
        List.of(
            "kill -INT $(cat restore.pid)",
            "docker kill $(docker ps -q -f name=skep-scratch)",
            "systemctl kill -s KILL skep")) {
      var restore =
          CompletableFuture.supplyAsync(() -> shop.type("echo $$ >restore.pid; exec " + RESTORE));
      var isHalfway = "docker exec $(docker ps -q -f name=skep-scratch) test -e /tmp/half";
      Await.within(
          DataSwarm.TIMEOUT,
          "half is loaded",
          () -> restore.isDone() || skep.host(1).exec("sh", "-c", isHalfway).exit() == 0);
      assertThat(restore).isNotDone();
      shop.type(interruption).ok();

      assertThat(restore.join().exit()).as(interruption).isNotZero();
      Project.eventually(() -> assertThat(scratchContainers()).isEmpty());
      assertThat(shop.in("db", CONTENT)).isEqualTo(DAMAGED);
    }
    new DataSwarm(skep).awaitReady();
    assertThat(shop.containers("db")).isEqualTo(container);
    Project.eventually(
        () -> assertThat(shop.type("ls %s/tmp".formatted(DataSwarm.STORE)).ok()).isEmpty());
  }

  @Test
  @Order(3)
  void an_error_in_the_load_fails_the_restore_and_the_verification() {
    deployWithLoad("cat; echo select nothing from nowhere.at_all;");

    for (var line : List.of(RESTORE, "skep volume verify shop_data")) {
      var failed = shop.type(line + " 2>&1");
      assertThat(failed.exit()).isOne();
      assertThat(failed.stdout()).contains("cannot load the dump", "ERROR");
    }
    assertThat(shop.in("db", CONTENT)).isEqualTo(DAMAGED);
  }

  @Test
  @Order(4)
  void a_restore_brings_back_all_databases_and_users() {
    deployWithLoad("cat -u;");

    shop.type(RESTORE).ok();

    Project.eventually(() -> assertThat(shop.in("db", CONTENT)).isEqualTo(WHOLE));
    assertThat(shop.type("skep volume old-copies").ok()).contains("shop_data");
  }

  @Test
  @Order(5)
  void up_loads_the_dump_without_a_service_a_secret_file_or_an_image() {
    shop.type("skep down && skep volume rm --yes shop_data && rm token && docker system prune -af")
        .ok();

    shop.type("skep up -q --restore").ok();

    assertThat(shop.in("db", CONTENT + "; cat /run/secrets/token")).isEqualTo(WHOLE + "\nt");
  }

  @Test
  @Order(6)
  void another_project_loads_the_dump_with_its_own_service() {
    shop.type("echo s >token; sed -i 's,/srv/repo,/srv/staging,' compose.yaml").ok();
    shop.type("skep up -q -p staging").ok();

    assertThat(
            shop.type(
                    "skep volume restore --confirm staging_data --from shop_data staging_data 2>&1")
                .ok())
        .contains("container of staging_db");

    var count = "skep exec staging_db mariadb -Ne 'select count(*) from shop.orders'";
    Project.eventually(() -> assertThat(shop.type(count).ok()).isEqualTo("300000"));
  }
}
