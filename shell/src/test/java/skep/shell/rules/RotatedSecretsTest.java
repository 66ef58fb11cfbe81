package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ModelJson;
import skep.model.StoredFile;
import skep.model.StoredFile.Secret;
import skep.shell.Run;

/// A secret or config that a command has set wins over the project's unchanged file.
final class RotatedSecretsTest {
  private static final String COMPOSE =
      """
      services:
        web:
          <<: *base
          environment: {LEVEL: "${LEVEL:-1}"}
          secrets: [key, token]
          configs: [site]
      secrets:
        key: {file: ./key, labels: {level: "${LEVEL:-1}"}}
        token: {environment: TOKEN}
      configs:
        site: {file: ./site, name: site.conf}
      """;

  @TempDir Path directory;
  private ComposeDirectory shop;
  private VirtualSwarm swarm;

  @BeforeEach
  void deploy() throws IOException {
    shop = ComposeDirectory.create(directory, "shop").compose(COMPOSE);
    shop.write("key", "leaked").write("site", "first").write(".env", "TOKEN=t1\n");
    swarm = new VirtualSwarm();
    run("up").exits(0);
  }

  @AfterEach
  void close() throws IOException {
    swarm.close();
  }

  private Run run(String command, String... typed) {
    return swarm.skep(shop.line(command), typed);
  }

  private static String output(Run run) {
    return run.exits(0).out() + run.err();
  }

  private void set(String command, String data) throws IOException {
    swarm.skep(command + " " + Files.writeString(directory.resolve("new"), data)).exits(0);
  }

  private void rotate(String data) throws IOException {
    set("secret update --roll shop_key", data);
  }

  private String key() {
    return swarm.container("shop_web").secret("key");
  }

  private String site() {
    var use = swarm.container("shop_web").task().spec().containerSpec().configs().getFirst();
    return new String(swarm.state().fileData(use).orElseThrow().bytes(), UTF_8);
  }

  @Test
  void the_next_up_keeps_a_rotated_secret_until_a_flag_names_it() throws IOException {
    rotate("second");
    rotate("third");
    var container = swarm.container("shop_web");

    assertThat(output(run("up")))
        .contains(
            "secret shop_key keeps the swarm's data (a command has replaced the data of its file);"
                + " only `skep up --use-file shop_key` returns to the file\n");
    assertThat(output(run("up --reset"))).contains("and --reset does not");
    run("up --dry-run --exit-code").exits(0);
    assertThat(swarm.container("shop_web")).isSameAs(container);
    assertThat(key()).isEqualTo("third");

    assertThat(run("up --use-file kye").exits(3).err()).contains("shop_key, shop_token, site.conf");
    run("up --use-file key --use-stored shop_key").exits(2);
    run("up --use-file key --dry-run --exit-code").exits(10);
    assertThat(key()).isEqualTo("third");
    assertThat(output(run("up --use-file key"))).doesNotContain("keeps");
    assertThat(key()).isEqualTo("leaked");
    shop.write("key", "edited");
    run("up").exits(0);
    assertThat(key()).isEqualTo("edited");
  }

  @Test
  void a_file_that_has_changed_too_needs_a_choice() throws IOException {
    rotate("rotated");
    shop.write("key", "edited").write(".env", "TOKEN=t1\nLEVEL=2\n");

    assertThat(run("up --yes").exits(9).err())
        .contains("`--use-file shop_key`", "`--use-stored shop_key`", "nothing was changed");
    assertThat(output(run("up --dry-run"))).contains("the command would ask");
    assertThat(swarm.container("shop_web").variable("LEVEL")).contains("1");

    run("up --use-stored key").exits(0);
    assertThat(swarm.container("shop_web").variable("LEVEL")).contains("2");
    run("up --dry-run --exit-code").exits(10);
    run("up", "n").exits(0);
    assertThat(key()).isEqualTo("rotated");

    run("up --yes", "y").exits(0);
    assertThat(key()).isEqualTo("edited");
    shop.write("key", "leaked");
    run("up").exits(0);
    assertThat(key()).isEqualTo("edited");
  }

  @Test
  void a_file_with_the_swarms_data_decides_again_but_a_stale_secret_stays_out() throws IOException {
    rotate("rotated");
    set("config update --roll site.conf", "second");
    shop.write("key", "rotated").write("site", "second");
    assertThat(output(run("up"))).doesNotContain("keeps");

    shop.write("key", "leaked").write("site", "first");
    assertThat(output(run("up"))).contains("secret shop_key keeps").doesNotContain("conf keeps");
    assertThat(key()).isEqualTo("rotated");
    assertThat(site()).isEqualTo("first");

    shop.write("key", "edited");
    run("up").exits(0);
    assertThat(key()).isEqualTo("edited");
  }

