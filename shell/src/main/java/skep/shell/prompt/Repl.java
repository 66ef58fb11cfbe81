package skep.shell.prompt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.commons.io.function.Uncheck;
import org.jline.keymap.KeyMap;
import org.jline.reader.Binding;
import org.jline.reader.EndOfFileException;
import org.jline.reader.Highlighter;
import org.jline.reader.LineReader;
import org.jline.reader.LineReader.Option;
import org.jline.reader.LineReader.SuggestionType;
import org.jline.reader.Reference;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.history.DefaultHistory;
import org.jline.terminal.Terminal;
import org.jline.terminal.Terminal.Signal;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;
import org.jline.utils.InfoCmp.Capability;
import skep.common.Exit;
import skep.common.UserError.FileTrouble;
import skep.shell.command.CommandTable;
import skep.shell.context.ConnectionConsole;
import skep.shell.line.Builtins.Builtin;
import skep.shell.line.Completer;
import skep.shell.line.InputLine;
import skep.shell.line.LineSafety;
import skep.shell.line.LineShell;
import skep.shell.line.LineShell.CommandRunner;
import skep.shell.line.LineShell.LocalShell;
import skep.shell.line.LineWords;
import skep.shell.line.StartupFile;
import skep.shell.prompt.SwarmConnection.Swarms;
import skep.shell.prompt.WordKinds.WordKind;
import skep.shell.terminal.Console;
import skep.shell.terminal.Editor;
import skep.shell.terminal.JLinePager;
import skep.shell.terminal.SharedTerminal;
import skep.shell.terminal.TerminalKeyboard;

/// The loop of an interactive shell: reads a line, runs it, shows what became of it.
public final class Repl implements AutoCloseable {
  private final ReplParts parts;
  private final SharedTerminal shared;
  private final Terminal terminal;
  private final LineShell shell;
  private final Editor editor;
  private final LineHistory history;
  private final PromptScreen surface;
  private final Console console;
  private final ConnectionConsole.Redirection notes;
  private int lastExit;

  /// The line that was being typed when a key gave the terminal away.
  private String draft = "";

  private int draftCursor;

  /// Runs a shell at this process's terminal until it is left.
  ///
  /// @return exit code of the last line
  public static int run(ReplParts parts) throws IOException {
    try (var terminal = SharedTerminal.open(parts.environment());
        var repl = new Repl(parts, terminal)) {
      return repl.loop();
    }
  }

  /// The same at a terminal that is not there, with a few keys pressed and then left: for a JVM
  /// that is to learn what classes this takes.
  public static void train(ReplParts parts) throws IOException {
    var keys = "node ls --q\tx\033[A\033[B\025service ls\rexit\r";
    try (var terminal = SharedTerminal.unseen(new ByteArrayInputStream(keys.getBytes(UTF_8)));
        var repl = new Repl(parts, terminal)) {
      repl.loop();
    }
  }

  Repl(ReplParts parts, SharedTerminal shared) {
    this.parts = parts;
    this.shared = shared;
    this.terminal = shared.jline();
    this.editor = new Editor(terminal);
    boolean isAscii = parts.isAscii() || !terminal.encoding().equals(UTF_8);
    var keyboard = new TerminalKeyboard(shared, () -> true);
    this.surface = new PromptScreen(editor, terminal, parts, isAscii);
    this.notes = parts.swarms().noteTo(surface.notes(shared));
    this.shell = new LineShell(parts.table(), parts.commands(), parts.local());
    var out = new PrintStream(terminal.output(), false, UTF_8);
    this.console =
        new Console(
            out,
            out,
            true,
            parts.environment(),
            keyboard,
            JLinePager.orProgram(parts.environment()));
    this.history = new LineHistory();
    addBuiltins();
    prepareEditor();
    shell.jobs().printTo((prefix, _) -> surface.lineConsole(line -> printJobLine(prefix + line)));
  }

  private void printJobLine(String line) {
    if (shell.jobs().isWaiting()) {
      console.warn(line);
    } else {
      surface.tell(line);
    }
  }

