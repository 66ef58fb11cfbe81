package skep.tui.model;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import skep.text.ShellWords;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.keys.Key;
import skep.tui.lists.DashRows;
import skep.tui.lists.Filter;
import skep.tui.lists.ListState;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Column;
import skep.tui.lists.TroubleTable;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.model.ProposedActions.ProposedAction;

/// Keys while nothing lies over the view. None of them changes the swarm.
final class Keys {
  private Keys() {}

  static DashStep pressed(DashModel model, Key key) {
    var demo = DemoKeys.pressed(model, key);
    if (demo.isPresent()) {
      return demo.get();
    }
    var way = way(model, key);
    if (way.isPresent()) {
      var forbidden = model.sight().rights().toAdminister();
      if (!forbidden.isEmpty() && !way.get().command().isEmpty()) {
        return DashStep.of(model.saying("not possible: " + forbidden, Style.BAD));
      }
      return DashStep.of(model.withPopup(new Popup.Confirm(way.get().proposal(), EditLine.EMPTY)));
    }
    var own = model.keys().commands().get(key);
    if (own != null) {
      return DashStep.of(RowKeys.own(model, own));
    }
    var sorted = sortLetter(model, key);
    if (sorted.isPresent()) {
      return DashStep.of(sorted.get());
    }
    return model.keys().action(key).map(action -> act(model, action)).orElse(DashStep.of(model));
  }

  static DashStep act(DashModel model, Action action) {
    return switch (action) {
      case Action.Move move -> DashStep.of(Movement.moved(model, move));
      case Action.Go go when go == Action.Go.OPEN && model.here().view() == View.CONTEXTS ->
          Panes.chosen(model.sight(), model.here())
              .map(row -> CommandRuns.run(model, List.of("use " + ShellWords.quoted(row.id()))))
              .orElse(DashStep.of(model));
      case Action.Go go -> DashStep.of(went(model, go));
      case Action.Inspect inspect -> Navigation.inspect(model, inspect);
      case Action.Time time -> DashStep.of(TimeKeys.act(model, time));
      case Action.ListAct act -> list(model, act);
      case Action.Log _ -> DashStep.of(model.saying("this key is for an open log", Style.DIM));
      case Action.Do act -> did(model, act);
    };
  }

  private static DashModel went(DashModel model, Action.Go action) {
    var trail = model.trail();
    return switch (action) {
      case OPEN -> Navigation.open(model);
      case BACK -> back(model);
      case HISTORY_BACK -> model.withTrail(trail.back());
      case HISTORY_FORWARD -> model.withTrail(trail.forward());
      case LAST_VIEW -> model.withTrail(trail.last());
      case VIEW_1 -> model.withTrail(trail.to(View.OVERVIEW));
      case VIEW_2 -> model.withTrail(trail.to(View.NODES));
      case VIEW_3 -> model.withTrail(trail.to(View.SERVICES));
      case VIEW_4 -> model.withTrail(trail.to(View.TASKS));
      case VIEW_5 -> model.withTrail(trail.to(View.INGRESS));
      case VIEW_6 -> model.withTrail(trail.to(View.EVENTS));
      case VIEW_7 -> model.withTrail(trail.to(View.MANAGERS));
      case VIEW_8 -> model.withTrail(trail.to(View.OPERATIONS));
      case VIEW_9 -> model.withTrail(trail.to(View.MAP));
      case VIEWS -> model.withTrail(trail.to(View.VIEWS));
    };
  }

  /// Clears marks, then the filter, then the zoom, then goes up.
  private static DashModel back(DashModel model) {
    var here = model.here();
    var list = here.list();
    if (!list.marks().isEmpty()) {
      return model.with(here.with(list.withMarks(new TreeSet<>())));
    }
    if (!list.filter().isAll()) {
      return model.with(here.with(list.withFilter(Filter.ALL)));
    }
    return here.isZoomed() ? model.with(here.zoomed()) : model.withTrail(model.trail().up());
  }

