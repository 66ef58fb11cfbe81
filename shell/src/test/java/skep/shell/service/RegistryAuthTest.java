package skep.shell.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.common.TakenTerminal;
import skep.common.UserError;
import skep.project.image.RegistryAuth;

class RegistryAuthTest {
  @TempDir Path directory;

  private String login(String image, String auths, String variable) throws IOException {
    Files.writeString(directory.resolve("config.json"), "{\"auths\":{%s}}".formatted(auths));
    var environment = Map.of("DOCKER_CONFIG", directory.toString(), "DOCKER_AUTH_CONFIG", variable);
    assertThat(RegistryAuth.inFile(image, environment))
        .isEqualTo(RegistryAuth.of(image, environment));
    return new String(Base64.getUrlDecoder().decode(RegistryAuth.of(image, environment)), UTF_8);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          r.test/a          | "https://r.test/v1/":{"auth":"YTpi"}            | "password":"b"
          r.test/a          | "r.test":{"auth":"YTo=","identitytoken":"t"}    | "identitytoken":"t"
          r.test/a          | "r.test":{"username":"a","password":"b"}        | "password":"b"
          index.docker.io/a | "https://index.docker.io/v1/":{"auth":"YTpi"}   | "password":"b"
          me/a              | "docker.io":{"auth":"YTpi"}                     | "password":"b"
          r.test:5000/a     | "https://r.test":{"auth":"YTpi"}                | {}
          """)
  void finds_the_login_of_the_registry(String image, String auths, String expected)
      throws IOException {
    assertThat(login(image, auths, "")).contains(expected);
  }

  @Test
  void the_variable_comes_before_the_file() throws IOException {
    var file = "\"r.test\":{\"auth\":\"YTpi\"}";

    assertThat(login("r.test/a", file, "{\"auths\":{\"r.test\":{\"auth\":\"Yzpk\"}}}"))
        .contains("\"password\":\"d\"");
    assertThat(login("r.test/a", file, "{\"auths\":{}}")).contains("\"password\":\"b\"");
    assertThatThrownBy(() -> login("r.test/a", file, "{secret"))
        .isInstanceOf(UserError.class)
        .hasMessageNotContaining("secret");
  }

  @Test
  void in_the_dashboard_a_helper_has_no_terminal(@TempDir Path tools) throws IOException {
    Files.writeString(tools.resolve("config.json"), "{\"credsStore\":\"pass\"}");
    var script = "#!/bin/sh\necho \"cannot ask on $GPG_TTY\" >&2; exit 1\n";
    assertThat(
            Files.writeString(tools.resolve("docker-credential-pass"), script)
                .toFile()
                .setExecutable(true))
        .isTrue();
    var variables =
        Map.of(
            "DOCKER_CONFIG", tools.toString(), "PATH", tools.toString(), "GPG_TTY", "/dev/pts/1");

    assertThatThrownBy(() -> RegistryAuth.of("reg.test/web", TakenTerminal.mark(variables)))
        .hasMessageEndingWith("cannot ask on /dev/null");
  }
}
