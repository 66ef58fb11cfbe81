package skep.shell;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.cluster.sim.VirtualSwarm;
import skep.health.Problem;
import skep.health.Remedy;
import skep.health.Remedy.Consent;

/// A user who knows only the terminal, and obeys. The operator runs `status`, `why` or `doctor`,
/// types the command that the text advises, agrees to its questions, waits, and repeats that.
///
///     var visit = Operator.of(swarm, Map.of()).attend("status shop");
///     assertThat(visit.end()).isEqualTo(End.HEALTHY);
///     assertThat(visit.obeyed()).containsExactly("volume promote shop_data");
///
/// The operator judges nothing but its own progress. Whether the advice was good is for the caller
/// to tell, from containers, data and visitors.
public final class Operator {
  /// Among the typed lines of a [Run], this one answers every question by [#answer].
  public static final String AGREES = "(agrees)";

  /// The time that a command gets to take effect.
  public static final Duration PAUSE = Duration.ofSeconds(20);

  /// How often advice is read again that changes nothing or was obeyed, before it is final.
  private static final int PATIENCE = 3;

  /// The exit code of a command that has changed nothing, and may be typed again.
  private static final int NO_QUORUM = 6;

  private static final int ROUNDS_MAX = 20;

  private static final Pattern STYLE = Pattern.compile("\033\\[[0-9;]*m");
  private static final Pattern STATUS_LINE =
      Pattern.compile("^ +[a-z]+ +(ok|note|GAP|UNKNOWN|FAILING)\\b");
  private static final Pattern NAME_QUESTION =
      Pattern.compile("\\((\\S+)\\) to go on|\"(\\S+)\" to go on");
  private static final Pattern PLACEHOLDER = Pattern.compile("(^| )[A-Z][A-Z@-]{2,}( |$)");

  /// A command that ends its line, alone or after a dollar sign or a colon, and one that is said to
  /// start something. Others in a sentence are choices for a person.
  private static final Pattern ADVICE =
      Pattern.compile("(?:^ +|\\$ |: )skep ([^`;,]+)$|`skep ([^`]+)` starts it\\b");

  private static final Pattern EXPLAINS = Pattern.compile("(service )?why .*|doctor|status.*");
  private static final Pattern READS =
      Pattern.compile(
          "([a-z]+ )?(why|doctor|status|logs|inspect|releases|stats|ls|ps|df|info)( .*)?");

  private final Terminal terminal;
  private final boolean closesGaps;

  /// Where the operator types. Questions get the replies of [#answer].
  public interface Terminal {
    /// @param line without `skep`
    Screen type(String line);

    void pause(Duration length);
  }

  /// A command that has ended.
  ///
  /// @param text both of its streams
  public record Screen(String line, int exit, String text) {}

  /// Why the operator has stopped.
  public enum End {
    /// Nothing is shown as failing.
    HEALTHY,
    /// The advice is a step that only a person can do: it has a placeholder, or waits for a host.
    NEEDS_PERSON,
    /// Something fails, and the advice only reads or is prose.
    ONLY_READS,
    /// The advice is a command that was typed before.
    CIRCLE,
    /// An advised command was refused as wrong, or has named something that does not exist.
    REFUSED
  }

  /// @param screens everything that was typed, in order
  /// @param obeyed the lines among them that change something
  public record Visit(End end, List<Screen> screens, List<String> obeyed) {
    @Override
    public String toString() {
      return screens.stream()
          .map(it -> "$ skep %s\n%s# exit %d\n".formatted(it.line(), it.text(), it.exit()))
          .collect(Collectors.joining("", "", "# " + end));
    }
  }

  public Operator(Terminal terminal) {
    this(terminal, false);
  }

  private Operator(Terminal terminal, boolean closesGaps) {
    this.terminal = terminal;
    this.closesGaps = closesGaps;
  }

  /// @param environment such as `PWD`
  public static Operator of(VirtualSwarm swarm, Map<String, String> environment) {
    return of(swarm, environment, _ -> {});
  }

