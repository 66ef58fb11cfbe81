package skep.tui.model;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import skep.health.SafeText;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.keys.Input;
import skep.tui.keys.Key;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.lists.TroubleTable;
import skep.tui.resources.LocalProjects;
import skep.tui.resources.VariableAction;

/// Update function of the dashboard: the one place that decides what happens next. Pure.
public final class DashUpdate {
  /// Age of events that are still news.
  private static final Duration FRESH = Duration.ofSeconds(30);

  private static final Duration MESSAGE_SHOWN = Duration.ofMinutes(2);

  /// Between two readings of a failing route's error line.
  private static final int ERROR_LINE_SECONDS = 20;

  private static final int WHEEL_ROWS = 3;

  private DashUpdate() {}

  /// The dashboard after an event, and what is to be done outside.
  public static DashStep update(DashModel model, DashEvent event) {
    var step = happened(model, event);
    var after =
        Cursor.settled(
            model,
            Panes.withoutTroublesOver(
                RepairKeys.continued(model, RecoveryAdvice.settled(model, step.model()))));
    var shown = DemoTour.advanced(withFreshEcho(model, after));
    return withPoll(
        model,
        LogUpdate.settled(model, Streams.reconciled(model, new DashStep(shown, step.calls()))));
  }

  /// An old message leaves the screen. That of a command can still be opened as its output.
  private static DashModel withFreshEcho(DashModel before, DashModel model) {
    var echo = model.echo();
    if (!echo.equals(before.echo()) || model.popup() instanceof Popup.CommandWindow) {
      return model.withEchoedAt(model.now());
    }
    return echo.text().isEmpty() || model.now().isBefore(model.echoedAt().plus(MESSAGE_SHOWN))
        ? model
        : model.saying("", Style.PLAIN);
  }

  private static DashStep happened(DashModel model, DashEvent event) {
    return switch (event) {
      case DashEvent.Pressed(var key) -> pressed(model, key);
      case DashEvent.Pasted(var text) -> DashStep.of(pasted(model, text));
      case DashEvent.Switched(var ran, var context, var hint, var demo) ->
          DashStep.of(
              CommandRuns.ended(
                  model
                      .switched(context, hint, demo)
                      .withRun(ran.id(), it -> it.withInvocation(model.setup().invocation())),
                  ran));
      case DashEvent.ProjectsFound(var projects) -> DashStep.of(inProject(model, projects));
      case DashEvent.Identified(var user) -> DashStep.of(model.withUser(user));
      case DashEvent.Clicked(ClickTarget.KeyHint(var key)) ->
          Key.parse(key).map(known -> pressed(model, known)).orElse(DashStep.of(model));
      case DashEvent.Clicked(ClickTarget.ListRow row) when LogKeys.hasKeys(model) ->
          DashStep.of(LogKeys.clicked(model, row));
      case DashEvent.Scrolled(var isDown) when LogKeys.hasKeys(model) ->
          DashStep.of(LogKeys.scrolled(model, isDown ? WHEEL_ROWS : -WHEEL_ROWS));
      case DashEvent.Clicked(ClickTarget.ListRow row) -> clicked(model, row);
      case DashEvent.Scrolled(var isDown) -> scrolled(model, isDown ? Key.DOWN : Key.UP);
      case DashEvent.Clicked(ClickTarget.ViewName(var word)) -> {
        var opened = model.withTrail(model.trail().to(View.named(word).orElseThrow()));
        yield DashStep.of(model.popup() instanceof Popup.None ? opened : model);
      }
      case DashEvent.Resized(var size) -> DashStep.of(model.withSize(size), new DashCall.Redraw());
      case DashEvent.Ticked(var now) -> ticked(model, now);
      case DashEvent.SwarmChanged(var swarm) ->
          withRedraw(model, withAlert(model, withLastWords(model.withSwarm(swarm))));
      case DashEvent.LastWords(var task, var text) -> DashStep.of(withTaskLog(model, task, text));
      case DashEvent.Explained(var about, var lines) -> DashStep.of(explained(model, about, lines));
      case DashEvent.Logged(var fetch, var batch) ->
          DashStep.of(LogUpdate.logged(model, fetch, batch));
      case DashEvent.RecordRead(var data) ->
          ReleaseNews.withVerdict(model.time().data(), TimeKeys.recorded(model, data));
      case DashEvent.Polled(var fetched) -> DashStep.of(polled(model, fetched));
      case DashEvent.Ran ran -> DashStep.of(CommandRuns.ended(model, ran));
      case DashEvent.Returned lent -> DashStep.of(CommandRuns.returned(model, lent));
      case DashEvent.Printed(var id, var lines) ->
          DashStep.of(model.withRun(id, run -> run.plus(lines)));
      case DashEvent.Streamed(var line, var output) ->
          DashStep.of(Streams.printed(model, line, output));
      case DashEvent.StreamEnded(var line, var exit) ->
          DashStep.of(Streams.ended(model, line, exit));
      case DashEvent.Asked(var id, var question) -> CommandRuns.asked(model, id, question);
      case DashEvent.Completed(var line, var candidates) ->
          DashStep.of(CommandPrompt.completed(model, line, candidates));
      case DashEvent.Noticed(var text) -> DashStep.of(model.saying(text, Style.WARN));
    };
  }

