package skep.tui.keys;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Actions of keys outside of text fields and menus. None of it changes the swarm: what does is
/// behind [Do#ACTIONS] and [Do#COMMAND], and asks.
@SuppressWarnings("ImmutableEnumChecker") // Label is a record of strings
public sealed interface Action {

  record Label(String word, String help) {}

  Label label();

  /// Its name in the keymap file.
  default String word() {
    return label().word();
  }

  /// What it does, for people.
  default String help() {
    return label().help();
  }

  /// All of them, in the order in which help lists them.
  static List<Action> all() {
    var all = new ArrayList<Action>();
    all.addAll(List.of(Do.values()));
    all.addAll(List.of(Inspect.values()));
    all.addAll(List.of(Go.values()));
    all.addAll(List.of(Time.values()));
    all.addAll(List.of(ListAct.values()));
    all.addAll(List.of(Log.values()));
    all.addAll(List.of(Move.values()));
    return all;
  }

  static Optional<Action> named(String word) {
    return all().stream().filter(action -> action.word().equals(word)).findFirst();
  }

  /// Walking through what is shown.
  enum Move implements Action {
    UP("up", "one row up"),
    DOWN("down", "one row down"),
    LEFT("left", "one column left"),
    RIGHT("right", "one column right"),
    TOP("top", "first row"),
    BOTTOM("bottom", "last row"),
    PAGE_UP("page-up", "one page up"),
    PAGE_DOWN("page-down", "one page down"),
    HALF_UP("half-page-up", "half a page up"),
    HALF_DOWN("half-page-down", "half a page down"),
    PANE("next-pane", "next pane"),
    PANE_BACK("previous-pane", "previous pane");

    private final Label label;

    Move(String word, String help) {
      label = new Label(word, help);
    }

    @Override
    public Label label() {
      return label;
    }
  }

  /// Opening, closing, changing views.
  enum Go implements Action {
    OPEN("open", "open what the cursor is on"),
    BACK("back", "close, clear the filter, go up"),
    HISTORY_BACK("history-back", "where you were before"),
    HISTORY_FORWARD("history-forward", "and forward again"),
    LAST_VIEW("last-view", "between the last two views"),
    VIEW_1("overview", "overview"),
    VIEW_2("nodes", "nodes"),
    VIEW_3("services", "services"),
    VIEW_4("tasks", "tasks"),
    VIEW_5("ingress", "published ports and routes"),
    VIEW_6("events", "events"),
    VIEW_7("managers", "managers"),
    // `jobs` is its name in existing keymap files.
    VIEW_8("jobs", "running operations"),
    VIEW_9("map", "node map"),
    VIEWS("views", "all views: volumes, images, jobs, history ...");

    private final Label label;

    Go(String word, String help) {
      label = new Label(word, help);
    }

    @Override
    public Label label() {
      return label;
    }
  }

  /// Inspecting one object.
  enum Inspect implements Action {
    DESCRIBE("describe", "describe"),
    YAML("yaml", "the object as YAML"),
    WHY("why", "why it is not running"),
    EVENTS_OF("events-of", "its events"),
    LOGS("logs", "logs of the task"),
    SERVICE_LOGS("service-logs", "logs of the whole service"),
    SHELL("shell", "shell in a task");

    private final Label label;

    Inspect(String word, String help) {
      label = new Label(word, help);
    }

    @Override
    public Label label() {
      return label;
    }
  }

  /// Plots, and moving through time.
  enum Time implements Action {
    PLOTS("plots", "its plots on the whole screen"),
    RANGE("plot-range", "plots of an hour, a day, two weeks"),
    PREVIOUS("previous-incident", "back to the previous incident or change"),
    NEXT("next-incident", "on to the next one"),
    EARLIER("earlier", "a minute back; more in a longer range"),
    LATER("later", "and forward again"),
    NOW("now", "return to the present");

    private final Label label;

    Time(String word, String help) {
      label = new Label(word, help);
    }

    @Override
    public Label label() {
      return label;
    }
  }

  /// Changes to how the list or text is shown.
  enum ListAct implements Action {
    FILTER("filter", "filter (regex, !not, -l k=v), or search a log"),
    NEXT_MATCH("next-match", "next match"),
    PREVIOUS_MATCH("previous-match", "previous match"),
    TROUBLES("problems", "only what is wrong"),
    SORT("sort", "sort by ..."),
    MARK("mark", "mark for an action"),
    MARK_RANGE("mark-range", "mark up to here"),
    HISTORY("ended-tasks", "ended tasks too"),
    ZOOM("zoom", "this pane alone"),
    SPLIT("split", "details beside the list; in a log, select a range"),
    LOG_PANE("log-pane", "hide or show the log below the lists"),
    TIME("time", "ages or times of day"),
    FOLLOW("follow", "follow the newest"),
    WRAP("wrap", "wrap long lines"),
    SAVE("save", "save the text to a file");

    private final Label label;

    ListAct(String word, String help) {
      label = new Label(word, help);
    }

    @Override
    public Label label() {
      return label;
    }
  }

  /// Actions that only a log has.
  enum Log implements Action {
    FILTER("log-filter", "hide the lines that do not match: regex, !not"),
    CONTEXT("log-context", "0, 3 or 10 lines around each match"),
    TASK("log-task", "only the task of this line"),
    TIME("log-time", "go to a time"),
    COMMAND("log-command", "copy the `skep logs` command for these lines");

    private final Label label;

    Log(String word, String help) {
      label = new Label(word, help);
    }

    @Override
    public Label label() {
      return label;
    }
  }

  /// All other actions.
  enum Do implements Action {
    ACTIONS("actions", "what can be done with it"),
    SEARCH_LOGS("search-logs", "search the logs of all tasks"),
    ROLL_BACK("roll-back", "roll back the project or service (asks)"),
    REPAIR("repair", "what repairs the problem (asks)"),
    RESTART("restart", "restart the task or service (asks)"),
    EDIT("edit", "edit the service in $EDITOR (asks)"),
    COMMAND("command", "type a command"),
    COPY_COMMAND("copy-command", "copy the last command"),
    COPY_NAME("copy-name", "copy the name, or lines of a log"),
    COPY_URL("copy-url", "copy the URL"),
    FORWARD("forward", "forward a port to this machine, or end that"),
    OUTPUT("output", "the running command, or the last one's output"),
    REFRESH("refresh", "reload everything"),
    PAUSE("pause", "hold the screen still"),
    READ_ONLY("read-only", "read-only mode on or off"),
    HELP("help", "this help"),
    MOUSE("mouse", "mouse on or off"),
    REDRAW("redraw", "redraw the screen"),
    SUSPEND("suspend", "back to the shell for now (fg)"),
    QUIT("quit", "leave the view, then the dashboard (asks)"),
    CLOSE("close", "close the dashboard"),
    INTERRUPT("interrupt", "twice: leave the dashboard");

    private final Label label;

    Do(String word, String help) {
      label = new Label(word, help);
    }

    @Override
    public Label label() {
      return label;
    }
  }
}