  private static DashStep list(DashModel model, Action.ListAct action) {
    var here = model.here();
    return switch (action) {
      case FILTER ->
          DashStep.of(
              model.withPopup(
                  new Popup.FilterPrompt(EditLine.of(here.list().filter().text()), "")));
      case TROUBLES -> DashStep.of(troubles(model));
      case SORT -> DashStep.of(sortMenu(model));
      case MARK -> DashStep.of(marked(model));
      case MARK_RANGE -> DashStep.of(markedRange(model));
      case HISTORY -> DashStep.of(model.with(here.all()));
      case ZOOM -> DashStep.of(model.with(here.zoomed()));
      case LOG_PANE -> DashStep.of(model.withHidesLogPane(!model.hidesLogPane()));
      case SPLIT -> DashStep.of(model.with(here.split()));
      case TIME ->
          DashStep.of(
              model.withSettings(model.settings().withIsAbsolute(!model.settings().isAbsolute())));
      case NEXT_MATCH -> DashStep.of(Movement.toMatch(model, 1));
      case PREVIOUS_MATCH -> DashStep.of(Movement.toMatch(model, -1));
      case FOLLOW -> DashStep.of(Movement.moved(model, Action.Move.TOP));
      case WRAP -> DashStep.of(model);
      case SAVE -> Navigation.save(model);
    };
  }

  private static DashStep did(DashModel model, Action.Do action) {
    var settings = model.settings();
    return switch (action) {
      case ACTIONS -> DashStep.of(actions(model));
      case SEARCH_LOGS -> DashStep.of(model.withPopup(new Popup.SearchPrompt(EditLine.EMPTY, "")));
      case ROLL_BACK -> DashStep.of(rollBack(model));
      case REPAIR -> DashStep.of(RepairKeys.open(model));
      case RESTART -> DashStep.of(restart(model));
      case EDIT -> withOne(model, row -> edit(model, row));
      case COMMAND -> DashStep.of(model.withPopup(Popup.Command.of("")));
      case COPY_COMMAND ->
          model.echo().command().isEmpty()
              ? DashStep.of(model.saying("no command was run yet", Style.DIM))
              : DashStep.of(
                  model.saying("copied", Style.DIM), new DashCall.Copy(model.echo().command()));
      case COPY_NAME -> copyName(model);
      case COPY_URL -> withOne(model, row -> RowKeys.copyUrl(model, row));
      case FORWARD -> withOne(model, row -> DashStep.of(RowKeys.forward(model, row)));
      case OUTPUT -> DashStep.of(CommandRuns.output(model));
      case REFRESH -> DashStep.of(model.saying("reloading", Style.DIM), new DashCall.Refresh());
      case PAUSE -> DashStep.of(model.paused());
      case READ_ONLY ->
          settings.isReadOnly()
              ? DashStep.of(model.withPopup(new Popup.Unlock()))
              : DashStep.of(
                  model
                      .withSettings(settings.withIsReadOnly(true))
                      .saying("read-only", Style.WARN));
      case HELP -> DashStep.of(model.withPopup(new Popup.Help(0)));
      case MOUSE ->
          DashStep.of(
              model
                  .withSettings(settings.withIsMouse(!settings.isMouse()))
                  .saying(settings.isMouse() ? "mouse off" : "mouse on", Style.DIM),
              new DashCall.Mouse(!settings.isMouse()));
      case REDRAW -> DashStep.of(model, new DashCall.Redraw());
      case SUSPEND -> DashStep.of(model, new DashCall.Suspend());
      case QUIT ->
          model.isAtStart()
              ? DashStep.of(model.withPopup(new Popup.Leave()))
              : DashStep.of(model.withTrail(model.trail().up()));
      case CLOSE ->
          model.transcript().isRunning() && !settings.demo().isOn()
              ? DashStep.of(model.withPopup(new Popup.Leave()))
              : DashStep.of(model, new DashCall.ToPrompt());
      case INTERRUPT -> DashStep.of(model);
    };
  }

