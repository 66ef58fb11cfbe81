package skep.shell.prompt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jline.terminal.Terminal;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.StacksApi;
import skep.common.UsersApi;
import skep.common.watch.SwarmWatch;
import skep.health.SafeText;
import skep.health.TerminalAlert;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.model.User;
import skep.model.User.UserRole;
import skep.protocol.UserRequests;
import skep.shell.line.LastKnown;
import skep.shell.line.LineShell.CommandRunner;
import skep.shell.line.LiveNames;
import skep.shell.line.Names;
import skep.shell.line.StoredNameList;
import skep.shell.line.StoredNameList.StoredKind;
import skep.shell.line.UserNames;
import skep.shell.prompt.Repl.ReplParts;
import skep.shell.prompt.SwarmConnection.Site;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;
import skep.shell.terminal.Editor;
import skep.shell.terminal.SharedTerminal;
import skep.shell.terminal.TerminalKeyboard;
import skep.shell.user.UserCommands;

/// Screen of the prompt, beside commands and their output: prompt, status row, notices. Any thread;
/// what comes while a command has the screen waits for the next prompt.
final class PromptScreen implements AutoCloseable {
  private static final DateTimeFormatter CLOCK = DateTimeFormatter.ofPattern("HH:mm:ss");
  private static final Duration FIRST_VIEW_TIMEOUT = Duration.ofMillis(150);
  private static final Duration DUMB_FIRST_VIEW_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration FIRST_NAMES = Duration.ofMillis(1500);
  private static final Duration WORTH_TELLING = Duration.ofSeconds(1);
  private static final Duration USER_KNOWN = Duration.ofSeconds(15);
  private static final Duration RELEASES_TIMEOUT = Duration.ofSeconds(2);
  private static final int MOST_WAITING = 200;

  private final Editor editor;
  private final Terminal terminal;
  private final ReplParts parts;
  private final boolean isAscii;
  private final CountDownLatch firstView = new CountDownLatch(1);
  private final List<AttributedString> waiting = new ArrayList<>();
  private final List<Runnable> listeners = new ArrayList<>();

  /// The watch may report once more after it was closed, when the terminal is closed too.
  private final Object terminalLock = new Object();

  /// The variables and releases of a distant swarm.
  private final Map<StoredNameList, LastKnown<SequencedMap<String, String>>> stored =
      new HashMap<>();

  private boolean isClosed;
  private SwarmConnection reach;
  private SwarmWatch watch;
  private SwarmView view;
  private User user = UserRequests.OPERATOR;
  private Instant userReadAt = Instant.MIN;
  private LastKnown<SequencedMap<String, String>> users;
  private boolean isBusy;
  private boolean hasWelcomed;
  private int lastExit;

  /// Empty outside a project.
  private String project = "";

  private Duration lastTook = Duration.ZERO;

  PromptScreen(Editor editor, Terminal terminal, ReplParts parts, boolean isAscii) {
    this.editor = editor;
    this.terminal = terminal;
    this.parts = parts;
    this.isAscii = isAscii;
    this.reach = parts.swarms().current();
    this.view = SwarmView.UNKNOWN;
    this.watch = watch(reach);
    this.users = users(reach);
  }

  private static LastKnown<SequencedMap<String, String>> users(SwarmConnection of) {
    return new LastKnown<>(new TreeMap<>(), () -> UserNames.read(of.client()));
  }

  /// Has the names of a distant swarm's users at hand before a Tab wants them.
  private synchronized void refreshUsers() {
    if (userReadAt.isAfter(Instant.MIN) && user.role() == UserRole.ADMIN) {
      users.refresh();
    }
  }

  /// The same for the variables and releases of the directory's project.
  private synchronized void refreshStored() {
    if (userReadAt.isAfter(Instant.MIN) && !project.isEmpty()) {
      for (var kind : StoredKind.values()) {
        var _ = lastKnown(new StoredNameList(project, kind));
      }
    }
  }

  private SwarmWatch watch(SwarmConnection of) {
    var client = of.client().withTimeout(RELEASES_TIMEOUT);
    var news = new ProjectNews(Instant.now(), stack -> StacksApi.revisions(stack).from(client));
    return SwarmWatch.of(
        of.client(),
        false,
        now -> {
          changed(of, now);
          if (now.connection() instanceof DaemonConnection.Live && !now.isSilent(Instant.now())) {
            news.after(now, Instant.now()).forEach(sentence -> announce(of, sentence));
          }
        });
  }