  /// @param afterEach is called when a command has ended, to check the world or to change it
  public static Operator of(
      VirtualSwarm swarm, Map<String, String> environment, Consumer<Screen> afterEach) {
    return new Operator(
        new Terminal() {
          @Override
          public Screen type(String line) {
            var run = swarm.skep(environment, line, AGREES);
            var screen = new Screen(line, run.exit(), run.out() + run.err());
            afterEach.accept(screen);
            return screen;
          }

          @Override
          public void pause(Duration length) {
            swarm.pass(length);
          }
        });
  }

  /// An operator who also obeys the gaps of `status` and the notes of `doctor`, after the failures.
  public Operator closingGaps() {
    return new Operator(terminal, true);
  }

  /// Agrees to a question. The reply is empty if the question asks for something else.
  public static String answer(String prompt) {
    return NAME_QUESTION
        .matcher(prompt)
        .results()
        .map(Operator::eitherGroup)
        .findFirst()
        .orElse(prompt.contains("[y/N]") ? "y" : "");
  }

  private static String eitherGroup(MatchResult found) {
    return found.group(1) != null ? found.group(1) : found.group(2);
  }

  public static boolean onlyReads(String line) {
    return READS.matcher(line).matches() || line.startsWith("node wait ");
  }

  /// Obeys until there is nothing left to type.
  ///
  /// @param look the line of `status`, `why` or `doctor` with which each round begins
  public Visit attend(String look) {
    var screens = new ArrayList<Screen>();
    var obeyed = new ArrayList<String>();
    int idleRounds = 0;
    for (int round = 0; round < ROUNDS_MAX; round++) {
      var shown = type(look, screens);
      if (!showsTrouble(shown)) {
        return new Visit(End.HEALTHY, screens, obeyed);
      }
      var read = new ArrayList<>(List.of(look));
      var change = firstChange(shown, read, screens);
      if (screens.stream().anyMatch(Operator::isRefusal)) {
        return new Visit(End.REFUSED, screens, obeyed);
      }
      if (change.isPresent() && !obeyed.contains(change.get())) {
        obeyed.add(change.get());
        idleRounds = 0;
        var result = typeChain(change.get(), screens);
        if (isRefusal(result)) {
          return new Visit(End.REFUSED, screens, obeyed);
        } else if (result.exit() == NO_QUORUM) {
          obeyed.removeLast();
        }
      } else if (++idleRounds == PATIENCE) {
        var end = read.stream().anyMatch(Operator::needsPerson) ? End.NEEDS_PERSON : End.ONLY_READS;
        return new Visit(change.isPresent() ? End.CIRCLE : end, screens, obeyed);
      }
      terminal.pause(PAUSE);
    }
    return new Visit(End.CIRCLE, screens, obeyed);
  }

  /// Types the commands of the problems' remedies, as a user of the dashboard does. For each error,
  /// the operator takes the remedies in order, up to and including the advised next one.
  ///
  /// @param problems returns the swarm's present problems
  public Visit takeRemedies(Supplier<List<Problem>> problems) {
    var screens = new ArrayList<Screen>();
    var obeyed = new ArrayList<String>();
    int idleRounds = 0;
    for (int round = 0; round < ROUNDS_MAX; round++) {
      var advice = problems.get().stream().filter(Problem::isError).map(Problem::advice).toList();
      if (advice.isEmpty()) {
        return new Visit(End.HEALTHY, screens, obeyed);
      }
      var change =
          changes(
                  advice.stream()
                      .flatMap(it ->
                          it
                              .remedies()
                              .subList(0, it.remedies().indexOf(it.next().orElseThrow()) + 1)
                              .stream()))
              .filter(line -> !obeyed.contains(line))
              .findFirst();
      if (change.isPresent()) {
        idleRounds = 0;
        var result = typeChain(change.get(), screens);
        if (result.exit() != NO_QUORUM) {
          obeyed.add(change.get());
        }
        if (isRefusal(result)) {
          return new Visit(End.REFUSED, screens, obeyed);
        }
      } else if (++idleRounds == PATIENCE) {
        boolean isRepeated =
            changes(advice.stream().flatMap(it -> it.next().stream())).findAny().isPresent();
        return new Visit(isRepeated ? End.CIRCLE : End.NEEDS_PERSON, screens, obeyed);
      }
      terminal.pause(PAUSE);
    }
    return new Visit(End.CIRCLE, screens, obeyed);
  }

