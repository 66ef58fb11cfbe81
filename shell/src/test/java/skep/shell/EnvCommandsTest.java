package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// `skep env` with `skep up`, on simulated containers .
@Tag("slow")
final class EnvCommandsTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line, String... typed) {
    return swarm.skep(line, typed);
  }

  private void write(String file, String text) throws IOException {
    Files.writeString(directory.resolve(file), text);
  }

  private Run here(String command) {
    return skep(command + " --project-directory " + directory);
  }

  private static String spec(String service, String field) {
    return skep("service inspect -f '{{json .Spec.%s}}' %s".formatted(field, service))
        .exits(0)
        .out();
  }

  private static String env(String service) {
    return spec(service, "TaskTemplate.ContainerSpec.Env");
  }

  private static String tasks(String service) {
    return skep("service ps -q " + service).exits(0).out();
  }

  @Test
  void a_second_machine_deploys_without_the_file_and_changes_nothing() throws IOException {
    write(
        "compose.yaml",
        """
        name: two
        services:
          web: {image: registry.test/web, env_file: .env}
          db: {image: registry.test/db, environment: {PASSWORD: "${PASSWORD:?}"}}
        """);
    assertThat(here("up").exits(1).err()).contains("skep env set", "skep env import");
    write(".env", "PASSWORD=hush-1\nMODE=a\nCOMPOSE_PROFILES=x\n");
    assertThat(here("env import " + directory.resolve(".env")).exits(0).err())
        .contains("COMPOSE_PROFILES", "two is not deployed");
    write(".env", "PASSWORD=hush-1\nMODE=a\n");
    here("up --no-wait").exits(0);
    var revisions = skep("stack revisions two --format json").exits(0).out().lines().count();

    Files.delete(directory.resolve(".env"));
    assertThat(here("up").exits(0).out()).contains("two is up to date");
    assertThat(skep("stack revisions two --format json").out()).hasLineCount((int) revisions);

    var db = tasks("two_db");
    write("compose.yaml", "name: two\nservices: {web: {image: edited}}");
    assertThat(skep("env set -p two NEW", "hush-2 $x").exits(0).out())
        .doesNotContain("two_db", "hush");
    here("env rm MODE").exits(0);
    assertThat(env("two_web")).contains("NEW=hush-2 $x", "PASSWORD=hush-1").doesNotContain("MODE");
    assertThat(tasks("two_db")).isEqualTo(db);
    assertThat(here("env rm PASSWORD").exits(1).err()).contains("PASSWORD must be set");
    here("env rm MODE").exits(3);
    assertThat(here("env ls").exits(0).out())
        .containsPattern("PASSWORD +db, web\n")
        .doesNotContain("hush");
    assertThat(skep("changes").exits(0).out())
        .contains("NEW")
        .doesNotContain("hush", "project_source");

    assertThat(here("env ls").err()).contains("--show-values");
    assertThat(here("env ls --format json").err()).doesNotContain("--show-values");
    here("env ls -q").prints("NEW\nPASSWORD\n");
    skep("stack rm two").exits(0);
    assertThat(here("env ls --show-values").exits(0).out()).contains("hush-1");
  }

  @Test
  void a_change_keeps_what_commands_set_and_survives_the_next_up() throws IOException {
    write(
        "compose.yaml",
        """
        name: all
        services:
          web:
            image: registry.test/web:${TAG:-1}
            command: [serve, "--key=${KEY}"]
            environment: [MODE]
            secrets: [token]
            deploy: {resources: {limits: {memory: "${MEMORY:-64m}"}}}
        secrets:
          token: {environment: TOKEN}
        """);
    write(".env", "KEY=local\nTOKEN=hush-0\n");
    here("up --no-wait").exits(0);
    skep("service update -d --env-add BY=command --replicas 2 --label-add mine=1 all_web").exits(0);
    var secret = spec("all_web", "TaskTemplate.ContainerSpec.Secrets");

    assertThat(here("env set --dry-run TAG=2").exits(0).out()).contains("would store", "all_web");
    var set =
        here("env set --no-wait TAG=2 KEY=hush-1 MODE=b TOKEN=hush-2 MEMORY=128m IDLE=1").exits(0);

    assertThat(set.out()).contains("all_token").doesNotContain("hush");
    assertThat(set.err()).contains("no deployed service uses IDLE");
    assertThat(spec("all_web", "TaskTemplate"))
        .contains("web:2", "--key=hush-1", "MODE=b", "BY=command", "134217728");
    assertThat(spec("all_web", "Mode")).contains("2");
    assertThat(spec("all_web", "Labels")).contains("mine");
    assertThat(spec("all_web", "TaskTemplate.ContainerSpec.Secrets")).isNotEqualTo(secret);
    assertThat(skep("stack revisions all").exits(0).out()).doesNotContain("hush");
    var plan = here("up --dry-run").exits(0);
    assertThat(plan.err()).contains("the swarm overrides KEY, TOKEN of the env files");
    assertThat(plan.out())
        .doesNotContain("command changed", "image ", "MODE", "memory limit", "all_token", "hush");
    assertThat(here("env set MEMORY=hush-3").exits(1).err())
        .contains("is not a size")
        .doesNotContain("hush");

    var shadowed =
        swarm.skep(
            Map.of("MODE", "c"),
            "up --no-wait --change-value MODE --project-directory " + directory);
    assertThat(shadowed.exits(0).err()).contains("overrides the swarm's MODE");
    assertThat(here("env ls").out()).containsPattern("MODE +web \\(other value\\)");
    assertThat(here("env set --no-wait MODE=b").exits(0).err())
        .contains("from the shell's environment");
    assertThat(env("all_web")).contains("MODE=b");
  }

  @Test
  void each_service_follows_the_files_of_its_own_revision() throws IOException {
    var text =
        """
        name: back
        services:
          a: {image: registry.test/a, environment: {X: "%s-${X:-0}", Y: "${Y:-0}"}}
          b: {image: registry.test/b, environment: {X: "%1$s-${X:-0}"}}
        """;
    write("compose.yaml", text.formatted("old"));
    here("up --no-wait").exits(0);
    write("compose.yaml", "# only a comment\n" + text.formatted("old"));
    assertThat(here("up --no-wait").exits(0).out()).contains("up to date");
    write("compose.yaml", text.formatted("new"));
    here("up a").exits(0);
    here("env set X=1").exits(0);
    assertThat(env("back_a") + env("back_b")).contains("X=new-1", "X=old-1");

    skep("stack rollback --yes --to 1 back").exits(0);
    here("env set --no-wait Y=2").exits(0);
    assertThat(env("back_a")).contains("X=old-0", "Y=2");
    here("env set --no-wait X=1").exits(0);
    assertThat(env("back_a")).contains("X=old-1", "Y=2");
  }

  @Test
  void the_older_files_of_one_service_do_not_rewrite_the_config_of_another() throws IOException {
    var text =
        """
        name: parts
        services:
          a: {image: registry.test/a, configs: [site]}
          b: {image: registry.test/b, environment: [X]}
        configs: {site: {content: "%s"}}
        """;
    write("compose.yaml", text.formatted("old ${X:-0}"));
    here("up --no-wait").exits(0);
    write("compose.yaml", text.formatted("new"));
    here("up --no-wait a").exits(0);

    assertThat(here("env set --no-wait X=1").exits(0).out())
        .contains("parts_b")
        .doesNotContain("parts_site");
  }

  @Test
  void a_failed_update_keeps_the_old_task_and_the_next_value_repairs_it() throws IOException {
    write(
        "compose.yaml",
        "name: bad\nservices: {web: {image: '${IMAGE:-registry.test/web}', deploy: {update_config: {order: start-first}}}}");
    here("up").exits(0);

    assertThat(here("env set IMAGE=crash").exits(1).err()).contains("a rollback does not undo");
    assertThat(skep("service ps -f desired-state=running bad_web").out())
        .contains("registry.test/web");
    here("env set IMAGE=crash").exits(1);
    here("env rm IMAGE").exits(0);
  }

  @Test
  void a_change_does_not_release_a_service_that_waits_for_its_migration() throws IOException {
    var text =
        """
        name: held
        services:
          migrate: {image: %s}
          web:
            image: registry.test/web:%s
            environment: [X]
            depends_on: {migrate: {condition: service_completed_successfully}}
        """;
    write("compose.yaml", text.formatted("hello-world", 1));
    here("up").exits(0);
    var migration = tasks("held_migrate");
    here("env set X=1").exits(0);
    assertThat(tasks("held_migrate")).isEqualTo(migration);
    write("compose.yaml", text.formatted("crash", 2));
    here("up").exits(1);

    here("env set X=2").exits(1);
    assertThat(skep("service ps -f desired-state=running held_web").out()).doesNotContain("web:2");
  }

  @Test
  void changes_at_the_same_time_all_arrive() throws IOException {
    write(
        "compose.yaml",
        "name: race\nservices: {web: {image: registry.test/web, environment: [A, B, C]}}");
    here("up --no-wait").exits(0);

    Stream.of("A", "B", "C")
        .map(name -> swarm.inBackground("env set --no-wait -p race " + name + "=1"))
        .toList()
        .forEach(run -> run.join().exits(0));
    assertThat(env("race_web")).contains("A=1", "B=1", "C=1");
  }

  @Test
  void stack_deploy_ignores_stored_variables() throws IOException {
    write(
        "stack.yml", "services: {web: {image: registry.test/web, environment: {X: '${X:-none}'}}}");
    skep("env set -p plain X=1").exits(0);
    skep("stack deploy -d -c " + directory.resolve("stack.yml") + " plain").exits(0);

    assertThat(skep("env set -p plain X=2").exits(0).err()).contains("not applied to plain_web");
    assertThat(env("plain_web")).contains("X=none");
  }
}
