package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.shell.rules.SampleGit.git;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ContainerSpec;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// A command warns before it restores a replaced variable, or undoes somebody else's commit.
final class TakenBackChangesTest {
  private static final String REPLACED = "PASSWORD was replaced, but its earlier value";
  private static final String STALE = "has commits that this checkout lacks";

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path parent;
  private Path shop;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("manager");
    shop = Files.createDirectory(parent.resolve("shop"));
    version(shop, "1");
  }

  private static void version(Path checkout, String version) throws IOException {
    Files.writeString(
        checkout.resolve("compose.yaml"),
        """
        name: shop
        services:
          web:
            image: registry.test/app
            command: idle
            environment: {VERSION: "%s", URL: "db://app:${PASSWORD:-none}@db"}
          other: {image: registry.test/app, command: idle}
        """
            .formatted(version));
  }

  private Run skep(Path checkout, String line, String... typed) {
    var environment = Map.of("HOME", "/nowhere", "PWD", checkout.toString());
    return swarm.skep(environment, swarm.client(), line, typed);
  }

  private Run skep(String line) {
    return skep(shop, line);
  }

  /// Waits until the old tasks have ended, and returns the specs of the running tasks. A spec names
  /// the version of each secret and config.
  private List<ContainerSpec> runningSpecs() {
    swarm.pass(Duration.ofMinutes(1));
    return swarm.running("shop_web").stream().map(it -> it.task().spec().containerSpec()).toList();
  }

  private List<String> variables() {
    return swarm.container("shop_web").task().spec().containerSpec().env();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rollback --to 1",
        "service rollback shop_web",
        "service rollback --to 1 shop_web"
      })
  void a_rollback_names_a_replaced_value_and_status_shows_it_until_the_repair(String rollback) {
    skep("env set PASSWORD=leaked").exits(0);
    skep("up").exits(0);
    skep("env set PASSWORD=fresh").exits(0);
    assertThat(skep("status").out()).doesNotContain("PASSWORD");

    var run = skep(rollback).exits(0);

    assertThat(run.err())
        .containsOnlyOnce(REPLACED)
        .contains("back in shop_web; afterwards, run `skep env set -p shop PASSWORD`");
    var status = skep("status").exits(10).out();
    assertThat(status)
        .containsIgnoringWhitespaces(REPLACED + " is back in shop_web")
        .contains("skep env set -p shop PASSWORD");
    assertThat(run.out() + run.err() + status).doesNotContain("leaked", "fresh");

    skep(shop, "env set -p shop PASSWORD", "fresh").exits(0);
    assertThat(variables()).contains("URL=db://app:fresh@db");
    assertThat(skep("status").out()).doesNotContain("PASSWORD");
  }

  @ParameterizedTest
  @ValueSource(strings = {"secrets: [key]", "configs: [text]", "env_file: .env"})
  void a_value_in_a_file_is_a_gap_only_after_its_rollback(String use) throws IOException {
    Files.writeString(
        shop.resolve("compose.yaml"),
        """
        services: {web: {image: registry.test/app, command: idle, %s}}
        secrets: {key: {environment: PASSWORD}}
        configs: {text: {content: "${PASSWORD}"}}
        """
            .formatted(use));
    skep("env set PASSWORD=leaked").exits(0);
    skep("up").exits(0);
    skep("scale web=2").exits(0);
    assertThat(skep("status").out()).doesNotContain("PASSWORD");
    skep("env set PASSWORD=fresh").exits(0);
    assertThat(skep("status").out()).doesNotContain("PASSWORD");
    var fresh = runningSpecs();

    assertThat(skep("rollback --to 1").exits(0).err()).contains(REPLACED);
    assertThat(runningSpecs()).isNotEqualTo(fresh);
    assertThat(skep("status").out()).contains("skep env set -p shop PASSWORD");

    skep(shop, "env set -p shop PASSWORD", "fresh").exits(0);
    assertThat(runningSpecs()).isEqualTo(fresh);
    assertThat(skep("status").out()).doesNotContain("PASSWORD");
  }

  @Test
  void a_dry_run_names_a_value_that_came_from_a_file() throws IOException {
    Files.writeString(shop.resolve(".env"), "PASSWORD=leaked\n");
    skep("up").exits(0);
    skep("env set PASSWORD=fresh").exits(0);

    assertThat(skep("rollback --dry-run").exits(0).err()).contains(REPLACED);
  }

  @Test
  void a_removed_variable_that_has_returned_can_be_removed_again() {
    skep("env set PASSWORD=leaked").exits(0);
    skep("up").exits(0);
    skep("env rm PASSWORD").exits(0);

    assertThat(skep("rollback").exits(0).err())
        .contains("PASSWORD was removed", "`skep env rm -p shop PASSWORD`");

    skep("env rm -p shop PASSWORD").exits(0);
    assertThat(variables()).contains("URL=db://app:none@db");
    assertThat(skep("status").out()).doesNotContain("PASSWORD");
  }

  @Test
  void a_rollback_of_code_and_a_value_that_the_shell_overrides_are_no_gap() throws IOException {
    skep("env set PASSWORD=stored").exits(0);
    var overriding = Map.of("HOME", "/nowhere", "PWD", shop.toString(), "PASSWORD", "shell");
    swarm.skep(overriding, "up --change-value PASSWORD").exits(0);
    version(shop, "2");
    skep("up --change-value PASSWORD").exits(0);

    assertThat(skep("rollback").exits(0).err()).doesNotContain("earlier value");
    assertThat(skep("status").out()).doesNotContain("PASSWORD");
  }

  @Test
  void the_status_of_a_viewer_asks_for_no_variables() throws IOException {
    var key = Files.writeString(parent.resolve("ann.pub"), SampleKeys.line(1));
    skep("user add ann --role view --stack shop --key " + key).exits(0);
    skep("up").exits(0);
    skep("env set PASSWORD=fresh").exits(0);
    skep("rollback").exits(0);

    assertThat(swarm.skep(swarm.userClient(1, 1), "status -p shop").out()).contains("rollback");

    assertThat(skep("changes --format {{.Action}}").out()).doesNotContain("refused");
  }

  /// Returns a clone from before the fix that `shop` has deployed.
  private Path cloneBeforeFix(String flags) throws IOException {
    git(shop, "init -q -b main");
    git(shop, "add .");
    git(shop, "commit -qm first");
    git(shop, "commit -qm second --allow-empty");
    git(parent, "clone -q %sfile://%s laptop".formatted(flags, shop));
    git(shop, "remote add origin https://git.test/acme/shop");
    git(parent.resolve("laptop"), "remote add upstream https://git.test/acme/shop");
    version(shop, "fixed");
    git(shop, "commit -qam fix");
    assertThat(skep("up").exits(0).err()).doesNotContain(STALE);
    return parent.resolve("laptop");
  }

  @Test
  void a_stale_checkout_is_asked_on_a_terminal_until_it_has_pulled() throws IOException {
    var laptop = cloneBeforeFix("");
    skep("env set PASSWORD=fresh").exits(0);

    assertThat(skep(laptop, "up", "n").exits(9).err())
        .contains(STALE, "release 1, commit ", "of Ann");
    git(laptop, "fetch -q origin");
    assertThat(skep(laptop, "up", "n").exits(9).err()).contains(STALE);
    assertThat(variables()).contains("VERSION=fixed");
    assertThat(skep(laptop, "compose run --rm --no-deps web exit 0").exits(0).err())
        .doesNotContain(STALE);

    git(laptop, "pull -q origin main");
    assertThat(skep(laptop, "up").exits(0).err()).doesNotContain(STALE);
  }

  @Test
  void a_script_is_warned_and_goes_on() throws IOException {
    var laptop = cloneBeforeFix("");

    assertThat(skep(laptop, "up").exits(0).err()).containsOnlyOnce(STALE);

    assertThat(variables()).contains("VERSION=1");
    assertThat(skep("up").exits(0).err()).doesNotContain(STALE);
    skep("rollback").exits(0);
    assertThat(skep(laptop, "up --dry-run").exits(0).err()).doesNotContain(STALE);
  }

  @Test
  void a_shallow_clone_warns_only_of_what_git_shows() throws IOException {
    var laptop = cloneBeforeFix("--depth 1 ");
    assertThat(skep(laptop, "up --dry-run").exits(0).err()).doesNotContain(STALE);

    git(laptop, "fetch -q origin");

    assertThat(skep(laptop, "up --dry-run").exits(0).err()).contains(STALE);
  }
}
