package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Stored logins, revisions, log rotation and disks on a manager and a worker, with a registry on
/// the manager that wants a password.
@Tag("lab")
@Tag("slow")
@DeletesHosts
final class DisksAndLoginsTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /// The user `me` with the password `hush`.
  private static final String HTPASSWD =
      "me:$2b$04$abcdefghijklmnopqrstuuppZFpU9n.F.R29ic//YRPBUgRHbgy9m";

  @Test
  void a_worker_pulls_with_the_stored_login_and_reports_its_disk() {
    var skep = Skep.onFreshHosts(2);
    try {
      skep.shell(
              2, "mkdir -p /var/lib/skep && mount -t tmpfs -o size=1g,mode=700 state /var/lib/skep")
          .ok();
      skep.form("worker");
      var registry = startRegistry(skep);
      logIn(skep, registry);
      deployAndRollBack(skep, registry);
      assertThat(skep.ok(1, "node", "df", "--format", "json"))
          .doesNotContain("\"-\"")
          .hasLineCount(2);

      skep.shell(
              2,
              "cd /var/lib/skep && fallocate -l $(($(df --output=avail . | tail -1) - 50000))K ballast")
          .ok();
      Await.within(
          LIMIT,
          "the disk is reported",
          () ->
              skep.shell(1, "skep node ls 2>&1")
                  .ok()
                  .contains("has a nearly full disk at /var/lib/skep"));
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  private static String startRegistry(Skep skep) {
    var registry = skep.host(1).address() + ":5001";
    skep.shell(
            1,
            """
        set -e
        cd /tmp
        echo '%1$s' >htpasswd
        echo '{version: 0.1, storage: {filesystem: {rootdirectory: /tmp/registry}}, http: {addr: ":5001"},
          auth: {htpasswd: {realm: lab, path: /tmp/htpasswd}}}' >registry.yml
        setsid docker-registry serve registry.yml >registry.log 2>&1 </dev/null &
        docker pull -q %3$s
        curl -s --retry 10 --retry-connrefused http://%2$s/v2/
        echo hush | docker login -u me --password-stdin %2$s
        docker tag %3$s %2$s/app:1
        docker push -q %2$s/app:1
        docker logout %2$s
        docker rmi %2$s/app:1
        """
                .formatted(HTPASSWD, registry, skep.image("nginx:1")))
        .ok();
    return registry;
  }

  private static void logIn(Skep skep, String registry) {
    var login = "skep registry login -u me --password-stdin " + registry;
    assertThat(skep.shell(1, "! echo wrong | " + login + " 2>&1").ok())
        .contains("refused the login");
    assertThat(skep.shell(1, "echo hush | " + login + " 2>&1").ok().strip())
        .isEqualTo("stored the login for " + registry);
    assertThat(
            skep.shell(1, "curl -s --unix-socket /run/skep/skep.sock http://skep/skep/registries")
                .ok())
        .contains(registry)
        .doesNotContain("hush");
  }

  private static void deployAndRollBack(Skep skep, String registry) {
    for (var value : List.of("one", "two")) {
      skep.shell(
              1,
              """
          cd /tmp
          echo '{services: {web: {image: "%s/app:1", environment: {V: %s}, stop_grace_period: 1s,
            deploy: {placement: {constraints: [node.role==worker]}}}}}' >compose.yml
          skep up -d -p shop
          """
                  .formatted(registry, value))
          .ok();
    }
    assertThat(skep.ok(1, "stack", "rollback", "shop"))
        .contains("revision 1", "shop_web  environment V changed");
    assertThat(skep.ok(1, "service", "inspect", "shop_web"))
        .contains("app:1@sha256:")
        .doesNotContain("RegistryAuth");
    assertThat(
            skep.shell(
                    2,
                    "docker inspect -f '{{.Config.Env}} {{.HostConfig.LogConfig}}' $(docker ps -q)")
                .ok())
        .contains("V=one", "max-file:5 max-size:10m");

    // Docker's client, on the node that has not run the image.
    skep.shell(
            1,
            "docker -H unix:///run/skep/skep.sock service create -d --name theirs --constraint node.role==manager %s/app:1"
                .formatted(registry))
        .ok();
    assertThat(skep.ok(1, "service", "inspect", "theirs")).contains("app:1@sha256:");
    Await.within(LIMIT, "Docker's service runs", () -> skep.running("theirs", 1) == 1);
  }
}
