package skep.tui.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import skep.base.LoginProgress;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Style;
import skep.tui.keys.KeyMap;
import skep.tui.lists.DashRows;
import skep.tui.lists.DashUser;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.lists.ShownTime;
import skep.tui.logs.LogBook;
import skep.tui.resources.LocalProjects;

/// State of the dashboard.
///
/// @param swarm as last seen through the daemon
/// @param held what is shown instead while the screen is held still
/// @param repairing the object for which a step of a repair was chosen
/// @param logs the logs that are open
/// @param lastWords see [DashRows]; an empty text is not known yet, or there is none
/// @param echoedAt when the echo last changed
/// @param history command lines typed, newest last
/// @param streams the output of each endless command that runs, by its line
/// @param tour where the tour of the demo is; empty if there is none
@RecordBuilder
public record DashModel(
    SwarmView swarm,
    Optional<SwarmView> held,
    Trail trail,
    Popup popup,
    Echo echo,
    Runs runs,
    Optional<Ref> repairing,
    DashUser user,
    LogBook logs,
    SortedMap<String, String> lastWords,
    Settings settings,
    List<String> history,
    KeyMap keys,
    Size size,
    ShownTime time,
    Instant now,
    Fetched fetched,
    LocalProjects projects,
    LocalSetup setup,
    Instant echoedAt,
    boolean hidesLogPane,
    CommandLines lines,
    SortedMap<String, List<String>> streams,
    Optional<DemoTour.Step> tour,
    LoginProgress login)
    implements DashModelBuilder.With {
  /// A smaller window shows one line, and takes only the keys that leave.
  public static final Size SMALLEST = new Size(60, 15);

  private static final int HISTORY_KEPT = 500;

  /// The line that says what was done last.
  ///
  /// @param command as it can be pasted; empty: nothing was done yet
  /// @param text what came of it
  /// @param lines the number of lines that the command has printed, or 0 if `text` shows them all
  /// @param isOfCommand whether the text is about the command, so that both are shown together
  @RecordBuilder
  public record Echo(String command, String text, Style style, int lines, boolean isOfCommand)
      implements EchoBuilder.With {
    public static final Echo NOTHING = new Echo("", "", Style.PLAIN, 0, false);

    Echo saying(String text, Style style) {
      return with().text(text).style(style).lines(0).isOfCommand(false).build();
    }
  }

  /// @param isReadOnly whether nothing may be changed from here
  /// @param isAbsolute whether times of day are shown instead of ages
  /// @param isMouse whether the terminal sends mouse clicks
  /// @param isLeaving whether the next interrupt leaves the dashboard
  /// @param zone of the user
  /// @param context name of the swarm on this machine; empty: it has none
  /// @param hint what to do when no daemon answers
  @RecordBuilder
  public record Settings(
      boolean isReadOnly,
      boolean isAbsolute,
      boolean isMouse,
      boolean isLeaving,
      ZoneId zone,
      String context,
      String hint,
      DemoMode demo)
      implements SettingsBuilder.With {}

  public DashModel {
    lastWords = Collections.unmodifiableSortedMap(new TreeMap<>(lastWords));
    history = List.copyOf(history);
  }

  /// Before the first response.
  public static DashModel start(Size size, KeyMap keys, Settings settings, Instant now) {
    return DashModelBuilder.builder()
        .swarm(SwarmView.UNKNOWN)
        .trail(Trail.START)
        .popup(Popup.NONE)
        .echo(Echo.NOTHING)
        .runs(Runs.NONE)
        .user(DashUser.OPERATOR)
        .logs(LogBook.CLOSED)
        .lastWords(Collections.emptySortedMap())
        .settings(settings)
        .history(List.of())
        .keys(keys)
        .size(size)
        .time(ShownTime.NOW)
        .now(now)
        .fetched(Fetched.NOTHING)
        .projects(LocalProjects.NONE)
        .setup(LocalSetup.OF_SWARM)
        .echoedAt(now)
        .lines(CommandLines.UNKNOWN)
        .streams(Collections.emptySortedMap())
        .login(LoginProgress.NONE)
        .build();
  }

  /// Keeps only what belongs to the user: the settings and the commands.
  DashModel switched(String context, String hint, DemoMode demo) {
    var fresh =
        start(size, keys, settings.withContext(context).withHint(hint).withDemo(demo), now)
            .remembering(history)
            .withHidesLogPane(hidesLogPane)
            .withSetup(setup)
            .withLines(lines)
            .withEcho(echo)
            .withRuns(runs);
    return popup instanceof Popup.CommandWindow ? fresh.withPopup(popup) : fresh;
  }

  /// What the screen shows of the swarm.
  public DashRows dashRows() {
    return new DashRows(
        held.orElse(swarm),
        new DashRows.Clock(now, settings.zone(), settings.isAbsolute()),
        lastWords,
        fetched,
        time,
        user,
        settings.demo().routePort());
  }

  public Place here() {
    return trail.here();
  }

  boolean isReading(String line) {
    return lines.isReading(line);
  }

  /// Whether there is no swarm to show yet, as opposed to one that cannot be reached.
  public boolean isWelcome() {
    boolean isKnown = setup.expectsSwarm() || !settings.context().isEmpty();
    return !(isKnown || settings.demo().isOn())
        && swarm.objects().isEmpty()
        && swarm.connection() instanceof DaemonConnection.Lost lost
        && lost.kind() != LossKind.TOO_OLD
        && (lost.kind() == LossKind.REFUSED || !setup.expectsDaemon());
  }

  public boolean isTooSmall() {
    return size.width() < SMALLEST.width() || size.height() < SMALLEST.height();
  }

  /// Whether this is a top view, or the page on which the dashboard opens in a project's directory.
  public boolean isAtStart() {
    return trail.isTop()
        || (trail.crumbs().size() == 2
            && here().view() == View.STACK
            && !here().isZoomed()
            && here().about().equals(projects.current().map(Ref::stack)));
  }

  public DashModel with(Place place) {
    return withTrail(trail.with(place));
  }

  public DashModel at(Instant now) {
    return withNow(now);
  }

  /// Says something in the last line but one.
  public DashModel saying(String text, Style style) {
    return withEcho(echo.saying(text, style));
  }

  /// The command whose window is open.
  public Optional<Transcript> openRun() {
    return popup instanceof Popup.CommandWindow window ? runs.find(window.id()) : Optional.empty();
  }

  DashModel withRun(int id, UnaryOperator<Transcript> change) {
    return withRuns(runs.changed(id, change));
  }

  /// The height of the screen without the rows that the footer takes for further commands.
  public int usableHeight() {
    return size.height() + 1 - CommandRuns.rows(this).size();
  }

  /// Pauses or resumes the screen.
  public DashModel paused() {
    return withHeld(held.isPresent() ? Optional.empty() : Optional.of(swarm));
  }

  /// With lines typed in earlier sessions.
  public DashModel remembering(List<String> lines) {
    return withHistory(lines);
  }

  /// With one more line typed.
  public DashModel remembering(String line) {
    var lines = new ArrayList<>(history);
    lines.remove(line);
    lines.add(line);
    return remembering(
        lines.size() > HISTORY_KEPT
            ? lines.subList(lines.size() - HISTORY_KEPT, lines.size())
            : lines);
  }

  /// History of the views that were opened.
  ///
  /// @param crumbs from the top view down to the place shown; never empty
  /// @param past crumbs of before, newest last
  /// @param future crumbs that were gone back from, nearest last
  public record Trail(List<Place> crumbs, List<List<Place>> past, List<List<Place>> future) {
    private static final int KEPT = 50;

    public static final Trail START =
        new Trail(List.of(Place.of(View.OVERVIEW)), List.of(), List.of());

    public Trail {
      crumbs = List.copyOf(crumbs);
      past = List.copyOf(past);
      future = List.copyOf(future);
    }

    public Place here() {
      return crumbs.getLast();
    }

    /// The same place with other display settings.
    public Trail with(Place place) {
      var changed = new ArrayList<>(crumbs);
      changed.set(crumbs.size() - 1, place);
      return new Trail(changed, past, future);
    }

    /// One level down.
    public Trail down(Place place) {
      var deeper = new ArrayList<>(crumbs);
      deeper.add(place);
      return to(deeper);
    }

    /// One level up; the same when at the top.
    public Trail up() {
      return crumbs.size() == 1 ? this : to(crumbs.subList(0, crumbs.size() - 1));
    }

    public boolean isTop() {
      return crumbs.size() == 1;
    }

    /// To a top view.
    public Trail to(View view) {
      return isTop() && here().view() == view ? this : to(List.of(Place.of(view)));
    }

    public Trail back() {
      if (past.isEmpty()) {
        return this;
      }
      return new Trail(past.getLast(), past.subList(0, past.size() - 1), plus(future, crumbs));
    }

    public Trail forward() {
      if (future.isEmpty()) {
        return this;
      }
      return new Trail(future.getLast(), plus(past, crumbs), future.subList(0, future.size() - 1));
    }

    /// Between the last two.
    public Trail last() {
      return past.isEmpty() ? forward() : back();
    }

    private Trail to(List<Place> next) {
      return new Trail(next, plus(past, crumbs), List.of());
    }

    private static List<List<Place>> plus(List<List<Place>> trails, List<Place> more) {
      var all = new ArrayList<>(trails);
      all.add(more);
      return all.size() > KEPT ? all.subList(1, all.size()) : all;
    }
  }
}
