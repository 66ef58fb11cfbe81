package skep.tui.model;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import skep.health.Tone;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.keys.Key;
import skep.tui.lists.RecordedData;
import skep.tui.lists.RecordedData.RecordQuery;
import skep.tui.lists.Ref;
import skep.tui.lists.TimelineTable;
import skep.tui.lists.TimelineTable.Moment;
import skep.tui.model.DashUpdate.DashStep;

/// Moving through time, and the keys of the past. There a key does nothing unless it is listed
/// here, so a new action is off in the past by default.
public final class TimeKeys {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private static final Set<Action.Do> HARMLESS =
      EnumSet.of(
          Action.Do.COMMAND,
          Action.Do.REFRESH,
          Action.Do.HELP,
          Action.Do.MOUSE,
          Action.Do.REDRAW,
          Action.Do.SUSPEND,
          Action.Do.CLOSE,
          Action.Do.QUIT);

  private TimeKeys() {}

  /// What has to be read of the record for the screen.
  public static RecordQuery query(DashModel model) {
    var rights = model.dashRows().rights();
    var stacks = new TreeMap<String, Long>();
    for (var service : model.swarm().objects().services().values()) {
      if (!service.stack().isEmpty() && rights.toRead(Ref.stack(service.stack())).isEmpty()) {
        stacks.merge(service.stack(), service.specVersion().index(), Long::sum);
      }
    }
    return new RecordQuery(model.time().range(), model.time().at(), subject(model), stacks);
  }

  /// The dashboard at the minute of `time`; in the present if that minute has not ended.
  public static DashModel to(DashModel model, Instant time) {
    var minute = time.truncatedTo(ChronoUnit.MINUTES);
    return at(model, Optional.of(minute).filter(_ -> !minute.plus(MINUTE).isAfter(model.now())));
  }

  static DashModel recorded(DashModel model, RecordedData data) {
    var before = model.time().data();
    if (model.held().isPresent() && data.query().equals(before.query())) {
      return model;
    }
    return model.withTime(model.time().with(data));
  }

  static DashStep pressedInThePast(DashModel model, Key key) {
    var calm = model.saying("", Style.PLAIN);
    var action = model.keys().action(key);
    if (action.isEmpty()) {
      return DemoKeys.pressed(model, key)
          .map(step ->
              key.equals(DemoKeys.PROMPT) || key.equals(DemoTour.LEAVE) ? step : refused(model))
          .orElseGet(() -> DashStep.of(Keys.sortLetter(model, key).orElse(model)));
    }
    if (action.get() == Action.Go.BACK) {
      var back = Keys.act(calm, action.get());
      return back.model().trail().equals(model.trail())
          ? DashStep.of(at(model, Optional.empty()))
          : back;
    }
    boolean isAllowed =
        switch (action.get()) {
          case Action.Move _, Action.Go _, Action.Time _, Action.Log _ -> true;
          case Action.ListAct list -> list != Action.ListAct.SPLIT;
          case Action.Inspect inspect ->
              inspect == Action.Inspect.LOGS || inspect == Action.Inspect.SERVICE_LOGS;
          case Action.Do act -> HARMLESS.contains(act);
        };
    return isAllowed ? Keys.act(calm, action.get()) : refused(model);
  }

  static DashStep refused(DashModel model) {
    var key = model.keys().key(Action.Time.NOW);
    return DashStep.of(
        model.saying(
            "not in the past" + (key.isEmpty() ? "" : "; " + key + " returns to now"), Style.WARN));
  }

  static DashModel act(DashModel model, Action.Time action) {
    var time = model.time();
    var here = time.at().orElse(model.now().truncatedTo(ChronoUnit.MINUTES));
    return switch (action) {
      case EARLIER -> earlier(model, here);
      case LATER -> time.isPast() ? to(model, here.plus(time.range().stride())) : model;
      case PREVIOUS -> jump(model, here, Comparator.<Instant>reverseOrder(), "earlier");
      case NEXT -> time.isPast() ? jump(model, here, Comparator.naturalOrder(), "later") : model;
      case NOW -> time.isPast() ? withCursor(at(model, Optional.empty())) : model;
      case RANGE -> model.withTime(time.with(time.range().next()));
      case PLOTS -> plots(model);
    };
  }

  /// Whether there is an earlier incident or change to go to.
  static boolean hasEarlier(DashModel model) {
    var here = model.time().at().orElse(model.now().truncatedTo(ChronoUnit.MINUTES));
    var all = TimelineTable.moments(model.dashRows(), subject(model));
    return all.stream().anyMatch(it -> it.since().isBefore(here));
  }

