package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Bootstrap of hosts on which the operator's Java does not run. The first host has a Java 25; the
/// second has none, and BusyBox in place of the GNU tools.
@Tag("slow")
@DeletesHosts
final class RuntimeSourcesTest {
  private static final String MAC = "JAVA_TOOL_OPTIONS=-Dos.name='Mac OS X'";
  private static final String LOADER_ERROR = "error while loading shared libraries: libjli.so";

  @TempDir Path home;

  @Test
  void each_host_gets_a_runtime_that_starts_there() throws IOException {
    var jre = pack("jre.tar.gz", "bin/java conf lib release");
    var broken = pack("broken.tar.gz", "bin/java release");
    var lab = Lab.recreate(2);
    try (var temurin = TemurinServer.of(home.resolve("mirror"), jre, "x64")) {
      var operator = Operator.at(home);
      var hosts = " root@%s root@%s".formatted(lab.host(1).address(), lab.host(2).address());
      useBusyBox(lab.host(2));

      var offline = bootstrap(operator, "check" + hosts, MAC);
      assertThat(offline.stdout())
          .contains("1 problem", "needs a Java 25 runtime for amd64/glibc", "--runtime FILE");
      assertThat(bootstrap(operator, "plan" + hosts, MAC, temurin.variable()).ok())
          .contains("to run on /", "download Temurin for ");

      var own =
          bootstrap(operator, "plan" + hosts).ok().replaceAll("(?s).*bring Java (\\S+).*", "$1");
      Files.copy(
          broken,
          Files.createDirectories(home.resolve(".cache/skep/runtimes")).resolve(own + ".tar.gz"));
      var made =
          bootstrap(
              operator, "apply --yes --default-addr-pool 10.20.0.0/16" + hosts, temurin.variable());
      assertThat(made.ok()).contains("2 of 2 nodes ready");
      assertThat(made.stderr()).contains(LOADER_ERROR, "downloading temurin-");
      assertThat(current(lab.host(1))).endsWith("-host-java");
      assertThat(current(lab.host(2))).endsWith("-temurin-25.0.2-10-amd64-glibc");
      assertThat(bootstrap(operator, "apply").ok())
          .contains("0 changes")
          .doesNotContain("address pool");
      assertThat(bootstrap(operator, "plan --default-addr-pool 10.30.0.0/16").ok())
          .contains("keeps its address pool 10.20.0.0/16");

      var refused = bootstrap(operator, "apply --yes --runtime " + broken);
      assertThat(refused.exit()).isNotZero();
      assertThat(refused.stderr()).contains(LOADER_ERROR).doesNotContain("df -h");
      assertThat(current(lab.host(1))).endsWith("-host-java");

      assertThat(bootstrap(operator, "apply --yes --runtime " + jre, MAC).ok())
          .contains("2 of 2 nodes ready");
      assertThat(current(lab.host(2))).contains("-file-");
      assertThat(bootstrap(operator, "apply").ok()).contains("0 changes");

      bootstrap(operator, "reset --confirm skep").ok();
      assertThat(lab.host(2).exec("ls", "/opt/skep").exit()).isNotZero();
      lab.host(2)
          .exec("sh", "-c", "rm -f /usr/sbin/nft /usr/bin/docker /usr/local/bin/docker")
          .ok();
      assertThat(bootstrap(operator, "check" + hosts).stdout())
          .contains("1 problem", "lacks programs that a node needs: docker, nft");
    } finally {
      Skep.scrap(lab);
    }
  }

  private static Result bootstrap(Operator operator, String line, String... environment) {
    return Result.of(
        Operator.LIMIT, operator.command(List.of(environment), ("bootstrap " + line).split(" ")));
  }

  private static String current(Host host) {
    return host.exec("readlink", "/opt/skep/current").ok();
  }

  /// Parts of this JDK below one directory, as in a published archive.
  private Path pack(String name, String parts) {
    var file = home.resolve(name);
    var script =
        "tar -C \"$1\" --exclude src.zip --exclude ct.sym --exclude '*.jsa' --transform 's,^,jdk-25-jre/,S' -c %s | gzip -1 >\"$2\""
            .formatted(parts);
    Result.of(
            Operator.LIMIT,
            List.of("sh", "-c", script, "sh", System.getProperty("java.home", ""), file.toString()))
        .ok();
    return file;
  }

  private static void useBusyBox(Host host) {
    host.exec(
            "sh",
            "-ec",
            """
        rm -rf /usr/lib/jvm /usr/bin/java /usr/bin/perl /usr/bin/python3 /usr/local/bin/python3
        for applet in $(busybox --list | grep -vxE 'busybox|ip'); do
          if [ -e "/usr/bin/$applet" ]; then busybox ln -sf busybox "/usr/bin/$applet"; fi
        done
        """)
        .ok();
  }
}
