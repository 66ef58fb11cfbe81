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
import skep.cluster.data.copier.InProcessCopier;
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
    name = project;
    ComposeDirectory.create(directory.toRealPath(), name).compose(SERVICES);
    skep("up --in-place").exits(0);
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
}
