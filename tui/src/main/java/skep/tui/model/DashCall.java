package skep.tui.model;

import java.util.List;
import java.util.Optional;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.logs.LogFetch;

/// Call that an update asks the event loop to make.
public sealed interface DashCall {
  /// A call that reads from the swarm that is shown.
  sealed interface Read extends DashCall {}

  /// A command line, without the leading `skep`. Nothing else can change the swarm.
  record Run(int id, String line) implements DashCall {}

  /// Runs these endless commands, and stops all others; answered by [DashEvent.Streamed].
  record Streaming(List<String> lines) implements DashCall {}

  /// The answer to a running command's question.
  record Answer(int id, String text) implements DashCall {}

  /// Ends a running command.
  record Stop(int id) implements DashCall {}

  /// Request for completions of the line; answered by [DashEvent.Completed].
  record Complete(String line) implements DashCall {}

  /// A command that has the terminal until it ends, such as a shell in a task.
  record Lend(String line) implements DashCall {}

  /// Reads these parts of a log, and no others; answered by [DashEvent.Logged]. A fetch that is
  /// running goes on.
  record ReadLogs(List<LogFetch> fetches) implements Read {}

  /// Repeats this request, and no other; answered by [DashEvent.Polled].
  ///
  /// @param request empty: none
  record Poll(Optional<Fetched.Request> request) implements Read {}

  /// Reads the last line that a failed task has logged; answered by [DashEvent.LastWords].
  record ReadLastWords(String taskId) implements Read {}

  /// Reads the commonest recent error line of a service; answered by [DashEvent.LastWords].
  record ReadErrorLine(String serviceId) implements Read {}

  /// Runs a command that explains an object; answered by [DashEvent.Explained].
  record Explain(Ref about, List<String> command) implements Read {
    public Explain {
      command = List.copyOf(command);
    }
  }

  /// To the terminal's clipboard.
  record Copy(String text) implements DashCall {}

  /// Alerts the user.
  record Alert(String text) implements DashCall {}

  /// Reads everything again, and tries at once when there is no daemon.
  record Refresh() implements Read {}

  record Save(String name, List<String> lines) implements DashCall {
    public Save {
      lines = List.copyOf(lines);
    }
  }

  record Mouse(boolean isOn) implements DashCall {}

  record Redraw() implements DashCall {}

  record Suspend() implements DashCall {}

  /// Stops a node of the demo.
  record KillNode(String name) implements DashCall {}

  /// Starts the demo's killed nodes again.
  record ReviveNodes() implements DashCall {}

  /// Leaves the dashboard for the prompt of the shell or the demo.
  record ToPrompt() implements DashCall {}

  record Quit() implements DashCall {}
}
