package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// All code blocks of docs/runbooks.md, on the guide's project. Its site has a private name, so the
/// swarm's own CA signs the certificate. The last host builds the images and has the S3 server.
@Tag("slow")
@SuppressWarnings("NullAway.Init") // set before each test needs them
final class RunbooksTest {
  private static final String THREE_HOSTS =
      "root@192.0.2.%1$d1 root@192.0.2.%1$d2 root@192.0.2.%1$d3";

  private static final String SET_UP_BACKUPS =
      "skep backup --setup --write --repo s3:s3.example.com/backups"
          + " --password-file ~/restic-password.txt"
          + " --s3-key-id-file ~/s3-key-id.txt --s3-key-file ~/s3-secret-key.txt";

  /// The guide's health checks would add seconds to the start of each task.
  private static final String QUICK_CHECKS =
      """
      services:
        db:
          healthcheck: {interval: 1s, retries: 120}
        web:
          healthcheck: {interval: 1s, retries: 120}
      """;

  private static final String WITH_MIGRATION =
      QUICK_CHECKS
          + """
              depends_on: {migrate: {condition: service_completed_successfully}}
            migrate:
              image: postgres:15
              command: pg_isready -h db
              depends_on: {db: {condition: service_healthy}}
              deploy: {placement: {constraints: [%s]}}
          """;

  @TempDir Path home;
  private Lab lab;
  private Newcomer reader;

  @AfterEach
  void return_hosts() {
    if (lab != null) {
      Skep.scrap(lab);
      Operator.at(home).disconnect();
    }
  }

  /// Both swarms have one host.
  @Test
  void a_bad_deploy_and_then_everything_lost() {
    rent(3);
    reader.replaces(THREE_HOSTS.formatted(1), "root@" + lab.host(1).address());
    reader.replaces(THREE_HOSTS.formatted(2), "root@" + lab.host(2).address());
    deployAndBackUp();
    reader.writeVersion("two");
    reader.types("skep up -q && skep exec db psql -h 127.0.0.1 -c 'drop table orders'").ok();
    awaitSite(lab.host(1), "two");

    reader.follows(runbook("A bad deploy"));

    awaitSite(lab.host(1), "one");
    reader.findsTheOrder();

    lab.host(1).kill();
    reader.types("rm .env").ok();
    reader.follows(runbook("Everything lost"));

    awaitSite(lab.host(2), "two");
    reader.findsTheOrder();
  }

  @Test
  void a_dead_host_with_data_and_then_a_lost_quorum() {
    rent(7);
    deployAndBackUp();
    var managers = new ArrayList<>(lab.hosts().subList(0, 4));
    managers.remove(replaceDatabaseHostBy(lab.host(4)));
    recoverQuorum(managers);
  }

  /// The deploy key still works afterwards. A migration in the database's image has last run on the
  /// dead host.
  ///
  /// @return the dead host
  private Host replaceDatabaseHostBy(Host replacement) {
    reader.follows(guide("Team and CI"));
    reader.awaits("skep volume ls --format {{.Standby}}", " old");
    var dead = databaseHost();
    reader.replaces("n2", hostname(dead));
    reader.replaces("192.0.2.14", replacement.address());
    var steps = runbook("A dead host with data");
    assertThat(steps).hasSize(4);
    reader.overrides(WITH_MIGRATION.formatted("node.hostname==" + hostname(dead)));
    assertThat(reader.types("skep up -q && skep rehearse --only hosts").stdout())
        .contains("FALLBACK")
        .doesNotContain("LOST");
    reader.overrides(WITH_MIGRATION.formatted(""));

    dead.kill();
    reader.awaits("skep node ls", "Down");
    reader.follows(steps.subList(0, 2)); // `recoverQuorum` takes the way without a standby copy
    reader.findsTheOrder();

    assertThat(reader.follows(steps.getLast())).contains("quorum 3/3", "0 problems");
    assertThat(reader.types("skep swarm status").ok()).contains("3/3");
    reader.writeVersion("two");
    reader.types("skep --context ci up -q").ok();
    awaitSite(replacement, "two");
    return dead;
  }

  /// The database's host is one of the two that die. Hosts 5 and 6 replace them.
  private void recoverQuorum(List<Host> managers) {
    var others = new ArrayList<>(managers);
    var database = databaseHost();
    others.remove(database);
    reader.replaces("n1", hostname(others.getLast()));
    reader.replaces("n2", hostname(database));
    reader.replaces("n3", hostname(others.getFirst()));
    reader.replaces("192.0.2.14", lab.host(5).address());
    reader.replaces("192.0.2.15", lab.host(6).address());
    var steps = runbook("A lost quorum");
    assertThat(steps).hasSize(4);

    database.kill();
    others.getFirst().kill();
    reader.awaits(steps.getFirst().text(), "NO QUORUM");
    reader.follows(steps.subList(1, 3));
    assertThat(reader.follows(runbook("A dead host with data").get(2)))
        .contains("LOST: everything");
    reader.follows(steps.getLast());

    reader.findsTheOrder();
    assertThat(reader.types("skep swarm status").ok()).contains("3/3");
    assertThat(reader.types("skep changes n2").ok()).containsPattern("remove +node");
    awaitSite(lab.host(6), "two");
  }

  private void rent(int hosts) {
    lab = Lab.recreate(hosts);
    reader = new Newcomer(home, lab, lab.host(hosts));
    reader.replaces("app.example.com", "shop.lan");
    reader.overrides(QUICK_CHECKS);
    for (int number = 1; number <= 3; number++) {
      reader.replaces("192.0.2.1" + number, lab.host(number).address());
    }
  }

  /// The guide's steps that the runbooks rely on. The S3 server ends with its host.
  private void deployAndBackUp() {
    var s3 = S3Server.start(lab.hosts().getLast());
    reader.replaces("s3.example.com", s3.url());
    reader.follows(guide("Hosts"));
    reader.follows(guide("The first deployment").getFirst());
    reader.follows(guide("HTTPS").getFirst());
    reader.types("skep env import .env && skep up -q").ok();
    reader.writesAnOrder();
    s3.awaitReady();
    reader.types(SET_UP_BACKUPS + " && skep up -q").ok();
  }

  private Host databaseHost() {
    var node =
        reader.types("skep service ps -f desired-state=running --format {{.Node}} shop_db").ok();
    return lab.host(Integer.parseInt(node.replace("docker-node", "")));
  }

  private static String hostname(Host host) {
    return host.exec("hostname").ok();
  }

  private void awaitSite(Host host, String version) {
    var request = "curl -ks -m 5 --noproxy '*' --resolve shop.lan:443:" + host.address();
    reader.awaits(request + " https://shop.lan/version", version + "\n");
  }

  private static List<ManualBlock> guide(String heading) {
    return ManualBlock.under("guide.md", heading);
  }

  private static List<ManualBlock> runbook(String heading) {
    return ManualBlock.under("runbooks.md", heading);
  }
}
