package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Pacer;
import skep.common.watch.SwarmViews;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.shell.ClientApi;
import skep.shell.Operator;
import skep.shell.Operator.End;
import skep.shell.Operator.Screen;
import skep.shell.Run;
import skep.shell.command.CommandContext;

/// A virtual swarm with the project `shop` and an operator who obeys. It records the kinds of
/// problem that the advice has ended.
final class ObeyedSwarm implements AutoCloseable {
  private static final int VISITS = 10;

  final VirtualSwarm swarm;
  final ComposeDirectory project;
  final Set<String> cured = new TreeSet<>();

  private final Map<String, String> environment;
  private long served;
  private long failed;

  /// Programs in `directory` come first on the operator's PATH.
  ObeyedSwarm(Path directory, int workers) throws IOException {
    this(
        directory, new VirtualSwarm(Collections.nCopies(workers, "worker").toArray(String[]::new)));
  }

  ObeyedSwarm(Path directory, VirtualSwarm swarm) throws IOException {
    this.swarm = swarm;
    project = ComposeDirectory.create(directory, "shop");
    environment =
        Map.of(
            "HOME",
            "/nowhere",
            "PWD",
            project.path().toString(),
            "PATH",
            directory + ":/usr/bin:/bin");
  }

  Run skep(String line) {
    return swarm.skep(environment, swarm.client(1), line, Operator.AGREES);
  }

  /// The operator follows `look` until the problem is gone. Others may remain, such as a dead host.
  ///
  /// @return the commands that changed something
  List<String> obey(ProblemKind kind, String look) {
    return obey(kind, look, () -> {});
  }

  /// @param meanwhile runs after each command
  List<String> obey(ProblemKind kind, String look, Runnable meanwhile) {
    var problem = await(kind);
    var terminal =
        new Operator.Terminal() {
          @Override
          public Screen type(String line) {
            var run = skep(line);
            meanwhile.run();
            return new Screen(line, run.exit(), run.out() + run.err());
          }

          @Override
          public void pause(Duration length) {
            swarm.pass(length);
          }
        };
    var operator = new Operator(terminal);
    var visit = (problem.isError() ? operator : operator.closingGaps()).attend(look);

    assertThat(visit.end()).as("%s", visit).isNotIn(End.CIRCLE, End.REFUSED);
    assertThat(problems()).as("%s", visit).noneMatch(it -> isSame(it, problem));
    cured.add(kind.word());
    return visit.obeyed();
  }

  /// For advice that leaves a decision to a person, who picks one of the printed commands.
  ///
  /// @param start the first words of that command
  /// @param values each placeholder, followed by its value
  void choose(ProblemKind kind, String look, String start, String... values) {
    var problem = await(kind);
    var line = printed(look, start);
    for (int i = 0; i < values.length; i += 2) {
      assertThat(line).contains(values[i]);
      line = line.replace(values[i], values[i + 1]);
    }
    skep(line).exits(0);
    awaitEnd(problem);
  }

  /// Types the first command among the ways out of a volume's problem.
  void chooseFirst(ProblemKind kind, String look) {
    var problem = await(kind);
    skep(found(look, "What you can do:\n(?:.*\n)*? +skep (.*)")).exits(0);
    awaitEnd(problem);
  }

  void awaitEnd(Problem problem) {
    until("the end of " + problem, all -> all.stream().noneMatch(it -> isSame(it, problem)));
    cured.add(problem.kind().word());
  }

  /// The first command in the output of `look` that begins with these words, without `skep`.
  String printed(String look, String start) {
    return found(look, "skep (\\Q" + start + "\\E[^`;,\n]*)");
  }

  private String found(String look, String pattern) {
    var command = Pattern.compile(pattern);
    var text = skep(look).out();
    assertThat(text).containsPattern(command);
    return command.matcher(text).results().findFirst().orElseThrow().group(1);
  }

  /// A dead node is another problem once no service waits for it.
  private static boolean isSame(Problem one, Problem other) {
    return one.kind() == other.kind()
        && one.id().equals(other.id())
        && one.services().isEmpty() == other.services().isEmpty();
  }

  Problem await(ProblemKind kind) {
    Predicate<Problem> isOfKind = problem -> problem.kind() == kind;
    var found = until(kind.word(), all -> all.stream().anyMatch(isOfKind));
    return found.stream().filter(isOfKind).findFirst().orElseThrow();
  }

  /// Waits for about five virtual minutes, and reads the list less and less often.
  private List<Problem> until(String what, Predicate<List<Problem>> test) {
    var problems = problems();
    for (int round = 1; round <= 20 && !test.test(problems); round++) {
      swarm.pass(Duration.ofMillis(100L * round * round));
      problems = problems();
    }
    assertThat(problems).matches(it -> test.test(List.copyOf(it)), what);
    return problems;
  }

  List<Problem> problems() {
    var plain = Run.context(environment);
    var context =
        new CommandContext(
            plain.console(),
            new ClientApi(swarm.client(1)),
            new SwarmTime(swarm),
            plain.daemonStarter(),
            plain.nodeEntry(),
            plain.release());
    var view = new SwarmViews(context.api()).of(Optional.empty());
    assertThat(view.unread()).isEmpty();
    return view.problemList(view.asOf());
  }

  private record SwarmTime(VirtualSwarm swarm) implements Pacer {
    @Override
    public Instant now() {
      return swarm.now();
    }

    @Override
    public void pause(Duration length) {
      swarm.pass(length);
    }

    @Override
    public Watch onInterrupt(Runnable farewell) {
      return () -> {};
    }
  }

  /// Requests the only route of a swarm with one node a few times, and counts the responses as its
  /// proxy would.
  ///
  /// @return whether all requests were served
  boolean visit() {
    var route = swarm.ingressTable().httpRoutes().getFirst();
    if (route.maintenance().isPresent()) {
      return false;
    }
    long before = failed;
    for (int i = 0; i < VISITS; i++) {
      if (route.backends().stream().limit(1).anyMatch(task -> responds(task.port()))) {
        served++;
      } else {
        failed++;
      }
    }
    var answers = List.of(0L, served, 0L, 0L, failed);
    swarm.reportRoutes(
        new RouteCounters(route.spec().match(), 0, answers, 0, 0, 0, List.of(), Optional.empty()));
    return failed == before;
  }

  private static boolean responds(int port) {
    try {
      var url = URI.create("http://127.0.0.1:" + port).toURL();
      var connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
      try {
        return connection.getResponseCode() == 200;
      } finally {
        connection.disconnect();
      }
    } catch (IOException _) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    swarm.close();
  }
}
