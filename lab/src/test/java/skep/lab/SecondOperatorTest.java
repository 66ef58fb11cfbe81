package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Ann sets up a swarm. Bob, who has only a context and one host's key, replaces a dead host.
@Tag("slow")
@Timeout(900)
final class SecondOperatorTest {
  @TempDir Path annsHome;
  @TempDir Path bobsHome;

  /// Bob's SSH configuration has none of Ann's aliases.
  private Operator bob(Operator ann, Host first) throws IOException {
    var lab = Objects.requireNonNull(ann.sshConfig().getParent());
    var keys = Files.readAllLines(lab.resolve("known_hosts"));
    Files.write(
        bobsHome.resolve("known_hosts"),
        keys.stream().filter(line -> line.startsWith(first.address() + " ")).toList());
    var bob = Operator.at(bobsHome).withoutConfig();
    var url = "ssh://root@" + first.address();
    skep(bob, "context create prod --identity %s --host %s".formatted(lab.resolve("key"), url))
        .ok();
    skep(bob, "context use prod").ok();
    return bob;
  }

  private static Result skep(Operator operator, String line) {
    var result = operator.skep(line.split(" "));
    System.out.printf("$ skep %s%n%s%s", line, result.stdout(), result.stderr());
    return result;
  }

  @Test
  void a_second_operator_replaces_a_dead_host_and_the_first_does_not_undo_it() throws IOException {
    try (var bare = BareHosts.three()) {
      var ann = Operator.at(annsHome);
      var file =
          ann.write(
              "hosts.yaml",
              """
              hosts:
                - {name: m1, address: h1, role: manager}
                - {name: m2, address: h2, role: manager, labels: {disk: ssd}}
              """);
      skep(ann, "bootstrap apply --yes --allow-even -f " + file).ok();
      var bob = bob(ann, bare.host(1));
      withoutQuorum(bob, bare);
      skep(bob, "node demote docker-node02").ok();
      assertThat(skep(bob, "bootstrap status").ok())
          .contains("docker-node02", "2 of 2 nodes ready");
      assertThat(bobsHome.resolve("known_hosts")).content().contains(bare.host(2).address());
      var stale = skep(ann, "bootstrap plan -f " + file);
      assertThat(stale.ok()).contains("0 changes");
      assertThat(stale.stderr()).contains("docker-node02 (h2) is a worker now");

      bare.host(2).kill();
      try {
        skep(bob, "node wait --for down docker-node02").ok();
        replaceInTwoAttempts(bob, bare.host(3));
        assertThat(skep(bob, "node ls --format {{.Hostname}}:{{.ManagerStatus}}").ok().lines())
            .containsExactlyInAnyOrder("docker-node01:Leader", "docker-node03:");
        assertThat(skep(bob, "node inspect --format {{.Spec.Labels}} docker-node03").ok())
            .contains("ssd");
      } finally {
        bare.host(2).start();
      }

      for (var line : List.of("bootstrap apply --yes -f " + file, "bootstrap status")) {
        var result = skep(ann, line);
        assertThat(result.ok()).contains("2 of 2 nodes ready");
      }
      assertThat(skep(ann, "bootstrap plan -f " + file).stderr())
          .contains("h2 is no longer a host", "also has the host docker-node03");
      replaceInPlaceAfterAKill(bob, bare.host(3));
      skep(ann, "bootstrap rm --yes docker-node03").ok();
      assertThat(skep(bob, "bootstrap status").ok())
          .doesNotContain("docker-node03")
          .contains("1 of 1 nodes");
    }
  }

  private static void withoutQuorum(Operator bob, BareHosts bare) {
    var limit = Duration.ofMinutes(2);
    bare.host(2).cut();
    try {
      Await.within(
          limit, "no quorum", () -> bob.skep("swarm", "status").stdout().contains("NO QUORUM"));
      assertThat(skep(bob, "bootstrap status").stdout()).contains("docker-node02", "quorum 1/2");
      var line = "bootstrap replace --yes docker-node02 root@" + bare.host(3).address();
      assertThat(skep(bob, line).exit()).isEqualTo(6);
    } finally {
      bare.host(2).heal();
    }
    Await.within(limit, "a quorum", () -> bob.skep("swarm", "status").stdout().contains("HEALTHY"));
  }

  /// The first attempt is killed once the reinstalled host has joined.
  private void replaceInPlaceAfterAKill(Operator bob, Host host) throws IOException {
    var login = "root@" + host.address();
    skep(Operator.at(annsHome), "bootstrap reset --confirm skep " + login).ok();
    skep(bob, "node wait --for down docker-node03").ok();
    var line = "bootstrap replace --yes --verbose docker-node03 " + login;
    var run = new ProcessBuilder(bob.command(line.split(" "))).redirectErrorStream(true).start();
    try (var lines = run.inputReader()) {
      assertThat(lines.lines().anyMatch(one -> one.contains("swarm.join ok"))).isTrue();
      run.destroyForcibly().onExit().join();
    }
    assertThat(skep(bob, line).ok()).contains("is being finished", "2 of 2 nodes ready");
    assertThat(skep(bob, "node inspect --format {{.Spec.Labels}} docker-node03").ok())
        .contains("ssd");
    assertThat(skep(bob, line).stderr()).contains("was not reinstalled");
  }

  /// The first attempt fails on the new host, after the dead node was removed.
  private void replaceInTwoAttempts(Operator bob, Host fresh) {
    var line = "bootstrap replace --yes docker-node02 root@" + fresh.address();
    fresh.exec("touch", "/opt/skep").ok();
    assertThat(skep(bob, line).exit()).isEqualTo(8);
    assertThat(skep(bob, "node ls -q").ok()).hasLineCount(1);
    fresh.exec("rm", "/opt/skep").ok();
    assertThat(skep(bob, line).ok()).contains("docker-node03 is in the place of docker-node02");
  }
}
