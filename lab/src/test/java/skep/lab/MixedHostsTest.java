package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Hosts of different kinds become one swarm, each with a Java runtime from another source. The
/// operator's own runtime does not start on them.
///
/// | host | is found with | runs on |
/// |---|---|---|
/// | h1 | only a login whose sudo asks for a password | its own Java |
/// | h2 | BusyBox, no Java, and somebody else's container | a downloaded Temurin |
/// | h3 | no Docker, which is installed from Debian | a file from `--runtime` |
@Tag("slow")
@OrderedSteps
final class MixedHostsTest {
  private static final String PASSWORD = "right horse";
  private static final String MAC = "JAVA_TOOL_OPTIONS=-Dos.name='Mac OS X'";
  private static final String LOADER_ERROR = "error while loading shared libraries: libjli.so";

  private static final String ONLY_OPS =
      """
      useradd -m -s /bin/sh -G sudo lab-ops; echo 'lab-ops:%s' | chpasswd
      mv /root/.ssh /home/lab-ops/; chown -R lab-ops /home/lab-ops
      """
          .formatted(PASSWORD);

  private static final String ONLY_BUSYBOX =
      """
      rm -rf /usr/lib/jvm /usr/bin/java /usr/bin/perl /usr/bin/python3 /usr/local/bin/python3
      for applet in $(busybox --list | grep -vxE 'busybox|ip'); do
        if [ -e "/usr/bin/$applet" ]; then busybox ln -sf busybox "/usr/bin/$applet"; fi
      done
      """;

  private static final String NO_DOCKER =
      """
      lab-engine stop
      dpkg --remove --force-depends docker.io containerd runc >/dev/null 2>&1
      rm -f /usr/local/bin/docker* /usr/local/bin/containerd* /usr/local/bin/runc
      ! command -v dockerd
      """;

  /// The Engine's process, and the start of the container that is not skep's.
  private static final String ENGINE =
      "cat /run/docker.pid; docker inspect -f '{{.State.StartedAt}} {{.State.Pid}}' foreign";

  /// The newer Engine is mounted over the files of the packages that h3 has to lose.
  @AutoClose private final BareHosts hosts = BareHosts.many(3, "--old-engine", "h3");

  private final String firstTwo = " lab-ops@" + hosts.host(1).address() + " " + hosts.login(2);

  @AutoClose private TemurinServer temurin;
  private Operator operator;
  private Path runtimes;
  private Path jre;
  private Path broken;

  @BeforeAll
  void prepare(@TempDir Path home) throws IOException {
    assumeTrue(Mirror.isReachable(), "Debian's mirror cannot be reached from here");
    operator = Operator.at(home);
    runtimes = Files.createDirectories(home.resolve(".cache/skep/runtimes"));
    var java = Path.of(System.getProperty("java.home"));
    jre = pack(java, "bin/java conf lib release", home.resolve("jre.tar.gz"));
    broken = pack(java, "bin/java release", home.resolve("broken.tar.gz"));
    temurin = TemurinServer.of(home.resolve("mirror"), jre, "x64");
    hosts.sh(1, ONLY_OPS);
    hosts.sh(2, "docker run -d --name foreign " + hosts.lab().image("nginx") + "\n" + ONLY_BUSYBOX);
    hosts.sh(3, NO_DOCKER);
  }

  @Test
  @Order(1)
  void a_mac_is_told_what_each_host_lacks() {
    hosts.sh(2, "mv /usr/sbin/bridge /root/");
    var offline = bootstrap("check" + firstTwo + " " + hosts.login(3), MAC);
    hosts.sh(2, "mv /root/bridge /usr/sbin/");

    assertThat(offline.exit()).isEqualTo(4);
    assertThat(offline.stdout())
        .contains("needs a Java 25 runtime for amd64/glibc", "--runtime FILE")
        .contains("lacks programs that a node needs: bridge", "docker-node03 has no Docker Engine");
    assertThat(bootstrap("plan" + firstTwo, MAC, temurin.variable()).ok())
        .contains("to run on /", "download Temurin for ");
  }

