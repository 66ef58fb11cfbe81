package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.architecture.PlannerCode;
import skep.base.Directories;
import skep.base.testing.ExpectedText;
import skep.cluster.data.copier.InProcessCopier;
import skep.project.up.UpStep;
import skep.shell.Run;
import skep.text.GoDuration;

/// The planner of `up`, by the cases in `plans/`. A case is a text file with these sections, in the
/// order in which they happen:
///
/// | heading | body |
/// |---|---|
/// | `--- nodes ROLE…` | none; first, for more nodes than one |
/// | `--- file PATH` | the content; `compose.yaml` can use [ComposeDirectory]'s `*base` |
/// | `--- run` | commands that must succeed, and the directives of [#direct] |
/// | `--- plan COMMAND [< ANSWER…]` | what it prints with `SKEP_DEBUG=1`, and its exit code |
///
/// `$ROOT` is the parent of the working directory `shop`. A dry run of each plan, and a plan that
/// is refused, must change nothing. A last line tells of a dry run with other steps or another exit
/// code than the real one. `-Dskep.rewrite=true` writes the bodies of plans, and
/// `-Dskep.case=REGEX` chooses cases by their names.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PlanCasesTest {
  private static final Path CASES = Path.of("src/test/resources/plans");
  private static final String CHOSEN = System.getProperty("skep.case", ".*");
  private static final String STEP = "debug: step ";
  private static final String FRAME = "debug: at ";

  /// Which of these lines a command prints depends on timing.
  private static final String PROGRESS =
      "\\S+ +\\d+/\\d+ (running|updated)|waiting for running jobs .*|stopping the services|copying the rest to .*|installing the data on .*";

  /// The steps and the lines of code that the cases have reached.
  private static final Set<String> REACHED = ConcurrentHashMap.newKeySet();

  @TempDir Path directory;

  @BeforeAll
  static void requirePrograms() {
    InProcessCopier.requirePrograms();
  }

  static List<String> cases() throws IOException {
    var all =
        Directories.list(CASES).stream()
            .map(file -> String.valueOf(file.getFileName()))
            .sorted()
            .toList();
    var chosen = all.stream().filter(name -> name.matches("(" + CHOSEN + ")(\\.txt)?")).toList();
    assertThat(chosen)
        .withFailMessage("-Dskep.case=%s matches none of %s", CHOSEN, all)
        .isNotEmpty();
    return chosen;
  }

  @ParameterizedTest
  @MethodSource("cases")
  @Order(1)
  void a_case_has_its_plan(String name) throws IOException {
    var text = Files.readString(CASES.resolve(name));
    var nodes = Pattern.compile("(?m)^--- nodes (.*)").matcher(text);
    var seen = new StringBuilder();
    try (var bench =
        new PlanBench(directory, nodes.find() ? nodes.group(1).split(" ") : new String[0])) {
      for (var section : text.split("(?m)^(?=--- )", -1)) {
        var parts = bench.expanded(section).split("\n", 2);
        var words = parts[0].split(" ", 3);
        var kind = words[0].equals("---") ? words[1] : "";
        if (kind.equals("file") && words[2].equals("compose.yaml")) {
          bench.here().compose(parts[1]);
        } else if (kind.equals("file")) {
          bench.here().write(words[2], parts[1]);
        } else if (kind.equals("run")) {
          for (var line : parts[1].lines().toList()) {
            direct(bench, line);
          }
        }
        seen.append(
            kind.equals("plan")
                ? section.lines().findFirst().orElseThrow() + "\n" + plan(bench, words[2])
                : section);
      }
    }
    if (Boolean.getBoolean("skep.rewrite")) {
      Files.writeString(CASES.resolve(name), seen);
    } else {
      ExpectedText.check(name, text, seen.toString(), "PlanCasesTest -Dskep.case=" + name);
    }
  }

  private static void direct(PlanBench bench, String line) throws IOException {
    var words = line.split(" ", 3);
    switch (words[0]) {
      case "!backup" -> bench.swarm.backUp(words[1]);
      case "!cd" -> bench.enter(words[1]);
      case "!engine" -> bench.engine.put(words[1], words[2]);
      case "!env" -> bench.environment.put(words[1], words[2]);
      case "!git" -> SampleGit.git(bench.here().path(), line.substring("!git ".length()));
      case "!image" -> bench.image(words[1]);
      case "!key" -> bench.useKey();
      case "!kill" -> bench.swarm.killHost(Integer.parseInt(words[1]));
      case "!link" ->
          Files.createSymbolicLink(bench.here().path().resolve(words[1]), Path.of(words[2]));
      case "!lose" -> bench.loseTree(words[1], words[2]);
      case "!many" -> bench.manyFiles(words[1], Integer.parseInt(words[2]));
      case "!node" -> bench.useNode(Integer.parseInt(words[1]));
      case "!outage" -> bench.swarm.registry().setDown(true);
      case "!pass" -> bench.swarm.pass(GoDuration.parse(words[1]));
      case "!remote" -> bench.isRemote = Boolean.parseBoolean(words[1]);
      case "!rm" -> Directories.deleteTree(bench.here().path().resolve(words[1]));
      case "!share" -> bench.swarm.shareFiles(Integer.parseInt(words[1]));
      case "!sparse" -> bench.sparseFile(words[1], Long.parseLong(words[2]));
      case "!unset" -> bench.environment.remove(words[1]);
      case "!write" -> bench.writeAs(words[1], Path.of(words[2]));
      default -> bench.skep(line).exits(0);
    }
  }

  private static String plan(PlanBench bench, String command) {
    var parts = command.split(" < ", 2);
    var answers = parts.length == 1 ? new String[0] : parts[1].split(" ");
    // The swarm has to be done with the commands before this one.
    bench.swarm.pass(Duration.ofSeconds(10));
    var before = bench.visibleState();
    bench.environment.put("SKEP_DEBUG", "1");
    var dry = bench.skep(parts[0].replaceFirst("^(compose )?\\w+", "$0 --dry-run"));
    assertUnchanged(before, bench, "a dry run of " + command);

    var run = bench.skep(parts[0], answers);

    bench.environment.remove("SKEP_DEBUG");
    var lines = (run.err() + run.out()).lines().toList();
    lines.stream()
        .filter(line -> line.startsWith(STEP) || line.startsWith(FRAME))
        .forEach(REACHED::add);
    if (run.err().contains("nothing was changed") || (run.exit() != 0 && steps(run).isEmpty())) {
      assertUnchanged(before, bench, "the refusal of " + command);
    }
    return lines.stream()
            .filter(line -> !line.startsWith(FRAME) && !line.matches(PROGRESS))
            .map(line -> bench.normalized(line.replace(STEP, "step ")) + "\n")
            .collect(Collectors.joining())
        + "exit %d\n".formatted(run.exit())
        + (dry.exit() == run.exit() && steps(dry).equals(steps(run))
            ? ""
            : "dry run: exit %d, steps %s\n".formatted(dry.exit(), steps(dry)));
  }

  /// Shows only the lines that differ, because the whole state is too long to read.
  private static void assertUnchanged(String before, PlanBench bench, String cause) {
    var old = before.lines().toList();
    var now = bench.visibleState().lines().toList();
    assertThat(now.stream().filter(line -> !old.contains(line)).toList())
        .as("after " + cause)
        .isEqualTo(old.stream().filter(line -> !now.contains(line)).toList());
  }

  /// Each kind once, because a real run lists steps again when it plans again.
  private static List<String> steps(Run run) {
    return run.err()
        .lines()
        .filter(line -> line.startsWith(STEP))
        .map(line -> line.substring(STEP.length()))
        .distinct()
        .toList();
  }

  @Test
  @Order(2)
  void every_refusal_and_every_kind_of_step_has_a_case() throws IOException {

    if (CHOSEN.equals(".*")) {
      var steps =
          Stream.of(UpStep.class.getPermittedSubclasses()).map(it -> STEP + it.getSimpleName());
      var refusals = new PlannerCode().refusals().stream().map(FRAME::concat);

      assertThat(Stream.concat(steps, refusals).filter(it -> !REACHED.contains(it)))
          .as("without a case")
          .isEmpty();
    }
  }
}
