package skep.tui.live;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import skep.tui.model.DashEvent;
import skep.tui.model.Transcript;

/// Runs the user's command, and carries its output and its questions to the dashboard's loop.
final class CommandWorker {
  private final Dashboard.CommandRunner runner;
  private final Executor executor;
  private final Consumer<DashEvent> sink;
  private Optional<Running> running = Optional.empty();

  CommandWorker(Dashboard.CommandRunner runner, Executor executor, Consumer<DashEvent> sink) {
    this.runner = runner;
    this.executor = executor;
    this.sink = sink;
  }

  void run(String line) {
    executor.execute(() -> sink.accept(ran(line)));
  }

  synchronized void answer(String text) {
    running.ifPresent(command -> command.answer.complete(Optional.of(text)));
  }

  /// Ends the running command as Ctrl-C does at the prompt.
  synchronized void stop() {
    running.ifPresent(
        command -> {
          command.isStopped = true;
          if (!command.answer.complete(Optional.empty())) {
            command.thread.interrupt();
          }
        });
  }

  private DashEvent ran(String line) {
    runner.remember(line);
    var command = new Running();
    synchronized (this) {
      running = Optional.of(command);
    }
    try {
      var outcome = runner.run(line, command);
      return new DashEvent.Ran(line, outcome.exit(), outcome.out(), outcome.err());
    } catch (RuntimeException | LinkageError | StackOverflowError bug) {
      // Its stack trace is not shown on the screen.
      return new DashEvent.Ran(line, 1, "", "error: this is a bug in skep: " + bug);
    } finally {
      synchronized (this) {
        command.isStopped = true;
        command.answer.complete(Optional.empty());
        running = Optional.empty();
        // An interrupted thread could not post the result.
        var _ = Thread.interrupted();
      }
    }
  }

  private final class Running implements Dashboard.CommandRunner.Dialog {
    private final Thread thread = Thread.currentThread();

    /// Complete unless a question is open.
    private CompletableFuture<Optional<String>> answer =
        CompletableFuture.completedFuture(Optional.empty());

    private boolean isStopped;

    @Override
    public void printed(List<String> lines) {
      sink.accept(new DashEvent.Printed(lines));
    }

    /// One at a time: the threads for several hosts may each ask for a password.
    @Override
    public synchronized Optional<String> ask(String prompt, boolean isSecret) {
      var awaited = new CompletableFuture<Optional<String>>();
      synchronized (CommandWorker.this) {
        if (isStopped) {
          return Optional.empty();
        }
        answer = awaited;
      }
      sink.accept(new DashEvent.Asked(new Transcript.Question(prompt, isSecret)));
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
