package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A release bootstraps a swarm with systemd, and this build upgrades it with the same command,
/// inventory and context. The hosts restart one at a time, and all containers stay.
@Tag("lab")
@SuppressWarnings("NullAway.Init") // each test begins with `bootstrap`
final class UpgradeTest {
  private static final String STACK =
      """
      services:
        app:
          image: IMAGE
          deploy: {mode: global}
          ports: ["8080:80"]
          secrets: [token]
        store:
          image: IMAGE
          volumes: ["data:/data"]
          deploy: {placement: {constraints: [node.hostname==LAST_HOST]}}
      secrets:
        token: {file: token}
      volumes:
        data:
      """;

  @TempDir Path home;
  @AutoClose private BareHosts hosts;
  private Operator now;
  private Operator old;
  private String apply;
  private int managers;

  @Test
  void a_swarm_of_the_last_release_keeps_its_containers_and_cannot_be_downgraded() {
    bootstrap(Release.last(), 3, 3);
    deploy(old);
    int leader = new Skep(hosts.lab()).leader();

    assertThat(upgrade())
        .as("the leader restarts last")
        .last()
        .asString()
        .contains("docker-node0" + leader);
    assertStackStays();

    var daemons = hosts.daemons();
    var downgrade = old.type(apply);
    assertThat(downgrade.exit()).isNotZero();
    assertThat(downgrade.stdout() + downgrade.stderr()).contains(Skep.version());
    assertThat(hosts.daemons()).isEqualTo(daemons);
    assertThat(now.type(apply).ok()).contains("0 changes");
  }

  @Test
  @Tag("slow")
  void the_last_release_switches_to_encryption_under_visitors_and_keeps_a_database_session() {
    bootstrap(Release.last(), 2, 1);
    deploy(old);
    var create =
        "service create --network shop_default --constraint node.hostname==docker-node0%d --name %s ";
    var postgres = hosts.lab().image("postgres");
    old.type(create.formatted(2, "db") + postgres).ok();
    old.type(create.formatted(1, "client") + postgres + " sleep 3600").ok();
    var psql = "docker exec -i $(docker ps -q -f name=client) psql -h db -At";
    hosts.await(1, psql + " -c 'select 1'");
    var containers = hosts.containers();
    var queries =
        "until [ -e /run/end ]; do echo 'select pg_backend_pid();'; sleep 0.2; done | "
            + psql
            + "; sleep 1";
    var filter = "host " + hosts.host(1).address() + " and host " + hosts.host(2).address();
    Runnable visit = () -> hosts.sh(1, "curl -sm 5 localhost:8080; sleep 0.3");

    try (var session = ShellLoop.start(hosts.host(1), queries);
        var visitors = ShellLoop.start(hosts.host(1), "curl -sSm 20 localhost:8080; sleep 0.1")) {
      try {
        assertThat(PacketCapture.text(hosts.host(2), filter, visit))
            .contains("this is", "pg_backend_pid");

        now.type(apply).ok();
        hosts.await(1, "skep info | grep 'Encrypted Networks: true'");
        int answered = session.lines().size();
        Await.within(
            Skep.SOON, "the session goes on", () -> session.lines().size() > answered + 20);

        assertThat(PacketCapture.text(hosts.host(2), filter, visit))
            .doesNotContain("this is", "pg_backend_pid");
        assertThat(session.lines().stream().distinct())
            .singleElement()
            .matches(line -> line.matches("\\d+"));
        assertThat(visitors.stop()).allMatch(line -> line.startsWith("this is"));
      } finally {
        hosts.sh(1, "touch /run/end");
      }
    }
    assertThat(hosts.containers()).isEqualTo(containers);
  }

  /// That release has no stacks, secrets or networks.
  @Test
  @Tag("slow")
  void a_single_host_of_level_0_keeps_its_containers() {
    bootstrap(new Release(0), 1, 1);
    old.type("service create --name web --replicas 2 -p 8081:80 " + hosts.lab().image("nginx"))
        .ok();
    var containers = hosts.containers();
    assertThat(containers).hasSize(2);

    upgrade();

    assertProxyServes(hosts.host(1), 8081);
    deploy(now);
    assertPortsNamesAndSecretsWork(hosts.host(1));
    assertThat(hosts.containers()).containsAll(containers);
  }

  /// That release has no proxy process, and leaves its sockets with systemd during a restart.
  @Test
  @Tag("slow")
  void the_proxy_takes_over_the_ports_of_level_1() {
    bootstrap(new Release(1), 1, 1);
    deploy(old);

    upgrade();

    assertStackStays();
  }

  @Test
  @Tag("slow")
  void a_worker_that_has_missed_the_last_release_keeps_its_containers() {
    leaveWorkerBehind();

    assertThat(upgrade())
        .as("the worker restarts first")
        .first()
        .asString()
        .contains("docker-node02");

    assertStackStays();
  }

