package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.text.JsonText;
import skep.text.Value;

/// `up`, `rollback`, `backup` and `why` print one true object, however they end.
final class JsonResultsTest {
  private static final Map<String, String> NO_HOME = Map.of("HOME", "/nowhere");
  private static final String WRITE = "POST \\S*/skep/stacks/\\w+\\?(?!.*dryRun)";

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  static Value result(Run run, int exit) {
    assertThat(run.exits(exit).out()).hasLineCount(1);
    var result = JsonText.read(run.out());
    assertThat(result.get("ExitCode")).isEqualTo(Value.of(exit));
    assertThat(result.get("Error").isTrue()).isEqualTo(exit != 0 && exit != 10);
    assertThat(result.get("Hint").isPresent()).isEqualTo(exit != 0 && exit != 10);
    return result;
  }

  /// Compares the fields and their types with the file that `JsonPageTest` reads.
  static void assertDocumented(String command, Run run) throws IOException {
    var file = Path.of("src/test/resources/results", command.split(" ", 2)[0] + ".txt");
    var shape = JsonText.write(shape(JsonText.read(run.out())));
    var text = "$ skep %s --format json\n%s\nexit 0\n".formatted(command, shape);
    if (Boolean.getBoolean("skep.rewrite")) {
      Files.writeString(file, text);
    }
    assertThat(file).hasContent(text);
  }

  private static Value shape(Value value) {
    var shape =
        switch (value) {
          case Value.Text _ -> Value.of("");
          case Value.Num _ -> Value.of(0);
          case Value.Items(var all) -> new Value.Items(List.of(shape(all.getFirst())));
          default -> value;
        };
    for (var field : value.fields().entrySet()) {
      shape = shape.with(field.getKey(), shape(field.getValue()));
    }
    return shape;
  }

  private static void assertRelease(
      Run run, int exit, String verdict, int release, String... changed) {
    var result = result(run, exit);
    assertThat(result.get("Verdict").text()).isEqualTo(verdict);
    assertThat(result.get("Release")).isEqualTo(release == 0 ? Value.nothing() : Value.of(release));
    assertThat(result.get("Changed").texts()).containsExactly(changed);
  }

  private ComposeDirectory routed(String name, String response) throws IOException {
    return project(
        name,
        "command: 'http 80 %s', labels: {skep.route.%s.test: 80/http}".formatted(response, name));
  }

  private ComposeDirectory project(String name, String keys) throws IOException {
    return ComposeDirectory.create(directory, name)
        .compose("services: {web: {<<: *base, %s}}\n".formatted(keys));
  }

  private static Run json(ComposeDirectory project, String command, String... typed) {
    return swarm.skep(project.line(command + " --format json"), typed);
  }

  @Test
  void up_and_rollback_name_their_release_and_its_verdict() throws IOException {
    var shop = routed("shop", "200 v1");
    var first = json(shop, "up");
    assertRelease(first, 0, "succeeded", 1, "shop_web");
    assertDocumented("up", first);
    assertThat(first.err()).contains("PLAN");

    var again = json(shop, "up -q");
    assertRelease(again, 0, "unchanged", 1);
    assertThat(result(again, 0).get("URLs").texts())
        .singleElement()
        .asString()
        .startsWith("http://shop.test");
    assertRelease(json(shop, "rollback"), 1, "not-deployed", 0);

    assertRelease(json(routed("shop", "200 v2"), "up"), 0, "succeeded", 2, "shop_web");
    assertRelease(json(shop, "rollback --dry-run"), 0, "dry-run", 0, "shop_web");
    var back = json(shop, "rollback");
    assertRelease(back, 0, "succeeded", 3, "shop_web");
    assertDocumented("rollback", back);
    assertThat(back.err()).contains("to release 1").doesNotContain("revision");

    assertRelease(json(routed("shop", "500 v3"), "up"), 1, "rolled-back", 4, "shop_web");
    assertRelease(swarm.skep("stack rollback shop --format=json"), 0, "unchanged", 4);
  }

