package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.shell.Views.NOW;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import skep.cluster.api.swarm.ManagerFaults;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.model.ModelJson;
import skep.model.Node;
import skep.shell.dispatch.Shell;

/// Each kind of problem has a test that [Obeys] its advice, or real problems of that kind show that
/// its advice changes nothing.
final class AdviceCoverageTest {
  /// The fix is a command that only reads.
  private static final Set<ProblemKind> READ =
      EnumSet.of(
          ProblemKind.MANAGER_CERTIFICATE,
          ProblemKind.MANAGER_UNREACHABLE,
          ProblemKind.NODE_SILENT,
          ProblemKind.NO_LEADER,
          ProblemKind.PORT_FAILING,
          ProblemKind.PROXY_FAILING,
          ProblemKind.ROLE_CHANGE_STUCK,
          ProblemKind.ROUTE_UNSERVED);

  /// The fix is work on a host. For an unknown kind, it is whatever the later version has sent.
  private static final Set<ProblemKind> BY_PERSON =
      EnumSet.of(
          ProblemKind.BACKGROUND_JOB,
          ProblemKind.CAPACITY_LOW,
          ProblemKind.CLOCK_SKEW,
          ProblemKind.ENGINE_SILENT,
          ProblemKind.LEADER_STALLED,
          ProblemKind.MANAGER_UNUSABLE,
          ProblemKind.NETWORK_FAILING,
          ProblemKind.PROXY_FAILING,
          ProblemKind.RESOURCE_SHORT,
          ProblemKind.TUNNEL_MISSING,
          ProblemKind.UNKNOWN);

  private static final Pattern MARK =
      Pattern.compile("\n  @Obeys\\(([^)]*)\\)(.*?) (\\w+)\\([^\n]*\\{\n", Pattern.DOTALL);
  private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"");
  private static final Pattern RUNS = Pattern.compile("@(Test|ParameterizedTest|TestFactory)\\b");

  private static final List<Mark> MARKS = new ArrayList<>();
  private static final List<Problem> SAMPLES = new ArrayList<>();

  private enum Advice {
    CHANGES,
    READS,
    NEEDS_PERSON
  }

  /// @param runs whether JUnit runs the method
  private record Mark(String kind, String method, boolean runs) {}

  @BeforeAll
  static void findMarks() throws IOException {
    for (var module : List.of("shell", "lab")) {
      try (var files = Files.walk(Path.of("..", module, "src/test/java"))) {
        for (var file : files.filter(it -> it.toString().endsWith("Test.java")).toList()) {
          var text = Files.readString(file);
          if (text.contains("@Obeys(")) {
            MARKS.addAll(marks(file, text));
          }
        }
      }
    }
  }

  /// A mark is the first annotation of its method.
  private static List<Mark> marks(Path file, String text) {
    var marks = new ArrayList<Mark>();
    for (var found : MARK.matcher(text).results().toList()) {
      var method = file.getFileName() + " " + found.group(3);
      boolean runs = RUNS.matcher(found.group(2)).find() && !text.contains("@Disabled");
      WORD.matcher(found.group(1))
          .results()
          .forEach(word -> marks.add(new Mark(word.group(1), method, runs)));
    }
    return marks;
  }

  @BeforeAll
  static void causeProblems() {
    ProblemsEverywhereTest.faults()
        .forEach(fault -> {
          var swarm = new FaultySwarm();
          fault.inject().accept(swarm);
          SAMPLES.addAll(swarm.view().problemList(NOW));
        });
    var blocked = new FaultySwarm().route("blocked", "").proxy("ufw blocks 443/tcp");
    SAMPLES.addAll(blocked.view().problemList(NOW));
    SAMPLES.addAll(ManagerFaults.problems());
    SAMPLES.addAll(Views.managers(1).problemList(NOW));

    var stuck = ModelJson.read(Node.ManagerStatus.class, "{\"Message\":\"it does not catch up\"}");
    var nodes =
        List.of(
            Views.node("m1", "ready").withManagerStatus(Optional.of(stuck)),
            Views.node("n2", "disconnected"));
    SAMPLES.addAll(ProblemList.of(List.of(), nodes, List.of(), SwarmReports.NONE, NOW));
  }

  @ParameterizedTest
  @EnumSource
  void a_test_obeys_the_advice_or_it_changes_nothing(ProblemKind kind) {
    var claimed = EnumSet.noneOf(Advice.class);
    if (READ.contains(kind)) {
      claimed.add(Advice.READS);
    }
    if (BY_PERSON.contains(kind)) {
      claimed.add(Advice.NEEDS_PERSON);
    }

    if (claimed.isEmpty()) {
      assertThat(MARKS)
          .withFailMessage(
              "%s needs a test with @Obeys(\"%s\"). If its advice changes nothing, list it in this"
                  + " class, and cause such a problem",
              kind, kind.word())
          .anyMatch(mark -> mark.kind().equals(kind.word()));
    } else {
      var samples = SAMPLES.stream().filter(problem -> problem.kind() == kind).toList();
      assertThat(samples.stream().map(AdviceCoverageTest::advice).distinct())
          .as("the advice of %s", samples)
          .containsExactlyInAnyOrderElementsOf(claimed);
    }
  }

  @Test
  void each_mark_names_a_kind_and_is_on_a_test_that_runs() {
    assertThat(MARKS)
        .allMatch(mark -> ProblemKind.of(mark.kind()) != ProblemKind.UNKNOWN)
        .allMatch(Mark::runs);
  }

  @Test
  void a_change_is_found_in_any_form_of_advice() {
    var kinds =
        SAMPLES.stream().filter(it -> advice(it) == Advice.CHANGES).map(Problem::kind).toList();

    // A command counts whether it is in the problem's text or in its list of remedies.
    assertThat(kinds)
        .contains(
            ProblemKind.ROUTE_FAILING,
            ProblemKind.DATA_PATH_LOST,
            ProblemKind.DISK_FULL,
            ProblemKind.VOLUME_COPY);
    assertThat(changes("see `skep node df`, then `skep image prune`")).isTrue();
    assertThat(changes("skep node ls && skep node rm n2")).isTrue();
  }

  private static Advice advice(Problem problem) {
    if (changes(problem.text())
        || problem.advice().remedies().stream().anyMatch(it -> changes(it.command()))) {
      return Advice.CHANGES;
    }
    return problem.fix().matches("(on \\S+: )?skep .*") ? Advice.READS : Advice.NEEDS_PERSON;
  }

  /// `doctor` and `node wait` change nothing either, although they are not marked as reading.
  private static boolean changes(String text) {
    var table = CommandsForTests.table();
    return Stream.of(text.split("&&", -1))
        .flatMap(part -> CodeHints.in('"' + part.replace('"', '\'') + '"').stream())
        .map(line -> table.verbFirst(Stream.of(line.split(" +")).skip(1).toList()))
        .filter(words -> !String.join(" ", words).startsWith("node wait "))
        .anyMatch(words -> !words.getFirst().equals("doctor") && !Shell.isReading(table, words));
  }
}
