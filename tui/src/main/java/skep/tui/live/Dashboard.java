package skep.tui.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.base.LoginProgress;
import skep.base.ProcessDirectory;
import skep.client.ApiClient;
import skep.text.Failures;
import skep.tui.keys.KeyMap;
import skep.tui.keys.Keystroke;
import skep.tui.lists.Fetched;
import skep.tui.model.CommandLines;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.DemoKeys;
import skep.tui.model.DemoMode;
import skep.tui.model.DemoTour;
import skep.tui.model.LocalSetup;
import skep.tui.model.Popup;
import skep.tui.model.TimeKeys;
import skep.tui.resources.LocalProjects;
import skep.tui.screens.DashView;
import skep.tui.terminal.DashScreen;

/// The loop: takes an event, updates the model, makes the resulting calls and draws. Ends only when
/// the user leaves, or the terminal goes away.
public final class Dashboard {
  /// Between two drawings that no key asked for.
  private static final Duration PACE = Duration.ofMillis(150);

  private static final int QUEUE = 10_000;
  private static final int AT_ONCE = 500;
  private static final int AT_ONCE_ASKED = 4;

  /// Settings of a dashboard.
  ///
  /// @param isPlain whether only ASCII may be drawn
  /// @param notices messages to show at the start, such as mistakes in the keymap
  /// @param at a past time to open on
  public record Setup(
      CommandRunner desk,
      KeyMap keys,
      boolean isReadOnly,
      boolean isPlain,
      List<String> notices,
      Optional<Instant> at) {
    public Setup {
      notices = List.copyOf(notices);
    }
  }

  /// The swarm that commands are for.
  ///
  /// @param switches how often the user has moved on to another swarm behind the same client
  /// @param context name of the swarm on this machine; empty: it has none
  /// @param demo the swarm's nodes, if it is the demo of this process
  /// @param login must not block
  /// @param projects called on a thread that may block
  public record Connection(
      ApiClient client,
      int switches,
      String context,
      LocalSetup setup,
      Optional<DemoNodes> demo,
      Supplier<LoginProgress> login,
      Supplier<LocalProjects> projects) {
    boolean isSameAs(Connection other) {
      return client.equals(other.client) && switches == other.switches;
    }
  }

  /// The nodes of a demo. Called on a thread that may block.
  public interface DemoNodes {
    DemoMode mode();

    /// Sets the listener that is called when [#step] has a new result.
    void watch(Runnable listener);

    /// How far the swarm has formed. Does not block.
    ///
    /// @throws IOException if it could not be formed
    DemoTour.Step step() throws IOException;

    /// The step at which a dashboard begins or resumes the tour; empty once the tour has ended.
    Optional<DemoTour.Step> tour();

    /// Saves the tour's step when a dashboard closes, so that the next dashboard resumes there.
    /// Does not block.
    void pauseTour(Optional<DemoTour.Step> at);

    /// The message for a swarm that has formed.
    String greeting();

    /// @throws IOException with the reason for people
    void kill(String name) throws IOException;

    /// Starts all killed nodes again, and returns their names.
    List<String> revive() throws IOException;
  }

  /// How the dashboard was left.
  public enum Departure {
    QUIT,
    TO_PROMPT
  }

  private final Setup setup;
  private final DashScreen screen;
  private final LinkedBlockingQueue<Posted> events = new LinkedBlockingQueue<>(QUEUE);
  private final CommandWorker worker;
  private final StreamWorker streams;

  private final ExecutorService questions = workers("dash-questions", AT_ONCE_ASKED);

  private final ExecutorService demoKeys = workers("dash-demo", 1);

  private Departure departure = Departure.QUIT;
  private SwarmFeeds feeds;
  private DashModel model;

  private final InputGuard guard =
      new InputGuard(nanos -> LockSupport.parkNanos(nanos - System.nanoTime()));

  private boolean isOver;
  private volatile Optional<IOException> broken = Optional.empty();

