package skep.tui.live;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashEvent;

/// Runs each endless command on a thread of its own. For the dashboard's loop only.
final class StreamWorker implements AutoCloseable {
  private final Dashboard.CommandRunner runner;
  private final Consumer<DashEvent> sink;
  private final Map<String, Thread> running = new TreeMap<>();

  StreamWorker(Dashboard.CommandRunner runner, Consumer<DashEvent> sink) {
    this.runner = runner;
    this.sink = sink;
  }

  /// Starts the lines that do not run yet, and stops all others.
  void runOnly(List<String> lines) {
    running.forEach((line, thread) -> {
      if (!lines.contains(line)) {
        thread.interrupt();
      }
    });
    running.keySet().retainAll(lines);
    for (var line : lines) {
      running.computeIfAbsent(
          line, _ -> Thread.ofPlatform().daemon().name("dash-stream").start(() -> run(line)));
    }
  }

  private void run(String line) {
    int exit = runner.stream(line, output -> sink.accept(new DashEvent.Streamed(line, output)));
    if (exit != CommandRuns.INTERRUPTED && !Thread.currentThread().isInterrupted()) {
      sink.accept(new DashEvent.StreamEnded(line, exit));
    }
  }

  @Override
  public void close() {
    runOnly(List.of());
  }
}
