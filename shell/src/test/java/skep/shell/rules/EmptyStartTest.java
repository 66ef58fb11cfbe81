package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.model.StoredFile.Secret;
import skep.shell.Run;

/// After a disaster, a plain `up` does not serve an empty database.
final class EmptyStartTest {
  private static final String COMPOSE =
      """
      services:
        db: {<<: *base, volumes: ["data:/data"]}
        web: {<<: *base}
      volumes: {data: {}}
      secrets: {restic: {environment: RESTIC}}
      x-skep-backup: {repo: REPOSITORY, password-secret: restic, schedule: '0 0 29 2 *'}
      """;

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;
  private ComposeDirectory shop;
  private String password = "right";

  private Run skep(String line, String... typed) {
    return swarm.skep(
        Map.of("HOME", "/nowhere", "PWD", shop.path().toString(), "RESTIC", password), line, typed);
  }

  private String compose() {
    return COMPOSE.replace("REPOSITORY", directory.resolve("repository").toString());
  }

  @BeforeEach
  void loseTheSwarm() throws IOException {
    InProcessCopier.requirePrograms();
    shop = ComposeDirectory.create(directory.toRealPath(), "shop").compose(compose());
    swarm = new VirtualSwarm();
    assertThat(skep("up").exits(0).err())
        .as("a repository that does not exist")
        .doesNotContain("empty");
    Files.writeString(swarm.container("shop_db").file("/data/rows"), "5000");
    skep("backup").exits(0);
    swarm.close();
    swarm = new VirtualSwarm();
  }

  @Test
  void up_stops_and_its_advice_brings_the_data_back() {
    assertThat(skep("up --yes").exits(9).err())
        .contains(
            "shop_data would start empty", "`skep up --restore`", "`--empty-volume shop_data`");
    skep("up --no-in-place", "n").exits(9);
    skep("compose up -d").exits(9);
    assertThat(skep("up --dry-run").exits(0).err()).contains("would ask");
    password = "wrong";
    assertThat(skep("up").exits(9).err()).contains("cannot look for backups");
    assertThat(swarm.state().services()).isEmpty();
    assertThat(swarm.state().ids(Secret.KIND)).isEmpty();

    password = "right";
    skep("up web").exits(0);
    skep("up").exits(9);
    skep("up --restore").exits(0);
    assertThat(swarm.container("shop_db").file("/data/rows")).hasContent("5000");
  }

  @Test
  void copies_and_added_volumes_get_no_question() throws IOException {
    skep("up -p shop-staging").exits(0);
    assertThat(skep("up --no-backups --dry-run").exits(0).err()).doesNotContain("empty");
    skep("up --empty-volume shop_other").exits(9);
    skep("up --empty-volume shop_data").exits(0);
    assertThat(swarm.container("shop_db").file("/data/rows")).doesNotExist();

    password = "wrong";
    shop.compose(
        compose()
            .replace("web: {<<: *base}", "web: {<<: *base}\n  new: {<<: *base, volumes: [/new]}"));
    skep("up").exits(0);
  }
}