  @Test
  @Order(2)
  void hosts_are_adopted_with_the_next_runtime_that_starts() throws IOException {
    var own = bootstrap("plan" + firstTwo).ok().replaceAll("(?s).*bring Java (\\S+).*", "$1");
    Files.copy(broken, runtimes.resolve(own + ".tar.gz"));
    var engine = hosts.sh(2, ENGINE);

    var adopted =
        bootstrap("adopt --yes --default-addr-pool 10.20.0.0/16" + firstTwo, temurin.variable());

    assertThat(adopted.ok()).contains("2 of 2 nodes ready", "no Docker Engine was restarted");
    assertThat(adopted.stderr()).contains(LOADER_ERROR, "downloading temurin-");
    assertThat(current(1)).endsWith("-host-java");
    assertThat(current(2)).endsWith("-temurin-25.0.2-10-amd64-glibc");
    assertThat(hosts.sh(2, ENGINE)).isEqualTo(engine);
  }

  @Test
  @Order(3)
  void a_host_gets_docker_and_a_given_runtime() {
    try (var mirror = Mirror.open(hosts.lab().address())) {
      mirror.serve(hosts.host(3));
      var add = "add --yes --install-docker --runtime %s %s".formatted(jre, hosts.login(3));
      assertThat(bootstrap(add, MAC).ok()).contains("3 of 3 nodes ready");
    }

    assertThat(current(3)).contains("-file-");
    hosts.sh(1, "skep service create -d --name web --mode global " + hosts.lab().image("nginx"));
    hosts.await(1, "skep service ls | grep 3/3");
    assertThat(hosts.traces()).doesNotContain("SKEPTKN", PASSWORD);
  }

  @Test
  @Order(4)
  void each_host_stays_with_its_runtime_also_if_a_given_one_does_not_start() {
    var refused = bootstrap("apply --yes --runtime " + broken);
    assertThat(refused.exit()).isNotZero();
    assertThat(refused.stderr()).contains(LOADER_ERROR).doesNotContain("df -h");

    assertThat(bootstrap("apply --default-addr-pool 10.30.0.0/16").ok())
        .contains("0 changes", "keeps its address pool 10.20.0.0/16");
  }

  @Test
  @Order(5)
  void a_reset_without_the_password_of_one_host_changes_no_host() {
    var refused = operator.type("bootstrap reset --confirm skep");

    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.stderr()).contains("cannot become root on", "sudo refused lab-ops");
    assertThat(current(2)).isNotEmpty();
    assertThat(current(3)).isNotEmpty();
  }

  @Test
  @Order(6)
  void busybox_is_enough_for_a_reset() {
    bootstrap("reset --confirm skep --host docker-node02").ok();

    assertThat(hosts.leftovers(2)).isEmpty();
  }

  private Result bootstrap(String line, String... environment) {
    var command = new ArrayList<>(List.of("sh", "-c", "echo \"$0\" | \"$@\"", PASSWORD));
    var words = ("bootstrap " + line + " --password-stdin").split(" ");
    command.addAll(operator.command(List.of(environment), words));
    return Result.of(Operator.LIMIT, command);
  }

  private String current(int number) {
    return hosts.sh(number, "readlink /opt/skep/current");
  }

  /// Packs parts of a JDK below one directory, as in a published archive.
  private static Path pack(Path java, String parts, Path archive) {
    var script =
        "tar -C \"$0\" --exclude src.zip --exclude ct.sym --exclude '*.jsa'"
            + " --transform 's,^,jdk-25-jre/,S' -c $1 | gzip -1 >\"$2\"";
    Result.of(
            Operator.LIMIT, List.of("sh", "-c", script, java.toString(), parts, archive.toString()))
        .ok();
    return archive;
  }
}
