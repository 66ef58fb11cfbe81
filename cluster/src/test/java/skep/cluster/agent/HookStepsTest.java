package skep.cluster.agent;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.reconcile.CauseChecks;
import skep.model.ContainerHooks;
import skep.model.ContainerHooks.Hook;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;
import skep.protocol.model.Epoch;

/// `post_start` and `pre_stop` in virtual time. Each list of hooks takes 5 s.
class HookStepsTest extends AgentFixture {
  private static final String ID = "hooked1";

  /// The last word of the first hook of each call.
  private final List<String> calls = new ArrayList<>();

  @BeforeEach
  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  void start() {
    rules.put(
        "runHooks",
        call -> {
          var hooks = call.argument(1, List.class);
          calls.add(((Hook) hooks.getFirst()).command().getLast());
          var result = (CompletableFuture<?>) call.pass();
          return after(ofSeconds(5)).thenCompose(_ -> result);
        });
    startAgent();
  }

  private void startAgent() {
    newAgent(Epoch.FIRST).start();
    assertThat(world.runUntil(() -> managers.session.isPresent(), ofMinutes(1))).isTrue();
  }

  private static List<Hook> hooks(String commands) {
    return Stream.of(commands.split("; ", -1))
        .map(line -> new Hook(List.of(line.split(" ", -1)), "", false, "", List.of()))
        .toList();
  }

  private static Task task(String postStart, String preStop) {
    var task = Tasks.assigned(ID, "nginx");
    var hooks = Optional.of(new ContainerHooks(hooks(postStart), hooks(preStop)));
    return task.withSpec(TaskSpec.of(task.spec().containerSpec().withHooks(hooks)));
  }

  private String statusAfter(int seconds) {
    world.runFor(ofSeconds(seconds));
    var status = Optional.ofNullable(managers.statuses.get(ID)).orElseThrow();
    CauseChecks.checkProduced(status);
    return (status.state() + " " + status.err()).strip();
  }

  @Test
  void the_task_runs_after_post_start_and_stops_after_pre_stop_even_if_that_fails() {
    var task = task("echo started", "exit 4");
    managers.assign(task);
    assertThat(statusAfter(4)).isEqualTo("STARTING");
    assertThat(statusAfter(2)).isEqualTo("RUNNING");

    managers.assign(task.withDesiredState(TaskState.SHUTDOWN));
    assertThat(statusAfter(4)).isEqualTo("RUNNING");
    assertThat(statusAfter(4)).isEqualTo("SHUTDOWN");
    assertThat(calls).containsExactly("started", "4");
  }

  @Test
  void a_failed_hook_stops_the_container_and_fails_the_task() {
    managers.assign(task("echo fine; exit 3; exit 4", "echo bye"));

    assertThat(statusAfter(20)).isEqualTo("FAILED post_start hook 2 exited with 3");
    assertThat(phase(ID)).contains(Phase.EXITED);
  }

  @Test
  void the_exit_code_of_a_container_that_takes_its_hook_with_it_counts() {
    managers.assign(task("exit 137", "echo bye"));
    world.runFor(ofSeconds(4));
    exit(ID, 0);

    assertThat(statusAfter(20)).isEqualTo("COMPLETE");
    assertThat(calls).containsExactly("137");
  }

  @Test
  void a_restarted_agent_repeats_only_hooks_that_may_not_have_ended() {
    managers.assign(task("echo started", "echo bye"));
    for (var expected : List.of("STARTING", "STARTING", "RUNNING")) {
      assertThat(statusAfter(expected.equals("RUNNING") ? 20 : 2)).isEqualTo(expected);
      killAgent();
      startAgent();
    }

    assertThat(statusAfter(20)).isEqualTo("RUNNING");
    assertThat(calls).containsExactly("started", "started", "started");
  }

  @Test
  void a_start_or_stop_by_hand_runs_no_hook() {
    var task = task("echo started", "echo bye");
    managers.assign(task.withDesiredState(TaskState.READY));
    world.runFor(ofSeconds(1));
    engine.start(containerId(ID)).join();
    world.runFor(ofSeconds(1));
    managers.assign(task);
    assertThat(statusAfter(1)).isEqualTo("RUNNING");
    exit(ID, 0);

    assertThat(statusAfter(20)).isEqualTo("COMPLETE");
    assertThat(calls).isEmpty();
  }
}
