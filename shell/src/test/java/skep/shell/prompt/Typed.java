package skep.shell.prompt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.jline.terminal.impl.DumbTerminal;
import skep.client.ApiClient;
import skep.shell.CommandsForTests;
import skep.shell.SampleSwarm;
import skep.shell.context.ConnectionConsole;
import skep.shell.line.LineShell.LocalShell;
import skep.shell.line.ProcessShell;
import skep.shell.prompt.Repl.ReplParts;
import skep.shell.prompt.SwarmConnection.Swarms;
import skep.shell.terminal.Console;
import skep.shell.terminal.TestTerminals;

/// A shell at a terminal without any abilities, whose keys were all pressed before.
///
/// @param screen everything it showed
record Typed(int exit, String screen) {

  /// @param state where the history is
  static Typed keys(String keys, String state) throws IOException {
    return keys(keys, state, new ProcessShell());
  }

  static Typed keys(String keys, String state, LocalShell local) throws IOException {
    var screen = new ByteArrayOutputStream();
    try (var terminal =
            new DumbTerminal(
                "test", "dumb", new ByteArrayInputStream(keys.getBytes(UTF_8)), screen, UTF_8);
        var repl = new Repl(parts(state, local), TestTerminals.shared(terminal))) {
      int exit = repl.loop();
      terminal.flush();
      return new Typed(exit, screen.toString(UTF_8));
    }
  }

  private static ReplParts parts(String state, LocalShell local) {
    return new ReplParts(
        CommandsForTests.table(),
        new SampleSwarm(),
        List.of(),
        local,
        new Nowhere(),
        Map.of("HOME", state, "XDG_STATE_HOME", state),
        true);
  }

  private static final class Nowhere implements Swarms {
    private final SwarmConnection reach =
        new SwarmConnection(
            "prod",
            SwarmConnection.Site.INSTALLED,
            ApiClient.over(
                "nowhere",
                "",
                () -> {
                  throw new IOException("nobody is there");
                }),
            0);

    @Override
    public ConnectionConsole.Redirection noteTo(Console notes) {
      return () -> {};
    }

    @Override
    public SwarmConnection current() {
      return reach;
    }

    @Override
    public SequencedMap<String, String> contexts() {
      return new LinkedHashMap<>();
    }
  }
}