  private void addBuiltins() {
    parts.builtins().forEach(shell::add);
    shell.add(new Builtin("clear", "", "Clear the screen", this::clear));
    shell.add(new Builtin("help", "[--all | COMMAND]", "Show help", this::help));
    shell.add(new Builtin("history", "[TEXT]", "Show what was typed", this::history));
    shell.add(
        new Builtin(
            "watch",
            "[-n SECONDS] COMMAND",
            "Show a command's output again whenever the swarm changes",
            new Watch(shell, surface, terminal)::run));
  }

  private void prepareEditor() {
    var completer = new Completer(parts.table(), shell.builtinSummaries(), shell.words());
    editor.setParser(new LanguageParser());
    editor.setCompleter(new TabCompleter(completer, surface::names, surface::isAtBeginning));
    editor.setHighlighter(
        new LineHighlighter(
            new WordKinds(parts.table(), shell.builtins().keySet()),
            () -> shell.words().aliases().keySet()));
    editor.setHistory(history);
    editor.option(Option.AUTO_FRESH_LINE, true);
    editor.option(Option.HISTORY_BEEP, false);
    editor.option(Option.HISTORY_IGNORE_SPACE, true);
    editor.option(Option.CASE_INSENSITIVE, true);
    editor.setVariable(LineReader.SECONDARY_PROMPT_PATTERN, surface.isAscii() ? "> " : "… ");
    editor.setVariable(LineReader.LIST_MAX, 200);
    editor.setVariable(LineReader.BELL_STYLE, "none");
    if (!Editor.isDumb(terminal)) {
      editor.setAutosuggestion(SuggestionType.HISTORY);
    }
    editor.getWidgets().put("skep-help", this::showHelpOfLine);
    editor.getWidgets().put("skep-dash", () -> leaveLine(() -> run("dash")));
    editor.getWidgets().put("skep-suspend", () -> leaveLine(shared::suspend));
    editor.getWidgets().put("skep-end", this::goToEnd);
    editor.getWidgets().put("skep-right", this::goRight);
    editor.getWidgets().put(LineReader.CALLBACK_INIT, () -> editor.getBuffer().cursor(draftCursor));
    editor.bind("F2", "skep-dash");
    editor.bind("End", "skep-end");
    editor.bind("Right", "skep-right");
    editor.modes().forEach(this::bindKeys);
    // In vi mode, Esc and h move the cursor.
    editor.modes().getFirst().bind(new Reference("skep-help"), KeyMap.alt('h'));
  }

  private void bindKeys(KeyMap<Binding> keys) {
    keys.bind(new Reference("skep-end"), KeyMap.ctrl('E'));
    keys.bind(new Reference("skep-suspend"), KeyMap.ctrl('Z'));
  }

  int loop() {
    history.open();
    StartupFile.read(shell.words(), parts.environment())
        .forEach(it -> console.warn("warning: " + it));
    shared.readSuspendAsKey();
    connect();
    surface.start();
    boolean hasWarned = false;
    while (!shell.isOver()) {
      var line = read();
      if (line.isEmpty()) {
        var running = shell.jobs().lines();
        if (running.isEmpty() || hasWarned) {
          break;
        }
        running.forEach(console::line);
        console.warn("these run in the background and end with this shell; Ctrl-D again leaves");
        hasWarned = true;
      } else if (!line.get().isBlank()) {
        hasWarned = false;
        lastExit = run(line.get());
      }
    }
    return lastExit;
  }

  /// The first question to a swarm elsewhere, while a person can be asked for a passphrase. What
  /// comes of it is on the first screen.
  private void connect() {
    var reach = parts.swarms().current();
    if (!reach.isLocal()) {
      console.line("connecting to " + reach.name() + " ...");
      console.out().flush();
      inForeground(reach::connect);
    }
  }

  /// What was typed; empty at the end of input.
  private Optional<String> read() {
    try {
      editor.useVi(shell.words().setting(LineWords.EDITING_MODE).filter("vi"::equals).isPresent());
      surface.beforePrompt(lastExit);
      var line = editor.readLine(surface.prompt(), surface.rightPrompt(), (Character) null, draft);
      draft = "";
      return Optional.of(line);
    } catch (LineLeft left) {
      editor.option(Option.ERASE_LINE_ON_FINISH, false);
      left.detour.run();
      return Optional.of("");
    } catch (UserInterruptException _) {
      draft = "";
      return Optional.of("");
    } catch (EndOfFileException _) {
      return Optional.empty();
    }
  }

