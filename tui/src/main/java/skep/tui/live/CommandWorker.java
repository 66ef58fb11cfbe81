package skep.tui.live;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import skep.tui.model.DashEvent;
import skep.tui.model.Transcript;

/// Runs each of the user's commands on a thread of its own, and carries their output and their
/// questions to the dashboard's loop. Only that loop calls it.
final class CommandWorker implements AutoCloseable {
  private static final Duration CLEAN_UP_TIME = Duration.ofSeconds(5);

  private final Dashboard.CommandRunner runner;
  private final Consumer<DashEvent> sink;
  private final Map<Integer, Running> running = new TreeMap<>();
  private volatile boolean isClosed;

  CommandWorker(Dashboard.CommandRunner runner, Consumer<DashEvent> sink) {
    this.runner = runner;
    this.sink = sink;
  }

  void run(int id, String line) {
    var command = new Running(id, line);
    running.put(id, command);
    command.thread.start();
  }

  synchronized void answer(int id, String text) {
    requireNonNull(running.get(id)).answer.complete(Optional.of(text));
  }

  /// Ends a command as Ctrl-C does at the prompt.
  synchronized void stop(int id) {
    var command = requireNonNull(running.get(id));
    boolean isAsking = command.answer.complete(Optional.empty());
    command.isStopped = true;
    if (!isAsking && !command.hasEnded) {
      command.thread.interrupt();
    }
  }

  /// Forgets a command whose result has reached the loop, and applies its switch of swarms, if any.
  void ended(int id) {
    requireNonNull(running.remove(id)).bound.applySwitch();
  }

  /// Cancels all questions, and gives stopped commands time to clean up. It interrupts no command:
  /// an interrupt acts like Ctrl-C, which can stop services or a job, and closing the terminal must
  /// not do that.
  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
      running.values().forEach(command -> command.answer.complete(Optional.empty()));
    }
    try {
      for (var command : running.values()) {
        var _ = command.thread.join(command.isStopped ? CLEAN_UP_TIME : Duration.ZERO);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void post(DashEvent event) {
    if (!isClosed) {
      sink.accept(event);
    }
  }

  private final class Running implements Dashboard.CommandRunner.Dialog {
    private final int id;
    private final Dashboard.CommandRunner.BoundShell bound = runner.bind();
    private final Thread thread;

    /// Complete unless a question is open.
    private CompletableFuture<Optional<String>> answer =
        CompletableFuture.completedFuture(Optional.empty());

    private boolean isStopped;
    private boolean hasEnded;

    Running(int id, String line) {
      this.id = id;
      this.thread =
          Thread.ofPlatform().daemon().name("dash-command").unstarted(() -> post(ran(line)));
    }

    private DashEvent ran(String line) {
      try {
        runner.remember(line);
        var outcome = bound.run(line, this);
        return new DashEvent.Ran(id, outcome.exit(), outcome.out(), outcome.err());
      } catch (RuntimeException | LinkageError | StackOverflowError bug) {
        // Its stack trace is not shown on the screen.
        var error = "error: this is a bug in skep: " + bug;
        printed(List.of(error));
        return new DashEvent.Ran(id, 1, "", error);
      } finally {
        synchronized (CommandWorker.this) {
          hasEnded = true;
          answer.complete(Optional.empty());
          // An interrupted thread could not post the result.
          var _ = Thread.interrupted();
        }
      }
    }

    @Override
    public void printed(List<String> lines) {
      post(new DashEvent.Printed(id, lines));
    }

    /// One at a time: the threads for several hosts may each ask for a password.
    @Override
    public synchronized Optional<String> ask(String prompt, boolean isSecret) {
      var awaited = new CompletableFuture<Optional<String>>();
      synchronized (CommandWorker.this) {
        if (isStopped || hasEnded || isClosed) {
          return Optional.empty();
        }
        answer = awaited;
      }
      post(new DashEvent.Asked(id, new Transcript.Question(prompt, isSecret)));
      try {
        return awaited.get();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        return Optional.empty();
      } catch (ExecutionException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
