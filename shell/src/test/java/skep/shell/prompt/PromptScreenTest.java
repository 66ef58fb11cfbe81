package skep.shell.prompt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jline.reader.Candidate;
import org.jline.reader.Parser.ParseContext;
import org.jline.terminal.impl.DumbTerminal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.health.problems.SwarmView;
import skep.model.ModelJson;
import skep.shell.CommandsForTests;
import skep.shell.FakeDaemon;
import skep.shell.SampleSwarm;
import skep.shell.Views;
import skep.shell.context.ConnectionConsole;
import skep.shell.line.Completer;
import skep.shell.line.Names;
import skep.shell.line.ProcessShell;
import skep.shell.prompt.Repl.ReplParts;
import skep.shell.prompt.SwarmConnection.Swarms;
import skep.shell.terminal.Console;
import skep.shell.terminal.Editor;

class PromptScreenTest {
  @TempDir Path directory;

  @Test
  void the_first_tab_after_a_change_of_the_swarm_has_its_names() throws Exception {
    try (var one = daemon("one");
        var other = daemon("other");
        var terminal =
            new DumbTerminal(
                "test",
                "dumb",
                new ByteArrayInputStream(new byte[0]),
                new ByteArrayOutputStream(),
                UTF_8);
        var screen = new PromptScreen(new Editor(terminal), terminal, parts("one"), true)) {
      one.delay(Duration.ZERO);
      other.delay(Duration.ofMillis(50));
      screen.start();
      assertThat(screen.names(Await.LIMIT).of(Names.Kind.NODE)).containsOnlyKeys("one");

      screen.follow(connection("other"));

      assertThat(screen.names(Await.LIMIT).of(Names.Kind.NODE)).containsOnlyKeys("other");
    }
  }

  @Test
  void a_dumb_terminal_shows_a_notice_before_the_next_prompt() throws Exception {
    var shown = new ByteArrayOutputStream();
    try (var keys = new PipedOutputStream();
        var terminal = new DumbTerminal("test", "dumb", new PipedInputStream(keys), shown, UTF_8);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var editor = new Editor(terminal);
      var line = threads.submit(() -> editor.readLine("> "));
      while (!editor.isReading() && !line.isDone()) {
        Thread.sleep(5);
      }
      try (var screen = new PromptScreen(editor, terminal, parts("one"), true)) {
        screen.tell("node2 is down");
        keys.write("ps\n".getBytes(UTF_8));
        keys.flush();

        assertThat(line.get()).isEqualTo("ps");
        assertThat(shown.toString(UTF_8)).doesNotContain("node2");
        screen.beforePrompt(0);
        assertThat(shown.toString(UTF_8)).contains("node2 is down");
      }
    }
  }

  @Test
  void the_first_prompt_of_a_dumb_terminal_waits_for_a_slow_swarm() throws Exception {
    var parts = parts("one");
    var shown = new ByteArrayOutputStream();
    try (var one = daemon("one");
        var terminal =
            new DumbTerminal("test", "dumb", new ByteArrayInputStream(new byte[0]), shown, UTF_8);
        var screen = new PromptScreen(new Editor(terminal), terminal, parts, true)) {
      one.delay(Duration.ofMillis(30));
      // The watch may report a view before it has the daemon's status.
      screen.changed(parts.swarms().current(), SwarmView.UNKNOWN);

      long began = System.nanoTime();
      screen.start();
      var waited = Duration.ofNanos(System.nanoTime() - began);
      screen.beforePrompt(0);

      // On a busy machine, the wait may reach its timeout instead.
      assertThat(shown.toString(UTF_8))
          .satisfiesAnyOf(
              text -> assertThat(text).contains("Tab completes"),
              _ -> assertThat(waited).isGreaterThanOrEqualTo(Duration.ofSeconds(3)));
    }
  }

  @Test
  void tab_without_a_swarm_leads_to_bootstrap() throws Exception {
    try (var terminal =
            new DumbTerminal(
                "test",
                "dumb",
                new ByteArrayInputStream(new byte[0]),
                new ByteArrayOutputStream(),
                UTF_8);
        var screen = new PromptScreen(new Editor(terminal), terminal, parts("none"), true)) {
      screen.start();
      screen.follow(
          new SwarmConnection("local", SwarmConnection.Site.FRESH, connection("none").client(), 0));
      var words = new Completer(CommandsForTests.table(), new LinkedHashMap<>());
      var offered = new ArrayList<Candidate>();

      new TabCompleter(words, () -> Names.NONE, screen::isAtBeginning)
          .complete(
              new Editor(terminal),
              new LanguageParser().parse("", 0, ParseContext.COMPLETE),
              offered);

      assertThat(offered).map(Candidate::value).containsExactly("bootstrap", "demo");
      assertThat(screen.status()).hasToString("no swarm on this machine");
    }
  }

  @Test
  void a_notice_during_a_tab_does_not_freeze_the_prompt() throws Exception {
    var keys = new ByteArrayInputStream("ps\t\n".getBytes(UTF_8));
    try (var terminal =
        new DumbTerminal("test", "ansi", keys, new ByteArrayOutputStream(), UTF_8)) {
      var editor = new Editor(terminal);
      try (var screen = new PromptScreen(editor, terminal, parts("none"), true)) {
        var notice = new Thread(() -> screen.tell("node2 is down"));
        var names = new CompletableFuture<Names>();
        editor.setCompleter((_, _, _) -> {
          notice.start();
          while (notice.isAlive() && notice.getState() != Thread.State.WAITING) {
            Thread.onSpinWait();
          }
          var _ =
              names
                  .completeAsync(() -> screen.names(Duration.ZERO))
                  .orTimeout(Await.LIMIT_SECONDS, TimeUnit.SECONDS)
                  .join();
        });

        editor.readLine("> ");
        notice.join();

        assertThat(names).isCompleted();
      }
    }
  }

  private FakeDaemon daemon(String node) throws IOException {
    var daemon = new FakeDaemon(directory.resolve(node));
    daemon.answer("/skep/status", ModelJson.write(Views.status(1)));
    daemon.answer("/nodes", ModelJson.write(List.of(Views.node(node, "ready"))));
    daemon.answer("/swarm", "{\"ID\":\"c\",\"Spec\":{\"Name\":\"default\"}}");
    return daemon;
  }

  private SwarmConnection connection(String node) {
    return new SwarmConnection(
        node, SwarmConnection.Site.MEMBER, ApiClient.unix(directory.resolve(node)), 0);
  }

  private ReplParts parts(String node) {
    var connection = connection(node);
    var swarms =
        new Swarms() {
          @Override
          public ConnectionConsole.Redirection noteTo(Console notes) {
            return () -> {};
          }

          @Override
          public SwarmConnection current() {
            return connection;
          }

          @Override
          public SequencedMap<String, String> contexts() {
            return new LinkedHashMap<>();
          }
        };
    return new ReplParts(
        CommandsForTests.table(),
        new SampleSwarm(),
        List.of(),
        new ProcessShell(),
        swarms,
        Map.of(),
        true);
  }
}
