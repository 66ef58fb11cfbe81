package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Subprocess;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.Script.Outcome;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.plan.BootstrapPlan.Release;

/// Runs the scripts of an installation in a directory, with a `sync` that records when it is
/// called. `VmTest` in the lab cuts real power.
class PowerCutTest {
  private static final Release.JavaRuntime JAVA =
      new Release.JavaRuntime("java-25-1", "amd64", "glibc", 1);
  private static final Release RELEASE = Facts.release("0.11.0", HostScripts.hash("jar"), 3, JAVA);
  private static final String VERSION = RELEASE.directory(JAVA);
  private static final Work.Bring RUNTIME = UploadScripts.runtime(JAVA.id());
  private static final Work.Bring JAR =
      UploadScripts.jar("/opt/skep/versions/" + VERSION, RELEASE.version(), JAVA.id());

  @TempDir Path root;

  @BeforeEach
  void prepare() throws Exception {
    assumeTrue(System.getProperty("os.name").equals("Linux"), "hosts run Linux");
    Files.createDirectories(root.resolve("opt/skep"));
    stub("image/bin/java", "exit 0");
    stub("image/lib/modules", "classes");
    stub("bin/docker", "exit 1");
    stub("bin/systemctl", "exit 0");
    stub("bin/sudo", "exit 1");
    stub("bin/seq", "echo 1");
    // Without one of these options, uutils' sync flushes every file system.
    stub(
        "bin/sync",
        "[ $1 = -d ] || [ $1 = -f ] && cd %s/opt/skep && echo $(find . -name .complete -o -name 'current*' -o -name 'file*' -o -name skep.jar | sort) >>../../syncs"
            .formatted(root));
  }

