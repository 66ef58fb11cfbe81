package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// The code blocks of docs/runbooks.md, on the swarm that [GuideTest] has set up. Each drill begins
/// where the one above it ended. [RebootTest] follows the section on reboots.
final class RunbookDrills {
  /// Also shortens the guide's health checks, which add seconds to the start of each task.
  private static final String WITH_MIGRATION =
      """
      services:
        db:
          healthcheck: {interval: 1s, retries: 120}
        web:
          healthcheck: {interval: 1s, retries: 120}
          depends_on: {migrate: {condition: service_completed_successfully}}
        migrate:
          image: postgres:15
          command: pg_isready -h db
          depends_on: {db: {condition: service_healthy}}
          deploy: {placement: {constraints: [%s]}}
      """;

  private final Lab lab;
  private final Newcomer reader;
  private final List<Host> killed = new ArrayList<>();

  /// The hosts of the swarm that are alive.
  private final List<Host> managers;

  private RunbookDrills(Lab lab, Newcomer reader) {
    this.lab = lab;
    this.reader = reader;
    this.managers = new ArrayList<>(lab.hosts().subList(0, 3));
  }

  /// Adds the hosts 5 to 8 at once, because a later `lab up` would also boot the dead hosts. The
  /// drills need neither the distance nor the staging copy.
  static RunbookDrills afterTheGuide(Newcomer reader) {
    reader.types("skep compose -p shop-staging down --purge --yes").ok();
    reader.types("skep context disconnect").ok();
    var lab = Lab.up(8, "--rough");
    lab.distance(Duration.ZERO);
    lab.hosts().subList(4, 8).forEach(BareHosts::spareTraining);
    return new RunbookDrills(lab, reader);
  }

  /// The deploy key still works afterwards. A migration in the database's image has last run on the
  /// dead host.
  void replaceDatabaseHost() {
    var replacement = lab.host(5);
    reader.awaits("skep volume ls --format {{.Standby}}", " old");
    var dead = databaseHost();
    reader.replaces("n2", hostname(dead));
    reader.replaces("192.0.2.14", replacement.publicAddress());
    var steps = runbook("A dead host with data");
    assertThat(steps).hasSize(4);
    reader.overrides(WITH_MIGRATION.formatted("node.hostname==" + hostname(dead)));
    assertThat(reader.types("skep up -q --yes && skep rehearse --only hosts").stdout())
        .contains("FALLBACK")
        .doesNotContain("LOST");
    reader.overrides(WITH_MIGRATION.formatted(""));

    kill(List.of(dead));
    pointDnsAt(managers.getFirst());
    reader.awaits("skep node ls", "Down");
    reader.follows(steps.subList(0, 2)); // `recoverQuorum` takes the way without a standby copy
    reader.findsTheOrder();

    assertThat(reader.follows(steps.getLast())).contains("quorum 3/3", "0 problems");
    assertThat(reader.types("skep swarm status").ok()).contains("3/3");
    reader.writeVersion("three");
    reader.types("skep --context ci up -q").ok();
    awaitSite(replacement, "three");
    managers.add(replacement);
  }

  /// The database's host is one of the two that die. Hosts 6 and 7 replace them.
  void recoverQuorum() {
    var others = new ArrayList<>(managers);
    var database = databaseHost();
    others.remove(database);
    reader.replaces("n1", hostname(others.getLast()));
    reader.replaces("n2", hostname(database));
    reader.replaces("n3", hostname(others.getFirst()));
    reader.replaces("192.0.2.14", lab.host(6).publicAddress());
    reader.replaces("192.0.2.15", lab.host(7).publicAddress());
    var steps = runbook("A lost quorum");
    assertThat(steps).hasSize(4);

    kill(List.of(database, others.getFirst()));
    pointDnsAt(others.getLast());
    reader.awaits(steps.getFirst().text(), "NO QUORUM");
    reader.follows(steps.get(1));
    reader.awaits("skep volume ls", "UNAVAILABLE");
    assertThat(reader.follows(runbook("A dead host with data").get(2)))
        .contains("LOST: everything");
    reader.follows(steps.get(2));
    reader.follows(steps.getLast());
    managers.addAll(List.of(lab.host(6), lab.host(7)));

    reader.findsTheOrder();
    assertThat(reader.types("skep swarm status").ok()).contains("3/3");
    assertThat(reader.types("skep changes n2").ok()).containsPattern("remove +node");
    awaitSite(lab.host(7), "three");
  }

  void undoBadDeploy() {
    reader.writeVersion("four");
    reader.types("skep up -q && skep exec db psql -h 127.0.0.1 -c 'drop table orders'").ok();
    awaitSite(managers.getFirst(), "four");

    reader.follows(runbook("A bad deploy"));

    awaitSite(managers.getFirst(), "three");
    reader.findsTheOrder();
  }

  /// The new swarm has one host. The variables can only come from the backup.
  void restoreOnNewSwarm() {
    var host = lab.host(8);
    reader.replaces("192.0.2.21 root@192.0.2.22 root@192.0.2.23", host.publicAddress());
    reader.types("test ! -e .env && rm compose.override.yaml").ok();
    var steps = runbook("Everything lost");
    assertThat(steps).hasSize(2);

    kill(List.copyOf(managers));
    reader.follows(steps.getFirst());
    reader.choosesTheLabsCa();
    pointDnsAt(host);
    reader.follows(steps.getLast());

    awaitSite(host, "four");
    reader.findsTheOrder();
  }

  private void kill(List<Host> hosts) {
    hosts.forEach(Host::kill);
    managers.removeAll(hosts);
    killed.addAll(hosts);
  }

  /// Changes the site's address for the CA, the swarm, and the hosts that will join it.
  private void pointDnsAt(Host target) {
    lab.pointCaAt(target);
    var script =
        "rest=$(grep -v app.example.com /etc/hosts); printf '%s\\n' \"$rest\" \"$0\" >/etc/hosts";
    var line = target.publicAddress() + " app.example.com";
    for (var host : lab.hosts()) {
      if (!killed.contains(host)) {
        host.exec("sh", "-ec", script, line).ok();
      }
    }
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
    Await.within(
        Newcomer.SOON,
        host.name() + " serves version " + version,
        () -> reader.requestsVersion(host).stdout().equals(version + "\n"));
  }

  private static List<ManualBlock> runbook(String heading) {
    return ManualBlock.under("runbooks.md", heading);
  }
}