  /// What is acted on: what is marked, else what the cursor is on; a task stands for its service.
  private static DashModel actions(DashModel model) {
    var sight = model.sight();
    var targets =
        Panes.targets(sight, model.here()).stream()
            .filter(ref -> ref.kind() != Ref.Kind.REVISION)
            .toList();
    var able =
        subjects(sight, targets.isEmpty() ? model.here().project().stream().toList() : targets);
    if (able.isEmpty() || Verb.of(able.getFirst().kind()).isEmpty()) {
      return Verb.adding(model).isEmpty()
          ? model.saying("nothing here to act on", Style.DIM)
          : menu(model, List.of(Ref.SWARM));
    }
    if (able.stream().anyMatch(ref -> ref.kind() != able.getFirst().kind())) {
      return model.saying("mark things of one kind, such as only services", Style.WARN);
    }
    return menu(model, able);
  }

  private static List<Ref> subjects(DashRows sight, List<Ref> rows) {
    return rows.stream()
        .flatMap(ref -> Navigation.subject(sight, ref).stream())
        .distinct()
        .toList();
  }

  /// Opens the question of an action, or says why the action is not possible.
  private static DashModel ask(DashModel model, Verb verb, List<Ref> targets, ProposedAction what) {
    var refusal = new ProposedActions(model).refusal(verb, targets, model.settings().isReadOnly());
    return refusal.isEmpty()
        ? model.withPopup(new Popup.Confirm(what, EditLine.EMPTY))
        : model.saying("not possible: " + refusal, Style.BAD);
  }

  static DashModel menu(DashModel model, List<Ref> able) {
    var proposals = new ProposedActions(model);
    boolean isReadOnly = model.settings().isReadOnly();
    boolean hasRow = !able.contains(Ref.SWARM);
    var items = new ArrayList<>(hasRow ? proposals.items(able, isReadOnly) : List.of());
    for (var verb : Verb.adding(model)) {
      // Beside the actions of a row, a missing Compose file is not worth an entry.
      if (!hasRow || verb != Verb.DEPLOY_HERE || model.projects().inDirectory().isPresent()) {
        items.add(
            new Popup.Menu.Item(verb, proposals.refusal(verb, List.of(Ref.SWARM), isReadOnly)));
      }
    }
    var title = hasRow ? String.join(" ", proposals.names(able)) : "the swarm";
    return model.withPopup(new Popup.Menu(title, able, items, 0));
  }

  /// In the overview the list of what is wrong alone; elsewhere only rows with something wrong.
  private static DashModel troubles(DashModel model) {
    var here = model.here();
    if (here.view() != View.OVERVIEW) {
      boolean isOn = here.list().filter().isTroubles();
      return model.with(here.with(here.list().withFilter(isOn ? Filter.ALL : Filter.TROUBLES)));
    }
    if (TroubleTable.isEmpty(model.sight())) {
      return model.saying(
          model.time().isPast() ? "no problem is recorded" : "nothing is wrong",
          model.time().isPast() ? Style.DIM : Style.GOOD);
    }
    boolean isOn = here.isZoomed() && here.pane() == Pane.TROUBLES;
    return model.with(isOn || !here.isZoomed() ? here.focused(0).zoomed() : here.focused(0));
  }

  /// The project under the cursor or of the page, else the problem that offers the key, else the
  /// service under the cursor. A problem in a project is rolled back with its whole release.
  private static DashModel rollBack(DashModel model) {
    var sight = model.sight();
    var here = model.here();
    var marked = subjects(sight, List.copyOf(here.list().marks()));
    if (marked.size() == 1 && marked.getFirst().kind() == Ref.Kind.STACK) {
      return rollBack(model, marked.getFirst(), "");
    }
    if (!here.list().marks().isEmpty()) {
      return areServices(marked)
          ? ask(
              model,
              Verb.ROLL_BACK,
              marked,
              new ProposedActions(model).proposal(Verb.ROLL_BACK, marked, ""))
          : model.saying("mark one project, or only services", Style.WARN);
    }
    var offered =
        Panes.offering(sight, here).stream()
            .filter(TroubleTable.Trouble::offersRollback)
            .findFirst()
            .flatMap(row -> Navigation.subject(sight, row.about()));
    var blamed =
        offered
            .or(() -> here.pane() == Pane.TROUBLES ? service(model) : Optional.empty())
            .flatMap(service -> sight.health().service(service.id()))
            .map(sight::toRollBack);
    return Panes.chosen(sight, here)
        .filter(ref -> ref.kind() == Ref.Kind.STACK)
        .or(here::project)
        .or(() -> blamed)
        .or(() -> service(model))
        .map(target -> rollBack(model, target, ""))
        .orElse(model.saying("only a project or a service can be rolled back", Style.DIM));
  }