  /// Returns the remedies' commands that are complete and change something, without the word
  /// `skep`.
  private static Stream<String> changes(Stream<Remedy> remedies) {
    return remedies
        .filter(it -> it.consent() != Consent.BY_HAND && it.consent() != Consent.PLACEHOLDER)
        .map(it -> it.command().substring("skep ".length()))
        .filter(line -> !onlyReads(line));
  }

  /// Goes through the advice from the top, and types what only reads, until a command would change
  /// something. An explanation may advise further commands.
  ///
  /// @param read the advice that this round has dealt with
  private Optional<String> firstChange(Screen shown, List<String> read, List<Screen> screens) {
    for (var line : advice(shown)) {
      if (read.contains(line)) {
        continue;
      }
      read.add(line);
      if (PLACEHOLDER.matcher(line).find()) {
        continue;
      } else if (!onlyReads(line)) {
        return Optional.of(line);
      }
      // The operator does not sit out a wait for a host that nobody starts.
      var next = type(line.startsWith("node wait ") ? line + " --timeout 1s" : line, screens);
      var change =
          EXPLAINS.matcher(line).matches()
              ? firstChange(next, read, screens)
              : Optional.<String>empty();
      if (change.isPresent()) {
        return change;
      }
    }
    return Optional.empty();
  }

  /// Types commands that are joined by `&&`, and returns the last one that ran.
  private Screen typeChain(String line, List<Screen> screens) {
    for (var part : line.split(" && skep ", -1)) {
      if (type(part, screens).exit() != 0) {
        break;
      }
    }
    return screens.getLast();
  }

  private Screen type(String line, List<Screen> screens) {
    var typed = terminal.type(line);
    screens.add(new Screen(line, typed.exit(), STYLE.matcher(typed.text()).replaceAll("")));
    return screens.getLast();
  }

  private static boolean needsPerson(String line) {
    return PLACEHOLDER.matcher(line).find() || line.startsWith("node wait ");
  }

  /// Wrong usage, an unknown name, a precondition that does not hold, or an unanswerable question.
  private static boolean isRefusal(Screen screen) {
    return List.of(2, 3, 4, 9).contains(screen.exit());
  }

  private boolean showsTrouble(Screen screen) {
    if (screen.line().startsWith("status")) {
      return screen.exit() != 0 && (screen.exit() != 10 || closesGaps);
    }
    return screen.exit() != 0 || screen.text().contains("problem: ") || !advice(screen).isEmpty();
  }

  /// The advised commands without `skep`, the most urgent first.
  public List<String> advice(Screen screen) {
    var urgent = new ArrayList<String>();
    var gaps = new ArrayList<String>();
    boolean isStatus = screen.line().startsWith("status");
    boolean isDoctor = screen.line().equals("doctor");
    var previous = "";
    // The table of `doctor` and the notes of `status` advise nothing.
    var section = isStatus || isDoctor ? new ArrayList<String>() : urgent;
    for (var row : screen.text().lines().toList()) {
      var state = STATUS_LINE.matcher(row).results().map(it -> it.group(1)).findFirst().orElse("");
      if (row.startsWith(" X ") || (isStatus && List.of("FAILING", "UNKNOWN").contains(state))) {
        section = urgent;
      } else if (row.startsWith(" i ") || (isStatus && state.equals("GAP"))) {
        section = gaps;
      } else if (isStatus && !state.isEmpty()) {
        section = new ArrayList<>();
      }
      // The details of `why` list all ways out, among which a person has to choose.
      boolean isChoice =
          !isDoctor
              && (previous.matches(" +\\d+\\. .*")
                  || (row.matches(" +.*: skep .*") && !previous.startsWith("problem: ")));
      previous = row;
      if (isStatus ? row.contains("$ skep ") : !isChoice) {
        section.addAll(ADVICE.matcher(row).results().map(it -> eitherGroup(it).strip()).toList());
      }
    }
    if (closesGaps) {
      urgent.addAll(gaps);
    }
    return urgent;
  }
}
