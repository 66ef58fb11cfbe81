package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;
import skep.base.testing.Await;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.image.SampleImages;

/// What a deployment does when the stack changes between its first read and its write.
final class OverlappingUpTest {
  /// Stands in for `docker`. A build takes the archive that its argument names.
  private static final String DOCKER =
      """
      #!/bin/sh
      here=${0%/*}
      case "$* BUILT=$BUILT" in
        *BUILT=v1*) echo v1 >>"$here/builds"; cp "$here/v1.tar" "$here/built$MACHINE.tar" ;;
        *BUILT=v2*) echo v2 >>"$here/builds"; cp "$here/v2.tar" "$here/built$MACHINE.tar" ;;
        "image inspect"*) echo sha256:unknown ;;
        save*) cat "$here/built$MACHINE.tar" ;;
      esac
      """;

  private static final String DRY_RUN = "POST /skep/stacks/.*dryRun=1";
  private static final String WRITE = "POST /skep/stacks/\\w+\\?(?!.*dryRun)";
  private static final String PLAIN =
      "services: {web: {<<: *base, environment: {VERSION: VERSION_HERE, MODE: '${MODE:-}'}}}\n";

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  private final RequestSpy spy = new RequestSpy(swarm, 1);

  /// Two clones of one repository; the second is one commit ahead.
  private record Clones(ComposeDirectory older, ComposeDirectory newer) {}

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  @BeforeEach
  void installDocker() throws IOException {
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    // Tests share the swarm, so each has images of its own.
    SampleImages.write(directory.resolve("v1.tar"), "v1" + directory);
    SampleImages.write(directory.resolve("v2.tar"), "v2" + directory);
  }

  private Map<String, String> environment() {
    return Map.of("HOME", "/nowhere", "PATH", directory + ":/usr/bin:/bin");
  }

  private Run skep(String line) {
    return swarm.skep(environment(), line);
  }

  private static String git(Path in, String words) {
    var command =
        "git -c user.name=Ada -c user.email=ada@example.test -c commit.gpgsign=false " + words;
    var result = Subprocess.of(List.of(command.split(" "))).in(in).timeout(Await.LIMIT).run();
    assertThat(result.isOk()).as(result.stderr()).isTrue();
    return result.stdout().strip();
  }

  private Clones clones(String name, String file) throws IOException {
    var older =
        ComposeDirectory.create(directory.resolve("older"), name)
            .compose(file.replace("VERSION_HERE", "v1"));
    git(older.path(), "init -q");
    git(older.path(), "add .");
    git(older.path(), "commit -qm one");
    var newer = ComposeDirectory.create(directory.resolve("newer"), name);
    git(newer.path(), "clone -q " + older.path() + " .");
    newer.compose(file.replace("VERSION_HERE", "v2"));
    git(newer.path(), "commit -qam two");
    return new Clones(older, newer);
  }

  private static String inspect(String service, String field) {
    return swarm
        .skep("service inspect --format '{{json .Spec%s}}' %s".formatted(field, service))
        .exits(0)
        .out();
  }

  private static String variables(String stack) {
    return inspect(stack + "_web", ".TaskTemplate.ContainerSpec.Env");
  }

  @ParameterizedTest
  @CsvSource({
    "early, up --no-wait, true, 4",
    "late, up --no-wait, false, 4",
    "compose, compose up -d, false, 1"
  })
  void an_older_commit_stops_and_deploys_when_it_is_run_again(
      String name, String command, boolean isEarly, int code) throws IOException {
    var clones = clones(name, PLAIN);
    spy.before(isEarly ? DRY_RUN : WRITE, () -> skep(clones.newer().line("up --no-wait")).exits(0));

    var refused = spy.run(environment(), clones.older().line(command)).exits(code);

    assertThat(refused.err())
        .contains(
            name
                + " was deployed while this command ran (release 1, commit "
                + git(clones.newer().path(), "rev-parse --short=7 HEAD")
                + " of Ada, by ",
            "nothing was changed",
            "run this command again");
    assertThat(variables(name)).contains("VERSION=v2");
    skep(clones.older().line("up --no-wait")).exits(0);
    assertThat(variables(name)).contains("VERSION=v1");
  }

