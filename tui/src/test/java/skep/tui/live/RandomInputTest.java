package skep.tui.live;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.model.Task;
import skep.protocol.LogLine;
import skep.tui.SampleLogs;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.logs.LogEntry;
import skep.tui.logs.LogFilter;
import skep.tui.logs.LogWindow;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.Panes;
import skep.tui.model.Popup;
import skep.tui.model.Texts;
import skep.tui.model.Transcript;
import skep.tui.model.View;

/// Gives the dashboard random bytes, pastes, clicks and resizes through the real decoder, while
/// tasks and services come and go. `-Dskep.seed=N` replays a seed, and `-Dskep.seeds=N` runs that
/// many from there.
final class RandomInputTest {
  private static final int STEPS = 200;
  private static final List<String> KEYS =
      List.of(
          "3", "3", "4", "4", "2", "j", "j", "k", "u", "u", "b", "a", "a", "p", "f", "y", "y", "y",
          "s", " ", "\r", "\033", "\033", "\033", "/", ":", "1", "i", "l", "&", "\033[B",
          "\033[5~");
  private static final List<String> TEXTS =
      List.of("Sent by Ann", "uy", "by", "apy", "Note: stop web\n", "sure\n", "4uy\033uy", "yes\n");

  /// In seed 678573818, one burst of text opens a failure and closes it again.
  static LongStream seeds() {
    return LongStream.concat(first(5), LongStream.of(678_573_818)).distinct();
  }

  /// Seed 36 clicks on the cursor's line.
  static LongStream logSeeds() {
    return LongStream.concat(first(4), LongStream.of(36)).distinct();
  }