  /// Enter on a row of the time line, and in the past.
  static Optional<DashModel> open(DashModel model, Ref ref) {
    if (ref.kind() == Ref.Kind.MOMENT) {
      var then = to(model, TimelineTable.minuteOf(ref));
      return Optional.of(
          then.time().isPast() ? then : model.saying("its minute has not ended yet", Style.DIM));
    }
    if (!model.time().isPast()) {
      return Optional.empty();
    }
    var view =
        switch (ref.kind()) {
          case SERVICE -> View.SERVICE;
          case NODE -> View.NODE;
          case STACK -> View.STACK;
          default -> View.PLOTS;
        };
    // A service's tasks are not recorded, so the cursor is on its time line.
    var place = Place.of(view, model.dashRows().current(ref)).focused(view == View.SERVICE ? 1 : 0);
    return Optional.of(
        model.dashRows().kindOfSeries(ref).isEmpty()
            ? model.saying("no more is recorded of it", Style.DIM)
            : withCursor(model.withTrail(model.trail().down(place))));
  }

  /// Name of the stack, service or node whose page is shown; empty elsewhere.
  private static String subject(DashModel model) {
    var dashRows = model.dashRows();
    return model
        .here()
        .about()
        .filter(ref -> dashRows.kindOfSeries(ref).isPresent())
        .map(dashRows::nameOf)
        .orElse("");
  }

  private static DashModel at(DashModel model, Optional<Instant> at) {
    return model
        .withTime(model.time().at(at))
        .withHeld(Optional.empty())
        .withRepairing(Optional.empty())
        .withEcho(DashModel.Echo.NOTHING);
  }

  /// Goes to the newest incident that began before the last ten minutes.
  static DashModel toLastProblem(DashModel model) {
    return TimelineTable.moments(model.dashRows(), "").stream()
        .filter(it ->
            it.tone() == Tone.BAD
                && it.since().isBefore(model.now().minus(MINUTE.multipliedBy(10))))
        .map(Moment::since)
        .max(Comparator.naturalOrder())
        .map(since -> withCursor(to(model, since)))
        .orElseGet(() -> act(model, Action.Time.PREVIOUS));
  }

  private static DashModel earlier(DashModel model, Instant here) {
    var wanted = here.minus(model.time().range().stride());
    var first = model.time().recordedSince().filter(wanted::isBefore);
    return first.isEmpty()
        ? to(model, wanted)
        : to(model, first.get()).saying("the record begins here", Style.DIM);
  }

  /// To the nearest moment that follows `here` in `order`.
  private static DashModel jump(
      DashModel model, Instant here, Comparator<Instant> order, String word) {
    var next =
        TimelineTable.moments(model.dashRows(), subject(model)).stream()
            .filter(moment -> order.compare(moment.since(), here) > 0)
            .min(Comparator.comparing(Moment::since, order));
    if (next.isPresent()) {
      var moment = next.get();
      return withCursor(to(model, moment.since()))
          .saying(moment.name() + ": " + moment.text(), Style.of(moment.tone()));
    }
    var gap = model.time().data().gap();
    return model.saying(
        gap.isEmpty() ? "no %s incident or change in the listed days".formatted(word) : gap,
        Style.DIM);
  }

  /// Puts the cursor of a time line on the last moment up to the time shown, so that it scrolls
  /// along.
  private static DashModel withCursor(DashModel model) {
    var place = model.here();
    var at = model.time().at().orElse(Instant.MAX);
    for (int pane = 0; pane < place.lists().size(); pane++) {
      var table = Panes.all(model.dashRows(), place, pane);
      for (int row = 0; row < table.size() && table.refAt(0).kind() == Ref.Kind.MOMENT; row++) {
        if (!TimelineTable.minuteOf(table.refAt(row)).isAfter(at)) {
          var list =
              model.time().isPast()
                  ? place.lists().get(pane).at(table.refAt(row), row)
                  : place.lists().get(pane).atTop();
          return model.with(place.focused(pane).with(list).focused(place.focus()));
        }
      }
    }
    return model;
  }

  /// Of the page's object, else of the row with the cursor; from the overview, of the swarm.
  private static DashModel plots(DashModel model) {
    var here = model.here();
    if (here.view() == View.PLOTS) {
      return model.withTrail(model.trail().up());
    }
    var dashRows = model.dashRows();
    var about =
        here.about()
            .or(() -> Panes.chosen(dashRows, here).filter(_ -> here.view() != View.OVERVIEW))
            .filter(ref -> ref.kind() == Ref.Kind.TASK || dashRows.kindOfSeries(ref).isPresent());
    var place = about.map(ref -> Place.of(View.PLOTS, ref)).orElse(Place.of(View.PLOTS));
    return model.withTrail(model.trail().down(place));
  }
}