  @ParameterizedTest
  @CsvSource({"own, up", "composed, compose up -d", "created, compose create"})
  void every_deployment_has_the_same_dry_run(String name, String command) throws IOException {
    var check = command + " --dry-run --exit-code";
    var first = project(name, "command: idle");
    assertRelease(json(first, check), 10, "dry-run", 0, name + "_web");
    swarm.skep(first.line(command)).exits(0);
    assertRelease(json(first, check), 0, "dry-run", 0);

    var changed = project(name, "command: idle, environment: {A: b}");
    assertRelease(json(changed, check), 10, "dry-run", 0, name + "_web");
    assertRelease(json(changed, command + " --dry-run"), 0, "dry-run", 0, name + "_web");
    assertThat(result(json(changed, check), 10).get("Project").text()).isEqualTo(name);
  }

  @ParameterizedTest
  @CsvSource({"up --no-wait, --wait", "compose up -d, --always-recreate-deps"})
  void a_flag_without_effect_in_this_call_gets_a_warning(String command, String flag)
      throws IOException {
    var line = project("futile", "command: idle").line(command + " --dry-run " + flag);

    assertThat(swarm.skep(line).exits(0).err()).contains("warning: " + flag + " has no effect");
  }

  @Test
  void a_flag_that_takes_effect_through_another_flag_gets_no_warning() throws IOException {
    var line = "compose up -d --dry-run --always-recreate-deps --renew-anon-volumes";

    assertThat(swarm.skep(project("renewed", "command: idle").line(line)).exits(0).err())
        .doesNotContain("has no effect");
  }

  @Test
  void the_start_of_a_kept_service_is_a_pending_change() throws IOException {
    var kept = project("kept", "command: idle");
    var check = "compose up --no-recreate --dry-run --exit-code";
    swarm.skep(kept.line("compose up -d")).exits(0);
    assertRelease(json(kept, check), 0, "dry-run", 0);

    swarm.skep(kept.line("compose stop")).exits(0);
    assertRelease(json(kept, check), 10, "dry-run", 0, "kept_web");
  }

  @Test
  void compose_ends_its_events_for_pending_changes_and_refuses_a_lone_exit_code()
      throws IOException {
    var lone = project("lone", "command: idle");
    var dry = swarm.skep(lone.line("compose up --progress json --dry-run --exit-code")).exits(10);
    assertThat(dry.err()).contains("\"Created\"");

    assertThat(swarm.skep(lone.line("compose up -d --exit-code")).exits(2).err())
        .contains("--exit-code needs --dry-run");
  }

  @Test
  void a_release_without_a_verdict_is_running() throws IOException {
    var slow = project("slow", "command: idle, healthcheck: {test: [CMD, 'true']}");
    assertRelease(json(slow, "up --no-wait"), 0, "running", 1, "slow_web");
    assertRelease(json(slow, "up --timeout 2s"), 5, "running", 1);
    assertThat(result(swarm.skep("why slow --format json"), 0).get("Healthy"))
        .isEqualTo(Value.of(false));
  }

  @Test
  void a_later_release_of_somebody_else_is_not_reported() throws IOException {
    json(routed("race", "200 v1"), "up").exits(0);
    var known = swarm.running("race_web");
    var slow = project("race", "command: idle, healthcheck: {test: [CMD, 'true']}");
    var up = swarm.inBackground(slow.line("up --format json"));
    swarm.awaitContainer("race_web", known);
    swarm.skep("stack rollback race").exits(0);

    assertRelease(up.join(), 1, "replaced", 2, "race_web");
    assertRelease(json(slow, "rollback --to 2", "n"), 9, "not-deployed", 0);
  }

  @Test
  void an_interrupt_leaves_a_write_unknown_and_a_release_running() throws IOException {
    var line = routed("stop", "200 v1").line("up --format json");
    var writing = new RequestSpy(swarm, 1);
    assertRelease(writing.before(WRITE, writing::kill).run(NO_HOME, line), 130, "unknown", 0);

    var waiting = new RequestSpy(swarm, 1);
    var run = waiting.before("/skep/progress", waiting::kill).run(NO_HOME, line);
    assertRelease(run, 130, "running", 1, "stop_web");
  }