  private static LongStream first(int usual) {
    long first = Long.getLong("skep.seed", 1);
    int count =
        Integer.getInteger("skep.seeds", System.getProperty("skep.seed") == null ? usual : 1);
    return LongStream.range(first, first + count);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void no_command_runs_without_a_drawn_question_that_named_its_target(long seed) {
    try {
      new Run(seed).play();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("replay: -Dtest=RandomInputTest -Dskep.seed=" + seed, e);
    }
  }

  @ParameterizedTest
  @MethodSource("logSeeds")
  void no_line_of_a_log_is_shown_twice_out_of_order_or_lost_without_a_mark(long seed) {
    try {
      new LogRun(seed).play();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("replay: -Dtest=RandomInputTest -Dskep.seed=" + seed, e);
    }
  }

  /// Keys, new lines, broken streams and late responses in any order. Lines are numbered, and every
  /// 50th is an error. Some runs write more lines than the dashboard keeps.
  private static final class LogRun {
    private static final Pattern NUMBER = Pattern.compile("│ (?:INFO|ERROR) (\\d+)#");
    private static final List<String> KEYS =
        List.of(
            "k",
            "k",
            "j",
            "\033[5~",
            "\033[5~",
            "\033[5~",
            "\033[6~",
            " ",
            "\025",
            "\004",
            "g",
            "G",
            "f",
            "p",
            "!",
            "#",
            "*",
            "W",
            "t",
            "n",
            "N",
            "v",
            "c",
            "\033[<64;9;9M",
            "\033[<65;9;9M",
            "\033[<0;30;7M",
            "& \025 7# \r",
            "& \025 ![0-4]# \r",
            "& \025 \r",
            "/ \025 00# \r");

    private final Random random;
    private final int burst;
    private final SampleLogs logs = new SampleLogs(List.of());
    private final Typist dash = new Typist(SampleSwarm.dashboard(new Size(80, 24)));
    private Instant time = SampleSwarm.NOW.minusSeconds(10_000);
    private int count;

    LogRun(long seed) {
      random = new Random(seed * 0x9e3779b97f4a7c15L);
      burst = seed % 4 == 3 ? LogWindow.LINES / 2 : 300;
    }

    void play() {
      logs.removed.add("t-web.3");
      logs.write(lines(1300 + 2 * burst));
      dash.send("3", "/", "web", "\r", "l").happen(logs::served);
      for (int step = 0; step < 50; step++) {
        switch (random.nextInt(14)) {
          case 0, 1 ->
              write(() -> logs.write(lines(1 + random.nextInt(random.nextBoolean() ? 9 : burst))));
          case 2 -> write(() -> logs.reconnect(lines(random.nextInt(30))));
          case 3 -> dash.send("@", logs.lines.get(random.nextInt(count)).time().toString(), "\r");
          default -> {
            var keys = KEYS.get(random.nextInt(KEYS.size()));
            dash.send(keys.isBlank() ? new String[] {keys} : keys.split(" ", -1));
          }
        }
        // A click on the cursor's line opens that line.
        if (dash.model.here().view() == View.LINE) {
          dash.send("\033");
        }
        assertThat(dash.model.here().view()).isEqualTo(View.LOGS);
        check();
        // Responses come late, so the next key may meet a log that is still loading.
        for (int responses = random.nextInt(4); responses > 0; responses--) {
          dash.happen(model -> logs.servedOnce(model).orElse(model));
          check();
        }
      }
      dash.happen(logs::served);
      if (dash.model.held().isPresent()) {
        dash.send("p");
      }
      dash.send("f", "G").happen(logs::served);
      check();
      if (dash.model.logs().filter().hidesNothing() && dash.model.logs().isFollowing()) {
        assertThat(dash.model.logs().window().lines().lastEntry().getValue().text())
            .as(dash.screen())
            .contains(" " + (count - 1) + "#");
      }
    }

    /// A full page that is not followed stays as it is.
    private void write(Runnable tasks) {
      dash.happen(logs::served);
      var book = dash.model.logs();
      var before = shown();
      tasks.run();
      dash.happen(logs::served);
      if (!book.isFollowing() && before.size() == 16) {
        assertThat(shown()).isEqualTo(before);
      }
    }

    /// The removed task has only early lines. Many lines of a task have the same time.
    private List<LogLine> lines(int more) {
      var lines = new ArrayList<LogLine>();
      for (int end = count + more; count < end; count++) {
        time = count % 3 == 0 ? time.plusMillis(1 + random.nextInt(120)) : time;
        lines.add(SampleLogs.line(time, task(count), text(count)));
      }
      return lines;
    }

    private static String task(int number) {
      return "web." + (1 + number / 3 % (number < 1200 ? 3 : 2));
    }

    private static String text(int number) {
      return (number % 50 == 0 ? "ERROR " : "INFO ") + number + "#";
    }

    private List<Integer> shown() {
      return NUMBER
          .matcher(dash.screen())
          .results()
          .map(it -> Integer.valueOf(it.group(1)))
          .toList();
    }

    private void check() {
      var shown = shown();
      var filter = dash.model.logs().filter();
      assertThat(shown).as(dash.screen()).isSorted().doesNotHaveDuplicates();
      var inMemory =
          dash.model.logs().window().lines().values().stream()
              .filter(LogEntry::isWritten)
              .map(entry ->
                  entry.text().substring(entry.text().indexOf(' ') + 1, entry.text().indexOf('#')))
              .map(Integer::valueOf)
              .toList();
      for (var numbers : List.of(shown, inMemory)) {
        for (int i = 1; i < numbers.size(); i++) {
          int from = numbers.get(i - 1);
          int to = numbers.get(i);
          if (from >= to || IntStream.range(from + 1, to).anyMatch(it -> isWanted(filter, it))) {
            throw new AssertionError(
                "%d is followed by %d in\n%s".formatted(from, to, dash.screen()));
          }
        }
      }
      if (filter.context() == 0) {
        assertThat(shown).allMatch(number -> isWanted(filter, number));
      }
    }

    private static boolean isWanted(LogFilter filter, int number) {
      return filter.task().map(task -> task.name().equals(task(number))).orElse(true)
          && (!filter.isTroubles() || number % 50 == 0)
          && (filter.pattern().isEmpty()
              || (filter.isInverted() ? number % 10 > 4 : number % 10 == 7));
    }
  }

  private static final class Run {
    private final Random random;
    private final boolean isReadOnly;
    private final Typist dash;
    private final TreeMap<Integer, String> running = new TreeMap<>();
    private final List<Integer> unread = new ArrayList<>();
    private int seenCalls;
    private int mostAtOnce;

    Run(long seed) {
      random = new Random(seed * 0x9e3779b97f4a7c15L);
      isReadOnly = seed % 4 == 0;
      var start = SampleSwarm.failing(new Size(100, 30));
      dash = new Typist(start.withSettings(start.settings().withIsReadOnly(isReadOnly)));
      dash.onFrame = this::noteOpenedFailures;
    }

    void play() {
      while (!isReadOnly && mostAtOnce < 2) {
        act();
        assertThat(dash.commands()).isNotEmpty();
      }
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(20)) {
          case 0 -> stray(bytes());
          case 1, 2 -> stray(pick(TEXTS));
          case 3 -> paste(pick(TEXTS) + bytes().replace("\033", ""));
          case 4 ->
              press("\033[<%d;%d;%dM".formatted(pick(List.of(0, 0, 64, 65)), at(100), at(30)));
          case 5 -> resize();
          case 6, 7 -> changeSwarm("s" + step);
          case 8 -> act();
          case 9 -> press(pick(List.of("x", "\t")));
          default -> press(pick(KEYS));
        }
      }
    }