  private static DashStep ticked(DashModel model, Instant now) {
    boolean isDue =
        now.getEpochSecond() / ERROR_LINE_SECONDS
            != model.now().getEpochSecond() / ERROR_LINE_SECONDS;
    var services =
        isDue ? TroubleTable.servicesOfFailingRoutes(model.dashRows()) : List.<String>of();
    return new DashStep(
        model.at(now), services.stream().<DashCall>map(DashCall.ReadErrorLine::new).toList());
  }

  /// The manager that answers, or the failed attempt to reach one.
  private static String link(DashModel model) {
    return switch (model.swarm().connection()) {
      case DaemonConnection.Opening _ -> "";
      case DaemonConnection.Live live -> live.via();
      case DaemonConnection.Lost lost -> "attempt " + lost.attempt();
    };
  }

  /// Connecting to another manager may print notes over the screen.
  private static DashStep withRedraw(DashModel before, DashStep step) {
    if (link(before).equals(link(step.model()))) {
      return step;
    }
    var calls = new ArrayList<>(step.calls());
    calls.add(new DashCall.Redraw());
    return new DashStep(step.model(), calls);
  }

  /// Asks once for the last words of each task that keeps a service from running, and for the error
  /// line of each failing route.
  private static DashStep withLastWords(DashModel model) {
    var services = TroubleTable.servicesOfFailingRoutes(model.dashRows());
    var failed = new ArrayList<>(TroubleTable.failedTasks(model.dashRows()));
    failed.addAll(services);
    var known = model.lastWords();
    if (known.keySet().equals(Set.copyOf(failed))) {
      return DashStep.of(model);
    }
    var words = new TreeMap<String, String>();
    var calls = new ArrayList<DashCall>();
    for (var id : failed) {
      words.put(id, known.getOrDefault(id, ""));
      if (!known.containsKey(id)) {
        calls.add(
            services.contains(id)
                ? new DashCall.ReadErrorLine(id)
                : new DashCall.ReadLastWords(id));
      }
    }
    return new DashStep(model.withLastWords(words), calls);
  }

  /// Alerts the user to the last thing that failed or finished, except when the swarm is first
  /// loaded or the demo forms it.
  private static DashStep withAlert(DashModel before, DashStep step) {
    var known = before.swarm().events();
    long number = known.isEmpty() ? 0 : known.getLast().number();
    var alert =
        step.model().swarm().events().reversed().stream()
            .takeWhile(line -> line.number() > number)
            .filter(line -> line.isAlert() && line.time().isAfter(before.now().minus(FRESH)))
            .findFirst();
    if (alert.isEmpty() || before.swarm().objects().isEmpty() || DemoTour.isForming(before)) {
      return step;
    }
    var calls = new ArrayList<>(step.calls());
    calls.add(new DashCall.Alert(alert.get().sentence()));
    return new DashStep(step.model(), calls);
  }

  private static DashModel withTaskLog(DashModel model, String task, String text) {
    if (!model.lastWords().containsKey(task)) {
      return model;
    }
    var words = new TreeMap<>(model.lastWords());
    words.put(task, text);
    return model.withLastWords(words);
  }

  private static DashModel explained(DashModel model, Ref about, List<String> lines) {
    var here = model.here();
    boolean isAsked = here.view() == View.WHY && here.about().filter(about::equals).isPresent();
    return isAsked ? model.with(here.withText(new Place.Text("", lines))) : model;
  }

