package skep.shell;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.line.LineShell;
import skep.shell.line.ProcessShell;
import skep.shell.prompt.Repl;
import skep.shell.prompt.Repl.ReplParts;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;
import skep.shell.terminal.Terminals;
import skep.shell.waits.SystemPacer;
import skep.shell.waits.SystemPacer.InterruptiblePacer;
import skep.text.Failures;

/// Scripts and the prompt.
final class ScriptsAndPrompt {
  private final Program faces;
  private final Console console;

  ScriptsAndPrompt(Program faces) {
    this.faces = faces;
    this.console = faces.console();
  }

  int run(List<String> words) {
    try {
      return switch (Invocation.of(words, Terminals.isTerminal(0), console.isTerminal())) {
        case Invocation.OneShot(var own) -> faces.command(own, console, new SystemPacer());
        case Invocation.Given(var text, var keepsGoing) ->
            lines().script(LineShell.text(text), "-c", keepsGoing, console);
        case Invocation.Scripted(var file, var keepsGoing) -> script(file, keepsGoing);
        case Invocation.Interactive(var isAscii) -> interactive(isAscii);
      };
    } catch (UserError e) {
      return LineShell.show(e, console);
    } catch (IOException e) {
      return LineShell.show(new UserError(Exit.FAILED, Failures.message(e), ""), console);
    }
  }

  private LineShell lines() {
    var swarm = new CurrentContext(faces, SystemPacer::new);
    var lines = new LineShell(faces.table(), swarm, new ProcessShell());
    swarm.builtins().forEach(lines::add);
    return lines;
  }

  private int script(String file, boolean keepsGoing) throws IOException {
    if (file.equals("-")) {
      var deaf = console.with(new ScriptKeyboard(console.keyboard()));
      return lines().script(System.in, "stdin", keepsGoing, deaf);
    }
    try (var in = LineShell.open(file)) {
      return lines().script(in, file, keepsGoing, console);
    }
  }

  private int interactive(boolean isAscii) throws IOException {
    return Repl.run(parts(isAscii));
  }

  /// Goes through the prompt's motions without a terminal.
  void train() throws IOException {
    Repl.train(parts(false));
  }

  private ReplParts parts(boolean isAscii) {
    var swarm = new CurrentContext(faces, InterruptiblePacer::new);
    return new ReplParts(
        faces.table(),
        swarm,
        swarm.builtins(),
        new ProcessShell(),
        swarm,
        console.environment(),
        isAscii || !Terminals.isUnicode(console.environment()));
  }

  /// Standard input is the script and holds no answers.
  private record ScriptKeyboard(Keyboard keyboard) implements Keyboard {
    @Override
    public boolean isAttended() {
      return keyboard.isAttended();
    }

    @Override
    public boolean canAskSecret() {
      return keyboard.canAskSecret();
    }

    @Override
    public InputStream input() {
      return isAttended() ? keyboard.input() : Keyboard.super.input();
    }

    @Override
    public String line(String prompt) {
      return keyboard.line(prompt);
    }

    @Override
    public boolean confirms(String prompt) {
      return keyboard.confirms(prompt);
    }

    @Override
    public char[] secret(String prompt) {
      return keyboard.secret(prompt);
    }
  }
}