  private Dashboard(Setup setup, DashScreen screen) {
    this.setup = setup;
    this.screen = screen;
    this.worker = new CommandWorker(setup.desk(), this::post);
    this.streams = new StreamWorker(setup.desk(), this::postOutput);
    this.feeds = feeds(setup.desk().connection());
    var settings =
        new DashModel.Settings(
            setup.isReadOnly(),
            false,
            true,
            false,
            ZoneId.systemDefault(),
            feeds.connection.context(),
            feeds.connection.client().hint(),
            feeds.demoMode());
    this.model =
        DashModel.start(screen.size(), setup.keys(), settings, Instant.now())
            .remembering(setup.desk().history())
            .withSetup(feeds.connection.setup())
            .withLines(setup.desk())
            .withTour(feeds.connection.demo().flatMap(DemoNodes::tour));
    setup.at().ifPresent(time -> model = TimeKeys.to(model, time));
  }

  private SwarmFeeds feeds(Connection connection) {
    return new SwarmFeeds(
        connection,
        setup.desk(),
        questions,
        event -> post(new Posted.Event(event, Optional.of(connection))));
  }

  /// Moves to the swarm that commands are for, if this command has changed that.
  private void ended(DashEvent.Ran command) throws IOException {
    worker.ended(command.id());
    var connection = setup.desk().connection();
    model = model.withSetup(connection.setup());
    if (connection.isSameAs(feeds.connection)) {
      update(command);
      if (!model.lines().isReading(model.runs().find(command.id()).orElseThrow().command())) {
        feeds.findProjects();
      }
      return;
    }
    feeds.close();
    feeds = feeds(connection);
    update(
        new DashEvent.Switched(
            command, connection.context(), connection.client().hint(), feeds.demoMode()));
    feeds.start(TimeKeys.query(model));
  }

  private ExecutorService workers(String name, int threads) {
    return Executors.newFixedThreadPool(
        threads,
        Thread.ofPlatform()
            .daemon(true)
            .name(name)
            .uncaughtExceptionHandler((_, bug) -> failed(bug))
            .factory());
  }

  /// Opens the screen, and shows the dashboard until it is left. The screen stays open.
  ///
  /// @throws IOException when the terminal goes away
  public static Departure run(Setup setup, DashScreen screen) throws IOException {
    var dashboard = new Dashboard(setup, screen);
    dashboard.loop();
    return dashboard.departure;
  }

  private sealed interface Posted {
    /// @param source of an event about a swarm. The event is dropped if that swarm is no longer
    ///   shown
    record Event(DashEvent event, Optional<Connection> source) implements Posted {}

    record Typed(Keystroke keystroke) implements Posted {}

    /// The size may have changed, or the screen may have been drawn over.
    record Changed() implements Posted {}
  }

  /// Input that does not fit into the queue is dropped: only a paste without marks is that long.
  private final class Listener implements DashScreen.Listener {
    @Override
    public void typed(Keystroke keystroke) {
      var _ = events.offer(new Posted.Typed(keystroke));
    }

    @Override
    public void changed() {
      var _ = events.offer(new Posted.Changed());
    }

    @Override
    public void failed(IOException cause) {
      broken = Optional.of(cause);
      changed();
    }
  }

  /// Any thread may call it.
  private void post(DashEvent event) {
    post(new Posted.Event(event, Optional.empty()));
  }

  /// Leaves room in the queue for keys, however much a command prints.
  private void postOutput(DashEvent event) {
    while (events.size() > AT_ONCE && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(PACE.toNanos() / 10);
    }
    post(event);
  }

