package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.architecture.MainSource;
import skep.base.testing.SourceTree;
import skep.base.text.ShellWords;
import skep.common.UserError;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandLineReader;
import skep.shell.command.CommandTable;

/// Commands in README, CONTRIBUTING and docs/ are valid: `skep` lines pass the parser of their
/// command, Maven lines name modules, tests and profiles that exist and work in a fresh clone, and
/// scripts exist. `InstalledProgramTest` and `DocsTest` in lab/ run the examples in a swarm.
/// Commands in the messages and hints of all modules exist too, with their flags.
class DocumentedCommandsTest {
  /// Surefire runs tests in their module's directory.
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  private static final CommandTable TABLE = CommandsForTests.table();

  /// Programs that are not part of this project; their lines are not checked.
  private static final List<String> FOREIGN =
      List.of(
          "apt",
          "cd",
          "chmod",
          "cp",
          "mv",
          "curl",
          "docker",
          "export",
          "git",
          "goaccess",
          "journalctl",
          "man",
          "printf",
          "scp",
          "source",
          "ssh",
          "ssh-keygen",
          "ssh-keyscan",
          "systemctl",
          "update-ca-certificates");

  /// Texts of the code that only look like commands.
  private static final List<String> PROSE = List.of("skep node key", "skep swarm from now on");

  private static final List<Path> TESTS = SourceTree.testSources();

  private static final Pattern SPAN = Pattern.compile("`([^`]+)`");
  private static final Pattern OURS =
      Pattern.compile(
          "(sudo )?(skep|\\./skep|\\./mvnw|\\./test|lab/[a-z-]+|shell/target/skep)( .*)?");

  /// An indented command without redirection or continuation.
  private static final Pattern EXAMPLE = Pattern.compile(" {4}skep [a-z][^<>|\\\\]*");

  private static final Pattern PLACEHOLDER = Pattern.compile("[A-Z]+|\\.\\.\\.");

  /// @param isMention whether the text only names a command, so that arguments may be missing
  private record Documented(String place, String line, boolean isMention) {}

  @Test
  void every_documented_command_is_valid() throws IOException {
    var commands = new ArrayList<Documented>();
    for (var page : pages()) {
      commands.addAll(commands(page));
    }

    assertThat(commands).hasSizeGreaterThan(100);
    assertThat(commands.stream().flatMap(DocumentedCommandsTest::faults)).isEmpty();
  }

  /// A hint may leave arguments out or have placeholders for them, so only its command and its
  /// flags are checked.
  @Test
  void every_command_in_a_string_of_the_code_is_valid() {
    var hints = new ArrayList<Documented>();
    for (var source : MainSource.containing("skep ", "skep\"").toList()) {
      for (var line : CodeHints.in(source.text())) {
        if (!PROSE.contains(line)) {
          hints.add(new Documented(source.name(), line, true));
        }
      }
    }
    assertThat(hints).hasSizeGreaterThan(500);
    assertThat(
            hints.stream()
                .flatMap(hint ->
                    hintFault(hint.line())
                        .map(fault -> hint.place() + ": " + hint.line() + ": " + fault)
                        .stream()))
        .isEmpty();
  }

  @Test
  void wrong_hints_are_found_in_any_form_of_string() {
    var source =
"""
// `skep gone`
char quote = '"';
var a = "see `skep env get -p %s`, or `skep up --no-build`";
var b = "run `skep service " + "rm --all " + name + "`";
var c = "remove it with: skep volume delete " + name;
var d = "skep needs a newer version; see 'skep servise ls'";
var e = "`skep %s ls --wrong` and `skep compose -p %s down -x`";
""";
    assertThat(CodeHints.in(source).stream().flatMap(line -> hintFault(line).stream()))
        .containsExactly(
            "no command env get",
            "no flag --all",
            "no command volume delete",
            "no command servise",
            "no flag -x");
  }