  /// The rival's push leaves the image that waits for its deployment, so nothing is built again.
  @ParameterizedTest
  @CsvSource({"apart, other, v2 v1", "shared, '', v2 v1"})
  void a_newer_commit_goes_on_with_its_own_image(String name, String machine, String builds)
      throws IOException {
    var clones =
        clones(
            name,
            "services: {web: {build: {dockerfile_inline: FROM scratch, args: [BUILT=VERSION_HERE]}, deploy: *deploy}}\n");
    var older = new ArrayList<String>();
    var elsewhere = new TreeMap<>(environment());
    elsewhere.put("MACHINE", machine);
    spy.before(
        DRY_RUN,
        () -> {
          var own = skep("image ls --format {{.ID}}").exits(0).out().lines().toList();
          swarm.skep(elsewhere, clones.older().line("up --no-wait")).exits(0);
          older.add(inspect(name + "_web", ".TaskTemplate.ContainerSpec.Image"));
          swarm.pass(Duration.ofMinutes(2));
          assertThat(skep("image ls --format {{.ID}}").out().lines()).containsAll(own);
        });

    spy.run(environment(), clones.newer().line("up")).exits(0);

    assertThat(Files.readAllLines(directory.resolve("builds"))).containsExactly(builds.split(" "));
    assertThat(inspect(name + "_web", ".TaskTemplate.ContainerSpec.Image"))
        .contains("@sha256:")
        .isNotEqualTo(older.getFirst());
    assertThat(skep(clones.newer().line("compose up -d --dry-run")).exits(0).err())
        .contains(name + " is up to date");
  }

  @Test
  void a_build_is_repeated_if_its_variable_has_changed() throws IOException {
    var project =
        ComposeDirectory.create(directory, "args")
            .compose(
                "services: {web: {build: {dockerfile_inline: FROM scratch, args: ['BUILT=${BUILT}']}}}\n");
    skep("env set -p args BUILT=v1").exits(0);
    spy.before("POST /skep/images\\?", () -> skep("env set -p args BUILT=v2").exits(0));

    spy.run(environment(), project.line("up --no-wait")).exits(0);

    assertThat(Files.readAllLines(directory.resolve("builds"))).containsExactly("v1", "v2");
  }

  /// The third `up` changes nothing, and waits for versions that the other two judge. What it sees
  /// meanwhile is not how the site worked before them.
  @Test
  void an_up_that_waits_for_others_does_not_excuse_the_failures_of_their_versions()
      throws IOException {
    var file =
        """
        services:
          proxy: {<<: *base, command: http 80 200 ok, labels: {skep.route.waits.test: 80/http}}
          a: {<<: *base, command: NEW, healthcheck: {test: [CMD, "true"]}, volumes: ["a:/a"]}
          b: {<<: *base, command: NEW, healthcheck: {test: [CMD, "true"]}, volumes: ["b:/b"]}
        volumes: {a: {}, b: {}}
        """;
    var project = ComposeDirectory.create(directory, "waits");
    skep(project.compose(file.replace("NEW", "healthy")).line("up")).exits(0);
    project.compose(file.replace("NEW", "idle"));
    var starting = new ArrayList<ScriptedContainer>();
    for (var service : List.of("a", "b")) {
      var known = swarm.running("waits_" + service);
      skep(project.line("up --no-wait --timeout 1m " + service)).exits(0);
      starting.add(swarm.awaitContainer("waits_" + service, known));
    }
    // Three checks take turns at this task. With a 200 more often, one of them could get only 200.
    swarm.container("waits_proxy").run("http 80 200,500,500,500,500 flaky");

    skep(project.line("up --no-wait --timeout 1m")).exits(0);
    swarm.pass(Duration.ofSeconds(8));
    starting.forEach(container -> container.run("healthy"));

    assertThat(skep("stack wait waits").exits(1).err()).contains("http://waits.test does not work");
  }

  @Test
  void uncommitted_files_are_no_ancestor() throws IOException {
    var clones = clones("dirty", PLAIN);
    clones.older().compose(PLAIN.replace("VERSION_HERE", "hotfix"));
    spy.before(WRITE, () -> skep(clones.older().line("up --no-wait")).exits(0));

    assertThat(spy.run(environment(), clones.newer().line("up --no-wait")).exits(4).err())
        .contains("-dirty");
    assertThat(variables("dirty")).contains("VERSION=hotfix");
  }

