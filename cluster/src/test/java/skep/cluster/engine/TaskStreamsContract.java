package skep.cluster.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.engine.EngineContract.failure;
import static skep.cluster.engine.EngineContract.get;

import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecEvent;
import skep.cluster.engine.TaskStreams.ExecEvent.Exited;
import skep.cluster.engine.TaskStreams.ExecEvent.Output;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.model.ContainerHooks.Hook;
import skep.model.ContainerSpec;

/// The contract of every engine's streams from containers.
public interface TaskStreamsContract extends EngineContract {
  Duration TIMEOUT = Await.LIMIT;
  LogRequest ALL =
      new LogRequest(false, Optional.empty(), Optional.empty(), Optional.empty(), true, true);

  /// Writes at least one line to its standard output and runs on.
  ContainerSpec talking();

  /// A command that writes its arguments.
  List<String> echo(String text);

  /// A command that exits so.
  List<String> exiting(int code);

  /// A command that writes what it reads.
  List<String> copying();

  private static ExecRequest command(List<String> words, boolean isTty, boolean hasInput) {
    return new ExecRequest(words, isTty, hasInput, List.of(), "", "", false);
  }

  /// What a command in a task's container prints.
  static String output(Engine engine, String taskId, String... words) throws InterruptedException {
    try (var process = get(engine.streams().exec(taskId, command(List.of(words), false, false)))) {
      process.start();
      return text(all(process.events()));
    }
  }

  /// All of a feed that ends.
  private static <T> List<T> all(EngineFeed<T> feed) throws InterruptedException {
    var found = new ArrayList<T>();
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    for (var next = feed.next(TIMEOUT); next.isPresent(); next = feed.next(TIMEOUT)) {
      assertThat(deadline - System.nanoTime()).isPositive();
      found.addAll(next.get());
    }
    return found;
  }

  /// The first thing of a feed.
  private static <T> T first(EngineFeed<T> feed) throws InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      var next = feed.next(TIMEOUT).orElseThrow();
      if (!next.isEmpty()) {
        return next.getFirst();
      }
      assertThat(deadline - System.nanoTime()).isPositive();
    }
  }

  private static String text(List<ExecEvent> events) {
    var bytes = new ByteArrayOutputStream();
    for (var event : events) {
      if (event instanceof Output(var _, var piece)) {
        bytes.writeBytes(piece);
      }
    }
    return bytes.toString(UTF_8);
  }

  @Test
  default void a_log_has_what_the_container_wrote_and_ends() throws Exception {
    var before = Instant.now().minusSeconds(2);
    run(EngineContract.task("talks", talking()));
    first(get(engine().streams().logs("talks", following())));

    var lines = all(get(engine().streams().logs("talks", ALL)));

    assertThat(lines).isNotEmpty();
    assertThat(lines.getFirst().text()).isNotBlank().doesNotContain("\n");
    assertThat(lines.getFirst().time()).isBetween(before, Instant.now().plusSeconds(2));
    assertThat(lines.getFirst().isError()).isFalse();
    assertThat(all(get(engine().streams().logs("talks", since(Instant.now().plusSeconds(5))))))
        .isEmpty();
    assertThat(all(get(engine().streams().logs("talks", tail(0))))).isEmpty();
  }

  @Test
  default void hooks_run_until_one_fails() throws Exception {
    run(EngineContract.task("hooked", talking()));
    var id = get(engine().containerOf("hooked")).orElseThrow().containerId();
    var hooks =
        Stream.of(echo("fine"), exiting(3), exiting(4))
            .map(words -> new Hook(words, "", false, "", List.of()))
            .toList();

    assertThat(get(engine().runHooks(id, hooks.subList(0, 1), TIMEOUT))).isEmpty();
    assertThat(get(engine().runHooks(id, hooks, TIMEOUT))).contains("hook 2 exited with 3");
    assertThat(get(engine().runHooks(id, hooks, Duration.ZERO)))
        .contains("hook 1 did not end within 0s");
  }

  private static LogRequest following() {
    return new LogRequest(true, Optional.empty(), Optional.empty(), Optional.empty(), true, true);
  }

  private static LogRequest since(Instant time) {
    return new LogRequest(false, Optional.of(time), Optional.empty(), Optional.empty(), true, true);
  }

  private static LogRequest tail(int lines) {
    return new LogRequest(
        false, Optional.empty(), Optional.empty(), Optional.of(lines), true, true);
  }

  @Test
  default void a_followed_log_ends_with_its_container() throws Exception {
    var id = run(EngineContract.task("followed", talking()));
    var feed = get(engine().streams().logs("followed", following()));
    first(feed);
    assertThat(feed.next(Duration.ofMillis(50))).isPresent();

    get(engine().stop(id, GRACE));

    all(feed);
  }

  @Test
  default void a_followed_log_can_be_let_go() throws Exception {
    run(EngineContract.task("letgo", talking()));
    var feed = get(engine().streams().logs("letgo", following()));
    first(feed);

    feed.close();

    assertThat(feed.next(TIMEOUT)).isEmpty();
  }

  @Test
  default void a_task_without_a_container_has_no_log_and_runs_no_command() {
    assertThat(failure(engine().streams().logs("nowhere", ALL)).kind())
        .isEqualTo(EngineException.Kind.NOT_FOUND);
    assertThat(failure(engine().streams().exec("nowhere", command(echo("x"), false, false))).kind())
        .isEqualTo(EngineException.Kind.NOT_FOUND);
  }

  @Test
  default void a_command_says_what_it_has_to_say_and_how_it_ended() throws Exception {
    run(EngineContract.task("commands", talking()));
    try (var echo =
        get(engine().streams().exec("commands", command(echo("hello"), false, false)))) {
      echo.start();
      var events = all(echo.events());
      assertThat(text(events)).isEqualTo("hello\n");
      assertThat(events.getLast()).isEqualTo(new Exited(0));
    }
    try (var exit = get(engine().streams().exec("commands", command(exiting(7), true, false)))) {
      exit.start();
      assertThat(all(exit.events())).containsExactly(new Exited(7));
    }
  }

  @Test
  default void a_command_reads_its_input_to_the_end() throws Exception {
    run(EngineContract.task("reads", talking()));
    try (var copy = get(engine().streams().exec("reads", command(copying(), false, true)))) {
      copy.start();
      copy.write("one\n".getBytes(UTF_8));
      copy.write("two\n".getBytes(UTF_8));
      copy.closeInput();

      var events = all(copy.events());

      assertThat(text(events)).isEqualTo("one\ntwo\n");
      assertThat(events.getLast()).isEqualTo(new Exited(0));
    }
  }

  @Test
  default void usage_is_counted_for_what_runs() throws Exception {
    run(EngineContract.task("used", talking()));
    var stopped = run(EngineContract.task("unused", talking()));
    get(engine().stop(stopped, GRACE));

    // An engine may have counted nothing yet of what has only just begun.
    var used = Optional.<ContainerUsage>empty();
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (used.isEmpty() && System.nanoTime() < deadline) {
      var usage = get(engine().streams().usage());
      assertThat(usage).noneMatch(each -> each.taskId().equals("unused"));
      used = usage.stream().filter(each -> each.taskId().equals("used")).findFirst();
    }

    assertThat(used).isPresent();
    assertThat(used.get().cpuNanos()).isPositive();
    assertThat(used.get().memoryBytes()).isPositive();
    assertThat(used.get().processes()).isPositive();
  }
}