  private void announce(SwarmConnection of, String sentence) {
    synchronized (terminalLock) {
      if (!isClosed && isFollowing(of)) {
        tell(
            CLOCK.format(Instant.now().atZone(ZoneId.systemDefault()))
                + " "
                + SafeText.line(sentence));
      }
    }
  }

  private synchronized boolean isFollowing(SwarmConnection of) {
    return reach.equals(of);
  }

  /// Returns the last known names at once, and reads them again in the background.
  private synchronized SequencedMap<String, String> lastKnown(StoredNameList wanted) {
    var client = reach.client();
    return stored
        .computeIfAbsent(wanted, _ -> new LastKnown<>(new TreeMap<>(), () -> wanted.read(client)))
        .get();
  }

  boolean isAscii() {
    return isAscii;
  }

  /// Watches the swarm that lines are for from now on, if it is another.
  void follow(SwarmConnection now) {
    SwarmWatch before;
    synchronized (this) {
      if (reach.equals(now)) {
        return;
      }
      before = watch;
      reach = now;
      user = UserRequests.OPERATOR;
      userReadAt = Instant.MIN;
      users = users(now);
      stored.clear();
      view = SwarmView.UNKNOWN;
      watch = watch(now);
      watch.start();
    }
    before.close();
  }

  /// Begins to watch the swarm, and waits a little for the first word of it: longer on a dumb
  /// terminal, where the prompt cannot be corrected later.
  void start() {
    synchronized (this) {
      watch.start();
    }
    var timeout = Editor.isDumb(terminal) ? DUMB_FIRST_VIEW_TIMEOUT : FIRST_VIEW_TIMEOUT;
    try {
      var _ = firstView.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  void changed(SwarmConnection of, SwarmView now) {
    long known;
    List<Runnable> notified;
    synchronized (this) {
      if (!reach.equals(of)) {
        return; // the last word of a swarm that was left
      }
      known = view.events().isEmpty() ? 0 : view.events().getLast().number();
      view = now;
      notifyAll();
      notified = List.copyOf(listeners);
    }
    welcome(now, of);
    for (var event : now.events()) {
      if (event.number() > known && event.isNews()) {
        var time = CLOCK.format(event.time().atZone(ZoneId.systemDefault()));
        tell(time + " " + event.sentence());
      }
    }
    now.events().stream()
        .filter(event -> event.number() > known && event.isAlert())
        .reduce((_, last) -> last)
        .map(event -> TerminalAlert.of(event.sentence(), parts.environment()))
        .ifPresent(editor::send);
    // The objects may arrive before the status, without which the prompt has nothing to show.
    if (!(now.connection() instanceof DaemonConnection.Opening)) {
      firstView.countDown();
    }
    synchronized (terminalLock) {
      if (!isClosed) {
        editor.show(prompt(), status());
      }
    }
    notified.forEach(Runnable::run);
    if (!of.isLocal() && now.connection() instanceof DaemonConnection.Live) {
      readUser(of);
    }
  }

  /// Says who the user is, at first and when their rights change. An operator stays one.
  private void readUser(SwarmConnection of) {
    synchronized (this) {
      if (Instant.now().isBefore(userReadAt.plus(USER_KNOWN))) {
        return;
      }
    }
    User found;
    try {
      found = UsersApi.caller().from(of.client());
    } catch (ApiException | UnreachableException _) {
      return; // the watch reports it
    }
    boolean isNews;
    synchronized (this) {
      if (!reach.equals(of)) {
        return;
      }
      isNews = !found.name().isEmpty() && !found.equals(user);
      user = found;
      userReadAt = found.name().isEmpty() ? Instant.MAX.minus(USER_KNOWN) : Instant.now();
    }
    parts.swarms().noteRole(of, found.role());
    refreshUsers();
    refreshStored();
    if (isNews) {
      tell("You are %s: %s.".formatted(found.name(), UserCommands.rights(found)));
    }
  }

  /// The three ways to begin, once, where there is nothing yet.
  private void welcome(SwarmView now, SwarmConnection of) {
    synchronized (this) {
      if (hasWelcomed || now.connection() instanceof DaemonConnection.Opening) {
        return;
      }
      hasWelcomed = true;
    }
    Welcome.of(now, of).forEach(this::tell);
  }

  /// Whether the user has no swarm yet.
  synchronized boolean isAtBeginning() {
    return reach.site() == Site.FRESH && !(view.connection() instanceof DaemonConnection.Live);
  }

  /// Names for Tab. It waits a little for those of this machine's daemon, but never for a network.
  Names names() {
    return names(FIRST_NAMES);
  }

  /// @param timeout for the first view of a local swarm
  Names names(Duration timeout) {
    SwarmView now;
    Supplier<SequencedMap<String, String>> userNames;
    Function<StoredNameList, SequencedMap<String, String>> storedNames;
    User caller;
    synchronized (this) {
      long deadline = System.nanoTime() + timeout.toNanos();
      long left = timeout.toMillis();
      try {
        while (reach.isLocal() && isUnread(view) && left > 0) {
          wait(left);
          left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
      now = view;
      var client = reach.client();
      userNames = reach.isLocal() ? () -> UserNames.read(client) : users;
      storedNames = reach.isLocal() ? wanted -> wanted.read(client) : this::lastKnown;
      caller = user;
    }
    var live = LiveNames.of(now.objects(), parts.swarms().contexts());
    return parts
        .swarms()
        .inProject(UserNames.added(live, userNames).withUser(caller).withStored(storedNames));
  }

  private static boolean isUnread(SwarmView view) {
    return switch (view.connection()) {
      case DaemonConnection.Opening _ -> true;
      case DaemonConnection.Live live -> view.objects().isEmpty() && live.withheld().isEmpty();
      case DaemonConnection.Lost _ -> false;
    };
  }

  /// Called when anything in the swarm changed, until removed.
  synchronized void addListener(Runnable listener) {
    listeners.add(listener);
  }

  synchronized void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  String prompt() {
    PromptText prompt;
    synchronized (this) {
      var place = reach.name() + (project.isEmpty() ? "" : ":" + project);
      prompt = PromptText.of(view, place, Instant.now(), isAscii);
    }
    var style =
        switch (prompt.tone()) {
          case PLAIN, FAINT, GOOD -> AttributedStyle.DEFAULT.foreground(AttributedStyle.GREEN);
          case WARNING -> AttributedStyle.DEFAULT.foreground(AttributedStyle.YELLOW);
          case BAD -> AttributedStyle.BOLD.foreground(AttributedStyle.RED);
        };
    return shown(styled(prompt.text(), style)) + " ";
  }

  /// What became of the last line, when it is worth saying.
  synchronized String rightPrompt() {
    var text = new StringBuilder();
    if (lastExit != 0) {
      text.append(isAscii ? "exit " : "✗").append(lastExit);
    }
    if (lastTook.compareTo(WORTH_TELLING) > 0) {
      text.append(text.isEmpty() ? "" : " ")
          .append(Math.round(lastTook.toMillis() / 100.0) / 10.0)
          .append('s');
    }
    return text.isEmpty()
        ? ""
        : shown(styled(text.toString(), AttributedStyle.DEFAULT.foreground(AttributedStyle.RED)));
  }

  AttributedString status() {
    int columns = Math.max(20, terminal.getWidth());
    synchronized (this) {
      var text = StatusLine.of(view, reach.name(), Instant.now(), ZoneId.systemDefault(), columns);
      boolean isNew = isAtBeginning() && view.status().isEmpty();
      return styled(isNew ? "no swarm on this machine" : text, AttributedStyle.INVERSE);
    }
  }

  /// Colours, unless they are turned off.
  private AttributedString styled(String text, AttributedStyle style) {
    boolean isPlain = !parts.environment().getOrDefault("NO_COLOR", "").isEmpty();
    boolean isInverse = style.equals(AttributedStyle.INVERSE);
    return new AttributedStringBuilder()
        .append(SafeText.line(text), isPlain && !isInverse ? AttributedStyle.DEFAULT : style)
        .toAttributedString();
  }

  private String shown(AttributedString text) {
    return Editor.isDumb(terminal) ? text.toString() : text.toAnsi(terminal);
  }

  /// Whether a command has the screen.
  synchronized void setBusy(boolean isBusy) {
    this.isBusy = isBusy;
  }

  synchronized void ran(long nanos) {
    lastTook = Duration.ofNanos(nanos);
  }

  /// Shows what waited.
  void beforePrompt(int exit) {
    List<AttributedString> lines;
    var name = parts.swarms().project();
    refreshUsers();
    synchronized (this) {
      project = name.orElse("");
      refreshStored();
      lastExit = exit;
      lines = List.copyOf(waiting);
      waiting.clear();
    }
    lines.forEach(editor::printAbove);
    editor.show(status());
  }

  /// Shows one line above the prompt. On a dumb terminal it waits for the next prompt: the terminal
  /// echoes typing itself, so a prompt drawn again could land between a line and its output.
  void tell(String line) {
    var text = AttributedString.fromAnsi(SafeText.coloured(line));
    // This takes the editor's lock, which Tab holds while it asks this screen for names.
    boolean isReading = editor.isReading();
    synchronized (this) {
      if (isBusy || !isReading || Editor.isDumb(terminal)) {
        if (waiting.size() < MOST_WAITING) {
          waiting.add(text);
        }
        return;
      }
    }
    editor.printAbove(text);
  }

  /// What a command prints, both streams.
  String captured(List<String> words, CommandRunner commands) {
    var bytes = new ByteArrayOutputStream();
    var out = new PrintStream(bytes, false, UTF_8);
    commands.run(words, new Console(out, out, false, parts.environment(), Keyboard.NOBODY));
    return bytes.toString(UTF_8).stripTrailing();
  }

  /// Where connections say what is to be known of them. Secrets are asked for only while a command
  /// has the screen, never in the middle of a line.
  Console notes(SharedTerminal shared) {
    var out = new PrintStream(new LineSplitter(this::tell), false, UTF_8);
    var keyboard = new TerminalKeyboard(shared, this::isBusy);
    return new Console(out, out, false, parts.environment(), keyboard);
  }

  /// A console without a keyboard that passes on whole lines.
  Console lineConsole(Consumer<String> lines) {
    var out = new PrintStream(new LineSplitter(lines), false, UTF_8);
    return new Console(out, out, false, parts.environment(), Keyboard.NOBODY);
  }

  private synchronized boolean isBusy() {
    return isBusy;
  }

  @Override
  public void close() {
    synchronized (terminalLock) {
      isClosed = true;
    }
    synchronized (this) {
      watch.close();
    }
  }

  /// Hands on whole lines; an unfinished one when it is closed.
  static final class LineSplitter extends OutputStream {
    private final Consumer<String> lines;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    LineSplitter(Consumer<String> lines) {
      this.lines = lines;
    }

    @Override
    public synchronized void write(int b) {
      if (b == '\n') {
        pass();
      } else {
        line.write(b);
      }
    }

    @Override
    public synchronized void close() {
      if (line.size() > 0) {
        pass();
      }
    }

    private void pass() {
      lines.accept(line.toString(UTF_8));
      line.reset();
    }
  }

  /// The first lines on the screen. Pure.
  static final class Welcome {
    private Welcome() {}

    static List<String> of(SwarmView view, SwarmConnection reach) {
      return switch (view.connection()) {
        case DaemonConnection.Opening _ -> List.of();
        case DaemonConnection.Live _ ->
            List.of("Tab completes, `help` lists the commands, Ctrl-D leaves.");
        case DaemonConnection.Lost lost when lost.kind() == LossKind.TOO_OLD ->
            List.of(reach.name() + " needs an upgrade: " + lost.why());
        case DaemonConnection.Lost lost when lost.kind() == LossKind.REFUSED ->
            begin("This host's daemon is in no swarm yet.", "");
        case DaemonConnection.Lost lost when !reach.isLocal() ->
            List.of(
                reach.name() + " cannot be reached: " + lost.why(),
                "`use CONTEXT` asks another swarm, `context show " + reach.name() + "` its hosts.");
        case DaemonConnection.Lost _ when reach.site() == Site.FRESH ->
            List.of(
                "There is no swarm yet. Ways to begin:",
                "  bootstrap apply USER@HOST   make a swarm of Linux hosts, over SSH",
                "  demo                        try a swarm inside one process, without Docker",
                "  swarm init                  make a swarm of this machine");
        case DaemonConnection.Lost _ when reach.site() == Site.MEMBER ->
            List.of("No daemon answers here: " + reach.client().hint());
        case DaemonConnection.Lost _ -> begin("No daemon answers here.", " (starts the daemon)");
      };
    }

    private static List<String> begin(String why, String how) {
      return List.of(
          why + " Ways to begin:",
          "  swarm init             make a swarm of this host" + how,
          "  swarm join --token ... become a part of one (`swarm join-token worker` there"
              + " tells how)",
          "  bootstrap apply ...    make a swarm of other hosts, over SSH",
          "  demo                   try a swarm inside one process, without Docker");
    }
  }
}
