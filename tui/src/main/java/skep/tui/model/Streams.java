package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.tui.cells.Style;
import skep.tui.lists.Ref;
import skep.tui.model.DashUpdate.DashStep;

/// Commands that run until they are stopped, beside all others. A forward runs until the user ends
/// it. Any other runs as long as its view is open, or lies below the open one.
public final class Streams {
  private static final int KEPT_LINES = 1000;

  private Streams() {}

  static DashModel start(DashModel model, String line) {
    if (!model.lines().isForward(line)) {
      var place = Place.of(View.STREAM, new Ref(Ref.Kind.LINE, line));
      var atEnd = place.with(place.list().withIndex(Movement.END));
      return model.withTrail(model.trail().down(atEnd));
    }
    var streams = new TreeMap<>(model.streams());
    streams.putIfAbsent(line, List.of());
    return model
        .withStreams(streams)
        .withEcho(
            model
                .echo()
                .withCommand(
                    CommandRuns.pasteable(model.setup().invocation(), CommandRuns.shown(line)))
                .saying("", Style.PLAIN));
  }

  /// The lines of the forwards that run.
  public static List<String> forwards(DashModel model) {
    return model.streams().keySet().stream().filter(model.lines()::isForward).toList();
  }

  static DashModel stop(DashModel model, List<String> lines) {
    var streams = new TreeMap<>(model.streams());
    lines.forEach(streams::remove);
    return model.withStreams(streams).saying("the forward has ended", Style.DIM);
  }

  static DashModel printed(DashModel model, String line, List<String> more) {
    if (!model.streams().containsKey(line)) {
      return model;
    }
    var all = new ArrayList<>(model.streams().getOrDefault(line, List.of()));
    all.addAll(more);
    var whole = with(model, line, all);
    if (all.size() <= KEPT_LINES) {
      return whole;
    }
    all.subList(0, all.size() - KEPT_LINES).clear();
    all.set(0, "[earlier lines were dropped]");
    var cut = with(model, line, all);
    var here = model.here();
    if (!here.about().equals(Optional.of(new Ref(Ref.Kind.LINE, line)))
        || here.list().index() == Movement.END) {
      return cut;
    }
    // A reader who has scrolled back stays with the same rows.
    int dropped = Texts.rows(whole).size() - Texts.rows(cut).size();
    return cut.with(here.with(here.list().withIndex(Math.max(0, here.list().index() - dropped))));
  }

  private static DashModel with(DashModel model, String line, List<String> lines) {
    var streams = new TreeMap<>(model.streams());
    streams.put(line, List.copyOf(lines));
    return model.withStreams(streams);
  }

  /// The command has ended although nobody has stopped it.
  static DashModel ended(DashModel model, String line, int exit) {
    if (!forwards(model).contains(line)) {
      return printed(model, line, List.of("[ended with exit code %d]".formatted(exit)));
    }
    var output = String.join("; ", model.streams().getOrDefault(line, List.of()));
    return stop(model, List.of(line)).saying("no forward: " + output, Style.BAD);
  }

  /// Starts and stops commands, so that exactly the wanted ones run.
  static DashStep reconciled(DashModel before, DashStep step) {
    var model = step.model();
    var wanted = new TreeSet<>(forwards(model));
    for (var place : model.trail().crumbs()) {
      if (place.view() == View.STREAM) {
        place.about().ifPresent(ref -> wanted.add(ref.id()));
      }
    }
    if (wanted.equals(before.streams().keySet()) && wanted.equals(model.streams().keySet())) {
      return step;
    }
    var streams = new TreeMap<String, List<String>>();
    wanted.forEach(line -> streams.put(line, model.streams().getOrDefault(line, List.of())));
    var calls = new ArrayList<>(step.calls());
    calls.add(new DashCall.Streaming(List.copyOf(wanted)));
    return new DashStep(model.withStreams(streams), calls);
  }
}
