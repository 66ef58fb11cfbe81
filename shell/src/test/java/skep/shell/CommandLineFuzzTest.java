package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.base.testing.Seeds;
import skep.common.Exit;
import skep.health.SafeText;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.dispatch.Shell;
import skep.shell.terminal.Console;

/// Wrong command lines, made by chance from the command table: whatever is typed, a command ends in
/// time with an exit code of the manual, without a stack trace, and with nothing on the terminal
/// that could change it. The swarm that answers has escape sequences in every name.
///
/// `-Dskep.seed=N` runs one line again.
class CommandLineFuzzTest {
  private static final long LIMIT_SECONDS = Await.LIMIT_SECONDS;

  /// Codes of commands in containers, which `service exec` passes on.
  private static final List<Integer> PASSED_ON = List.of(125, 126, 127);

  private static final List<String> WORDS =
      List.of(
          "",
          "-",
          "--",
          " ",
          "0",
          "-1",
          "99999999999999999999",
          "1e9",
          "NaN",
          "5s",
          "-5m",
          "true",
          "null",
          "web",
          "m1",
          "w1",
          "web=3",
          "web=",
          "=",
          "a=b,c=d",
          ",,,",
          "8080:80/tcp",
          "65536:0",
          "type=bind,source=/a,target=/b",
          "{{.",
          "{{.ID}}",
          "{{json .}}",
          "{{range .}}",
          "json",
          "table {{.}}",
          "2026-01-01T00:00:00Z",
          "node.labels.disk==ssd",
          "../../etc/passwd",
          "%s%n%1$s",
          "$(id)",
          "'",
          "\\",
          "蜂巢",
          "e\u0301\u0301",
          "\ud800",
          "\u0000",
          "\u001b[2J",
          "\u001b]0;title\u0007",
          "\u009b31m",
          "\u202egnp",
          "a\nb",
          "x".repeat(9000));

  /// Whole, so that no mutation makes another host's address of them.
  private static final List<String> HOSTS =
      List.of("root@127.0.0.1:1", "127.0.0.1:1", "no-such-host", "@", "root@", "a b", "\u001b[2J");

  private final List<Command> commands = Commands.table().commands();
  private final InputStream input = System.in;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  @TempDir Path directory;

  /// A command that is told to read `-` rightly waits for its input.
  @BeforeEach
  void closeInput() {
    System.setIn(InputStream.nullInputStream());
  }

  /// A command may have no reason to read some flags of a random combination.
  @BeforeEach
  void allowUnreadFlags() {
    System.setProperty(Shell.REQUIRES_READS, "false");
  }

  @AfterEach
  void stop() {
    System.setProperty(Shell.REQUIRES_READS, "true");
    System.setIn(input);
    threads.shutdownNow();
  }

  @Test
  void wrong_command_lines_end_with_a_message() {
    run(300);
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void ten_thousand_wrong_command_lines_end_with_a_message() {
    run(10_000);
  }

  private void run(int count) {
    var wrong = new TreeMap<Long, String>();
    for (long seed : Seeds.from(0, count).toArray()) {
      var words = words(new Random(seed * 7919));
      var fault = fault(seed, words);
      if (!fault.isEmpty()) {
        wrong.put(seed, shown(words) + "\n" + fault);
      }
    }
    assertThat(wrong).as("by seed; run one again with -Dskep.seed=N").isEmpty();
  }

  private static String shown(List<String> words) {
    var text = SafeText.line(String.join(" | ", words));
    return text.length() > 300 ? text.substring(0, 300) + "..." : text;
  }

  /// What is wrong with the answer; empty: nothing.
  private String fault(long seed, List<String> words) {
    var out = new ByteArrayOutputStream();
    var stream = new PrintStream(out, false, UTF_8);
    var environment = Map.of("HOME", directory.toString(), "PATH", "/nowhere");
    var console = new Console(stream, stream, seed % 2 == 0, environment, FakeKeyboard.NOBODY);
    int exit;
    try {
      exit = timed(() -> SampleSwarm.hostile().run(words, console));
    } catch (ExecutionException e) {
      return stack(e);
    } catch (TimeoutException _) {
      return "no end within " + LIMIT_SECONDS + " s";
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    var text = out.toString(UTF_8);
    boolean isKnown =
        PASSED_ON.contains(exit) || Stream.of(Exit.values()).anyMatch(e -> e.code() == exit);
    if (!isKnown) {
      return "exit code " + exit;
    }
    if (exit != 0 && text.isEmpty()) {
      return "exit code " + exit + " and not a word";
    }
    if (text.contains("\tat ") || text.contains("Exception")) {
      return text;
    }
    return console.isTerminal()
            && text.codePoints().anyMatch(c -> SafeText.isControl(c) && c != '\n' && c != '\t')
        ? "control characters: " + SafeText.of(text)
        : "";
  }

  private interface Call {
    int run();
  }

  private int timed(Call call) throws ExecutionException, TimeoutException, InterruptedException {
    return threads.submit(call::run).get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  private static String stack(Throwable bug) {
    var text = new StringBuilder(bug.toString());
    Stream.of(bug.getStackTrace()).limit(12).forEach(frame -> text.append("\n  ").append(frame));
    return text.toString();
  }

  private List<String> words(Random random) {
    var command = commands.get(random.nextInt(commands.size()));
    var words = new ArrayList<>(command.path());
    int flags = random.nextInt(4);
    for (int i = 0; i < flags && !command.options().isEmpty(); i++) {
      flag(command, command.options().get(random.nextInt(command.options().size())), random, words);
    }
    int least = command.positionals().min();
    int positionals = random.nextInt(5) == 0 ? random.nextInt(4) : Math.min(least, 3);
    for (int i = 0; i < positionals; i++) {
      words.add(value(command, command.positionals().usage(), random));
    }
    if (random.nextInt(10) == 0) {
      words.add(random.nextInt(words.size() + 1), WORDS.get(random.nextInt(WORDS.size())));
    }
    if (command.path().getFirst().endsWith("install")) {
      words.addAll(List.of("--prefix", directory.toString(), "--dry-run"));
    }
    return words;
  }

  private void flag(Command command, Option option, Random random, List<String> words) {
    var name = random.nextInt(12) == 0 ? mutated(option.name(), random) : option.name();
    if (option.isSwitch()) {
      words.add(random.nextInt(8) == 0 ? name + "=" + word(random) : name);
    } else if (random.nextBoolean()) {
      words.add(name + "=" + value(command, option.name() + option.type(), random));
    } else {
      words.add(name);
      words.add(value(command, option.name() + option.type(), random));
    }
  }

  /// @param about what the value is, as help names it
  private String value(Command command, String about, Random random) {
    if (command.path().getFirst().equals("bootstrap")) {
      return HOSTS.get(random.nextInt(HOSTS.size()));
    }
    var text = random.nextInt(3) == 0 ? mutated(word(random), random) : word(random);
    boolean isFile = about.toLowerCase(Locale.ROOT).matches("(?s).*(file|path|prefix).*");
    return isFile ? directory + "/" + text.replace('/', '_') : text;
  }

  private static String word(Random random) {
    return WORDS.get(random.nextInt(WORDS.size()));
  }

  private static String mutated(String text, Random random) {
    int at = random.nextInt(text.length() + 1);
    return switch (random.nextInt(4)) {
      case 0 -> text.substring(0, at) + (char) random.nextInt(0x2100) + text.substring(at);
      case 1 -> text.substring(at);
      case 2 -> text.substring(0, at) + text;
      default -> text + word(random);
    };
  }
}