  /// @param release the number of a project's release; empty: its last good one
  static DashModel rollBack(DashModel model, Ref target, String release) {
    var verb = target.kind() == Ref.Kind.STACK ? Verb.ROLL_BACK_PROJECT : Verb.ROLL_BACK;
    var proposals = new ProposedActions(model);
    var refusal = proposals.refusal(verb, List.of(target), model.settings().isReadOnly());
    return refusal.isEmpty()
        ? model.withPopup(
            new Popup.Confirm(proposals.proposal(verb, List.of(target), release), EditLine.EMPTY))
        : model.saying("not possible: " + refusal, Style.BAD);
  }

  /// The service that the cursor is on, or that the view is of.
  private static Optional<Ref> service(DashModel model) {
    var sight = model.sight();
    return Panes.chosen(sight, model.here())
        .or(() -> model.here().about())
        .flatMap(ref -> Navigation.subject(sight, ref))
        .filter(ref -> ref.kind() == Ref.Kind.SERVICE);
  }

  private static boolean areServices(List<Ref> refs) {
    return !refs.isEmpty() && refs.stream().allMatch(ref -> ref.kind() == Ref.Kind.SERVICE);
  }

  /// The rows that an action is for, or else the object of the page.
  static List<Ref> targetsOrPage(DashModel model) {
    var targets = Panes.targets(model.sight(), model.here());
    return targets.isEmpty() ? model.here().about().stream().toList() : targets;
  }

  /// Restarts the tasks that are chosen, or else all tasks of the chosen services.
  private static DashModel restart(DashModel model) {
    var sight = model.sight();
    var rows = targetsOrPage(model);
    var services = subjects(sight, rows);
    if (!areServices(services)) {
      return model.saying("only tasks and services are restarted", Style.DIM);
    }
    var tasks = rows.stream().flatMap(ref -> sight.health().task(ref.id()).stream()).toList();
    return ask(
        model,
        Verb.RESTART,
        services,
        tasks.size() == rows.size()
            ? ProposedActions.restarted(tasks)
            : new ProposedActions(model).proposal(Verb.RESTART, services, ""));
  }

  /// Runs an action that takes the terminal, and so can be for one row only.
  static DashStep withOne(DashModel model, Function<Ref, DashStep> action) {
    var rows = targetsOrPage(model);
    return rows.size() == 1
        ? action.apply(rows.getFirst())
        : DashStep.of(
            model.saying(
                rows.isEmpty() ? "nothing here to act on" : "this is for one row; Esc unmarks all",
                Style.WARN));
  }

  /// The editor takes the terminal; the command asks before it changes anything.
  private static DashStep edit(DashModel model, Ref row) {
    var service =
        Navigation.subject(model.sight(), row).filter(ref -> ref.kind() == Ref.Kind.SERVICE);
    var forbidden = service.map(model.sight().rights()::toChange).orElse("");
    if (!forbidden.isEmpty()) {
      return DashStep.of(model.saying("not possible: " + forbidden, Style.BAD));
    }
    if (!DashUpdate.isWritable(model)) {
      return DashStep.of(model.saying("not now: nothing can be changed from here", Style.BAD));
    }
    return service
        .map(ref -> new ProposedActions(model).names(List.of(ref)).getFirst())
        .map(name -> Navigation.lend(model, "service edit --detach " + name))
        .orElse(DashStep.of(model.saying("only a service can be edited", Style.DIM)));
  }

  private static DashStep copyName(DashModel model) {
    var targets = Panes.targets(model.sight(), model.here());
    var names = String.join(" ", new ProposedActions(model).names(targets));
    return targets.isEmpty()
        ? DashStep.of(model)
        : DashStep.of(model.saying("copied " + names, Style.DIM), new DashCall.Copy(names));
  }