  static Optional<String> hintFault(String line) {
    var all = List.of(line.replaceAll("'[^']*'", "TEXT").split(" +"));
    var typed = ContextFlag.first(all.subList(1, all.size()));
    var words =
        TABLE.verbFirst(
            typed.size() > 1 && typed.getFirst().equals("--context")
                ? typed.subList(2, typed.size())
                : typed);
    if (words.isEmpty() || words.getFirst().matches("help|repl|__\\w+")) {
      return Optional.empty();
    }
    if (words.getFirst().startsWith("-")) {
      return unknownFlag(CommandTable.GLOBALS, words.getFirst());
    }
    int length = TABLE.isNoun(words.getFirst()) ? 2 : 1;
    if (words.size() < length
        || words.subList(0, length).stream().anyMatch(word -> !word.matches("[a-z][a-z-]*"))) {
      return Optional.empty();
    }
    Command command;
    try {
      command = command(words.subList(0, length));
    } catch (UserError e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
    for (int i = length; i < words.size() && !command.positionals().isPassedOn(); i++) {
      var word = words.get(i);
      if (word.equals("--") || (command.positionals().stopsFlags() && !word.startsWith("-"))) {
        break;
      }
      var fault = unknownFlag(command.options(), word);
      if (fault.isPresent()) {
        return fault;
      }
      i += command.takesValue(word) ? 1 : 0;
    }
    return Optional.empty();
  }

  private static Optional<String> unknownFlag(List<Option> options, String word) {
    var name = word.replaceFirst("=.*", "");
    if (!name.matches("--?[a-zA-Z][\\w-]*") || name.equals("--help")) {
      return Optional.empty();
    }
    var flags =
        name.startsWith("--")
            ? Stream.of(name)
            : name.chars().skip(1).mapToObj(letter -> "-" + (char) letter);
    return flags
        .filter(flag ->
            options.stream()
                .noneMatch(option -> option.name().equals(flag) || option.letter().equals(flag)))
        .findFirst()
        .map(flag -> "no flag " + flag);
  }

  private static Command command(List<String> path) {
    return TABLE
        .find(path)
        .orElseThrow(() -> UserError.usage("no command " + String.join(" ", path), ""));
  }

  /// Each row has a task, the steps with Docker's client and the steps with skep.
  @Test
  void an_everyday_task_takes_no_more_steps_than_with_docker() throws IOException {
    var tasks =
        Files.readAllLines(ROOT.resolve("docs/design/everyday.md")).stream()
            .filter(line -> line.startsWith("| ") && line.contains("`"))
            .map(line -> line.split(" \\| "))
            .toList();

    assertThat(tasks).hasSizeGreaterThanOrEqualTo(40);
    assertThat(tasks)
        .allSatisfy(task -> {
          assertThat(task).hasSize(3);
          assertThat(steps(task[2])).isPositive();
          assertThat(task[1].contains("not possible") || steps(task[2]) <= steps(task[1]))
              .as(task[0])
              .isTrue();
        });
  }

  private static long steps(String cell) {
    return SPAN.matcher(cell).results().count();
  }

  static List<Path> pages() throws IOException {
    try (var docs = Files.walk(ROOT.resolve("docs"))) {
      return Stream.concat(
              Stream.of("README.md", "CONTRIBUTING.md", "ARCHITECTURE.md", "lab/README.md")
                  .map(ROOT::resolve),
              docs.filter(file -> file.toString().endsWith(".md")).sorted())
          .toList();
    }
  }

  /// Lines of `sh` blocks, lines after a prompt in any block, indented examples, and our programs
  /// in running text.
  private static List<Documented> commands(Path page) throws IOException {
    var found = new ArrayList<Documented>();
    var block = "";
    int number = 0;
    for (var line : Files.readAllLines(page)) {
      var place = ROOT.relativize(page) + ":" + ++number;
      if (line.strip().startsWith("```")) {
        block = block.isEmpty() ? line.strip() : "";
      } else if (block.equals("```sh") && !line.isBlank()) {
        found.add(new Documented(place, line.strip(), false));
      } else if (line.strip().startsWith("$ ")) {
        found.add(new Documented(place, line.strip().substring(2), false));
      } else if (block.isEmpty() && EXAMPLE.matcher(line).matches()) {
        found.add(new Documented(place, line.strip(), false));
      } else if (block.isEmpty()) {
        SPAN.matcher(line)
            .results()
            .map(span -> span.group(1))
            .filter(text -> OURS.matcher(text).matches())
            .forEach(text -> found.add(new Documented(place, text, true)));
      }
    }
    return found;
  }

  private static Stream<String> faults(Documented documented) {
    var line = documented.line().replaceFirst("\\s+# .*", "");
    return Stream.of(line.split(" && | \\| "))
        .flatMap(part -> fault(ShellWords.split(part), documented.isMention()).stream())
        .map(fault -> documented.place() + ": " + documented.line() + ": " + fault);
  }

  private static List<String> fault(List<String> words, boolean isMention) {
    var first = words.getFirst();
    var rest = words.subList(1, words.size());
    if (first.equals("sudo") || (first.equals("ssh") && rest.size() > 1)) {
      return fault(rest.subList(first.equals("ssh") ? 1 : 0, rest.size()), isMention);
    }
    if (first.equals("./mvnw")) {
      return build(words);
    }
    if (first.equals("./test")) {
      return test(rest);
    }
    if (first.equals("skep") || first.equals("./skep") || first.equals("shell/target/skep")) {
      return skep(rest, isMention);
    }
    if (first.startsWith("lab/")) {
      return Files.isExecutable(ROOT.resolve(first)) ? List.of() : List.of("no such script");
    }
    return FOREIGN.contains(first) ? List.of() : List.of("unknown program " + first);
  }

  private static List<String> skep(List<String> words, boolean isMention) {
    try {
      switch (Invocation.of(words, true, true)) {
        case Invocation.OneShot command -> parse(command.words(), isMention);
        case Invocation.Given lines -> parse(ShellWords.split(lines.text()), isMention);
        case Invocation.Scripted _, Invocation.Interactive _ -> {}
      }
      return List.of();
    } catch (UserError e) {
      return List.of(String.valueOf(e.getMessage()));
    }
  }

  private static void parse(List<String> typed, boolean isMention) {
    var words = TABLE.verbFirst(typed);
    if (words.getFirst().equals("--context")) {
      parse(words.subList(2, words.size()), isMention);
      return;
    }
    int length = TABLE.isNoun(words.getFirst()) ? 2 : 1;
    if (words.getFirst().matches("help|--help")
        || PLACEHOLDER.matcher(words.getFirst()).matches()
        || (isMention && words.size() < length)) {
      return;
    }
    var path = words.subList(0, Math.min(length, words.size()));
    var command = command(path);
    var rest = words.subList(length, words.size());
    if (!command.positionals().isPassedOn()
        && !rest.contains("--help")
        && !(isMention && rest.stream().allMatch(word -> word.startsWith("-")))) {
      CommandLineReader.read(command, rest);
    }
  }

  private static List<String> test(List<String> words) {
    var faults = new ArrayList<>(build(words));
    for (var word : words) {
      var name = word.replaceFirst("#.*", "");
      if (name.matches("[A-Z]\\w+Test") && !hasTest("", name)) {
        faults.add("no test " + name);
      }
    }
    return faults;
  }

  /// A module alone cannot be built in a fresh clone, and a test class is in one module only.
  private static List<String> build(List<String> words) {
    var faults = new ArrayList<String>();
    int at = words.indexOf("-pl");
    var modules = at < 0 ? List.<String>of() : List.of(words.get(at + 1).split(","));
    for (var module : modules) {
      if (!Files.exists(ROOT.resolve(module).resolve("pom.xml"))) {
        faults.add("no module " + module);
      }
    }
    if (!modules.isEmpty() && !words.contains("-am")) {
      faults.add("-pl needs -am in a fresh clone");
    }
    for (var word : words) {
      if (word.startsWith("-Dtest=")) {
        var name = word.substring("-Dtest=".length()).replaceFirst("#.*", "");
        if (modules.stream().noneMatch(module -> hasTest(module, name))) {
          faults.add("no test " + name + " in " + modules);
        }
        if (!words.contains("-Dsurefire.failIfNoSpecifiedTests=false")) {
          faults.add("other modules have no such test: -Dsurefire.failIfNoSpecifiedTests=false");
        }
      }
      if (word.startsWith("-P") && !word.matches("-P(lab|slow|lint|coverage|mutations)")) {
        faults.add("no profile " + word);
      }
    }
    return faults;
  }

  /// @param module empty for any module
  private static boolean hasTest(String module, String name) {
    return TESTS.stream()
        .anyMatch(file -> file.startsWith(ROOT.resolve(module)) && file.endsWith(name + ".java"));
  }
}