  private int run(String line) {
    var exit = new AtomicInteger(Exit.FAILED.code());
    long began = System.nanoTime();
    var asked = line.endsWith(" ?") ? line.substring(0, line.length() - 1) + "--help" : line;
    inForeground(() -> exit.set(parts.swarms().connectingAfter(() -> shell.typed(asked, console))));
    surface.ran(System.nanoTime() - began);
    if (history.safety.onlyCommand(shell.words().expanded(line)).indexOf("dash") == 0) {
      history.readFile();
    }
    surface.follow(parts.swarms().current());
    return exit.get();
  }

  private void inForeground(Runnable work) {
    surface.setBusy(true);
    shared.lend(work);
    surface.setBusy(false);
  }

  private int clear(List<String> arguments, Console to) {
    terminal.puts(Capability.clear_screen);
    terminal.flush();
    return Exit.OK.code();
  }

  private int history(List<String> arguments, Console to) {
    var wanted = String.join(" ", arguments);
    for (var entry : history) {
      if (entry.line().contains(wanted)) {
        to.line("%5d  %s".formatted(entry.index() + 1, entry.line()));
      }
    }
    return Exit.OK.code();
  }

  private int help(List<String> arguments, Console to) {
    if (!arguments.isEmpty()) {
      var builtin = Optional.ofNullable(shell.builtins().get(arguments.getFirst()));
      if (builtin.isPresent()) {
        to.line("Usage:  " + builtin.get().name() + " " + builtin.get().usage());
        to.line("");
        to.line(builtin.get().summary());
        return Exit.OK.code();
      }
    }
    var words = new java.util.ArrayList<>(List.of("help"));
    words.addAll(arguments);
    int exit = parts.commands().run(words, to);
    if (arguments.stream().allMatch(word -> word.startsWith("-"))) {
      to.line("\nBuiltins:");
      shell.builtins().values().forEach(b -> to.line("  %-9s %s".formatted(b.name(), b.summary())));
      to.line(
          """

          Join commands with ; && or ||. A final & runs them in the background.
          From the first | or > on, the rest of the line goes to /bin/sh, as in
          service ls | grep web. !COMMAND runs a command of this machine. # begins a comment.
          Tab completes, Alt-h shows help.\
          """);
    }
    return exit;
  }

  /// Ends the line editor, so that it puts the terminal's modes back. After the detour the next
  /// prompt has the same line.
  private boolean leaveLine(Runnable detour) {
    draft = editor.getBuffer().toString();
    draftCursor = editor.getBuffer().cursor();
    editor.option(Option.ERASE_LINE_ON_FINISH, true);
    throw new LineLeft(detour);
  }

  private static final class LineLeft extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final transient Runnable detour;

