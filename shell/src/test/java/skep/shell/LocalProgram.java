package skep.shell;

import java.util.List;
import java.util.Optional;
import skep.client.ApiClient;
import skep.shell.context.ConnectionConsole;
import skep.shell.context.Contexts;
import skep.shell.context.DaemonEndpoint;
import skep.shell.context.DaemonLink;
import skep.shell.terminal.Console;

/// Builds the program around a client of a test.
final class LocalProgram {
  private LocalProgram() {}

  /// A program whose local daemon is reached through `client`.
  static Program over(ApiClient client, Console console) {
    var notes = new ConnectionConsole(console);
    var endpoint =
        new DaemonEndpoint(
            "", List.of(new Contexts.Way("unix:///nowhere/skep.sock", "", "", "", "")));
    var plain = DaemonLink.of(endpoint, notes, client::hint);
    var link = new DaemonLink(endpoint, client, plain.pin(), plain.remote());
    return new Program(console, notes, link, () -> "1.2.3", Optional.empty());
  }
}
