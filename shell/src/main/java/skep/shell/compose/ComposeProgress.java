package skep.shell.compose;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.compose.ComposeEvent.EventAction;
import skep.shell.compose.ComposeEvent.PullPhase;
import skep.shell.terminal.Console;
import skep.text.JsonText;
import skep.text.Value;

/// `--progress json`: every line on stderr is one of Compose's JSON objects. An event is announced
/// when the command decides on it, and reported as done when the command has succeeded.
final class ComposeProgress {
  private static final ScopedValue<ComposeProgress> CURRENT = ScopedValue.newInstance();

  private final Console console;
  private final boolean isDry;
  private final List<ComposeEvent> open = new ArrayList<>();

  /// Turns skep's own lines into log records.
  private final PrintStream messages;

  private ComposeProgress(Console console, boolean isDry) {
    this.console = console;
    this.isDry = isDry;
    this.messages = new PrintStream(new LineStream(this::message), false, UTF_8);
  }

  /// Runs a command, and reports its failure as JSON too.
  static Exit run(CommandContext context, Arguments arguments, Supplier<Exit> command) {
    if (!arguments.text("--progress").equals("json")) {
      return command.get();
    }
    var progress = new ComposeProgress(context.console(), ComposeArguments.isDry(arguments));
    try {
      var exit = ScopedValue.where(CURRENT, progress).call(command::get);
      if (exit == Exit.OK || exit == Exit.CHANGES_PENDING) {
        progress.finish();
      }
      return exit;
    } catch (UserError e) {
      return progress.fail(Failure.of(e));
    } catch (ApiException e) {
      return progress.fail(Failure.of(e));
    } catch (UnreachableException e) {
      return progress.fail(Failure.of(e));
    }
  }

  /// Where text for people goes in place of stderr; empty without `--progress json`.
  static Optional<PrintStream> messages() {
    return CURRENT.isBound() ? Optional.of(CURRENT.get().messages) : Optional.empty();
  }

  /// @param events asked only with `--progress json`
  static void announce(Supplier<List<ComposeEvent>> events) {
    if (CURRENT.isBound()) {
      events.get().forEach(CURRENT.get()::begin);
    }
  }

  static void report(String key, PullPhase phase) {
    if (CURRENT.isBound()) {
      CURRENT.get().print(key, "text", phase.text);
    }
  }

  /// Reports the announced events as done, for a command that goes on after them.
  static void done() {
    if (CURRENT.isBound()) {
      CURRENT.get().finish();
    }
  }

  private void begin(ComposeEvent event) {
    if (!open.contains(event)) {
      open.add(event);
      print(event.id(), "status", event.action().begun);
    }
  }

  private void finish() {
    open.stream()
        .filter(event -> event.action() != EventAction.KEEP)
        .forEach(event -> print(event.id(), "status", event.action().done));
    open.clear();
  }

  private void print(String id, String field, String text) {
    var line = isDry ? Value.noFields().with("dry-run", true) : Value.noFields();
    print(line.with("id", id).with(field, text));
  }

  private Exit fail(Failure failure) {
    error(failure.text() + (failure.hint().isEmpty() ? "" : "; " + failure.hint()));
    return failure.exit();
  }

  private void error(String message) {
    print(Value.noFields().with("error", true).with("message", message));
  }

  private void message(String line) {
    var parts = line.split(": ", 2);
    if (parts.length == 2 && parts[0].equals("error")) {
      error(parts[1]);
    } else if (parts.length == 2 && parts[0].equals("warning")) {
      print(Value.noFields().with("level", "warning").with("msg", parts[1]));
    } else if (!line.isBlank()) {
      print(Value.noFields().with("level", "info").with("msg", line));
    }
  }

  private void print(Value line) {
    console.warn(JsonText.write(line));
  }

  /// A flush ends a line too, so that a question is shown before its answer is read.
  private static final class LineStream extends OutputStream {
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private final Consumer<String> reader;

    LineStream(Consumer<String> reader) {
      this.reader = reader;
    }

    @Override
    public void write(int next) {
      if (next == '\n') {
        flush();
      } else {
        line.write(next);
      }
    }

    @Override
    public void flush() {
      var text = line.toString(UTF_8);
      line.reset();
      reader.accept(text);
    }
  }
}