  private void post(Posted event) {
    try {
      // A command that is being stopped still prints, and `put` refuses an interrupted thread.
      if (!events.offer(event)) {
        events.put(event);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void loop() throws IOException {
    setup.notices().forEach(text -> post(new DashEvent.Noticed(text)));
    if (model.tour().equals(Optional.of(DemoTour.Step.FOUNDING))) {
      feeds.connection.demo().orElseThrow().watch(new Listener()::changed);
    } else {
      feeds.start(TimeKeys.query(model));
    }
    try {
      screen.open(new Listener());
      draw();
      boolean isDue = false;
      long drawn = System.nanoTime();
      while (!isOver) {
        long wait = isDue ? Math.max(0, PACE.toNanos() - (System.nanoTime() - drawn)) : untilTick();
        var event = Optional.ofNullable(events.poll(wait, TimeUnit.NANOSECONDS));
        followLogin();
        followDemo();
        update(new DashEvent.Ticked(Instant.now()));
        boolean isUrgent = event.isEmpty();
        isDue = true;
        var batch = new ArrayList<Posted>(event.stream().toList());
        events.drainTo(batch, AT_ONCE);
        for (var posted : batch) {
          if (broken.isPresent()) {
            throw broken.get();
          }
          isUrgent |= !isOver && handle(posted);
        }
        if (isUrgent || System.nanoTime() - drawn >= PACE.toNanos()) {
          draw();
          drawn = System.nanoTime();
          isDue = false;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      feeds.connection.demo().ifPresent(demo -> demo.pauseTour(model.tour()));
      feeds.close();
      streams.close();
      worker.close();
      questions.shutdownNow();
      // An interrupt would leave a node half stopped.
      demoKeys.shutdown();
    }
  }

  private void followLogin() throws IOException {
    var login = feeds.connection.login().get();
    if (login.notice().isPresent() && !login.notice().equals(model.login().notice())) {
      update(new DashEvent.Noticed(login.notice().get()));
    }
    model = model.withLogin(login);
  }

  /// Begins to read the demo's swarm once its first node answers.
  private void followDemo() throws IOException {
    if (!DemoTour.isForming(model)) {
      return;
    }
    var demo = feeds.connection.demo().orElseThrow();
    var before = model.tour().orElseThrow();
    var step = demo.step();
    model = model.withTour(Optional.of(step));
    if (step != before && before == DemoTour.Step.FOUNDING) {
      feeds.start(TimeKeys.query(model));
    }
    if (step != before && step == DemoTour.Step.STARTING) {
      // The demo's generated history causes no event, so it has to be fetched.
      feeds.carryOut(new DashCall.Refresh());
      update(new DashEvent.Noticed(demo.greeting()));
    }
  }

  private static long untilTick() {
    var now = Instant.now();
    var next = now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    return Math.max(1_000_000, Duration.between(now, next).toNanos());
  }

  /// Whether the event is drawn at once. Only output needs throttling here, because the watch
  /// already limits the rate of the swarm's changes.
  private static boolean isUrgent(DashEvent event) {
    return !(event instanceof DashEvent.Printed
        || event instanceof DashEvent.Streamed
        || event instanceof DashEvent.Logged
        || event instanceof DashEvent.LastWords);
  }

  /// Returns whether the result must be drawn at once.
  private boolean handle(Posted posted) throws IOException {
    switch (posted) {
      case Posted.Typed(var keystroke) -> take(guard.typed(model, keystroke));
      case Posted.Changed _ -> {
        screen.refresh();
        update(new DashEvent.Resized(screen.size()));
      }
      case Posted.Event(var event, var source) -> {
        if (event instanceof DashEvent.Ran command) {
          ended(command);
        } else if (source.orElse(feeds.connection).equals(feeds.connection)) {
          update(event);
          feeds.handled(event);
        }
        return isUrgent(event);
      }
    }
    return true;
  }

  private void update(DashEvent event) throws IOException {
    take(DashUpdate.update(model, event));
  }

  private void take(DashUpdate.DashStep step) throws IOException {
    model = step.model();
    feeds.want(TimeKeys.query(model));
    for (var call : step.calls()) {
      carryOut(call);
    }
  }

  private void draw() throws IOException {
    var frame = DashView.draw(model, setup.isPlain());
    guard.drawn(model, frame, screen.show(frame));
  }

  private void carryOut(DashCall call) throws IOException {
    switch (call) {
      case DashCall.Run(var id, var line) -> worker.run(id, line);
      case DashCall.Streaming(var lines) -> streams.runOnly(lines);
      case DashCall.Answer(var id, var text) -> worker.answer(id, text);
      case DashCall.Stop(var id) -> worker.stop(id);
      case DashCall.Complete(var line) -> questions.execute(() -> complete(line));
      case DashCall.Read read -> feeds.carryOut(read);
      case DashCall.Copy(var text) -> screen.copy(text);
      case DashCall.Alert(var text) -> screen.alert(text);
      case DashCall.Lend(var line) -> lend(line);

      case DashCall.Save(var name, var lines) -> save(name, lines);
      case DashCall.Mouse(var isOn) -> screen.mouse(isOn);
      case DashCall.Redraw _ -> screen.forget();
      case DashCall.Suspend _ -> {
        screen.suspend();
        update(new DashEvent.Resized(screen.size()));
      }
      case DashCall.KillNode(var name) ->
          feeds.connection.demo().ifPresent(demo -> demoKeys.execute(() -> kill(demo, name)));
      case DashCall.ReviveNodes _ ->
          feeds.connection.demo().ifPresent(demo -> demoKeys.execute(() -> revive(demo)));
      case DashCall.ToPrompt _ -> {
        departure = Departure.TO_PROMPT;
        isOver = true;
      }
      case DashCall.Quit _ -> isOver = true;
    }
  }

  private void kill(DemoNodes demo, String name) {
    try {
      demo.kill(name);
      post(
          new DashEvent.Noticed(
              "killed %s: it counts as down after about 15 s; %s revives it"
                  .formatted(name, DemoKeys.REVIVE)));
    } catch (IOException e) {
      post(new DashEvent.Noticed("not killed: " + Failures.message(e)));
    }
  }

  private void revive(DemoNodes demo) {
    try {
      var names = demo.revive();
      post(
          new DashEvent.Noticed(
              names.isEmpty() ? "no node was killed" : "revived " + String.join(", ", names)));
    } catch (IOException e) {
      post(new DashEvent.Noticed("not revived: " + Failures.message(e)));
    }
  }

  private void lend(String line) throws IOException {
    // A command that Ctrl-C does not end is left behind, and has no outcome.
    var outcome = new AtomicReference<>(new CommandRunner.Outcome(CommandRuns.INTERRUPTED, "", ""));
    screen.lend(() -> outcome.set(setup.desk().lend(line)));
    update(new DashEvent.Resized(screen.size()));
    var result = requireNonNull(outcome.get());
    update(new DashEvent.Returned(line, result.exit(), result.err()));
  }

  /// The stack trace is not shown on the screen.
  private void failed(Throwable bug) {
    post(new DashEvent.Noticed("this is a bug in skep: " + bug));
  }

  private void complete(String line) {
    post(new DashEvent.Completed(line, setup.desk().complete(line)));
  }

  private void save(String name, List<String> lines) {
    var file = ProcessDirectory.absolute(Path.of(name));
    try {
      Files.writeString(file, String.join("\n", lines) + "\n", UTF_8);
      post(new DashEvent.Noticed("saved to " + file));
    } catch (IOException e) {
      post(new DashEvent.Noticed("could not save to %s: %s".formatted(file, Failures.message(e))));
    }
  }

  /// The shell's commands, for the dashboard. Called on threads that may block.
  public interface CommandRunner extends CommandLines {

    /// @param exit code, as a shell would see it
    record Outcome(int exit, String out, String err) {}

    /// The user, as a running command sees them. Any thread may call it.
    interface Dialog {
      void printed(List<String> lines);

      /// Waits for the answer; empty if the user has stopped the command.
      Optional<String> ask(String prompt, boolean isSecret);
    }

    /// The swarm to show now. Commands are for that swarm until the next call.
    Connection connection();

    /// A shell for one line, which stays with its swarm and its project whatever other lines do.
    interface BoundShell {
      /// Runs the line, without its leading `skep`, to its end.
      Outcome run(String line, Dialog dialog);

      /// If the finished line has selected another swarm, switches [#connection] to that swarm,
      /// unless a later line has already selected one. Does not block.
      void applySwitch();
    }

    /// Binds a shell to the swarm of [#connection]. Does not block.
    BoundShell bind();

    /// Runs a command that only reads, given as words, to its end.
    Outcome ask(List<String> command);

    /// Runs a command that has the terminal until it ends, on the calling thread.
    ///
    /// @return its exit code, and its errors if it failed
    Outcome lend(String line);

    /// Runs an endless command until its thread is interrupted.
    ///
    /// @return its exit code
    int stream(String line, Consumer<List<String>> output);

    /// The services that `env set` would update for this variable of a project.
    List<String> receivers(String project, String variable);

    /// The swarms that this machine knows.
    List<Fetched.Context> contexts();

    /// What can follow the line.
    List<Popup.Candidate> complete(String line);

    /// Lines typed before, newest last.
    List<String> history();

    /// Keeps a line for later sessions.
    void remember(String line);
  }
}