  @Test
  @Tag("slow")
  void a_refused_worker_keeps_its_containers_until_apply_upgrades_it() {
    leaveWorkerBehind();
    var skep = new Skep(hosts.lab());
    var containers = hosts.containers();
    var store = skep.containers(2, "shop_store");

    upgradeManagerByHand(Skep.jar());

    var status = "skep node inspect --format '{{.Status.State}} {{.Status.Message}}' docker-node02";
    hosts.await(1, status + " | grep '^down .*refused'");
    assertThat(hosts.sh(1, status)).contains(Release.beforeLast().version(), Skep.version());
    assertThat(hosts.containers()).isEqualTo(containers);

    assertThat(now.type(apply).ok()).contains("2 of 2 nodes ready");

    assertThat(hosts.sh(1, status)).startsWith("ready").doesNotContain("refused");
    assertAllRunThisBuild();
    deploy(now);
    assertThat(skep.containers(2, "shop_store")).hasSize(1).isEqualTo(store);
  }

  private void bootstrap(Release release, int count, int managers) {
    this.managers = managers;
    hosts = BareHosts.withSystemd(count);
    now = Operator.at(home);
    old = now.with(release);
    apply = "bootstrap apply --yes -f " + old.write("hosts.yaml", hosts.inventory(managers));
    old.type(apply).ok();
  }

  private void deploy(Operator operator) {
    var stack =
        STACK
            .replace("IMAGE", hosts.lab().image("nginx"))
            .replace("LAST_HOST", "docker-node0" + hosts.lab().hosts().size());
    operator.write("token", "kept");
    operator.type("stack deploy -c " + operator.write("stack.yml", stack) + " shop").ok();
  }

  /// Forms a swarm whose manager runs the last release, and whose worker runs the one before it.
  private void leaveWorkerBehind() {
    bootstrap(Release.beforeLast(), 2, 1);
    deploy(old);
    upgradeManagerByHand(Release.last().jar());
    hosts.await(
        1,
        "skep node inspect docker-node01 | grep 'SkepLevel.*%d'".formatted(Release.last().level()));
    hosts.await(1, "[ $(skep node ls | grep -c Ready) = 2 ]");
  }

  /// The launcher prefers the version that `bootstrap` has installed, so that link must go.
  private void upgradeManagerByHand(Path jar) {
    hosts.install(1, jar);
    hosts.sh(1, "rm -f /opt/skep/current; systemctl restart skep");
  }

  /// Runs this build's `apply`, which must keep all containers.
  ///
  /// @return the line of each host's restart, in order
  private List<String> upgrade() {
    int count = hosts.lab().hosts().size();
    var containers = hosts.containers();
    assertThat(containers).hasSize(count + 1);

    var upgraded = now.type(apply + " --verbose");

    assertThat(upgraded.ok())
        .contains(
            "quorum %1$d/%1$d".formatted(managers), "%1$d of %1$d nodes ready".formatted(count));
    assertThat(upgraded.stderr()).doesNotContain("not handed over");
    var restarts =
        upgraded.stderr().lines().filter(line -> line.contains("version.roll ok")).toList();
    assertThat(restarts).as(upgraded.stderr()).hasSize(count);
    assertAllRunThisBuild();
    assertThat(now.type(apply).ok()).contains("0 changes");
    assertThat(hosts.containers()).isEqualTo(containers);
    return restarts;
  }

  private void assertAllRunThisBuild() {
    var version = Skep.version();
    assertThat(now.type("node ls --format wide").ok().lines().skip(1))
        .hasSameSizeAs(hosts.lab().hosts())
        .allMatch(line -> line.contains(version));
  }

  /// Deploys the unchanged stack with this build, which must replace no container.
  private void assertStackStays() {
    var containers = hosts.containers();
    deploy(now);
    assertThat(hosts.containers()).isEqualTo(containers);
    hosts.lab().hosts().forEach(UpgradeTest::assertPortsNamesAndSecretsWork);
  }

  private static void assertPortsNamesAndSecretsWork(Host host) {
    assertProxyServes(host, 8080);
    var app = host.exec("docker", "ps", "-q", "--filter", "name=shop_app").ok();
    var script = "cat /run/secrets/token; wget -qO- store";
    assertThat(host.exec("docker", "exec", app, "sh", "-c", script).ok())
        .contains("kept", "index page");
  }

  private static void assertProxyServes(Host host, int port) {
    var request = List.of("curl", "-fsS", "-m", "5", "--noproxy", "*", host.address() + ":" + port);
    assertThat(Result.of(Skep.SOON, request).ok()).contains("index page");
    assertThat(host.exec("ss", "-Htlnp", "sport = :" + port).ok())
        .as("neither systemd nor the daemon has kept the socket")
        .containsOnlyOnce("pid=")
        .contains("pid=" + host.exec("pgrep", "-nf", "skep.Main __proxy").ok() + ",");
  }
}
