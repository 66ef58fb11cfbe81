package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.base.text.ShellWords;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ReadAccess;

/// What a daemon prints for a command is what a process of its own prints.
class DaemonCommandsTest {
  private static final Path TRANSCRIPTS = Path.of("src/test/resources/transcripts");

  /// Any file stands for the jar.
  private static final String JAR = "pom.xml";

  private static final String PROGRAM = ProgramIdentity.file(JAR);

  private final SampleSwarm swarm = new SampleSwarm();
  private ReadAccess reads = swarm.reads();
  private final DaemonCommands commands =
      new DaemonCommands(JAR, InstantSource.fixed(SampleSwarm.NOW), () -> "1.2.3");

  /// `TranscriptsTest` has a process of its own print the same files.
  @Test
  void every_command_that_only_reads_prints_its_transcript() throws Exception {
    var expected = new TreeMap<String, String>();
    var printed = new TreeMap<String, String>();
    for (var command : Commands.table().commands()) {
      if (command.isReading()) {
        var file = TRANSCRIPTS.resolve(String.join("-", command.path()) + ".txt");
        for (var run : Files.readString(file).split("(?m)^\\$ skep ")) {
          if (!run.isEmpty()) {
            var line = run.substring(0, run.indexOf('\n'));
            expected.put(line, run);
            printed.put(line, line + "\n" + ran(line).transcript());
          }
        }
      }
    }

    assertThat(printed).hasSizeGreaterThan(100).isEqualTo(expected);
  }

  @Test
  void why_prints_one_object_or_nothing_if_the_launcher_has_to_run_it() throws Exception {
    var found = ran("why web --format json");
    assertThat(found.out).hasLineCount(1).contains("\"Healthy\":", "\"ExitCode\":0");
    assertThat(found.err).contains("tasks run");
    assertThat(ran("why nosuch --format json").out).hasLineCount(1).contains("\"ExitCode\":3");

    // The sample swarm ignores filters, so every name would be that of a stack.
    reads =
        new ReadAccess() {
          @Override
          public CompletableFuture<ApiResponse> get(String pathAndQuery) {
            return CompletableFuture.completedFuture(ApiResponse.rawJson(200, "[]"));
          }

          @Override
          public Optional<LocalCopy> copy() {
            return swarm.reads().copy();
          }
        };
    var shortName = printed("why db --format json", Map.of("project", "?"));
    assertThat(shortName.isElsewhere).isTrue();
    assertThat(shortName.out).isEmpty();
  }

  @Test
  void tab_offers_names() throws Exception {
    assertThat(ran("__complete -- service rm w").out).startsWith("web\t");
  }

  @Test
  void ps_on_a_terminal_means_the_project_that_the_launcher_names() throws Exception {
    var limited = printed("ps -q", Map.of("project", "shop", "terminal", "1"));

    assertThat(limited.out).isEmpty();
    assertThat(limited.err).contains("2 tasks outside project shop");
    assertThat(printed("ps -q", Map.of("project", "shop")).out).hasLineCount(2);
    assertThat(printed("ps -q", Map.of("project", "?", "terminal", "1")).isElsewhere).isTrue();
  }

