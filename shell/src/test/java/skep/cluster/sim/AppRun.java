package skep.cluster.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.client.ApiException;
import skep.cluster.sim.AppCell.Expected;
import skep.cluster.sim.AppVisitors.Counts;
import skep.cluster.sim.Application.Flaw;
import skep.cluster.sim.Application.Trait;
import skep.cluster.sim.SimProject.Release;
import skep.cluster.sim.UserCommand.Kind;
import skep.cluster.transfer.Connections;
import skep.core.urls.ProbeReply;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// Runs one [AppCell]: a first `up`, the `up` of the new version, the same `up` again, and
/// `releases`. It judges only what a user and the visitors can see.
final class AppRun {
  static final String UP = "up --pull never";
  private static final int OLD = 1;
  private static final int NEW = 2;

  /// The default of `--timeout`, with the canary's time and a margin.
  private static final Duration DEADLINE = Duration.ofMinutes(6);

  /// For the tasks that are told to stop after a command has ended.
  private static final Duration SETTLING = Duration.ofSeconds(30);

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(30);

  /// The ways in which a cell can be wrong.
  enum Wrong {
    GOOD_FAILS('G', "a good version fails"),
    BAD_SUCCEEDS('B', "a bad version succeeds"),
    RUNS('T', "the wrong tasks run"),
    REPEAT('R', "the repeated up has another verdict"),
    VISITORS('V', "visitors fail needlessly"),
    WORDS('W', "the words are false or missing"),
    DEADLINE('D', "a command has no verdict in time"),
    ERROR('E', "the run ends with an exception");

    final char letter;
    final String meaning;

    Wrong(char letter, String meaning) {
      this.letter = letter;
      this.meaning = meaning;
    }
  }

  /// @param requests those of visitors while the command ran
  record Ended(int exit, String output, Counts requests, Duration time) {
    boolean hasSucceeded() {
      return exit == 0;
    }
  }

  private final AppCell cell;
  private final Path directory;
  private final SimScheduler world;
  private final SimCluster cluster;
  final AppTasks tasks;
  final AppVisitors visitors;
  private final SimDaemons daemons;
  private final Map<Wrong, String> wrongs = new EnumMap<>(Wrong.class);
  private final StringBuilder transcript = new StringBuilder();
  private final List<TransferStream> streams = new ArrayList<>();
  private Optional<SimThread> thread = Optional.empty();
  private int commands;

  /// Those of the running command.
  private int connections;

  /// @param directory for the Compose file; runs may use it one after the other
  AppRun(AppCell cell, long seed, Path directory) {
    this.cell = cell;
    this.directory = directory;
    world = new SimScheduler(new Random(seed).nextLong() + cell.toString().hashCode());
    cluster = SimCluster.withAddresses(world, cell.replicas() == 1 ? 1 : 2);
    cluster.network().delayNoMessages();
    cluster.network().repeatNoMessages();
    cluster.group().loseNoResponses();
    tasks = new AppTasks(world, cluster, cell.row(), cell.broken());
    visitors = new AppVisitors(world, cluster, cell, tasks);
    daemons =
        new SimDaemons(
            world,
            cluster,
            (task, request, timeout) -> tasks.probe(task.taskId(), request.path(), timeout));
    world.afterEveryEvent(() -> thread.ifPresent(SimThread::poll));
  }

  /// The commands with their output.
  String transcript() {
    return transcript.toString();
  }

  /// @return what was wrong, with the details
  Map<Wrong, String> run() {
    return run(this::deployNewVersion);
  }

  /// @param rest what happens after the first release
  Map<Wrong, String> run(Runnable rest) {
    try {
      world.runUntil(
          () ->
              cluster.committed().nodes().values().stream()
                  .noneMatch(it -> it.hostname().isEmpty()),
          Duration.ofMinutes(1));
      world.runFor(Duration.ofSeconds(2));
      visitors.start();
      if (deployFirstRelease()) {
        rest.run();
      }
    } catch (AssertionError failure) {
      Throwable cause = failure;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      var trace = List.of(cause.getStackTrace()).stream().limit(6).toList();
      require(wrongs.containsKey(Wrong.DEADLINE), Wrong.ERROR, cause + " at " + trace);
    } finally {
      thread.ifPresent(SimThread::cancel);
      streams.forEach(TransferStream::close);
    }
    return wrongs;
  }

  private boolean deployFirstRelease() {
    write(OLD);
    boolean hasSucceeded = up(UP).hasSucceeded();
    require(hasSucceeded, Wrong.GOOD_FAILS, "the first release fails");
    tasks.endFirstRelease();
    if (cell.row().has(Trait.RELOADS)) {
      visitors.reloadAfter(cell.row().pause().dividedBy(3));
      visitors.reloadAfter(cell.row().pause().plusSeconds(2));
    }
    if (cell.row().has(Trait.QUIET_BEFORE)) {
      visitors.stayAway(cell.row().pause());
    }
    world.runFor(cell.row().pause());
    return hasSucceeded;
  }

