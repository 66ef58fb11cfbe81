package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Obeys;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Engine.ForeignContainer;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Operator;
import skep.shell.Operator.End;
import skep.shell.Run;

/// Docker Compose takes over the database of a project that runs in place.
final class ForeignContainersTest {
  private static final String SERVICES =
      """
      services:
        db: {<<: *base, environment: {LEVEL: '${LEVEL:-info}'}}
        web: {<<: *base, depends_on: [db], volumes: [/uploads]}
      """;

  @AutoClose private VirtualSwarm swarm;
  @TempDir private Path directory;
  private Map<String, String> environment = Map.of();

  @BeforeEach
  void deploy() throws IOException {
    swarm = new VirtualSwarm();
    swarm.shareFiles(1);
    var project = ComposeDirectory.create(directory.toRealPath(), "shop").compose(SERVICES);
    environment = Map.of("HOME", "/nowhere", "PWD", project.path().toString());
    skep("up --in-place").exits(0);
    swarm.engine(1).streams().kill(swarm.container("shop_db").task().id(), "KILL").join();
    swarm.pass(Duration.ofSeconds(1));
  }

  private Run skep(String line) {
    return swarm.skep(environment, line);
  }

  private void composeHas(ForeignContainer... containers) {
    swarm.engine(1).foreign("shop", "db", CompletableFuture.completedFuture(List.of(containers)));
    swarm.pass(Duration.ofSeconds(25));
  }

  private void composeRuns(boolean isRunning) {
    composeHas(new ForeignContainer("shop-db-1", isRunning));
  }

  @ParameterizedTest
  @ValueSource(strings = {"start -d db", "restart -d db", "env set --timeout 5s LEVEL=debug"})
  void no_command_starts_a_second_container_until_the_other_is_removed(String line) {
    composeRuns(true);

    skep(line);
    swarm.pass(Duration.ofSeconds(30));
    assertThat(skep("status").exits(1).out()).contains("shop-db-1");
    // It may be in the middle of a restart.
    composeRuns(false);
    assertThat(swarm.running("shop_db")).isEmpty();

    composeHas();
    assertThat(swarm.running("shop_db")).hasSize(1);
  }

  @Obeys("foreign-container")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_advice_names_the_container_and_both_ways_out(boolean isRemoved) throws IOException {
    if (isRemoved) {
      swarm.engine(1).remove(skep("compose ps -aq db").out().strip()).join();
    }
    composeRuns(true);
    swarm.killDaemon(1);
    swarm.startDaemon(1);

    for (var look : List.of("status", "why db")) {
      var visit = Operator.of(swarm, environment).attend(look);
      assertThat(visit.end()).isEqualTo(End.ONLY_READS);
      assertThat(visit.screens().getFirst().text())
          .contains("docker stop shop-db-1 && docker rm shop-db-1", "skep down -p shop")
          .doesNotContain("stopped by hand");
    }

    composeHas();
    assertThat(Operator.of(swarm, environment).attend("status").obeyed())
        .containsExactly("start shop_db");
    assertThat(swarm.running("shop_db")).hasSize(1);
  }

  @Test
  void the_advice_for_anonymous_volumes_leads_to_the_choices_of_up() {
    skep("start db").exits(0);
    skep("compose stop web").exits(0);
    var found = List.of(new ForeignContainer("shop-web-1", true));
    swarm.engine(1).foreign("shop", "web", CompletableFuture.completedFuture(found));
    swarm.pass(Duration.ofSeconds(25));

    assertThat(List.of(skep("status").out(), skep("why web").out(), skep("start web").err()))
        .allSatisfy(text ->
            assertThat(text)
                .contains("anonymous volumes", "`skep up` in the project's directory")
                .doesNotContain("docker rm"));
  }

  @ParameterizedTest
  @CsvSource({"true, 3s", "false, 15s"})
  void start_ends_with_both_ways_out_and_works_right_after_the_removal(
      boolean isRemoved, String limit) {
    if (isRemoved) {
      swarm.engine(1).remove(skep("compose ps -aq db").out().strip()).join();
    }
    composeRuns(true);

    assertThat(skep("start db --timeout " + limit).exits(1).err())
        .contains("docker stop shop-db-1 && docker rm shop-db-1", "skep down -p shop");

    swarm.pass(Duration.ofMinutes(1));
    swarm.engine(1).foreign("shop", "db", CompletableFuture.completedFuture(List.of()));
    skep("start db").exits(0);
  }

  @Test
  void the_project_can_be_left_to_the_other_tool() {
    composeRuns(true);

    swarm.skep("down -p shop", Operator.AGREES).exits(0);

    assertThat(swarm.engine(1).containers().join()).isEmpty();
  }

  @Test
  void a_container_that_does_not_run_is_no_obstacle() {
    composeRuns(false);

    skep("start db").exits(0);
  }

  @Test
  void an_engine_that_cannot_be_asked_keeps_the_task_waiting() {
    var refusal = EngineException.refused("authorization denied");
    swarm.engine(1).foreign("shop", "db", CompletableFuture.failedFuture(refusal));

    skep("start --timeout 20s db").exits(5);

    assertThat(swarm.running("shop_db")).isEmpty();
    assertThat(skep("why db").out()).contains("cannot tell whether", "authorization denied");
    composeHas();
    assertThat(swarm.running("shop_db")).hasSize(1);
  }
}