  private static DashModel marked(DashModel model) {
    var here = model.here();
    return Panes.chosen(model.sight(), here)
        .map(
            ref -> {
              var marks = new TreeSet<>(here.list().marks());
              if (!marks.remove(ref)) {
                marks.add(ref);
              }
              return Movement.moved(
                  model.with(here.with(here.list().withMarks(marks))), Action.Move.DOWN);
            })
        .orElse(model);
  }

  /// From the nearest marked row above, or the top, to the cursor.
  private static DashModel markedRange(DashModel model) {
    var here = model.here();
    var table = Panes.table(model.sight(), here);
    int last = table.position(here.list());
    var marks = new TreeSet<>(here.list().marks());
    for (int row = last; row >= 0; row--) {
      if (row < last && here.list().marks().contains(table.refAt(row))) {
        break;
      }
      marks.add(table.refAt(row));
    }
    return model.with(here.with(here.list().withMarks(marks)));
  }

  private static DashModel sortMenu(DashModel model) {
    var columns = titles(Panes.table(model.sight(), model.here()));
    return columns.isEmpty() ? model : model.withPopup(new Popup.SortMenu(columns, 0));
  }

  private static List<String> titles(Table<?> table) {
    return table.columns().stream().map(Column::title).toList();
  }

  /// A capital sorts by the column that begins with it: once, the other way, then by the next one.
  static Optional<DashModel> sortLetter(DashModel model, Key key) {
    boolean isCapital = key.name().length() == 1 && Character.isUpperCase(key.name().charAt(0));
    if (!isCapital || model.keys().action(key).isPresent()) {
      return Optional.empty();
    }
    var columns =
        titles(Panes.table(model.sight(), model.here())).stream()
            .filter(title -> title.startsWith(key.name()))
            .toList();
    if (columns.isEmpty()) {
      return Optional.empty();
    }
    var here = model.here();
    ListState list = here.list();
    int now = columns.indexOf(list.sort());
    boolean isDone = now >= 0 && list.isReverse();
    var next = columns.get(isDone ? (now + 1) % columns.size() : Math.max(0, now));
    return Optional.of(model.with(here.with(list.sortedBy(next))));
  }

  /// The digits of the screen that says that the quorum is lost.
  private static Optional<RecoveryAdvice.Way> way(DashModel model, Key key) {
    if (model.here().view() != View.OVERVIEW || key.name().length() != 1) {
      return Optional.empty();
    }
    return RecoveryAdvice.of(model.swarm(), model.settings()).stream()
        .filter(way -> key.name().equals(String.valueOf(way.number())))
        .filter(way -> !model.settings().isReadOnly() || way.command().isEmpty())
        .findFirst();
  }

  /// Opening and inspecting objects.
  static final class Navigation {
    private Navigation() {}

    /// Enter: cluster, then node or service, then its tasks, then one task.
    static DashModel open(DashModel model) {
      var sight = model.sight();
      var chosen = Panes.chosen(sight, model.here());
      var release = chosen.filter(ref -> ref.kind() == Ref.Kind.REVISION);
      var project = model.here().project().filter(it -> sight.rights().toChange(it).isEmpty());
      if (release.isPresent() && project.isPresent() && DashUpdate.isWritable(model)) {
        return rollBack(model, project.get(), release.get().id());
      }
      // Only administrators may read requests. Others get the route's service.
      if (chosen.filter(ref -> ref.kind() == Ref.Kind.ROUTE && !ref.id().isEmpty()).isPresent()
          && sight.rights().toAdminister().isEmpty()) {
        return Streams.start(
            model, "route logs -f --tail 50 " + ShellWords.quoted(chosen.get().id()));
      }
      return chosen
          .flatMap(ref -> TimeKeys.open(model, ref))
          .or(
              () ->
                  chosen
                      .flatMap(ref -> place(sight, ref))
                      .map(place -> model.withTrail(model.trail().down(place))))
          .orElse(model);
    }