    LineLeft(Runnable detour) {
      this.detour = detour;
    }
  }

  /// End and Ctrl-E: at the end already, they take the grey suggestion, as the arrow does.
  private boolean goToEnd() {
    boolean isThere = editor.getBuffer().cursor() == editor.getBuffer().length();
    if (!isThere) {
      editor.callWidget(LineReader.END_OF_LINE);
    } else if (!editor.getTailTip().isEmpty()) {
      editor.getBuffer().write(editor.getTailTip());
    }
    return true;
  }

  /// The right arrow: at the end, it takes the suggestion.
  private boolean goRight() {
    boolean isThere = editor.getBuffer().cursor() == editor.getBuffer().length();
    return isThere ? goToEnd() : editor.getBuffer().move(1) > 0;
  }

  /// Alt-h: help of the command being typed, above the line.
  private boolean showHelpOfLine() {
    var buffer = editor.getBuffer();
    var place = Completer.place(buffer.toString(), buffer.cursor());
    var words = new java.util.ArrayList<>(place.words());
    words.add(place.current());
    editor.printAbove(surface.captured(helpWords(words), parts.commands()));
    return true;
  }

  private List<String> helpWords(List<String> words) {
    int length = parts.table().isNoun(words.getFirst()) ? 2 : 1;
    var path = words.subList(0, Math.min(length, words.size()));
    boolean isCommand = parts.table().find(path).isPresent();
    if (isCommand) {
      var help = new java.util.ArrayList<>(path);
      help.add("--help");
      return help;
    }
    return parts.table().isNoun(words.getFirst())
        ? List.of(words.getFirst(), "--help")
        : List.of("help");
  }

  @Override
  public void close() {
    notes.close();
    surface.close();
    editor.close();
    terminal.handle(Signal.INT, Terminal.SignalHandler.SIG_DFL);
    terminal.flush();
  }

  /// Parts of an interactive shell.
  ///
  /// @param commands runs what is in the table
  /// @param builtins words of the line beside those that every line knows
  /// @param local this machine's own shell
  /// @param swarms what they are for
  /// @param isAscii whether to keep to ASCII
  public record ReplParts(
      CommandTable table,
      CommandRunner commands,
      List<Builtin> builtins,
      LocalShell local,
      Swarms swarms,
      Map<String, String> environment,
      boolean isAscii) {}

  /// The lines that the editor recalls. Those without a secret also go to the [HistoryFile].
  private final class LineHistory extends DefaultHistory {
    private final HistoryFile file = HistoryFile.of(parts.environment());
    private final LineSafety safety = new LineSafety(parts.table());

    @Override
    protected void internalAdd(Instant time, String line) {
      super.internalAdd(time, line);
      if (!safety.hasSecret(line) && !safety.hasSecret(shell.words().expanded(line))) {
        file.add(line);
      }
    }

    void open() {
      try {
        file.prepare();
      } catch (IOException e) {
        var reason = FileTrouble.reason(e);
        console.warn("warning: no history is kept: cannot use " + file.path() + ": " + reason);
      }
      editor.setVariable(LineReader.HISTORY_SIZE, HistoryFile.KEPT);
      attach(editor);
      readFile();
    }

    /// Replaces the lines in memory by those of the file, if it has any.
    void readFile() {
      var lines = file.lines(HistoryFile.KEPT);
      if (!lines.isEmpty()) {
        Uncheck.run(this::purge);
      }
      lines.forEach(line -> super.internalAdd(Instant.EPOCH, line));
    }
  }

  /// Colours a line as it is typed: what is known, what is not, what is quoted.
  static final class LineHighlighter implements Highlighter {
    private static final AttributedStyle SHELL =
        AttributedStyle.DEFAULT.foreground(AttributedStyle.MAGENTA);

    private final WordKinds kinds;
    private final Supplier<Set<String>> aliases;

    LineHighlighter(WordKinds kinds, Supplier<Set<String>> aliases) {
      this.kinds = kinds;
      this.aliases = aliases;
    }

    @Override
    public AttributedString highlight(LineReader reader, String line) {
      var text = new AttributedStringBuilder();
      int at = 0;
      for (var typed : InputLine.parse(line, 1)) {
        var found = kinds.of(typed.words(), line.length(), aliases.get());
        for (int i = 0; i < found.size(); i++) {
          var word = typed.words().get(i);
          text.append(line, at, word.start());
          text.append(line.substring(word.start(), word.end()), style(found.get(i)));
          at = word.end();
        }
        if (typed.shell().isPresent()) {
          int end = typed.shell().get().end();
          text.append(line.substring(at, end), SHELL);
          at = end;
        }
      }
      boolean isComment = line.substring(at).stripLeading().startsWith("#");
      text.append(
          line.substring(at),
          isComment ? AttributedStyle.DEFAULT.faint() : AttributedStyle.DEFAULT);
      return text.toAttributedString();
    }

    private static AttributedStyle style(WordKind kind) {
      return switch (kind) {
        case COMMAND -> AttributedStyle.BOLD;
        case UNKNOWN -> AttributedStyle.DEFAULT.foreground(AttributedStyle.RED);
        case FLAG -> AttributedStyle.DEFAULT.foreground(AttributedStyle.CYAN);
        case QUOTED -> AttributedStyle.DEFAULT.foreground(AttributedStyle.YELLOW);
        case PLAIN -> AttributedStyle.DEFAULT;
      };
    }
  }
}