  private void deployNewVersion() {
    write(NEW);
    var line = UP + (cell.hasCanary() ? " --canary " + AppCell.CANARY_TIME.toSeconds() + "s" : "");
    var first = up(line);
    var expected = cell.expected();
    boolean isBad = cell.row().flaw().isPresent();
    checkAdvice(first);
    require(
        first.output().contains("cannot tell") == cell.isDownUnseen(),
        Wrong.WORDS,
        "up does not say rightly whether it can tell that the URL was down");
    if (first.hasSucceeded()) {
      require(
          expected != Expected.FAILS && expected != Expected.STAYS && !cell.leavesOwnUrlDown(),
          Wrong.BAD_SUCCEEDS,
          "up exits with 0");
    } else {
      require(expected != Expected.SUCCEEDS, Wrong.GOOD_FAILS, "up exits with " + first.exit());
    }
    if (first.hasSucceeded() && isBad) {
      // Later evidence may rightly change this verdict, so the command is not repeated.
      if (expected.allowsEither() && cell.broken() != Broken.THIS_URL) {
        AppWords.omission(first.output(), cell).ifPresent(why -> wrongs.put(Wrong.WORDS, why));
      }
      return;
    }
    if (wrongs.containsKey(Wrong.GOOD_FAILS) || wrongs.containsKey(Wrong.DEADLINE)) {
      return;
    }
    checkTasks(first);
    boolean staysDeployed = tasks.versions(AppShape.WEB).contains(NEW);
    var second = up(line);
    if (staysDeployed || !expected.allowsEither()) {
      require(
          second.exit() == first.exit(),
          Wrong.REPEAT,
          "up exits with %d, and then with %d".formatted(first.exit(), second.exit()));
    }
    checkAdvice(second);
    checkReleases(first, second);
    if (cell.sparesVisitors()) {
      world.runFor(AppVisitors.PATIENCE);
      int failed = first.requests().failed + second.requests().failed;
      require(failed == 0, Wrong.VISITORS, failed + " requests of visitors have failed");
    }
  }

  /// What was broken before is reported, and is not held against a good version.
  private void checkAdvice(Ended up) {
    // If a stop-first release interrupts a working site, `up` prints how to roll back. That hint
    // does not blame the version, so the check ignores it.
    var wayBack = "(?m)(^warning: http://shop.test is down: .*)\\n  to go back .*";
    boolean mayHaveGap = !cell.startsFirst() && !cell.isHomeDown();
    var output = mayHaveGap ? up.output().replaceAll(wayBack, "$1") : up.output();
    require(
        !cell.mustStay()
            || !Pattern.compile("rollback|rolled back|marked as bad").matcher(output).find(),
        Wrong.GOOD_FAILS,
        "up takes the version back, or advises that");
    // An error names only one URL, which may be the project's own.
    boolean isAdminDown =
        !cell.row().has(Trait.NOTHING_WORKS)
            && (cell.broken() == Broken.OTHER_URL || cell.broken() == Broken.OTHER_SERVICE);
    require(
        !isAdminDown
            || !cell.mustStay()
            || Pattern.compile(Broken.ROUTE + " (was down|does not work)").matcher(output).find(),
        Wrong.WORDS,
        "up does not say that the other URL fails");
  }

  private void checkTasks(Ended up) {
    var shape = cell.shape();
    if (up.hasSucceeded() || cell.expected() == Expected.STAYS) {
      awaitVersion(shape.changed(), NEW);
    } else if (shape == AppShape.VOLUME) {
      world.runFor(Duration.ofSeconds(5));
      require(
          !tasks.hasOldVersionReturned(), Wrong.RUNS, "the old version has returned to its data");
    } else if (cell.expected() == Expected.FAILS) {
      // A crash takes back only the service that has crashed.
      awaitVersion(endsTask() ? List.of(AppShape.WEB) : shape.changed(), OLD);
    } else {
      world.runUntil(() -> !tasks.versions(AppShape.WEB).contains(NEW), SETTLING);
    }
  }

  private boolean endsTask() {
    return cell.row().flaw().filter(Flaw::endsTask).isPresent();
  }

  private void awaitVersion(List<String> services, int version) {
    for (var service : services) {
      var wanted = Collections.nCopies(service.equals(AppShape.WEB) ? cell.replicas() : 1, version);
      boolean isReached = world.runUntil(() -> tasks.versions(service).equals(wanted), SETTLING);
      require(
          isReached,
          Wrong.RUNS,
          "%s runs the versions %s, not %s".formatted(service, tasks.versions(service), wanted));
    }
  }

  private void checkReleases(Ended first, Ended second) {
    var releases = command(Kind.NODE, "releases").output();
    long succeeded = releases.lines().filter(line -> line.contains("succeeded")).count();
    require(
        (succeeded > 1) == (first.hasSucceeded() || second.hasSucceeded()),
        Wrong.WORDS,
        "`releases` and the exit codes disagree");
    if (cell.expected() == Expected.FAILS && wrongs.isEmpty()) {
      require(
          releases.contains("rolled back") == (cell.shape() != AppShape.VOLUME),
          Wrong.WORDS,
          "`releases` does not tell rightly whether the version was rolled back");
    }
  }