    static DashStep inspect(DashModel model, Action.Inspect action) {
      var sight = model.sight();
      var chosen = Panes.chosen(sight, model.here()).or(() -> model.here().about());
      var logsThen = chosen.flatMap(row -> LogUpdate.openedAt(model, row, action));
      if (logsThen.isPresent()) {
        return DashStep.of(logsThen.get());
      }
      if (chosen.filter(row -> row.kind() == Ref.Kind.MOMENT).isPresent()) {
        chosen = model.here().about();
      }
      if (chosen.isEmpty()) {
        return DashStep.of(model);
      }
      var ref = target(sight, sight.time().isPast() ? sight.current(chosen.get()) : chosen.get());
      return switch (action) {
        case DESCRIBE ->
            DashStep.of(model.withTrail(model.trail().down(Place.of(View.DESCRIBE, ref))));
        case YAML -> DashStep.of(model.withTrail(model.trail().down(Place.of(View.YAML, ref))));
        case WHY -> why(model, sight, ref);
        case EVENTS_OF ->
            DashStep.of(model.withTrail(model.trail().down(Place.of(View.EVENTS_OF, ref))));
        case LOGS -> DashStep.of(logs(model, sight, ref, false));
        case SERVICE_LOGS -> DashStep.of(logs(model, sight, ref, true));
        case SHELL ->
            model.here().list().marks().isEmpty()
                ? shell(model, sight, ref)
                : withOne(model, row -> shell(model, sight, row));
      };
    }

    /// What a command explains is explained by it, here too.
    private static DashStep why(DashModel model, DashRows sight, Ref ref) {
      var place = model.withTrail(model.trail().down(Place.of(View.WHY, ref)));
      Optional<List<String>> explaining =
          switch (ref.kind()) {
            case ROUTE -> Optional.of(List.of("route", "inspect", "--pretty", ref.id()));
            case VOLUME -> Optional.of(List.of("volume", "inspect", "--pretty", ref.id()));
            case CERTIFICATE -> Optional.of(List.of("certificate", "inspect", ref.id()));
            // The command would explain a service of the same name instead.
            case STACK ->
                Optional.of(List.of("service", "why", ref.id()))
                    .filter(
                        _ -> sight.services().stream().noneMatch(it -> it.name().equals(ref.id())));
            default ->
                subject(sight, ref)
                    .flatMap(about -> sight.swarm().objects().service(about.id()))
                    .map(found -> List.of("service", "why", found.spec().name()));
          };
      return explaining
          .map(command -> DashStep.of(place, new DashCall.Explain(ref, command)))
          .orElse(DashStep.of(place));
    }

    /// @param isWhole of the whole service, also where one of its tasks is meant
    private static DashModel logs(DashModel model, DashRows sight, Ref ref, boolean isWhole) {
      if ((ref.kind() == Ref.Kind.CHANGE || ref.kind() == Ref.Kind.REVISION)
          && model.here().about().filter(it -> !it.equals(ref)).isPresent()) {
        return logs(model, sight, model.here().about().orElseThrow(), true);
      }
      var about =
          ref.kind() == Ref.Kind.ROUTE
                  || ref.kind() == Ref.Kind.PORT
                  || (ref.kind() == Ref.Kind.TASK && isWhole)
              ? subject(sight, ref).orElse(ref)
              : ref;
      return List.of(Ref.Kind.TASK, Ref.Kind.SERVICE, Ref.Kind.STACK).contains(about.kind())
          ? model.withTrail(model.trail().down(Place.of(View.LOGS, about)))
          : model.saying("logs are of projects, services and tasks", Style.DIM);
    }

    /// A shell in a task, or in one of a service's, which takes the terminal; it changes nothing of
    /// the swarm's own.
    private static DashStep shell(DashModel model, DashRows sight, Ref ref) {
      if (model.settings().isReadOnly()) {
        return DashStep.of(model.saying("read-only: no shell", Style.BAD));
      }
      var forbidden = sight.rights().toChange(ref);
      if (!forbidden.isEmpty()) {
        return DashStep.of(model.saying("no shell: " + forbidden, Style.BAD));
      }
      var swarm = sight.swarm().objects();
      return swarm
          .task(ref.id())
          .map(swarm::taskName)
          .or(() -> swarm.service(ref.id()).map(service -> service.spec().name()))
          .map(name -> lend(model, "service exec -it " + name + RowKeys.SHELL))
          .orElse(DashStep.of(model.saying("a shell is opened in a task or a service", Style.DIM)));
    }

