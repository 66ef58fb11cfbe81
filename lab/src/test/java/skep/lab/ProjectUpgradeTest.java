package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A project that a release has deployed with `up`, before, during and after an upgrade.
@Tag("slow")
@DeletesHosts
final class ProjectUpgradeTest {
  private static final String PROJECT =
      """
      x-base: &base {image: IMAGE}
      services:
        db:
          <<: *base
          restart: always
          volumes: ["data:/data", /anonymous, "./state:/state"]
          healthcheck: {test: wget -qO- localhost, interval: 1s}
          secrets: [key]
          mem_reservation: 8m
        migrate:
          <<: *base
          command: [sh, -c, "echo ran >>/data/runs"]
          volumes: ["data:/data"]
          depends_on: {db: {condition: service_healthy}}
        web:
          <<: *base
          environment: {RELEASE: "${RELEASE:-1}"}
          ports: ["ADDRESS${PORT:-8080}:80"]
          volumes: ["./conf:/conf:ro"]
          configs: [site]
          links: ["db:database"]
          depends_on: {migrate: {condition: service_completed_successfully}}
        worker:
          <<: *base
          volumes: ["media:/media"]
          deploy: {replicas: 2}
        backup:
          <<: *base
          volumes_from: ["db:ro"]
      secrets: {key: {file: key}}
      configs: {site: {file: conf/site}}
      volumes: {data: {}, media: {}}
      """;

  private static final String FILES =
      "mkdir conf state; echo site >conf/site; : >conf/.DS_Store; echo key >key; chmod 400 key";

  private final Skep skep = Skep.onFreshHosts(2);

  @AfterEach
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  void neither_the_upgrade_nor_the_next_up_replaces_a_task() {
    var outcome = upgradeFrom(Release.last(), "0.0.0.0:");

    assertThat(outcome.migrations()).as("a one-shot runs once for each `up`").isOne();
    assertThat(outcome.workers()).as("they share a volume").containsExactlyInAnyOrder(2, 0);
    assertThat(outcome.warningsOnOldSwarm()).contains("of early_web is open on all addresses");
    assertThat(outcome.firstUp()).contains("all -> IPv4 only");
    deployWithOldClient(Release.last());
  }

  /// That release lacks Compose's rules. `up` and `doctor` point that out.
  @Test
  void the_same_from_level_18() {
    var outcome = upgradeFrom(new Release(18), "");

    assertThat(outcome.migrations()).isZero();
    assertThat(outcome.workers()).containsExactly(1, 1);
    assertThat(outcome.warningsOnOldSwarm()).contains("upgrade");
    assertThat(outcome.doctor()).contains("shop_web");
  }

  /// @param migrations runs of `migrate` in the first `up` after the upgrade
  /// @param doctor its output after that
  /// @param workers tasks of `worker` on each host at the end
  private record Outcome(
      String warningsOnOldSwarm,
      String firstUp,
      long migrations,
      String doctor,
      List<Integer> workers) {}

  /// @param address what precedes the published port in the file
  private Outcome upgradeFrom(Release release, String address) {
    var oldJar = release.jar();
    List.of(1, 2).forEach(number -> install(number, oldJar));
    skep.form("worker");
    var file = PROJECT.replace("IMAGE", skep.image("nginx")).replace("ADDRESS", address);
    skep.shell(1, "mkdir -p /srv/shop").ok();
    project("cat >compose.yaml <<'END'\n" + file + "END\n" + FILES).ok();
    project("skep up").ok();
    long runs = inside("db", "cat /data/runs").lines().count();
    var hostname = inside("db", "hostname");
    var warnings = deployWithNewClient();
    var containers = containers();

    for (int number : List.of(2, 1)) {
      skep.stopDaemon(number);
      install(number, Skep.jar());
      skep.startDaemon(number);
    }
    Await.within(
        Duration.ofMinutes(2),
        "both nodes are ready",
        () -> skep.run(1, "node", "ls").stdout().split("Ready", -1).length == 3);
    var first = project("skep up");

    assertThat(first.ok()).contains(":8080");
    assertThat(containers()).as(first.stdout() + first.stderr()).isEqualTo(containers);
    long migrations = inside("db", "cat /data/runs").lines().count() - runs;
    var doctor = skep.run(1, "doctor").stdout();
    assertThat(project("skep up --dry-run").ok()).contains("shop is up to date");

    skep.ok(1, "restart", "shop_db");
    assertThat(inside("db", "hostname")).isEqualTo(hostname);
    project("RELEASE=2 skep up").ok();
    assertThat(inside("web", "echo $RELEASE; cat /site; wget -qO- database"))
        .startsWith("2\nsite\nthis is");
    var workers = List.of(skep.running("shop_worker", 1), skep.running("shop_worker", 2));
    return new Outcome(warnings, first.stdout(), migrations, doctor, workers);
  }

  /// Returns what the first deploy wrote to standard error.
  private String deployWithNewClient() {
    skep.host(1).install(Skep.jar(), "/srv/new/skep.jar");
    skep.host(1).install(Skep.command(), "/srv/new/skep");
    var client = "PORT=8081 SKEP_AOT=0 SKEP_JAR=/srv/new/skep.jar /srv/new/skep ";
    var deployed = project(client + "up -p early");

    assertThat(deployed.ok()).contains(":8081");
    var updated = project("RELEASE=2 " + client + "up -p early");
    // An earlier leader may name no order for a service whose tasks it replaces.
    assertThat(updated.ok() + updated.stderr()).contains("RELEASE").doesNotContain("no restart");
    // `up` returns when the new task serves, and the old one stops after that.
    Await.within(Skep.SOON, "the old task has ended", () -> skep.running("early_web", 1, 2) == 1);
    return deployed.stderr();
  }

  /// The upgraded leader judges the deployment of a client that knows nothing of verdicts.
  private void deployWithOldClient(Release release) {
    skep.host(1).install(release.jar(), "/srv/old/skep.jar");
    skep.host(1).install(Skep.launcherOf(release.jar()), "/srv/old/skep");

    project("RELEASE=3 SKEP_AOT=0 SKEP_JAR=/srv/old/skep.jar /srv/old/skep up").ok();

    assertThat(inside("web", "echo $RELEASE")).isEqualTo("3");
    assertThat(skep.ok(1, "stack", "wait", "shop")).contains("succeeded in ");
  }

  private void install(int number, Path jar) {
    skep.host(number).install(jar, "/usr/local/lib/skep.jar");
    skep.host(number).install(Skep.launcherOf(jar), "/usr/local/bin/skep");
  }

  private List<String> containers() {
    return IntStream.of(1, 2)
        .mapToObj(number -> skep.shell(number, "docker ps -q").ok())
        .flatMap(String::lines)
        .sorted()
        .toList();
  }

  private String inside(String service, String script) {
    return skep.ok(1, "exec", "shop_" + service, "sh", "-c", script);
  }

  private Result project(String script) {
    return skep.host(1).exec(Duration.ofMinutes(3), "sh", "-ec", "cd /srv/shop\n" + script);
  }
}