  @Test
  void without_a_quorum_nothing_is_deployed_and_nothing_is_healthy() throws IOException {
    try (var three = VirtualSwarm.withImpatient(1, "manager", "manager")) {
      three.skep(routed("lost", "200 v1").line("up")).exits(0);
      var line = routed("lost", "200 v2").line("up --timeout 20s --format json");
      var spy =
          new RequestSpy(three, 1)
              .before(
                  WRITE,
                  () -> {
                    three.breakLink(1, 2);
                    three.breakLink(1, 3);
                    three.breakLink(2, 3);
                    // A leader that has not stepped down yet may leave the outcome unknown.
                    three.pass(Duration.ofSeconds(5));
                  });
      assertRelease(spy.run(NO_HOME, line), 6, "not-deployed", 0);
      three.pass(Duration.ofSeconds(30));

      assertRelease(three.skep(three.client(1), line), 6, "not-deployed", 0);
      assertThat(result(three.skep(three.client(1), "why lost_web --format json"), 6).fields())
          .doesNotContainKey("Healthy");
    }
  }

  @Test
  void why_tells_a_working_service_from_a_stopped_and_a_failing_one() throws IOException {
    json(routed("ill", "200 v1"), "up").exits(0);
    var line = "service why ill_web --format json";
    swarm
        .skep(line)
        .prints("{\"ExitCode\":0,\"Healthy\":true,\"Reasons\":[],\"Service\":\"ill_web\"}\n");
    swarm.skep("stop ill_web").exits(0);
    assertThat(result(swarm.skep(line), 0).get("Healthy")).isEqualTo(Value.of(false));

    json(project("crash", "command: exit 7"), "up --timeout 10s").exits(5);
    var failing = swarm.skep("why crash_web --format json");
    assertThat(failing.out()).contains("\"Healthy\":false", "7");
    assertDocumented("why web", failing);
  }

  @ParameterizedTest
  @CsvSource({
    "up --nosuch,2",
    "up --exit-code,2",
    "rollback -p nosuch,3",
    "why,2",
    "why nosuch,3",
    "backup --no-wait --verify,2"
  })
  void an_early_failure_has_a_result_beside_the_error_on_stderr(String line, int exit) {
    var run = swarm.skep(line + " --format json");

    assertThat(result(run, exit).get("Error"))
        .isEqualTo(JsonText.read(run.err()).at("error.message"));
  }

  @Test
  void another_format_and_a_bad_file_deploy_nothing_and_help_stays_help() throws IOException {
    swarm.skep(routed("bad", "200 v1").line("up --format yaml")).exits(2).prints("");
    assertRelease(json(project("bad", "ports: ["), "up"), 1, "not-deployed", 0);
    swarm.skep("service inspect bad_web").exits(3);
    assertThat(swarm.skep("up --format json --help").out()).startsWith("Usage:");
  }

  @Test
  void a_dry_run_exits_with_0_only_if_it_knows_that_nothing_would_change() throws IOException {
    var dry = routed("dry", "200 v1");
    var check = "up --dry-run --exit-code";
    assertRelease(json(dry, check), 10, "dry-run", 0, "dry_web");
    swarm.skep(dry.line("up --dry-run")).exits(0);
    json(dry, "up").exits(0);
    assertRelease(json(dry, check), 0, "dry-run", 0);
    assertRelease(json(dry, check + " --force-recreate"), 10, "dry-run", 0, "dry_web");

    var built =
        project(
                "dry",
                "build: ., command: 'http 80 200 v1', labels: {skep.route.dry.test: 80/http}")
            .write("Dockerfile", "FROM scratch");
    var unsure = json(built, check);
    assertThat(unsure.err()).contains("would build");
    assertRelease(unsure, 10, "dry-run", 0);
  }
}