  @Test
  void commands_that_came_meanwhile_are_kept() throws IOException {
    var clones = clones("kept", PLAIN);
    skep(clones.older().line("up")).exits(0);
    spy.before(DRY_RUN, () -> skep("env set -p kept MODE=debug").exits(0));
    spy.before(WRITE, () -> skep("service scale -d kept_web=2").exits(0));

    var run = spy.run(environment(), clones.newer().line("up --no-wait")).exits(0);

    assertThat(run.out()).contains("kept_web keeps what was set by command: replicas 2");
    assertThat(variables("kept")).contains("VERSION=v2", "MODE=debug");
    assertThat(inspect("kept_web", ".Mode.Replicated.Replicas")).isEqualTo("2\n");
  }

  @Test
  void a_stack_that_never_stops_changing_ends_the_attempts() throws IOException {
    var project = ComposeDirectory.create(directory, "busy").compose(PLAIN);
    skep(project.line("up --no-wait")).exits(0);
    var replicas = new AtomicInteger(1);
    spy.beforeEach(
        DRY_RUN, () -> skep("service scale -d busy_web=" + replicas.incrementAndGet()).exits(0));

    assertThat(spy.run(environment(), project.line("up --no-wait")).exits(4).err())
        .contains("busy has changed during each of 5 attempts");
    assertThat(replicas).hasValue(6);
  }

  @Test
  void stack_deploy_stops_for_another_deployment_and_not_for_a_command() throws IOException {
    var clones = clones("stack", PLAIN);
    var older = "stack deploy -d stack -c " + clones.older().path().resolve("compose.yaml");
    var newer = "stack deploy -d stack -c " + clones.newer().path().resolve("compose.yaml");
    spy.before(WRITE, () -> skep(newer).exits(0));

    assertThat(spy.run(environment(), older).exits(4).err()).contains("(release 1, by ");
    assertThat(variables("stack")).contains("VERSION=v2");

    spy.before(WRITE, () -> skep("service scale -d stack_web=2").exits(0));
    spy.run(environment(), older).exits(0);
    assertThat(variables("stack")).contains("VERSION=v1");
  }

  private ComposeDirectory renamedDatabase(String name) throws IOException {
    var file =
        "services: {%s: {<<: *base, environment: {MODE: '${MODE:-}'}, volumes: ['%s:/%s']}}\nvolumes: {%2$s: {}}\n";
    var project =
        ComposeDirectory.create(directory, name).compose(file.formatted("db", "data", name));
    skep(project.line("up")).exits(0);
    return project.compose(file.formatted("postgres", "pgdata", name));
  }

  @Test
  void a_handover_asks_once_and_survives_a_change_of_the_variables() throws IOException {
    var project = renamedDatabase("renamed");
    spy.before(DRY_RUN, () -> skep("env set --no-wait -p renamed MODE=first").exits(0));
    spy.before(WRITE, () -> skep("env set --no-wait -p renamed MODE=second").exits(0));

    var run = spy.run(environment(), project.line("up --no-wait"), "keep").exits(0);

    assertThat(run.err()).containsOnlyOnce("had data in");
    assertThat(inspect("renamed_postgres", ".TaskTemplate.ContainerSpec"))
        .contains("MODE=second", "renamed_data");
  }

  @Test
  void a_refused_handover_leaves_the_old_service() throws IOException {
    var project = renamedDatabase("refused");
    var other = ComposeDirectory.create(directory, "other").compose(PLAIN);
    spy.before(
        DRY_RUN,
        () -> skep("stack deploy -d refused -c " + other.path().resolve("compose.yaml")).exits(0));

    spy.run(environment(), project.line("up --keep-data")).exits(4);

    assertThat(swarm.running("refused_db")).hasSize(1);
  }

  @Test
  void interrupt_stops_a_migration_that_still_runs() throws IOException {
    var file =
        """
        services:
          migrate: {<<: *base, environment: {VERSION: %s, MODE: '${MODE:-}'}}
          web: {<<: *base, depends_on: {migrate: {condition: service_completed_successfully}}}
        """;
    var project = ComposeDirectory.create(directory, "slow").compose(file.formatted("v1"));
    skep(project.line("up --no-wait")).exits(0);
    var first = swarm.container("slow_migrate");

    skep(project.compose(file.formatted("v2")).line("up --no-wait --interrupt")).exits(0);
    var second = swarm.awaitContainer("slow_migrate", List.of(first));
    assertThat(second.variable("VERSION")).contains("v2");

    skep("env set --no-wait --interrupt -p slow MODE=fast").exits(0);
    assertThat(swarm.awaitContainer("slow_migrate", List.of(first, second)).variable("MODE"))
        .contains("fast");
  }
}
