package skep.tui.model;

import java.time.Instant;
import java.util.List;
import skep.health.problems.SwarmView;
import skep.tui.cells.Area.Size;
import skep.tui.cells.ClickTarget;
import skep.tui.keys.Key;
import skep.tui.lists.DashUser;
import skep.tui.lists.Fetched;
import skep.tui.lists.RecordedData;
import skep.tui.lists.Ref;
import skep.tui.logs.LogBatch;
import skep.tui.logs.LogFetch;
import skep.tui.resources.LocalProjects;

/// Event of the dashboard.
public sealed interface DashEvent {
  record Pressed(Key key) implements DashEvent {}

  /// Text from the clipboard, which only a field accepts.
  record Pasted(String text) implements DashEvent {}

  /// @param target what was under the mouse when it was clicked
  record Clicked(ClickTarget target) implements DashEvent {}

  /// The mouse wheel was turned.
  record Scrolled(boolean isDown) implements DashEvent {}

  record Resized(Size size) implements DashEvent {}

  /// Time passes; once a second and before everything else that happens.
  record Ticked(Instant now) implements DashEvent {}

  /// Something in the swarm changed, or is known now.
  record SwarmChanged(SwarmView swarm) implements DashEvent {}

  /// A command has ended, after which commands are for another swarm.
  ///
  /// @param context its name on this machine; empty: it has none
  record Switched(Ran command, String context, String hint, DemoMode demo) implements DashEvent {}

  /// A response to a [DashCall.ReadLogs].
  record Logged(LogFetch fetch, LogBatch batch) implements DashEvent {}

  /// The response to a [DashCall.Poll].
  record Polled(Fetched fetched) implements DashEvent {}

  /// The response to [TimeKeys#query].
  record RecordRead(RecordedData data) implements DashEvent {}

  /// Who the managers take the client for.
  record Identified(DashUser user) implements DashEvent {}

  record ProjectsFound(LocalProjects projects) implements DashEvent {}

  /// @param id of a task or a service
  /// @param text empty: there is none, or its node does not answer
  record LastWords(String id, String text) implements DashEvent {}

  /// Why an object is as it is.
  record Explained(Ref about, List<String> lines) implements DashEvent {
    public Explained {
      lines = List.copyOf(lines);
    }
  }

  /// Output of a running command, on stdout or stderr.
  record Printed(int id, List<String> lines) implements DashEvent {}

  /// Output of an endless command.
  record Streamed(String line, List<String> output) implements DashEvent {}

  record StreamEnded(String line, int exit) implements DashEvent {}

  /// A running command waits for a [DashCall.Answer] or a [DashCall.Stop].
  record Asked(int id, Transcript.Question question) implements DashEvent {}

  /// A command has ended.
  ///
  /// @param exit code, as a shell would see it
  record Ran(int id, int exit, String out, String err) implements DashEvent {}

  /// The command of a [DashCall.Lend] has given the terminal back.
  record Returned(String line, int exit, String err) implements DashEvent {}

  /// @param line what was completed, up to the cursor
  record Completed(String line, List<Popup.Candidate> candidates) implements DashEvent {
    public Completed {
      candidates = List.copyOf(candidates);
    }
  }

  /// A message to show, such as an error in the keymap.
  record Noticed(String text) implements DashEvent {}
}
