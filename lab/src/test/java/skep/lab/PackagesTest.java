package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Each way to get skep, on an operator's machine (h1), makes a swarm of a host without Java (h2).
@Tag("slow")
@DeletesHosts
final class PackagesTest {
  private static final Duration LIMIT = Duration.ofMinutes(10);

  @TempDir Path directory;

  @Test
  void each_package_bootstraps_a_swarm_and_can_be_removed() throws IOException {
    Result.of(
            LIMIT,
            List.of("env", "SKEP_PROGRAM=" + Skep.program(), "../packaging/build", directory + ""))
        .ok();
    var lab = Lab.recreate(2);
    try {
      prepare(lab);
      var operator = lab.host(1);
      shell(operator, "mkdir dist");
      try (var files = Files.list(directory)) {
        files.forEach(file -> operator.install(file, "/root/dist/" + file.getFileName()));
      }
      assertThat(shell(operator, "cd dist; sha256sum -c SHA256SUMS")).hasLineCount(3);

      bootstraps(lab, System.getProperty("java.home") + "/bin/java -jar dist/*.jar");
      shell(operator, "rm -rf .cache/skep /usr/lib/jvm /usr/bin/java");

      shell(operator, "tar -xzf dist/*.tar.gz; skep-*/skep install; rm -r skep-*");
      bootstraps(lab, "skep");
      assertThat(shell(operator, "skep uninstall --yes --purge")).endsWith("removed");
      assertThat(
              shell(
                  operator,
                  "find /usr/local/bin /usr/local/lib /usr/local/share .cache .config"
                      + " -maxdepth 3 -name '*skep*'"))
          .isEmpty();

      shell(operator, "dpkg -i dist/*.deb");
      shell(operator, "skep demo -- service create --name web -p 18080:80 nginx");
      bootstraps(lab, "skep");
      assertThat(shell(operator, "dpkg-deb -c dist/*.deb"))
          .contains(
              "/etc/needrestart/conf.d/skep-package.conf",
              "/usr/share/man/man1/skep-up.1.gz",
              "/usr/share/bash-completion/completions/skep",
              "/usr/share/doc/skep/third-party/license/LGPL-3.0.txt",
              "/usr/share/doc/skep/third-party/LICENSE.txt");
      assertThat(shell(operator, "skep uninstall --yes")).contains("sudo apt remove skep");
      shell(operator, "dpkg -r skep; test ! -e /usr/lib/skep");
    } finally {
      Skep.scrap(lab);
    }
  }

  /// Builds the last commit offline, with the libraries in root's Maven repository.
  @Test
  void a_clone_bootstraps_a_swarm() {
    var bundle = directory.resolve("skep.bundle");
    Result.of(LIMIT, List.of("git", "bundle", "create", bundle.toString(), "HEAD")).ok();
    var lab = Lab.recreate(2);
    try {
      prepare(lab);
      var operator = lab.host(1);
      operator.install(bundle, "/root/skep.bundle");
      shell(operator, "git clone -q skep.bundle origin; git clone -q file:///root/origin clone");

      apply(lab, "MAVEN_ARGS=--offline clone/skep");

      assertThat(shell(operator, "clone/skep version || true"))
          .containsPattern("Git commit: +" + shell(operator, "git -C clone rev-parse --short=8 @"));

      var url = "ssh://root@" + lab.host(2).address();
      shell(operator, "clone/skep context create kept --keep-connection --host " + url);
      var keeper = "pgrep -f '[s]kep.Main __keeper'";
      long logins = shell(operator, keeper).lines().count();
      assertThat(shell(operator, "clone/skep uninstall --yes"))
          .contains("kept SSH connections: " + logins);
      Await.within(
          Skep.SOON, "the login has ended", () -> operator.exec("sh", "-c", keeper).exit() == 1);
    } finally {
      Skep.scrap(lab);
    }
  }

  private static void prepare(Lab lab) {
    var key =
        shell(
            lab.host(1),
            """
            ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
            ssh-keyscan %s >.ssh/known_hosts
            cat .ssh/id_ed25519.pub
            """
                .formatted(lab.host(2).address()));
    shell(lab.host(2), "echo '%s' >>.ssh/authorized_keys; rm -rf /usr/lib/jvm".formatted(key));
  }

  private static void bootstraps(Lab lab, String skep) {
    apply(lab, skep);
    shell(lab.host(1), skep + " bootstrap reset --confirm skep root@" + lab.host(2).address());
  }

  private static void apply(Lab lab, String skep) {
    assertThat(shell(lab.host(1), skep + " bootstrap apply --yes root@" + lab.host(2).address()))
        .contains("1 of 1 nodes ready");
    assertThat(shell(lab.host(1), skep + " node ls")).contains("Leader");
  }

  private static String shell(Host host, String script) {
    var setUp = "export HOME=/root SKEP_AOT=0 SKEP_RUNTIME_MIRROR=off; unset JAVA_HOME; cd; ";
    return host.exec(LIMIT, "sh", "-ec", setUp + script).ok();
  }
}
