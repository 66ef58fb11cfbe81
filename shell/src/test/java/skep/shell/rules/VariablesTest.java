package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.image.SampleImages;

/// Stored variables reach builds and containers, and come back from a backup.
final class VariablesTest {
  /// Stands in for `docker`. A build chooses the archive that its argument names.
  private static final String DOCKER =
      """
      #!/bin/sh
      here=${0%/*}
      case "$*" in
        *BUILT=b1*) cp "$here/b1.tar" "$here/built.tar" ;;
        *BUILT=b2*) cp "$here/b2.tar" "$here/built.tar" ;;
        "image inspect"*) echo sha256:unknown ;;
        save*) cat "$here/built.tar" ;;
      esac
      """;

  @TempDir static Path tools;
  @TempDir Path directory;

  @BeforeAll
  static void installDocker() throws IOException {
    InProcessCopier.requirePrograms();
    assertThat(Files.writeString(tools.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    SampleImages.write(tools.resolve("b1.tar"), "b1");
    SampleImages.write(tools.resolve("b2.tar"), "b2");
  }

  private static String output(Run run) {
    return run.exits(0).out() + run.err();
  }

  private static String image(VirtualSwarm swarm) {
    return swarm.container("shop_web").task().spec().containerSpec().image();
  }

  private static String composeFile(Path repository) {
    return """
    services:
      web:
        build: {dockerfile_inline: FROM scratch, args: [BUILT]}
        env_file: .env
        deploy: *deploy
      db:
        <<: *base
        secrets: [token]
        volumes: ["data:/data", "./conf:/conf:ro"]
        environment: {NEEDED: "${NEEDED:?}"}
    volumes: {data: {}}
    secrets: {token: {environment: TOKEN}, restic: {environment: RESTIC}}
    x-skep-backup: {repo: %s, password-secret: restic, schedule: "0 0 29 2 *"}
    """
        .formatted(repository);
  }

  @Test
  void variables_are_set_from_anywhere_and_restored_with_the_project() throws IOException {
    var shop =
        ComposeDirectory.create(directory, "shop")
            .compose(composeFile(directory.resolve("repository")))
            .write("conf/file", "one");
    var variables =
        Files.writeString(
            directory.resolve("variables"), "BUILT=b1\nNEEDED=n\nTOKEN=hush-1\nRESTIC=hush-r\n");
    var path = tools + ":/usr/bin:/bin";
    try (var log = new DaemonLogCapture();
        var swarm = new VirtualSwarm()) {
      swarm.skep("env import -p shop " + variables).exits(0);
      swarm.skep(Map.of("HOME", "/nowhere", "PATH", path), shop.line("up")).exits(0);
      var firstBuild = image(swarm);
      assertThat(tools.resolve("built.tar")).hasSameBinaryContentAs(tools.resolve("b1.tar"));
      shop.write("conf/file", "two");
      swarm.skep("service update -d --env-add BY=command shop_db").exits(0);

      assertThat(output(swarm.skep("env set -p shop TOKEN", "hush-2"))).doesNotContain("hush");
      var db = swarm.container("shop_db");
      assertThat(db.secret("token")).isEqualTo("hush-2");
      assertThat(db.file("/conf/file")).hasContent("one");
      assertThat(db.variable("BY")).contains("command");

      assertThat(output(swarm.skep("env set -p shop BUILT=b2"))).contains("only `skep up` builds");
      assertThat(image(swarm)).isEqualTo(firstBuild);
      assertThat(swarm.container("shop_web").variable("BUILT")).contains("b2");
      assertThat(swarm.container("shop_web").variable("TOKEN")).contains("hush-2");
      assertThat(swarm.container("shop_db")).isSameAs(db);

      Files.createFile(db.file("/data/row"));
      swarm.backUp("shop_data");
      swarm.skep("down -p shop").exits(0);
      swarm.skep("volume rm --yes shop_data").exits(0);
      swarm.skep("env rm -p shop BUILT NEEDED TOKEN RESTIC").exits(0);
      var withPassword = Map.of("HOME", "/nowhere", "PATH", path, "RESTIC", "hush-r");
      assertThat(output(swarm.skep(withPassword, shop.line("up --restore"))))
          .contains("restored the variables BUILT, NEEDED, RESTIC, TOKEN");
      assertThat(swarm.container("shop_db").file("/data").toFile().list()).containsExactly("row");
      assertThat(swarm.container("shop_db").secret("token")).isEqualTo("hush-2");
      assertThat(tools.resolve("built.tar")).hasSameBinaryContentAs(tools.resolve("b2.tar"));
      assertThat(image(swarm)).isNotEqualTo(firstBuild);

      assertThat(output(swarm.skep("changes")) + output(swarm.skep("env ls -p shop")))
          .contains("TOKEN")
          .doesNotContain("hush");
      assertThat(log.text()).contains("backup of volume").doesNotContain("hush");
    }
  }
}