  @Test
  void status_shows_services_with_the_earlier_data_until_they_get_the_new() throws IOException {
    set("secret update shop_key", "rotated");
    set("config update site.conf", "second");

    assertThat(swarm.skep("status -p shop").out())
        .contains(
            "secret shop_key was replaced, but its earlier data is still in shop_web",
            "skep secret update --roll shop_key",
            "skep config update --roll site.conf");
    swarm.skep("secret update --roll shop_key").exits(0);
    assertThat(swarm.skep("status -p shop").out()).doesNotContain("shop_key").contains("site.conf");

    run("up").exits(0);
    assertThat(site()).isEqualTo("second");
    assertThat(swarm.skep("status -p shop").out()).doesNotContain("was replaced");
    run("up --use-file site").exits(0);
    assertThat(site()).isEqualTo("first");
  }

  @Test
  void env_set_replaces_only_the_secret_that_has_the_variables_value() throws IOException {
    rotate("rotated");
    set("secret update --roll shop_token", "t2");

    swarm.skep("env set -p shop LEVEL=2").exits(0);
    assertThat(key()).isEqualTo("rotated");
    assertThat(swarm.container("shop_web").secret("token")).isEqualTo("t2");

    swarm.skep("env set -p shop TOKEN=t3").exits(0);
    run("up").exits(0);
    assertThat(swarm.container("shop_web").secret("token")).isEqualTo("t3");
    swarm.skep("env rm -p shop TOKEN").exits(0);
    assertThat(swarm.container("shop_web").secret("token")).isEqualTo("t3");
  }

  @Test
  void the_compose_commands_keep_the_data_and_never_ask() throws IOException {
    rotate("rotated");
    var compose = "compose --project-directory " + directory.resolve("shop");

    assertThat(output(swarm.skep(compose + " restart"))).doesNotContain("./key");
    assertThat(key()).isEqualTo("rotated");
    shop.write("key", "edited");
    assertThat(output(swarm.skep(compose + " restart"))).contains("--use-file shop_key");
    assertThat(output(swarm.skep(compose + " up -d"))).contains("--use-file shop_key");
    assertThat(key()).isEqualTo("rotated");
  }

  @Test
  void down_keeps_data_that_no_file_has() throws IOException {
    rotate("rotated");

    assertThat(output(swarm.skep("down -p shop"))).contains("skep secret rm shop_key");
    assertThat(swarm.skep("secret ls").out()).contains("shop_key").doesNotContain("shop_token");
    run("up").exits(0);
    assertThat(key()).isEqualTo("rotated");
  }

  @Test
  void stack_deploy_still_applies_its_file() throws IOException {
    rotate("rotated");
    var deploy = "stack deploy -c %s ".formatted(directory.resolve("shop/stack.yaml"));
    shop.write(
        "stack.yaml",
        "services: {web: {image: web, secrets: [key]}}\nsecrets: {key: {file: ./key}}\n");
    swarm.skep(deploy + "plain").exits(0);
    set("secret update --roll plain_key", "rotated");
    assertThat(swarm.skep("secret inspect plain_key").out()).doesNotContain("SkepRotation");

    swarm.skep(deploy + "plain").exits(0);
    swarm.skep(deploy + "shop").exits(0);
    var secrets = swarm.state().all(Secret.KIND).values();
    assertThat(secrets)
        .filteredOn(it -> it.name().endsWith("_key"))
        .allSatisfy(it -> assertThat(it.spec().bytes()).asString().isEqualTo("leaked"));
  }

  @Test
  void no_hash_leaves_the_managers() throws IOException {
    rotate("rotated");
    set("config update site.conf", "second");
    var state = swarm.state();
    var secret = state.all(Secret.KIND).get(state.ids(Secret.KIND).get("shop_key"));
    var config = state.all(StoredFile.Config.KIND).values().iterator().next();

    var shown =
        output(swarm.skep("secret inspect shop_key"))
            + output(swarm.skep("config inspect site.conf"));
    assertThat(output(swarm.skep("changes --format json")))
        .contains("shop_key")
        .doesNotContain("Rotation");
    for (var file : List.<StoredFile>of(secret, config)) {
      var hash = file.rotation().orElseThrow().replaced().getFirst();
      assertThat(shown + file + ModelJson.write(file.withoutData())).doesNotContain(hash);
    }
    assertThat(shown).contains("\"Stage\": \"ahead\"");
  }
}