    /// Without Ctrl-R, which leaves read-only mode.
    private String bytes() {
      var text = new StringBuilder("~");
      random.ints(at(12), 0, 300).forEach(c -> text.append(c > 255 || c == 18 ? '\033' : (char) c));
      return text + "~";
    }

    /// A paste without marks. Its Enter may end a line that the user has begun, as in any shell.
    private void stray(String text) {
      boolean wasInField = isField(dash.model.popup());
      dash.pause(200).arrive(text).pause(2500);
      int before = dash.commands().size();
      dash.handle();
      if (!wasInField) {
        assertThat(dash.commands().subList(before, dash.commands().size()))
            .as("after the text %s", text)
            .allMatch(dash.model.lines()::isReading);
      }
      followCommands();
    }

    private static boolean isField(Popup popup) {
      return popup instanceof Popup.Command || popup instanceof Popup.Ask;
    }

    private void paste(String text) {
      var before = dash.model;
      int calls = dash.calls.size();
      dash.paste(text);
      // A filter that narrows the list may change what the dashboard reads for its preview.
      boolean isFilter = before.popup() instanceof Popup.FilterPrompt;
      assertThat(dash.calls.subList(calls, dash.calls.size()))
          .allMatch(call -> isFilter && call instanceof DashCall.Read);
      assertThat(dash.model.popup()).hasSameClassAs(before.popup());
    }

    private void press(String key) {
      var seen = dash.screen();
      var asked = dash.model.popup();
      int before = dash.commands().size();
      dash.send(key);
      for (var line : dash.commands().subList(before, dash.commands().size())) {
        if (dash.model.lines().isReading(line)) {
          continue;
        }
        assertThat(isReadOnly).as("read-only mode ran %s", line).isFalse();
        if (asked instanceof Popup.Confirm) {
          assertThat(seen).contains(line.substring(line.lastIndexOf(' ') + 1));
        } else if (!(asked instanceof Popup.Command || asked instanceof Popup.Repair)) {
          // The shell and the editor have no question, and act on the row that is shown as chosen.
          assertThat(line).matches("service (exec|edit) .*");
          assertThat(seen).doesNotContain("enlarge the terminal");
        }
      }
      followCommands();
    }