  /// Opens the current project, unless the user has gone elsewhere already.
  private static DashModel inProject(DashModel model, LocalProjects projects) {
    var known = model.withProjects(projects);
    return projects
        .current()
        .filter(_ -> model.projects().equals(LocalProjects.NONE))
        .filter(_ -> model.trail().past().isEmpty() && model.popup().equals(Popup.NONE))
        .map(stack -> known.withTrail(model.trail().down(Place.of(View.STACK, Ref.stack(stack)))))
        .orElse(known);
  }

  private static DashStep withPoll(DashModel before, DashStep step) {
    var request = request(step.model());
    if (request.equals(request(before)) && isSameUser(before, step)) {
      return step;
    }
    var calls = new ArrayList<>(step.calls());
    // Each refused request would be recorded in the swarm's history.
    var refusal = request.map(step.model().dashRows().rights()::toFetch).orElse("");
    if (!refusal.isEmpty()) {
      calls.add(new DashCall.Poll(Optional.empty()));
      return new DashStep(
          step.model().withFetched(Fetched.failed(request.orElseThrow(), refusal)), calls);
    }
    calls.add(new DashCall.Poll(request));
    // An earlier rehearsal or dry run must not pass for the present one.
    boolean isOutdated =
        step.model().fetched().rehearsal().isPresent() || !step.model().fetched().lines().isEmpty();
    return new DashStep(
        isOutdated ? step.model().withFetched(Fetched.NOTHING) : step.model(), calls);
  }

  private static boolean isSameUser(DashModel before, DashStep step) {
    return before.user().equals(step.model().user());
  }

  /// That of the open dialog, or else of the view.
  private static Optional<Fetched.Request> request(DashModel model) {
    if (model.time().isPast()) {
      return Optional.empty();
    }
    return model.popup() instanceof Popup.Confirm(var proposal, _) && proposal.preview().isPresent()
        ? proposal.preview()
        : model.here().request();
  }

  /// Drops a late response to an earlier view, and news while the screen is paused.
  private static DashModel polled(DashModel model, Fetched fetched) {
    if (fetched.request().orElse(null) instanceof Fetched.Request.Receivers asked
        && fetched.request().equals(request(model))) {
      return Navigation.take(model, VariableAction.proposal(asked, fetched));
    }
    boolean isHeld =
        model.held().isPresent() && fetched.request().equals(model.fetched().request());
    return isHeld || !fetched.request().equals(request(model))
        ? model
        : model.withFetched(model.fetched().then(fetched));
  }

  /// Puts the cursor on a row; a click on the cursor's own row opens it. What lies over the view is
  /// closed by keys only.
  private static DashStep clicked(DashModel model, ClickTarget.ListRow target) {
    var here = model.here();
    if (!(model.popup() instanceof Popup.None) || target.pane() >= here.lists().size()) {
      return DashStep.of(model);
    }
    var place = here.focused(target.pane());
    var table = Panes.table(model.dashRows(), place);
    for (int row = 0; row < table.size(); row++) {
      var ref = table.refAt(row);
      if (ref.text().equals(target.row())) {
        boolean isAgain =
            here.focus() == target.pane() && here.list().cursor().filter(ref::equals).isPresent();
        return isAgain
            ? Keys.act(model, Action.Go.OPEN)
            : DashStep.of(model.with(place.with(place.list().at(ref, row))));
      }
    }
    return DashStep.of(model);
  }

  private static DashStep scrolled(DashModel model, Key key) {
    var step = DashStep.of(model);
    for (int i = 0; i < WHEEL_ROWS; i++) {
      step = pressed(step.model(), key);
    }
    return step;
  }