  @Test
  void tab_offers_no_name_that_is_gone() throws Exception {
    assertThat(ran("__complete -- service rm w").out).isNotEmpty();

    swarm.remove(Views.managers(3).objects().services().firstEntry().getValue());

    assertThat(ran("__complete -- service rm w").out).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "service rm web",
        "node update --availability drain m1",
        "swarm leave",
        "context ls",
        "dash",
        "-c 'node ls'",
        "doctor",
        "nosuch"
      })
  void what_does_more_than_read_is_refused(String line) {
    assertThat(answer(PROGRAM, line, Map.of()).status()).isEqualTo(409);
  }

  /// The launcher has a new jar, and the daemon is not restarted yet.
  @Test
  void a_launcher_of_another_jar_is_refused() {
    assertThat(answer(PROGRAM + "1", "node ls", Map.of()).status()).isEqualTo(409);
    assertThat(answer("", "node ls", Map.of()).status()).isEqualTo(409);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\0", "a\0", "a=b\0\0", "a=b\0\0node"})
  void a_line_of_another_form_is_refused(String body) {
    assertThat(commands.answer(body, swarm.reads()).status()).isEqualTo(409);
  }

  @Test
  void what_takes_much_memory_is_left_to_a_process_of_its_own() throws Exception {
    var doubling = "{{with print . .}}".repeat(26) + "{{len .}}" + "{{end}}".repeat(26);

    assertThat(ran("node ls --format '" + doubling + "'").isElsewhere).isTrue();
  }

  @Test
  void contexts_are_files_of_the_operator() throws Exception {
    assertThat(ran("__complete -- --context ''").isElsewhere).isTrue();
  }

  /// The launcher runs a command only if the daemon has printed nothing of it.
  @Test
  void a_warning_of_stale_data_does_not_keep_a_command_in_the_daemon() throws Exception {
    reads = stale(reads);
    var screen = Map.of("terminal", "1", "TERM", "xterm", "COLUMNS", "200", "LINES", "50");

    var shortName = printed("service ps db", Map.of("project", "?"));

    assertThat(shortName.err).isEmpty();
    assertThat(shortName.isElsewhere).isTrue();
    for (var list :
        List.of(ran("service ls --require-quorum=false"), printed("service ls", screen))) {
      assertThat(list.err).startsWith("warning: no leader: as of ").hasLineCount(1);
      assertThat(list.out).startsWith("ID");
    }
    assertThat(ran("service ls -q --filter name=nosuch").err)
        .startsWith("warning: no leader")
        .contains("error: the state may be out of date");
  }

  @Test
  void a_deferred_warning_is_shown_before_a_stream_that_stays_silent() throws Exception {
    var silence = new Semaphore(0);
    var frames =
        CommandFrames.of(output -> {
          var err = output.err();
          output.defer(() -> err.append("warning: no leader").flush());
          output.follow();
          silence.acquireUninterruptibly();
        });

    var first = frames.next(Await.LIMIT).orElseThrow();
    silence.release();

    assertThat(first).singleElement().asString().endsWith("warning: no leader");
  }

  private static ReadAccess stale(ReadAccess current) {
    return new ReadAccess() {
      @Override
      public CompletableFuture<ApiResponse> get(String pathAndQuery) {
        return current
            .get(pathAndQuery)
            .thenApply(it -> it.withHeader("Skep-Linearizable", "false"));
      }

      @Override
      public Optional<LocalCopy> copy() {
        return current.copy();
      }
    };
  }

  @Test
  void a_table_is_as_wide_as_the_operators_terminal() throws Exception {
    var wide = printed("service ls", Map.of("terminal", "1", "COLUMNS", "200"));
    var narrow = printed("service ls", Map.of("terminal", "1", "COLUMNS", "60"));

    assertThat(wide.out).contains("nginx:1.27").doesNotContain("…");
    assertThat(wide.out.lines()).anyMatch(line -> line.length() > 60);
    assertThat(narrow.out.lines()).isNotEmpty().allMatch(line -> line.length() <= 60);
  }

  /// Which only the operator's process can start; nothing must have been printed then.
  @Test
  void what_is_longer_than_the_screen_is_left_to_a_pager() throws Exception {
    var screen = new TreeMap<>(Map.of("terminal", "1", "TERM", "xterm", "COLUMNS", "80"));
    screen.put("LINES", "24");

    assertThat(printed("service ls", screen).out).startsWith("ID");
    assertThat(printed("service create --help", screen).isElsewhere).isTrue();
    assertThat(printed("service create --help", screen).out).isEmpty();
    screen.put("PAGER", "cat");
    assertThat(printed("service create --help", screen).out).startsWith("Usage:");
  }

  @Test
  void a_command_ends_when_nobody_reads_on() throws Exception {
    var ended = new CountDownLatch(1);
    var frames =
        CommandFrames.of(output -> {
          var out = output.out();
          while (!out.checkError()) {
            out.print("more and more");
          }
          ended.countDown();
        });
    assertThat(frames.next(Await.LIMIT)).isPresent();

    frames.close();

    assertThat(ended.await(Await.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void times_are_of_the_operators_zone() {
    assertThat(zone("Europe/Berlin")).isEqualTo("Europe/Berlin");
    assertThat(zone("CET-1CEST")).isEqualTo("elsewhere");
    assertThat(zone(":Europe/Berlin")).isEqualTo("elsewhere");
  }

  private static String zone(String given) {
    try {
      return LauncherLine.parse("TZ=" + given + "\0\0node\0").zone().getId();
    } catch (DaemonCommands.ElsewhereException _) {
      return "elsewhere";
    }
  }

  private Printed ran(String line) throws Exception {
    return printed(line, Map.of());
  }

  private Printed printed(String line, Map<String, String> settings) throws Exception {
    var response = answer(PROGRAM, line, settings);
    assertThat(response.status()).as("%s: %s", line, response.text()).isEqualTo(200);
    return new Printed((Body.Bytes) response.body());
  }

  private ApiResponse answer(String program, String line, Map<String, String> settings) {
    var entries = new ArrayList<>(List.of("program=" + program));
    settings.forEach((name, value) -> entries.add(name + "=" + value));
    entries.add("");
    entries.addAll(ShellWords.split(line));
    return commands.answer(String.join("\0", entries) + "\0", reads);
  }

  /// What the launcher makes of the frames.
  private static final class Printed {
    private final String out;
    private final String err;
    private final boolean isElsewhere;
    private final int exit;

    Printed(Body.Bytes body) throws IOException, InterruptedException {
      var bytes = new ByteArrayOutputStream();
      for (var frames = body.source().next(Await.LIMIT);
          frames.isPresent();
          frames = body.source().next(Await.LIMIT)) {
        frames.get().forEach(frame -> bytes.writeBytes(body.bytes().apply(frame)));
      }
      var both = List.of(new ByteArrayOutputStream(), new ByteArrayOutputStream());
      var read = ByteBuffer.wrap(bytes.toByteArray());
      int kind = read.get();
      var content = content(read);
      while (kind < 3) {
        both.get(kind - 1).write(content);
        kind = read.get();
        content = content(read);
      }
      assertThat(read.hasRemaining()).isFalse();
      out = both.getFirst().toString(UTF_8);
      err = both.getLast().toString(UTF_8);
      isElsewhere = kind == 4;
      exit = isElsewhere ? 0 : content[0];
    }

    private static byte[] content(ByteBuffer read) {
      var content = new byte[read.getInt()];
      read.get(content);
      return content;
    }

    /// As `TranscriptsTest` writes it.
    String transcript() {
      var text = new StringBuilder(out);
      err.lines().forEach(errorLine -> text.append("! ").append(errorLine).append('\n'));
      return text.append("exit ").append(exit).append("\n\n").toString();
    }
  }
}
