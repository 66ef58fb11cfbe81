package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.image.SampleImages;
import skep.shell.user.SampleKeys;

/// Copies of a project with `build:` and `image:` run their own builds. A script stands in for
/// `docker`.
final class CopiesImagesTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      case "$1 $2" in
        "build --help") echo --load ;;
        build*)
        cp "${0%/*}/source.tar" "${0%/*}/build.tar"
        echo "$@" | sed -n 's/.*--label=skep.built-for=\\([^ ]*\\).*/\\1/p' >"${0%/*}/label" ;;
        "image inspect")
        printf '[{"Config":{"Labels":{"skep.built-for":"%s"}}}]' "$(cat "${0%/*}/label")" ;;
        save*) cat "${0%/*}/build.tar" ;;
      esac
      """;
  private static final int CI = 1;
  private static final int PREVIEWS = 2;

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;
  private final Map<String, String> variables = new HashMap<>();

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("manager");
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        name: shop
        services:
          web:
            build: {context: ., args: {API: "${API:-api.test}", FIXED: "1"}}
            image: ${IMAGE:-registry.test/acme/shop}
            command: idle
        """);
    Files.writeString(
        directory.resolve("jobs.yaml"),
        """
        name: jobs
        services:
          worker: {image: "${IMAGE:-registry.test/acme/shop}", command: idle}
        """);
    source("main");
  }

  private void source(String content) throws IOException {
    SampleImages.write(directory.resolve("source.tar"), "base", content);
  }

  private void user(int key, String name, String grants) throws IOException {
    var file = Files.writeString(directory.resolve(name + ".pub"), SampleKeys.line(key));
    root("user add %s --role deploy %s --key %s".formatted(name, grants, file)).exits(0);
  }

  private Map<String, String> environment() {
    var all = new HashMap<>(variables);
    all.putAll(
        Map.of(
            "HOME", "/nowhere", "PWD", directory.toString(), "PATH", directory + ":/usr/bin:/bin"));
    return all;
  }

  private Run root(String line) {
    return swarm.skep(environment(), line);
  }

  private Run as(int key, String line) {
    return swarm.skep(environment(), swarm.userClient(1, key), line);
  }

  private String image(String service) {
    return swarm.client().service(service).spec().taskTemplate().containerSpec().image();
  }

  private String imageOfJob(String line) {
    var images = new ArrayList<String>();
    var spy = new RequestSpy(swarm, 1);
    spy.before(
        "DELETE /services/",
        () ->
            swarm.client().services().stream()
                .filter(service -> service.spec().mode().isJob())
                .forEach(job -> images.add(job.taskSpec().containerSpec().image())));
    spy.run(environment(), line).exits(0);
    assertThat(images).hasSize(1);
    return images.getFirst();
  }

  private void keeps(String production) {
    assertThat(imageOfJob("compose run --rm web exit 0")).isEqualTo(production);
    for (var line :
        List.of(
            "up --no-build",
            "compose up -d",
            "service update -q --image registry.test/acme/shop shop_web")) {
      root(line).exits(0);
      assertThat(image("shop_web")).as(line).isEqualTo(production);
    }
  }

  @Test
  void production_keeps_its_build_whatever_a_copy_builds() throws IOException {
    root("up").exits(0);
    var production = image("shop_web");

    source("pull request");
    assertThat(root("up -p shop-staging").exits(0).err()).doesNotContain("warning");
    assertThat(image("shop-staging_web")).isNotEqualTo(production);
    keeps(production);

    source("later");
    root("compose -p shop-staging build").exits(0);
    keeps(production);
    root("up -p shop-staging").exits(0);
    root("rollback -p shop-staging").exits(0);
    keeps(production);
    root("compose -p shop-staging down --rmi all").exits(0);
    keeps(production);
  }

  @Test
  void a_project_that_is_down_builds_again_and_takes_no_image_of_this_machine() throws IOException {
    root("up").exits(0);
    var production = image("shop_web");
    root("down --yes").exits(0);
    swarm.pass(Duration.ofMinutes(3));
    source("pull request");
    root("up -p shop-staging").exits(0);

    assertThat(root("up --no-build").exits(4).err())
        .contains("and shop-staging has", "--images-from");
    source("main");
    root("compose up -d").exits(0);

    assertThat(image("shop_web")).isEqualTo(production);
  }

  /// Leaves the staging copy's build on this machine, and none in the swarm.
  private String buildOfStagingThatIsDown() throws IOException {
    variables.put("IMAGE", "shop-web");
    source("pull request");
    root("up -p shop-staging").exits(0);
    var staging = image("shop-staging_web");
    root("down -p shop-staging --yes").exits(0);
    swarm.pass(Duration.ofMinutes(3));
    root("image rm shop-web").exits(0);
    source("main");
    return staging;
  }

  @Test
  void no_build_refuses_another_copy_s_build_on_this_machine_until_it_is_pushed()
      throws IOException {
    var staging = buildOfStagingThatIsDown();
    assertThat(root("up --no-build").exits(4).err())
        .contains("built for shop-staging", "`skep image push shop-web:latest`");

    root("image push shop-web:latest").exits(0);
    root("up --no-build").exits(0);
    assertThat(image("shop_web")).isEqualTo(staging);
  }

  @Test
  void no_build_sends_the_project_s_own_build_and_one_without_a_label() throws IOException {
    var staging = buildOfStagingThatIsDown();
    assertThat(root("up -p shop-staging --no-build --dry-run").exits(0).out())
        .contains("would send");

    Files.writeString(directory.resolve("label"), "");
    root("up --no-build").exits(0);
    assertThat(image("shop_web")).isEqualTo(staging);
  }

  @Test
  void compose_builds_again_instead_of_running_another_copy_s_build() throws IOException {
    var staging = buildOfStagingThatIsDown();

    assertThat(imageOfJob("compose run --rm web exit 0")).isNotEqualTo(staging);
  }

  @Test
  void no_copy_stops_the_key_of_another() throws IOException {
    user(CI, "ci", "--stack shop");
    user(PREVIEWS, "pr", "--stack 'shop-pr-*'");
    as(CI, "up").exits(0);
    source("staging");
    root("up -p shop-staging").exits(0);

    source("pull request");
    as(PREVIEWS, "up -p shop-pr-1 --dry-run").exits(0);
    as(PREVIEWS, "up -p shop-pr-1").exits(0);
    source("next");
    as(CI, "up").exits(0);
    as(CI, "rollback").exits(0);
    as(CI, "up --no-build").exits(0);
    as(PREVIEWS, "compose -p shop-pr-1 down --rmi all").exits(0);

    assertThat(root("changes --format {{.Action}}").out()).doesNotContain("refused");
    assertThat(root("image ls --format '{{.Name}} {{.BuiltBy}}'").out().lines())
        .contains(
            "registry.test/acme/shop:latest shop", "registry.test/acme/shop:latest shop-staging")
        .noneMatch(line -> line.contains("shop-pr-1"));
  }

  @Test
  void a_build_of_a_preview_hides_no_image_of_a_registry() throws IOException {
    user(PREVIEWS, "pr", "--stack 'shop-pr-*'");
    variables.put("IMAGE", "registry.test/postgres:16");
    as(PREVIEWS, "up -p shop-pr-1").exits(0);
    var built = image("shop-pr-1_web");

    root("up -f jobs.yaml").exits(0);
    root("service create -q --name db registry.test/postgres:16 idle").exits(0);

    assertThat(List.of(image("jobs_worker"), image("db"))).doesNotContain(built);
  }

  @Test
  void a_project_without_a_build_follows_the_one_whose_image_it_runs() throws IOException {
    root("up").exits(0);
    assertThat(root("up -f jobs.yaml").exits(0).err())
        .contains("note: registry.test/acme/shop:latest is the build of shop");
    source("staging");
    root("up -p shop-staging").exits(0);
    source("next");
    root("up").exits(0);

    root("up -f jobs.yaml").exits(0);

    assertThat(image("jobs_worker")).isEqualTo(image("shop_web"));
  }

  @Test
  void a_deployer_of_both_gets_the_build_of_the_other_only_by_naming_it() throws IOException {
    user(CI, "ci", "--stack shop,shop-staging --image registry.test/");
    as(CI, "up -p shop-staging").exits(0);

    as(CI, "up --no-build").exits(0);
    assertThat(image("shop_web")).isNotEqualTo(image("shop-staging_web"));

    as(CI, "up --images-from shop-staging").exits(0);
    var released = image("shop-staging_web");
    source("later");
    as(CI, "up -p shop-staging").exits(0);
    keeps(released);
  }

  @Test
  void images_from_names_the_right_that_a_deployer_lacks() throws IOException {
    user(CI, "ci", "--stack shop");
    root("up -p shop-staging").exits(0);

    assertThat(as(CI, "up --images-from shop-staging").exits(1).err())
        .contains("only a deployer of shop-staging");
  }

  @Test
  void a_purge_without_a_checkout_names_the_volume_that_stays() throws IOException {
    user(PREVIEWS, "pr", "--stack 'shop-pr-*'");
    Files.writeString(
        directory.resolve("compose.yaml"),
        "services: {web: {build: ., command: idle, volumes: ['data:/d']}}\nvolumes: {data: {}}");
    as(PREVIEWS, "up -p shop-pr-1 --no-backups").exits(0);
    as(PREVIEWS, "compose -p shop-pr-1 down --rmi all").exits(0);
    var purge = "compose -p shop-pr-1 down --purge --confirm shop-pr-1";
    var away = Files.move(directory.resolve("compose.yaml"), directory.resolve("away"));
    assertThat(as(PREVIEWS, purge).exits(1).err())
        .contains("volume shop-pr-1_data stays", "in a checkout");

    Files.move(away, directory.resolve("compose.yaml"));
    as(PREVIEWS, purge).exits(0);

    root("volume ls -q").prints("");
  }

  @Test
  void a_pushed_image_replaces_the_builds_with_its_name() throws IOException {
    root("up").exits(0);
    var built = image("shop_web");
    SampleImages.write(directory.resolve("build.tar"), "base", "by hand");

    root("image push registry.test/acme/shop").exits(0);
    root("up --no-build").exits(0);

    assertThat(image("shop_web")).isNotEqualTo(built);
  }

  @Test
  void image_rm_removes_a_name_from_all_projects() throws IOException {
    root("compose build").exits(0);
    source("staging");
    root("compose -p shop-staging build").exits(0);

    root("image ls -q").prints("registry.test/acme/shop:latest\n");
    root("image rm registry.test/acme/shop").exits(0);
    root("image ls -q").prints("");
  }

  @Test
  void images_from_names_the_build_arguments_that_differ() {
    root("up -p shop-staging").exits(0);
    assertThat(root("up --images-from shop-staging").exits(0).err()).doesNotContain("warning");

    root("env set API=secret.test").exits(0);
    var run = root("up --images-from shop-staging").exits(0);

    assertThat(run.err())
        .contains(
            "warning: the image of shop-staging_web was built with another value of API than this project has");
    assertThat(run.out() + run.err()).doesNotContain("secret.test", "api.test", "FIXED");
  }

  @Test
  void a_build_does_not_lose_an_argument_by_omission() throws IOException {
    Files.writeString(directory.resolve(".env"), "API=production.test\n");
    root("up").exits(0);
    Files.delete(directory.resolve(".env"));

    root("up --no-build").exits(0);
    assertThat(root("up --yes").exits(9).err()).contains("built with API", "--change-value API");
    variables.put("API", "production.test");
    root("up").exits(0);
    variables.clear();
    root("up").exits(9);
    root("up --change-value API").exits(0);
    root("up").exits(0);
  }
}
