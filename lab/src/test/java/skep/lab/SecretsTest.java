package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Secrets and configs of a service on two real hosts.
@Tag("lab")
final class SecretsTest {
  private static final String DOCKER = "docker -H unix:///run/skep/skep.sock ";
  private static final Duration CONVERGED = Duration.ofMinutes(2);

  /// In no other file, since the hosts see this machine's.
  private static final String PASSWORD = "%012d".formatted(System.nanoTime() % 1_000_000_000_000L);

  private static final String ENCODED =
      Base64.getEncoder().encodeToString(PASSWORD.getBytes(StandardCharsets.UTF_8));

  /// As old as the swarm. Only newer files are searched: `/root` and `/tmp` are this machine's.
  private static final String BEGAN = "/run/began";

  private static final String FOUND = "/var/log/found";

  @Test
  void containers_read_them_until_the_service_is_removed_also_after_a_power_cut() {
    var skep = Skep.onFreshHosts(2);
    skep.form("worker");
    for (int host : List.of(1, 2)) {
      skep.shell(host, "touch " + BEGAN).ok();
    }
    skep.shell(
            1,
            "printf %2$s | %1$s secret create password - && printf site | %1$s config create site -"
                .formatted(DOCKER, PASSWORD))
        .ok();

    skep.shell(
            1,
            DOCKER
                + "service create -d --no-resolve-image --name app --mode global --secret password"
                + " --config source=site,target=/etc/site.conf,uid=7,mode=0400 "
                + skep.image("nginx:latest"))
        .ok();
    awaitFiles(skep);
    for (int host : List.of(1, 2)) {
      assertThat(inside(skep, "app", host, "stat -c '%u %a' $root/etc/site.conf"))
          .isEqualTo("7 400");
    }
    assertThat(skep.shell(1, DOCKER + "secret rm password").stderr())
        .contains("secret 'password' is in use by the following service: app");

    skep.shell(1, "kill -SEGV " + Skep.DAEMON).ok();
    Await.within(CONVERGED, "it crashed", () -> !skep.isAnswering(1));
    for (int host : List.of(1, 2)) {
      // shows that the search finds what it looks for
      skep.shell(host, "printf %s > %s".formatted(ENCODED, FOUND)).ok();
      var onDisk =
          "find /var/lib/skep /var/lib/docker /var/log /tmp /root /core* /hs_err* -xdev -type f"
              + " -newer %s -exec grep -lE '%s|%s' {} + 2>/dev/null || true"
                  .formatted(BEGAN, PASSWORD, ENCODED);
      assertThat(skep.shell(host, onDisk).ok().strip()).as("on a disk").isEqualTo(FOUND);
    }
    skep.startDaemon(1);
    skep.host(2).kill();
    skep.host(2).start();
    skep.startDaemon(2);
    awaitFiles(skep);

    skep.typed(1, "service rm app").ok();
    for (int host : List.of(1, 2)) {
      Await.within(
          CONVERGED,
          "the files are gone on h" + host,
          () -> skep.shell(host, "find /run/skep/files -type f").stdout().isEmpty());
    }
    skep.shell(1, DOCKER + "secret rm password").ok();
  }

  private static void awaitFiles(Skep skep) {
    for (int host : List.of(1, 2)) {
      Await.within(
          CONVERGED,
          "the container on h%d reads its files".formatted(host),
          () ->
              skep.running("app", host) == 1
                  && inside(skep, "app", host, "cat $root/run/secrets/password $root/etc/site.conf")
                      .equals(PASSWORD + "site"));
    }
  }

  /// Runs a script where `$root` is the root directory that the service's container sees. Empty
  /// while the container is being replaced.
  private static String inside(Skep skep, String service, int host, String script) {
    var ids = skep.containers(host, service);
    if (ids.isEmpty()) {
      return "";
    }
    return skep.shell(
            host,
            "root=/proc/$(docker inspect -f '{{.State.Pid}}' %s)/root; %s"
                .formatted(ids.getFirst(), script))
        .stdout()
        .strip();
  }
}