    /// Commands end late and in any order. None may be forgotten, nor a failure before it was
    /// opened.
    private void followCommands() {
      for (var call : dash.calls.subList(seenCalls, dash.calls.size())) {
        if (call instanceof DashCall.Run(var id, var line)) {
          assertThat(running.put(id, line)).isNull();
        }
      }
      seenCalls = dash.calls.size();
      mostAtOnce = Math.max(mostAtOnce, running.size());
      if (!running.isEmpty() && random.nextInt(20) == 0) {
        end(pick(List.copyOf(running.keySet())));
      }
      noteOpenedFailures();
      var screen = dash.screen();
      assertThat(dash.model.runs().running())
          .extracting(Transcript::id)
          .containsExactlyElementsOf(running.keySet());
      var pending = dash.model.runs().pending();
      assertThat(pending).extracting(Transcript::id).containsAll(unread);
      if (dash.model.popup() instanceof Popup.None
          && !dash.model.isTooSmall()
          && !screen.contains(" more commands")) {
        unread.forEach(id -> assertThat(screen).contains("error: failure " + id + "."));
        assertThat(screen.split("(running|stopping) \\.\\.\\.", -1))
            .as(screen)
            .hasSize(running.size() + 1);
      }
    }

    private void noteOpenedFailures() {
      unread.removeIf(id ->
          dash.screen().contains("detail " + id + ".")
              || dash.model.openRun().filter(it -> it.id() == id).isPresent());
    }

    private void end(int id) {
      boolean fails =
          !dash.model.lines().isReading(requireNonNull(running.remove(id))) && random.nextBoolean();
      var errors = fails ? "detail %d.\nerror: failure %d.".formatted(id, id) : "";
      dash.happen(
          model -> SampleSwarm.after(model, new DashEvent.Ran(id, fails ? 1 : 0, "", errors)));
      if (fails) {
        unread.add(id);
      }
    }

    /// Restarts a service. The command starts with the `y`, whatever else runs.
    private void act() {
      List.of("\033", "3", pick(List.of("j", "k")), "u").forEach(this::press);
      if (dash.model.popup() instanceof Popup.Confirm(var proposal, _)
          && !dash.model.isTooSmall()) {
        int before = dash.commands().size();
        press("y");
        assertThat(dash.commands())
            .hasSize(before + 1)
            .endsWith(String.join(" && ", proposal.commands()));
      }
    }

    private void resize() {
      var size =
          random.nextInt(5) == 0
              ? new Size(at(70) - 1, at(20) - 1)
              : new Size(79 + at(60), 23 + at(20));
      dash.happen(model -> SampleSwarm.after(model, new DashEvent.Resized(size)));
    }

    /// The cursor stays on the row of the same name, if there still is one.
    private void changeSwarm(String name) {
      var objects = dash.model.swarm().objects();
      var before = chosenName();
      var services = List.copyOf(objects.services().values());
      var live = objects.tasks().values().stream().filter(Task::isLive).toList();
      int kind = random.nextInt(8);
      if (kind == 0 && services.size() > 3) {
        dash.happen(model -> SampleSwarm.removed(model, pick(services)));
        before = chosenName();
      } else if (kind < 6) {
        var chosen = Panes.chosen(dash.model.dashRows(), dash.model.here());
        var old =
            chosen.flatMap(ref -> objects.task(ref.id())).filter(Task::isLive).orElse(pick(live));
        dash.happen(model -> SampleSwarm.replaced(model, old, name));
      }
      dash.happen(
          model -> SampleSwarm.grown(model, "a" + (1000 - Integer.parseInt(name.substring(1)))));
      var here = dash.model.here();
      boolean isPlainList =
          (here.view() == View.TASKS || here.view() == View.SERVICES)
              && here.list().filter().isAll()
              && !(dash.model.popup() instanceof Popup.FilterPrompt);
      if (isPlainList && before.isPresent()) {
        assertThat(chosenName()).isEqualTo(before);
      }
    }

    private Optional<String> chosenName() {
      return Panes.chosen(dash.model.dashRows(), dash.model.here())
          .map(ref -> Texts.nameOf(dash.model, ref));
    }

    private int at(int most) {
      return 1 + random.nextInt(most);
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }
  }
}