  private void stub(String path, String line) throws IOException {
    var file = root.resolve(path);
    Files.createDirectories(file.getParent());
    Files.writeString(file, "#!/bin/sh\n" + line + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private Outcome run(String script) throws Exception {
    var text = script.replaceAll("(?<![\\w/])/(opt|run|var|etc)/", root + "/$1/");
    var path = Map.of("PATH", root + "/bin:" + System.getenv("PATH"));
    var result =
        Subprocess.of("sh", "-c", text).in(root).environment(path).noTimeout().run().requireExit();
    return new Outcome(result.code(), result.stdout(), result.stderr());
  }

  private void succeed(String script) throws Exception {
    var outcome = run("set -e\n" + script);
    assertThat(outcome.exit()).as(outcome.err()).isZero();
  }

  private void install() throws Exception {
    succeed("file=upload; tar -czf upload -C image .\n" + RUNTIME.install());
    succeed("file=upload; printf jar >upload\n" + JAR.install());
    succeed(HostScripts.activate(VERSION));
  }

  /// The markers and links that existed at each sync.
  private List<String> syncs() throws IOException {
    return Files.readString(root.resolve("syncs")).replace(VERSION, "V").lines().toList();
  }

  /// A running, supervised member whose installed files are as the facts script finds them.
  private HostFacts facts() throws Exception {
    var found =
        run(FactsScript.script(true).text())
            .out()
            .lines()
            .filter(line -> line.matches("skep\\.(version|runtime|damaged|current)=.*"))
            .toList();
    var daemon =
        " skep.daemon=1 skep.supervised=yes skep.jar=/opt/skep/versions/%s/skep.jar"
            .formatted(VERSION);
    return Reports.facts("hostname=h1 address.eth0=10.0.0.1 " + String.join(" ", found) + daemon);
  }

  private static List<String> repairs(HostFacts facts) throws Exception {
    var inventory = HostWords.inventory("skep", List.of("h1"));
    return BootstrapPlan.of(inventory, List.of(Reports.of("h1", "10.0.0.1", facts)), RELEASE)
        .steps()
        .stream()
        .filter(step -> step.id().matches(".*\\.(bring|start|roll)"))
        .map(step -> step.id() + " " + step.cause())
        .toList();
  }

  @Test
  void a_jar_is_on_disk_before_its_marker_and_its_link() throws Exception {
    succeed("file=upload; printf jar >upload\n" + JAR.install());
    succeed(HostScripts.activate(VERSION));

    assertThat(syncs())
        .containsExactly(
            "./versions/V.new/skep.jar",
            "./versions/V.new/.complete ./versions/V.new/skep.jar",
            "./versions/V/.complete ./versions/V/skep.jar",
            "./current.new ./versions/V/.complete ./versions/V/skep.jar",
            "./current ./versions/V/.complete ./versions/V/skep.jar");
  }

  @Test
  void the_installed_version_is_known_without_a_daemon() throws Exception {
    var script = FactsScript.script(true).text();
    install();
    Files.writeString(root.resolve("opt/skep/current/skep.jar"), "");
    assertThat(run(script).out().lines()).as("a damaged jar").contains("skep.program=0.11.0");

    Files.delete(root.resolve("opt/skep/current/release"));
    assertThat(run(script).out().lines()).as("a Java that says nothing").contains("skep.program=");

    stub("opt/skep/current/java/bin/java", "echo skep version 0.9.0+f0f34903");
    assertThat(run(script).out().lines()).contains("skep.program=0.9.0+f0f34903");
  }

  /// The condition is that of `HostLock` in skep 0.10.0.
  @Test
  void a_daemons_start_takes_the_lock_of_older_versions_for_good() throws Exception {
    install();
    Files.createDirectories(root.resolve("run/skep-bootstrap.lock"));
    var isHeld =
        "[ $(($(date +%s) - $(stat -c %Y /run/skep-bootstrap.lock/owner))) -le -86400 ] && cat /run/skep-bootstrap.lock/owner";

    succeed("unset SKEP_JAR; SKEP_AOT=0; set -- daemon\n" + HostScripts.launcher());

    assertThat(run(isHeld).out()).startsWith("skep 0.11.0 keeps this lock").hasLineCount(1);
    succeed(HostScripts.undo("version.activate"));
    assertThat(root.resolve("run")).isEmptyDirectory();
  }

  @Test
  void a_file_is_on_disk_before_and_after_its_rename() throws Exception {
    succeed(HostScripts.write("/opt/skep/file", "0644", "text"));

    assertThat(syncs()).containsExactly("./file.new", "./file");
  }

  @Test
  void a_failed_sync_installs_and_activates_nothing() throws Exception {
    stub("bin/sync", "exit 1");

    assertThat(run("set -e; file=upload; printf jar >upload\n" + JAR.install()).isOk()).isFalse();
    assertThat(run(HostScripts.activate(VERSION) + "true").isOk()).isFalse();
    assertThat(root.resolve("opt/skep/versions")).isEmptyDirectory();
    assertThat(Files.isSymbolicLink(root.resolve("opt/skep/current"))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"'', h1 swarm.found;h2 swarm.join", "skep.member=yes, h1 swarm.join"})
  void no_second_swarm_is_founded_beside_a_member_whose_daemon_is_off(String second, String steps)
      throws Exception {
    var hosts =
        List.of(
            Reports.of("h1", "10.0.0.1", Reports.facts("hostname=h1 address.eth0=10.0.0.1")),
            Reports.of(
                "h2", "10.0.0.2", Reports.facts("hostname=h2 address.eth0=10.0.0.2 " + second)));

    var plan = BootstrapPlan.of(HostWords.inventory("skep", List.of("h1", "h2")), hosts, RELEASE);

    assertThat(plan.steps())
        .filteredOn(step -> step.id().startsWith("swarm."))
        .map(step -> step.host() + " " + step.id())
        .containsExactly(steps.split(";", -1));
  }

  @ParameterizedTest
  @CsvSource({"exit 0, removed", "echo 4f2a, docker stays", "exit 1, docker stays"})
  void docker_is_removed_only_if_it_lists_no_container(String docker, String result)
      throws Exception {
    stub("bin/docker", docker);
    stub("bin/apt-get", "echo removed");

    assertThat(run(HostScripts.undo("docker.install")).out().strip()).isEqualTo(result);
  }

  /// An empty marker is what releases up to level 18 wrote.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "true",
        ": >java/.complete",
        "mkdir java/lib/security; : >java/lib/security/cacerts"
      })
  void an_intact_installation_is_kept(String change) throws Exception {
    install();
    succeed("cd /opt/skep/current; " + change);

    assertThat(run(RUNTIME.probe()).isOk()).isTrue();
    assertThat(run(JAR.probe()).isOk()).isTrue();
    assertThat(repairs(Reports.member(facts(), "10.0.0.1"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          : >skep.jar,                                          version
          printf jaz >skep.jar,                                 version
          rm skep.jar,                                          version
          printf c >java/lib/modules,                           runtime
          rm java/lib/modules,                                  runtime
          : >java/.complete; : >java/lib/modules,               runtime
          : >java/.complete; echo exit 1 >java/bin/java,        runtime
          """)
  void damage_is_repaired_and_the_daemon_restarted(String damage, String kind) throws Exception {
    install();
    succeed("cd /opt/skep/current; " + damage);
    var probe = (kind.equals("version") ? JAR : RUNTIME).probe();
    var facts = facts();

    assertThat(run(probe).isOk()).isFalse();
    assertThat(repairs(facts))
        .containsExactly(kind + ".bring is damaged", "service.start another one runs");
    assertThat(repairs(Reports.member(facts, "10.0.0.1")))
        .containsExactly(kind + ".bring is damaged", "version.roll runs from damaged files");

    install();

    assertThat(run(probe).isOk()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"run/systemd/system,journalctl -u skep", "run,var/log/skep.log"})
  void a_failed_start_shows_the_message_of_the_daemon(String directory, String source)
      throws Exception {
    Files.createDirectories(root.resolve(directory));
    Files.createDirectories(root.resolve("var/log"));
    var log =
        Files.writeString(
            root.resolve("var/log/skep.log"),
            "Error: no main class\n\tat a.b\nCaused by: ClassNotFoundException\n\n".repeat(30));
    stub("bin/journalctl", "cat " + log);

    var outcome = run(HostScripts.start().verify());

    assertThat(outcome.isOk()).isFalse();
    assertThat(outcome.complaint())
        .endsWith(source + " ends with: Error: no main class | Caused by: ClassNotFoundException");
  }
}
