package skep.shell.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.ProcessResult;
import skep.base.ProcessResult.Ending;
import skep.base.Subprocess;
import skep.base.text.ShellWords;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.command.CommandContext;

/// `skep compose install`, and its script under Docker's real client. A stand-in for skep prints
/// what it gets.
final class DockerPluginTest {
  @TempDir Path home;

  private Map<String, String> environment;
  private Path plugin;

  @BeforeEach
  void provideSkep() throws IOException {
    var program = Files.createDirectory(home.resolve("my bin")).resolve("skep");
    Files.writeString(program, "#!/bin/sh\nprintf '%s|' \"$SKEP_PLUGIN_ENGINE\" \"$@\"\nexit 7\n");
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    var path = program.getParent() + ":" + System.getenv("PATH");
    environment = Map.of("HOME", home.toString(), "PATH", path, "SKEP_STATE", home + "/state");
    plugin = home.resolve(".docker/cli-plugins/docker-compose");
  }

  private Run skep(String line) {
    return Run.in(environment, new FakeApi(), line);
  }

  private ProcessResult docker(String line) {
    var result =
        Subprocess.of(ShellWords.split("docker " + line))
            .onlyEnvironment(environment)
            .environment(Map.of("DOCKER_HOST", "unix://" + home.resolve("own.sock")))
            .run();
    assumeTrue(result.ending() != Ending.NOT_RUN, "no docker program on the PATH");
    return result;
  }

  @Test
  void dockers_client_runs_skep_with_the_engine_that_it_would_use() {
    skep("compose install").exits(0);
    var own = "unix://" + home.resolve("own.sock");
    var other = "unix://" + home.resolve("other.sock");
    assertThat(docker("context create compose --docker host=" + other).isOk()).isTrue();

    var exec = docker("compose -p 'a b' exec db echo compose '*'");

    assertThat(exec.stdout()).isEqualTo(own + "|compose|-p|a b|exec|db|echo|compose|*|");
    assertThat(exec.code()).isEqualTo(7);
    assertThat(docker("-l warn -H " + other + " compose ps").stdout())
        .isEqualTo(other + "|compose|ps|");
    assertThat(docker("--context compose compose --version").stdout())
        .isEqualTo(other + "|compose|version|");
  }

  @Test
  void only_its_own_file_is_replaced_or_removed() throws IOException {
    var extra = Files.createDirectory(home.resolve("extra"));
    Files.writeString(extra.resolve("docker-compose"), "real");
    skep("compose install").exits(0);
    Files.writeString(
        home.resolve(".docker/config.json"),
        "{\"cliPluginsExtraDirs\": [\"%s\"]}".formatted(extra));

    assertThat(skep("compose install").exits(0).err()).contains("still runs " + extra);
    skep("compose uninstall").exits(0);
    assertThat(plugin).doesNotExist();

    Files.writeString(plugin, "real");
    assertThat(skep("compose install").exits(1).err()).contains("is not skep's");
    skep("compose uninstall").exits(1);
    assertThat(plugin).hasContent("real");
  }

  @Test
  void a_program_that_scripts_prefer_is_named_until_it_is_a_link_to_the_plugin()
      throws IOException {
    var program = Files.copy(home.resolve("my bin/skep"), home.resolve("my bin/docker-compose"));
    assertThat(skep("compose install").exits(0).err())
        .contains("bypass skep", "ln -sf %s '%s'".formatted(plugin, program));

    Files.delete(program);
    Files.createSymbolicLink(program, plugin);
    assertThat(skep("compose install").exits(0).err()).doesNotContain("bypass");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "ssh://ops@far.test",
        "tcp://far.test:2376",
        "unix:///run/user/1000/docker.sock"
      })
  void another_engine_is_refused_and_the_version_is_still_told(String engine) {
    var variables = Map.of("HOME", home.toString(), CommandContext.PLUGIN_VARIABLE, engine);

    assertThat(Run.in(variables, new FakeApi(), "compose up -d").exits(1).err())
        .contains("works only with the Engine of this host");
    assertThat(Run.in(variables, new FakeApi(), "compose version --short").exits(0).out())
        .matches("2\\.\\d+\\.\\d+\n");
  }
}