  private void require(boolean isRight, Wrong wrong, String details) {
    if (!isRight) {
      wrongs.putIfAbsent(wrong, details);
    }
  }

  /// Deploys this version of the changing services.
  Ended up(int version) {
    write(version);
    return up(UP);
  }

  /// Deploys this Compose file.
  Ended up(String file, String flags) {
    write(file);
    return up((UP + " " + flags).strip());
  }

  /// Returns an empty list, which is filled with the service's running versions after `time`.
  List<Integer> versionsAfter(String service, Duration time) {
    var versions = new ArrayList<Integer>();
    world.schedule(time, () -> versions.addAll(tasks.versions(service)));
    return versions;
  }

  void awaitTask(String service) {
    world.runUntil(() -> tasks.listens(service), DEADLINE);
    world.runFor(Duration.ofSeconds(1));
  }

  Ended skep(String line) {
    return command(Kind.NODE, line);
  }

  /// The worker's daemon and containers die. Its link closes, so the leader takes that for a
  /// restart of the daemon, and keeps the node's tasks for a while.
  void crashWorkerAfter(Duration delay) {
    var worker = List.copyOf(cluster.hosts().values()).getLast();
    world.schedule(
        delay,
        () -> {
          worker.die(false);
          worker.engine.hostDied();
        });
  }

  void pass(Duration time) {
    world.runFor(time);
  }

  private void write(int version) {
    write(
        cell.shape()
            .composeFile(
                version, cell.replicas(), cell.row().has(Trait.BLIND_HEALTH_CHECK), cell.broken()));
  }

  private void write(String file) {
    try {
      Files.writeString(directory.resolve("compose.yaml"), file);
      // Keeps git from reading a repository that contains the directory.
      Files.writeString(directory.resolve(".git"), "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Ended up(String line) {
    var up = command(Kind.UP, line);
    require(up.exit() == 0 || up.exit() == 1, Wrong.DEADLINE, "up exits with " + up.exit());
    AppWords.contradiction(up.output(), up.hasSucceeded(), up.requests().sent)
        .ifPresent(why -> wrongs.putIfAbsent(Wrong.WORDS, why));
    return up;
  }

  private Ended command(Kind kind, String line) {
    var start = world.now();
    var release = new Release(0, directory, new TreeMap<>());
    var command = new UserCommand("c" + ++commands, kind, release, line, List.of(), start);
    var requests = visitors.count();
    connections = 0;
    var output = new ByteArrayOutputStream();
    var exits = new ArrayList<Integer>();
    var running =
        new SimThread(
            world,
            () -> {
              var connection =
                  new SimConnection(world, daemons, thread.orElseThrow(), command, () -> false)
                      .reaching(this::connect);
              exits.add(SimShell.run(connection, command, new PrintStream(output, true, UTF_8)));
            });
    thread = Optional.of(running);
    world.schedule(Duration.ZERO, running::start);
    try {
      if (!world.runUntil(() -> !exits.isEmpty(), DEADLINE)) {
        wrongs.put(Wrong.DEADLINE, "`%s` hangs".formatted(line));
        throw new AssertionError("the run cannot go on");
      }
    } finally {
      transcript.append("$ skep %s\n%s".formatted(line, output.toString(UTF_8)));
    }
    thread = Optional.empty();
    transcript.append(
        "# exit %d after %d s; %d of %d requests failed; web runs %s\n"
            .formatted(
                exits.getFirst(),
                Duration.between(start, world.now()).toSeconds(),
                requests.failed,
                requests.sent,
                tasks.versions(AppShape.WEB)));
    return new Ended(
        exits.getFirst(), output.toString(UTF_8), requests, Duration.between(start, world.now()));
  }

  /// The connection over which `up` asks for the URL itself. The task has responded in virtual time
  /// before the command gets the stream. A task that stays silent is reported as unreachable,
  /// because the command measures silence with the real clock.
  private TransferStream connect(TransferRequest request) {
    var own = thread.orElseThrow();
    var task = Objects.requireNonNull(request.params().get(TaskTransfers.TASK));
    // The path is not known yet. The command asks for the routes in the order of their names.
    boolean isOfAdmin = cell.broken() == Broken.OTHER_URL && connections++ == 0;
    var path = isOfAdmin ? Broken.PATH : Application.HOME;
    var reply = own.exclusively(() -> tasks.probe(task, path, PROBE_TIMEOUT));
    own.await(reply::isDone, PROBE_TIMEOUT.multipliedBy(2));
    var response =
        switch (reply.getNow(new ProbeReply.Silent())) {
          case ProbeReply.Status status -> "HTTP/1.1 %d \r\n\r\n".formatted(status.code());
          case ProbeReply.Closed _ -> "";
          case ProbeReply other -> throw new ApiException(400, other.text(), "PRECONDITION", "");
        };
    try {
      var pair = Connections.pair();
      var near = TransferStream.over(pair.near(), "the node");
      var far = TransferStream.over(pair.far(), "the command");
      streams.add(far);
      far.writeText("");
      far.out().write(response.getBytes(UTF_8));
      far.out().close();
      return near;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
