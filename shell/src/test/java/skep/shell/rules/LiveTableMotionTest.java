package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.common.Exit;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.stack.StackCommands;
import skep.shell.terminal.Console;
import skep.shell.waits.SystemPacer.InterruptiblePacer;

/// The live table moves by itself, and draws over nothing that others print.
final class LiveTableMotionTest implements Console.Keyboard {
  private final RecordingTerminal terminal = new RecordingTerminal(80, 24);
  private final PrintStream out = new PrintStream(terminal, false, UTF_8);
  private final Console console =
      new Console(out, out, true, Map.of("TERM", "xterm", "COLUMNS", "80", "LINES", "24"), this);
  private volatile Instant now = Instant.EPOCH;

  private void whileSending(Consumer<CommandContext> work) {
    var pacer = new InterruptiblePacer(() -> now, () -> ZoneOffset.UTC);
    var api = new FakeApi();
    new CommandContext(console, api, pacer, () -> {}, Run.of(api, "help"), () -> "1.2.3")
        .withLiveTable(
            new Arguments(StackCommands.rollback(), Map.of(), List.of()),
            live -> {
              live.ui().step("shop_web", "sending", "");
              work.accept(live);
              return Exit.OK;
            });
  }

  @Test
  void the_spinner_and_the_clock_move_without_events_and_keep_notes_and_prompts() {
    whileSending(_ -> {
      console.warn("waiting for a leader");
      out.print("Password: ");
      now = now.plusMillis(20_100);
      Await.await("the next frame", () -> terminal.text().contains("20 s\n⠙"));
      assertThat(terminal.text().lines())
          .containsExactly(
              "waiting for a leader",
              "  SERVICE   STEP          20 s",
              "⠙ shop_web  sending",
              "Password: ");
    });
  }

  @Test
  void the_table_stays_away_while_a_question_is_open() {
    whileSending(live -> assertThat(live.ui().confirms("Send them?")).isTrue());
  }

  @Override
  public boolean isAttended() {
    return true;
  }

  @Override
  public String line(String prompt) {
    LockSupport.parkNanos(Duration.ofMillis(300).toNanos());
    assertThat(terminal.text()).isEmpty();
    return "y";
  }
}
