package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.engine.TaskContainer;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// In place, a container outlives its stop. Calls of the engine stand for plain `docker` commands.
final class StoppedContainersTest {
  private static final String SERVICES =
      """
      services:
        db: {<<: *base, restart: "no", command: healthy, healthcheck: {test: [CMD, check]}}
        web: {<<: *base, depends_on: {db: {condition: service_healthy}}}
        log: {<<: *base, deploy: {mode: global}}
      """;

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  private String name = "";

  @BeforeAll
  static void start() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm("worker");
    swarm.skep(swarm.client(1), "swarm update --worker-access full").exits(0);
    swarm.shareFiles(2);
  }

  private void deploy(String project) throws IOException {
    write(project, SERVICES);
    skep("up --in-place").exits(0);
  }

  private void write(String project, String services) throws IOException {
    name = project;
    ComposeDirectory.create(directory.toRealPath(), name).compose(services);
  }

  private Run skep(String line) throws IOException {
    var path = directory.toRealPath().resolve(name).toString();
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", path), line);
  }

  private String states() throws IOException {
    var out = skep("compose ps -a --format {{.Service}}={{.State}}").exits(0).out();
    return String.join(" ", out.lines().sorted().toList());
  }

  private String id(String key) throws IOException {
    return skep("compose ps -aq " + key).exits(0).out().strip();
  }

  private void dockerKill(String key) {
    var task = swarm.container(name + "_" + key).task();
    swarm.engine(2).streams().kill(task.id(), "KILL").join();
  }

  /// The ids of the service's containers in the engine, also of those that do not run.
  private List<String> inEngine(String key) {
    return swarm.engine(2).containers().join().stream()
        .filter(container -> container.owner().service().equals(name + "_" + key))
        .map(TaskContainer::containerId)
        .toList();
  }

  private void exit(String key, int code) {
    swarm.container(name + "_" + key).run("exit " + code);
    swarm.pass(Duration.ofSeconds(30));
  }

  @Test
  void compose_stops_and_starts_the_same_containers() throws IOException {
    deploy("same");
    var ids = skep("compose ps -q").exits(0).out();
    var db = swarm.container("same_db");

    assertThat(skep("compose stop -t 3").exits(0).err()).containsSubsequence("same_web", "same_db");
    assertThat(db.stopGrace()).contains(Duration.ofSeconds(3));
    assertThat(states()).isEqualTo("db=exited log=exited web=exited");
    assertThat(skep("compose ps -q").out()).isEmpty();
    skep("compose start web").exits(0);
    assertThat(states()).isEqualTo("db=running log=exited web=running");
    db.forgetStop();
    skep("compose restart").exits(0);
    assertThat(db.isToldToStop()).isTrue();
    skep("compose pause db").exits(0);
    assertThat(states()).isEqualTo("db=paused log=running web=running");
    assertThat(skep("compose up -d --wait").exits(1).err()).contains("its container is paused");
    assertThat(skep("status").out()).contains("same_db is paused", "skep compose -p same unpause");
    skep("compose -p same unpause").exits(0);
    skep("compose kill -s HUP").exits(0);
    skep("compose kill web").exits(0);
    assertThat(skep("compose ps -a web").out()).contains("Exited (137)");
    skep("compose up -d").exits(0);
    assertThat(skep("compose ps -q").out()).isEqualTo(ids);

    skep("compose stop web").exits(0);
    skep("compose rm -f").exits(0);
    assertThat(states()).isEqualTo("db=running log=running");

    skep("compose up -d").exits(0);
    skep("compose stop").exits(0);
    skep("compose rm -f db").exits(0);
    assertThat(skep("compose start").exits(1).err()).contains("web is missing its dependency db");
    assertThat(states()).isEqualTo("log=exited web=exited");
  }

  @Test
  void a_stop_by_hand_lasts_until_somebody_starts_the_container() throws IOException {
    deploy("hand");
    var id = id("db");

    dockerKill("db");
    assertThat(states()).contains("db=exited");
    swarm.killHost(2);
    swarm.startDaemon(2);
    swarm.pass(Duration.ofMinutes(2));
    assertThat(swarm.running("hand_db")).isEmpty();
    assertThat(skep("status").out()).contains("hand_db was stopped by hand", "skep start hand_db");
    assertThat(skep("service ls --filter name=hand_db").out()).contains("0/1");
    assertThat(skep("compose exec db true").exits(1).err()).contains("is not running");

    swarm.engine(2).start(id).join();
    assertThat(states()).contains("db=running");
    for (var start : new String[] {"start db", "up"}) {
      dockerKill("db");
      skep(start).exits(0);
      assertThat(skep("compose ps -q db").out().strip()).as(start).isEqualTo(id);
    }
  }

  @Test
  void up_replaces_a_removed_container_and_starts_its_dependents_afterwards() throws IOException {
    deploy("gone");
    var db = id("db");
    var web = id("web");

    dockerKill("web");
    swarm.engine(2).remove(db).join();
    swarm.pass(Duration.ofMinutes(1));
    assertThat(states()).isEqualTo("log=running web=exited");

    for (var verb : List.of("start", "restart")) {
      assertThat(skep("compose " + verb + " db").exits(0).err()).contains("has no container");
    }
    assertThat(states()).isEqualTo("log=running web=exited");

    skep("compose up -d --wait").exits(0);
    assertThat(states()).isEqualTo("db=running log=running web=running");
    assertThat(id("db")).isNotEqualTo(db);
    assertThat(id("web")).isEqualTo(web);
    assertThat(swarm.engine(2).inspect(web).join().changedAt())
        .isAfter(swarm.engine(2).inspect(id("db")).join().changedAt());
  }

  @Test
  void a_crash_and_a_kill_in_a_movable_project_get_a_new_task() throws IOException {
    deploy("crash");
    var crashed = swarm.container("crash_web");
    crashed.run("exit 1");
    swarm.awaitContainer("crash_web", List.of(crashed));

    skep("up --movable").exits(0);
    assertThat(skep("compose pause web").exits(1).err()).contains("nothing was changed");
    var killed = swarm.container("crash_web");
    skep("compose kill web").exits(0);
    swarm.awaitContainer("crash_web", List.of(killed));
  }

  @Test
  void a_kill_reaches_a_service_that_only_a_label_puts_into_the_project() throws IOException {
    deploy("joined");
    skep("up --movable").exits(0);
    skep("service create --no-resolve-image --name extra --label com.docker.stack.namespace=joined web")
        .exits(0);
    var killed = swarm.container("extra");

    skep("compose -p joined kill").exits(0);

    swarm.awaitContainer("extra", List.of(killed));
  }

  @ParameterizedTest
  @ValueSource(strings = {"compose up -d", "compose create", "start db"})
  void a_created_container_stays_removed_until(String command) throws IOException {
    write("made" + command.length(), SERVICES);
    skep("compose create --in-place").exits(0);

    swarm.engine(2).remove(id("db")).join();
    swarm.engine(2).remove(id("web")).join();
    swarm.pass(Duration.ofMinutes(1));
    assertThat(inEngine("web")).isEmpty();
    assertThat(states()).isEqualTo("log=created");
    assertThat(skep("compose start db").exits(0).err()).contains("has no container");
    assertThat(inEngine("db")).isEmpty();

    skep(command).exits(0);
    assertThat(states())
        .isEqualTo(
            switch (command) {
              case "compose create" -> "db=created log=created web=created";
              case "start db" -> "db=running log=created";
              default -> "db=running log=running web=running";
            });
  }

  @Test
  void create_replaces_a_removed_container_and_starts_nothing() throws IOException {
    deploy("again");
    swarm.engine(2).remove(id("db")).join();
    dockerKill("web");

    skep("compose create").exits(0);
    swarm.pass(Duration.ofMinutes(1));
    assertThat(states()).isEqualTo("db=created log=running web=exited");
    skep("compose start").exits(0);
    assertThat(states()).isEqualTo("db=running log=running web=running");
  }

  @Test
  void a_container_that_has_failed_is_a_failure_and_starts_again() throws IOException {
    deploy("fail");
    var id = id("db");

    exit("db", 3);
    assertThat(skep("compose ps -a db").out()).contains("Exited (3)");
    assertThat(skep("status").out()).contains("FAILING").doesNotContain("by hand");
    assertThat(skep("why db").out())
        .contains("non-zero exit (3)", "its restart condition is none", "skep start fail_db");
    assertThat(skep("service ps fail_db").out()).contains("Failed", "non-zero exit (3)");
    assertThat(skep("changes").out()).contains("task failed");

    swarm.engine(2).start(id).join();
    swarm.pass(Duration.ofMinutes(1));
    assertThat(states()).contains("db=running");
    assertThat(skep("status").out()).doesNotContain("FAILING");
    for (var start : List.of("compose start", "compose restart db", "start db", "up")) {
      exit("db", 3);
      skep(start).exits(0);
      assertThat(skep("compose ps -q db").out().strip()).as(start).isEqualTo(id);
    }
  }

  @Test
  void a_container_that_ends_at_once_runs_again_with_each_up() throws IOException {
    var services =
        """
        services:
          once: {<<: *base, restart: on-failure, command: exit 0, environment: {V: "VERSION"}}
          web: {<<: *base, depends_on: [once]}
        """;
    for (int version = 1; version <= 2; version++) {
      write("once", services.replace("VERSION", "" + version));
      skep("up --in-place").exits(0);
      swarm.pass(Duration.ofMinutes(1));
      var id = id("once");
      var end = swarm.engine(2).inspect(id).join().changedAt();
      assertThat(states()).isEqualTo("once=exited web=running");
      assertThat(skep("status").out()).doesNotContain("by hand", "UPDATING", "FAILING");

      skep("up").exits(0);
      assertThat(inEngine("once")).containsExactly(id);
      assertThat(swarm.engine(2).inspect(id).join().changedAt()).isAfter(end);
    }
  }

  @Test
  void a_container_that_fails_at_once_fails_each_deployment() throws IOException {
    var services =
        """
        services:
          db: {<<: *base, restart: "no", command: %s, healthcheck: {test: [CMD, check]}}
          web: {<<: *base, depends_on: {db: {condition: service_healthy}}}
        """;
    write("bad", services.formatted("exit 3"));
    assertThat(skep("up --in-place").exits(1).err()).contains("failed: bad_db, bad_web");
    var id = id("db");
    assertThat(skep("compose up -d --wait").exits(1).err()).contains("failed: bad_db");
    assertThat(inEngine("db")).containsExactly(id);
    assertThat(swarm.running("bad_web")).isEmpty();

    write("bad", services.formatted("healthy"));
    skep("up").exits(0);
    write("bad", services.formatted("exit 4"));
    assertThat(skep("up").exits(1).err()).contains("bad_db");
  }

  @Test
  void an_exit_while_the_node_is_down_is_no_success() throws IOException {
    write(
        "away",
        """
        services:
          db: {<<: *base, restart: "no"}
          done: {<<: *base, restart: on-failure, command: exit 0}
          web: {<<: *base, restart: on-failure}
        """);
    skep("up --in-place").exits(0);
    var db = id("db");
    var done = id("done");

    swarm.killDaemon(2);
    swarm.pass(Duration.ofMinutes(2));
    exit("db", 255);
    exit("web", 0);
    swarm.startDaemon(2);
    swarm.pass(Duration.ofMinutes(1));
    assertThat(states()).isEqualTo("db=exited done=exited web=running");
    assertThat(inEngine("done")).containsExactly(done);
    skep("compose start db").exits(0);
    assertThat(inEngine("db")).containsExactly(db);
  }

  @Test
  void a_one_shot_that_was_started_by_hand_runs_until_it_is_stopped_or_replaced()
      throws IOException {
    write(
        "shot",
        """
        services:
          init: *base
          web: {<<: *base, depends_on: {init: {condition: service_completed_successfully}}}
        """);
    skep("up --in-place --no-wait").exits(0);
    swarm.awaitContainer("shot_init", List.of());
    exit("init", 0);

    for (var command : List.of("up --no-wait", "compose stop init")) {
      var id = id("init");
      swarm.engine(2).start(id).join();
      swarm.pass(Duration.ofMinutes(1));
      assertThat(swarm.running("shot_init")).hasSize(1);

      skep(command).exits(0);
      swarm.pass(Duration.ofSeconds(10));
      assertThat(inEngine("init")).as(command).doesNotContain(id);
      swarm.running("shot_init").forEach(container -> container.run("exit 0"));
      swarm.pass(Duration.ofSeconds(10));
    }
  }

  @Test
  void the_containers_of_earlier_tasks_are_removed() throws IOException {
    deploy("old");
    var crashed = swarm.container("old_web");
    crashed.run("exit 1");
    swarm.awaitContainer("old_web", List.of(crashed));
    skep("restart db").exits(0);
    swarm.pass(Duration.ofSeconds(1));

    assertThat(inEngine("web")).containsExactly(id("web"));
    assertThat(inEngine("db")).containsExactly(id("db"));
  }

  @Test
  void a_command_changes_nothing_while_the_swarm_lags_behind_the_engine() throws IOException {
    deploy("lag");
    swarm.engine(2).refuseInspections(true);
    dockerKill("web");
    try {
      for (var command : List.of("compose stop", "compose up -d", "up", "start web")) {
        assertThat(skep(command).exits(1).err()).contains("cannot tell", "nothing was changed");
      }
      assertThat(skep("compose ps").exits(0).err()).contains("warning: cannot tell");
      assertThat(swarm.running("lag_db")).hasSize(1);
      skep("compose down --dry-run").exits(0);
    } finally {
      swarm.engine(2).refuseInspections(false);
    }

    // The swarm knows that a node is Down, and the project must be able to leave it.
    swarm.killDaemon(2);
    swarm.pass(Duration.ofMinutes(2));
    var run = swarm.skep(swarm.client(1), "compose -p lag stop --dry-run");
    swarm.startDaemon(2);
    swarm.pass(Duration.ofMinutes(1));
    run.exits(0);
  }
}
