package skep.shell;

import static java.util.stream.Collectors.joining;

import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Frame;
import skep.tui.keys.Key;
import skep.tui.keys.KeyMap;
import skep.tui.lists.Fetched;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.DemoMode;
import skep.tui.screens.DashView;

/// A dashboard without its loop and terminal: events go in, screens and calls come out.
final class DashDriver {
  final List<DashCall> calls = new ArrayList<>();
  private DashModel model;
  private Optional<Fetched.Request> polled = Optional.empty();

  DashDriver(Instant now) {
    var settings =
        new DashModel.Settings(false, false, false, false, ZoneOffset.UTC, "", "", DemoMode.NONE);
    model = DashModel.start(new Size(160, 45), KeyMap.DEFAULT, settings, now);
  }

  DashDriver(DashModel model) {
    this.model = model;
  }

  DashModel model() {
    return model;
  }

  /// The request that the loop would be repeating.
  Optional<Fetched.Request> polled() {
    return polled;
  }

  DashDriver handle(DashEvent event) {
    var step = DashUpdate.update(model, event);
    model = step.model();
    calls.addAll(step.calls());
    for (var call : step.calls()) {
      if (call instanceof DashCall.Poll poll) {
        polled = poll.request();
      }
    }
    return this;
  }

  /// Presses a key for each character; a newline is Enter.
  DashDriver type(String keys) {
    keys.chars().forEach(c -> handle(new DashEvent.Pressed(c == '\n' ? Key.ENTER : Key.of(c))));
    return this;
  }

  /// The command lines that it has started since the last call.
  List<String> takeCommands() {
    var lines = new ArrayList<String>();
    for (var call : calls) {
      if (call instanceof DashCall.Run(_, var line)) {
        lines.add(line);
      }
    }
    calls.clear();
    return lines;
  }

  String screen() {
    var frame = DashView.draw(model, false);
    return IntStream.range(0, frame.size().height())
        .mapToObj(y -> row(frame, y))
        .collect(joining("\n"));
  }

  /// One row as text, without spaces at its end.
  static String row(Frame frame, int y) {
    var text = new StringBuilder();
    for (int x = 0; x < frame.size().width(); x++) {
      int point = frame.point(x, y);
      if (point != Frame.RIGHT_HALF) {
        text.appendCodePoint(point);
      }
    }
    return text.toString().stripTrailing();
  }
}
