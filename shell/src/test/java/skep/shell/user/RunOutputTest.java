package skep.shell.user;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// Tests who may read the output of `run`, while its job exists and afterwards.
final class RunOutputTest {
  private static final int VIEWER = 1;
  private static final int DEPLOYER = 2;
  private static final String CREATE = "service create -d --no-resolve-image --name ";
  private static final String STACK = "com.docker.stack.namespace=shop";
  private static final String JOB = " --mode replicated-job --container-label " + STACK;
  private static final String ATTACHED = JOB + " --container-label skep.run.attach=true";

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;

  @BeforeEach
  void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    addUser("ann --role view", VIEWER);
    addUser("ci --role deploy --image web", DEPLOYER);
    create("shop_web", " --label " + STACK);
  }

  private void addUser(String flags, int key) throws IOException {
    var file = Files.writeString(directory.resolve(key + ".pub"), SampleKeys.line(key));
    swarm.skep("user add %s --stack shop --key %s".formatted(flags, file)).exits(0);
  }

  private Run as(int key, String line) {
    return swarm.skep(swarm.userClient(1, key), line);
  }

  /// @return the id of its task
  private String create(String name, String flags) {
    swarm.skep(CREATE + name + flags + " web").exits(0);
    swarm.await("it has logged", () -> !swarm.skep("logs " + name).out().isEmpty());
    return swarm.skep("service ps -q --no-trunc " + name).out().strip();
  }

  /// Removes the service, and waits until its node has saved the container's log.
  private void remove(String name) {
    swarm.skep("service rm " + name).exits(0);
    swarm.pass(Duration.ofSeconds(15));
    swarm.await("its log is saved", () -> saved().contains(name + " "));
  }

  private String saved() {
    return swarm.skep("service purge-logs --all --dry-run").exits(0).out();
  }

  @Test
  void the_output_of_a_run_ends_with_its_container() {
    swarm.skep(CREATE + "shop_hello --replicas 0 --label " + STACK + " hello-world").exits(0);
    var printed = swarm.inBackground("run shop_hello env").join().exits(0).out();
    create("shop_named", ATTACHED);
    swarm.skep("service rm shop_named").exits(0);
    create("shop_detached", JOB);
    remove("shop_detached");

    swarm.await(
        "the containers are gone",
        () -> !swarm.skep("logs --since 1h").exits(0).out().matches("(?s).*(-run-|named).*"));
    assertThat(printed).isNotEmpty();
    assertThat(saved()).doesNotContain("-run-", "shop_named");
    assertThat(swarm.skep("logs --since 1h shop").exits(0).err()).doesNotContain("dropped");
  }

  @Test
  void only_those_who_may_enter_a_run_read_it_live() {
    var task = create("shop_console", ATTACHED);
    var privileged = create("shop_agent-run-1a2b", ATTACHED + " --mount type=bind,src=/,dst=/h");
    var detached = create("shop_web-run-2b3c", JOB);

    for (var line : List.of("logs", "logs --since 1h", "logs shop", "logs --since 1h shop")) {
      assertThat(as(VIEWER, line + " --no-trunc").exits(0).out())
          .contains("shop_web.1")
          .doesNotContain(task, privileged);
    }
    var viewer = swarm.userClient(1, VIEWER);
    for (var query : List.of("names=service:shop_console", "names=" + task, "saved=" + task)) {
      assertThat(viewer.get("/skep/logs?stdout=1&" + query).body()).doesNotContain("listens");
    }
    for (var path :
        List.of("/services/shop_console/logs?", "/tasks/%s/logs?", "/skep/logs?of=%s&")) {
      assertThatThrownBy(() -> viewer.get(path.replace("%s", task) + "stdout=1"))
          .hasMessageContaining("only those who could have run it");
    }
    as(VIEWER, "logs -f shop_console").exits(1);
    assertThat(as(VIEWER, "why shop_console").out()).doesNotContain("listens");
    assertThat(as(VIEWER, "logs --no-trunc shop_web-run-2b3c").exits(0).out()).contains(detached);

    assertThat(as(DEPLOYER, "logs --no-trunc shop_console").exits(0).out()).contains(task);
    assertThat(as(DEPLOYER, "logs --no-trunc --since 1h").exits(0).out())
        .contains(task)
        .doesNotContain(privileged);
    as(DEPLOYER, "logs shop_agent-run-1a2b").exits(1);
    assertThat(swarm.skep("logs --no-trunc --since 1h shop").out()).contains(task, privileged);
  }

  /// Earlier versions saved the log of an attached run as that of a service of the stack.
  @Test
  void a_saved_log_of_a_run_is_for_administrators_and_is_purged_with_its_service() {
    for (var name : List.of("shop_web-run-1a2b", "shop_web2-run-1a2b", "dump", "shop_migrate")) {
      create(name, " --mode replicated-job --label " + STACK);
      remove(name);
    }

    for (int key : List.of(VIEWER, DEPLOYER)) {
      assertThat(as(key, "logs --since 1h shop").exits(0).out())
          .contains("shop_migrate")
          .doesNotContain("-run-");
      assertThat(as(key, "logs --since 1h shop_web-run-1a2b").out()).isEmpty();
    }
    assertThat(as(VIEWER, "logs --since 1h shop").out()).doesNotContain("dump");
    assertThat(swarm.skep("logs --since 1h shop").out()).contains("shop_web-run-1a2b", "dump");

    assertThat(swarm.skep("service purge-logs shop_web").exits(0).out())
        .contains("deleted 1 log of shop_web-run-1a2b");
    assertThat(saved()).contains("shop_web2-run-", "shop_migrate").doesNotContain("shop_web-run-");
  }

  @Test
  void a_purge_of_a_stack_includes_its_detached_runs() {
    create("shop_web-run-1a2b", JOB);
    remove("shop_web-run-1a2b");
    create("shop_x_web-run-1a2b", JOB + "_x");
    remove("shop_x_web-run-1a2b");

    swarm.skep("service purge-logs shop").exits(0);

    assertThat(saved()).contains("shop_x_web-run-").doesNotContain("shop_web-run-");
  }
}
