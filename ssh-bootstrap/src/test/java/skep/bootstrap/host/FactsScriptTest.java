package skep.bootstrap.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;

class FactsScriptTest {
  private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

  @Test
  void lines_become_facts() throws HostException {
    var facts =
        FactsScript.read(
            """
            clock=%d.500000000
            user=ops
            uid=1000
            hostname=node7
            kernel=Linux
            arch=aarch64
            os=ubuntu24
            libc=glibc
            init=systemd
            packages=apt
            sudo=password
            cpus=4
            memory_kb=8388608
            disk.state_kb=1024
            feature.nft=yes
            address.eth0=10.0.0.7
            listen.22=
            listen.22=sshd
            docker.installed=yes
            docker.version=27.5.1
            docker.swarm=inactive
            docker.foreign=abc
            docker.boot=no
            skep.current=versions/x
            skep.version=x
            skep.version=y
            a line of a profile that prints = things
            end=yes
            """
                .formatted(NOW.minusSeconds(41).getEpochSecond()),
            NOW,
            NOW.plusMillis(20));

    assertThat(facts.isComplete()).isFalse();
    assertThat(facts.platform().os()).isEqualTo("ubuntu24");
    assertThat(facts.platform().isSystemd()).isTrue();
    assertThat(facts.resources().memory()).isEqualTo(8L << 30);
    assertThat(facts.login()).isEqualTo(new HostFacts.Login("ops", HostFacts.Sudo.PASSWORD));
    assertThat(facts.clockOffset()).isEqualTo(Duration.ofMillis(-40_500));
    assertThat(facts.docker().foreign()).containsExactly("abc");
    assertThat(facts.docker().isDisabled()).isTrue();
    assertThat(facts.skep().file("version")).isEqualTo("x y");
    assertThat(facts.listeners()).containsEntry(22, "sshd");
  }

  @Test
  void the_output_of_an_unfinished_script_is_refused() {
    assertThatThrownBy(() -> FactsScript.read("user=root\n", NOW, NOW))
        .isInstanceOf(HostException.class);
  }

  @Test
  void the_script_runs_here_and_tells_this_machine() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/bin/sh")) && Files.isDirectory(Path.of("/proc")));
    var before = Instant.now();

    var facts = FactsScript.read(sh(FactsScript.script(false).wrapped()), before, Instant.now());

    assertThat(facts.login().user()).isEqualTo(System.getProperty("user.name"));
    assertThat(facts.clockOffset()).isEqualTo(Duration.ZERO);
    assertThat(facts.resources().memory()).isGreaterThan(1 << 20);
    assertThat(facts.platform().arch()).isEqualTo(System.getProperty("os.arch"));
  }

  @Test
  void nothing_in_a_script_can_eat_the_rest_of_it() throws Exception {
    assertThat(sh(Script.asUser("cat\necho after").wrapped())).isEqualTo("after\n");
  }

  @Test
  void scripts_ignore_the_selected_docker_context() throws Exception {
    var script = Script.asUser("env | grep ^DOCKER_[CH]O").wrapped();

    assertThat(sh("export DOCKER_CONTEXT=skep DOCKER_HOST=unix:///other\n" + script))
        .isEqualTo("DOCKER_HOST=unix:///var/run/docker.sock\n");
  }

  @ParameterizedTest
  @CsvSource({
    "run/systemd/system, enabled,         disabled, yes",
    "run/systemd/system, disabled,        enabled,  yes",
    "run/systemd/system, disabled,        disabled, no",
    "run/systemd/system, enabled-runtime, '',       no",
    "run/systemd/system, masked,          enabled,  ''",
    "run/systemd/system, not-found,       '',       ''",
    "run/openrc/softlevel etc/init.d/docker,,, no",
    "run/openrc/softlevel etc/init.d/docker etc/runlevels/default/docker,,, yes",
    "etc/init.d/docker,,, ''"
  })
  void docker_starts_at_boot_by_its_service_or_socket(
      String paths, String service, String socket, String expected, @TempDir Path root)
      throws Exception {
    var host =
        """
        cd %s && mkdir -p %s
        systemctl() { if [ $2 = docker.service ]; then echo %s; else echo %s; fi; }
        """
            .formatted(root, paths, service, socket);

    assertThat(sh(host + FactsScript.DOCKER_BOOT.replace(" /", " ./") + "docker_at_boot").strip())
        .isEqualTo(expected);
  }

  private static String sh(String script) throws IOException, InterruptedException {
    return Subprocess.of("/bin/sh", "-s").input(script).noTimeout().run().requireExit().stdout();
  }
}