  private static DashStep pressed(DashModel model, Key key) {
    boolean isInterrupt = model.keys().action(key).filter(Action.Do.INTERRUPT::equals).isPresent();
    if (isInterrupt) {
      return interrupted(model);
    }
    if (model.isTooSmall() && !(model.popup() instanceof Popup.Leave)) {
      return leaving(model, key);
    }
    // This works over a dialog too, which would otherwise get the line that is meant for the shell.
    if (key.name().length() > 1 && model.keys().keys(Action.Do.CLOSE).contains(key)) {
      return Keys.act(model, Action.Do.CLOSE);
    }
    var calm = model.withSettings(model.settings().withIsLeaving(false));
    return switch (calm.popup()) {
      case Popup.None _ when calm.time().isPast() ->
          LogKeys.pressed(calm, key).orElseGet(() -> TimeKeys.pressedInThePast(calm, key));
      case Popup.None _ -> {
        var unwatched = calm.withRuns(calm.runs().unwatched());
        yield LogKeys.pressed(unwatched, key).orElseGet(() -> Keys.pressed(unwatched, key));
      }
      case Popup.LogPrompt prompt -> DashStep.of(LogKeys.typed(calm, prompt, key));
      case Popup.Repair window -> RepairKeys.pressed(calm, window, key);
      case Popup.CommandWindow window -> CommandWindowKeys.pressed(calm, window, key);
      case Popup.Command prompt -> CommandPrompt.pressed(calm, prompt, key);
      case Popup.FilterPrompt prompt -> PopupKeys.filter(calm, prompt, key);
      case Popup.SearchPrompt prompt -> DashStep.of(PopupKeys.search(calm, prompt, key));
      case Popup.Help help -> DashStep.of(PopupKeys.help(calm, help, key));
      case Popup.Menu menu -> DashStep.of(PopupKeys.menu(calm, menu, key));
      case Popup.Ask ask -> PopupKeys.ask(calm, ask, key);
      case Popup.SortMenu menu -> DashStep.of(PopupKeys.sort(calm, menu, key));
      case Popup.Confirm confirm -> PopupKeys.confirm(calm, confirm, key);
      case Popup.Leave(var departure) -> PopupKeys.leave(calm, departure, key);
      case Popup.Unlock _ -> DashStep.of(PopupKeys.unlock(calm, key));
    };
  }

  /// A window that is too small takes only the keys that leave it.
  private static DashStep leaving(DashModel model, Key key) {
    return switch (model.keys().action(key).orElse(Action.Do.REDRAW)) {
      case Action.Do.QUIT -> PopupKeys.quit(model, new DashCall.Quit());
      case Action.Do.CLOSE -> PopupKeys.quit(model, new DashCall.ToPrompt());
      case Action.Do.SUSPEND -> DashStep.of(model, new DashCall.Suspend());
      default -> DashStep.of(model);
    };
  }

  /// Types the text into the open field, as one line.
  private static DashModel pasted(DashModel model, String text) {
    boolean isField =
        switch (model.popup()) {
          case Popup.Command _, Popup.FilterPrompt _, Popup.SearchPrompt _, Popup.Ask _ -> true;
          case Popup.LogPrompt _ -> true;
          case Popup.Confirm confirm -> confirm.proposal().isSevere();
          case Popup.CommandWindow _ -> model.openRun().flatMap(Transcript::question).isPresent();
          default -> false;
        };
    if (!isField || model.isTooSmall()) {
      return model;
    }
    if (text.length() > Input.Pasted.LIMIT) {
      return model.saying(
          "not pasted: a field takes %d characters at most".formatted(Input.Pasted.LIMIT),
          Style.BAD);
    }
    var line = text.replaceAll("^\\R+|\\R+$", "").replaceAll("\\\\?\\R|\t", " ");
    var after = model;
    for (int point : line.codePoints().filter(it -> !SafeText.isControl(it)).toArray()) {
      after = pressed(after, Key.of(point)).model();
    }
    return after;
  }

  /// Once: closes what is open and stops the command in it, twice: leaves.
  private static DashStep interrupted(DashModel model) {
    var open = model.openRun().filter(Transcript::isRunning);
    if (open.isPresent()) {
      return CommandWindowKeys.stop(model, open.get());
    }
    if (model.popup() instanceof Popup.None && !Streams.forwards(model).isEmpty()) {
      return DashStep.of(Streams.stop(model, Streams.forwards(model)));
    }
    if (model.settings().isLeaving()) {
      return PopupKeys.quit(model.saying("", Style.PLAIN), new DashCall.Quit());
    }
    return DashStep.of(
        model
            .withPopup(Popup.NONE)
            .withSettings(model.settings().withIsLeaving(true))
            .saying("once more to leave the dashboard", Style.WARN));
  }

  /// Whether changes can be made from here now; used to grey out what cannot.
  public static boolean isWritable(DashModel model) {
    return !model.settings().isReadOnly()
        && !model.swarm().isWithoutQuorum()
        && !model.time().isPast();
  }

  /// Result of an event: the new model, and calls to make.
  ///
  /// @param calls to be made, in order
  public record DashStep(DashModel model, List<DashCall> calls) {
    public DashStep {
      calls = List.copyOf(calls);
    }

    public static DashStep of(DashModel model) {
      return new DashStep(model, List.of());
    }

    public static DashStep of(DashModel model, DashCall call) {
      return new DashStep(model, List.of(call));
    }
  }
}