    /// Runs a command that has the terminal until it ends.
    static DashStep lend(DashModel model, String line) {
      var echo =
          new DashModel.Echo(
              "skep " + line,
              "",
              Style.PLAIN,
              model.echo().running(),
              Place.Text.NONE,
              Instant.EPOCH);
      return DashStep.of(model.withEcho(echo), new DashCall.Lend(line));
    }

    /// Saves what a text view shows.
    static DashStep save(DashModel model) {
      if (model.here().pane() != Pane.TEXT) {
        return DashStep.of(model);
      }
      var lines = Texts.lines(model);
      return DashStep.of(model, new DashCall.Save(Texts.fileName(model), lines));
    }

    /// What can be acted on: a task's service, a manager's node, the object of an event.
    static Optional<Ref> subject(DashRows sight, Ref ref) {
      return switch (ref.kind()) {
        case NODE, SERVICE, MANAGER, NETWORK, STACK, VOLUME, SECRET, CONFIG -> Optional.of(ref);
        case TASK -> ProposedActions.serviceOf(sight, ref);
        case EVENT -> event(sight, ref).flatMap(about -> subject(sight, about));
        case PORT -> sight.port(ref.id()).map(port -> Ref.service(port.serviceId()));
        case ROUTE ->
            sight.swarm().routes().stream()
                .filter(route -> route.route().equals(ref.id()))
                .map(route -> Ref.service(route.serviceId()))
                .findFirst();
        default -> Optional.empty();
      };
    }

    private static Optional<Place> place(DashRows sight, Ref ref) {
      return switch (ref.kind()) {
        case NODE -> Optional.of(Place.of(View.NODE, ref));
        case SERVICE ->
            Optional.of(Place.of(isUpdating(sight, ref) ? View.ROLLOUT : View.SERVICE, ref));
        case TASK -> Optional.of(Place.of(View.LOGS, ref));
        case NETWORK -> Optional.of(Place.of(View.NETWORK, ref));
        case VOLUME, SECRET, CONFIG, IMAGE, CHANGE, REVISION ->
            Optional.of(Place.of(View.DESCRIBE, ref));
        case STACK -> Optional.of(Place.of(View.STACK, ref));
        case PORT -> Optional.of(Place.of(View.PORT, ref));
        case ROUTE -> subject(sight, ref).flatMap(service -> place(sight, service));
        case MANAGER -> node(sight, ref).map(node -> Place.of(View.NODE, node));
        case EVENT -> event(sight, ref).flatMap(about -> place(sight, about));
        case VIEW -> Optional.of(Place.of(View.valueOf(ref.id())));
        default -> Optional.empty();
      };
    }

    private static boolean isUpdating(DashRows sight, Ref service) {
      return sight
          .health()
          .service(service.id())
          .map(health -> health.service().rollout())
          .filter(rollout -> rollout.isUpdating() || rollout.isPaused())
          .isPresent();
    }

    static Ref target(DashRows sight, Ref ref) {
      return switch (ref.kind()) {
        case EVENT -> event(sight, ref).orElse(ref);
        case MANAGER -> node(sight, ref).orElse(ref);
        default -> ref;
      };
    }

    private static Optional<Ref> event(DashRows sight, Ref ref) {
      return sight.swarm().events().stream()
          .filter(line -> String.valueOf(line.number()).equals(ref.id()))
          .map(Ref::of)
          .findFirst();
    }

    private static Optional<Ref> node(DashRows sight, Ref manager) {
      return sight.nodes().stream()
          .filter(
              row ->
                  row.node()
                      .managerStatus()
                      .filter(status -> status.raftId().equals(manager.id()))
                      .isPresent())
          .map(row -> Ref.of(row))
          .findFirst();
    }
  }
}
