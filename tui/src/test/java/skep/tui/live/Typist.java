package skep.tui.live;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Frame;
import skep.tui.cells.FrameText;
import skep.tui.keys.InputDecoder;
import skep.tui.keys.Keystroke;
import skep.tui.model.DashCall;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.screens.DashView;

/// The dashboard's decoder, guard, update and view without its threads, in virtual time.
final class Typist {
  final List<DashCall> calls = new ArrayList<>();
  DashModel model;

  /// Runs after each frame, also between the keys of one block.
  Runnable onFrame = () -> {};

  private final ArrayDeque<Keystroke> queue = new ArrayDeque<>();
  private final InputDecoder decoder = new InputDecoder(queue::add);
  private final InputGuard guard = new InputGuard(_ -> {});
  private Frame frame = new Frame(new Size(1, 1), false);
  private long now;

  Typist(DashModel start) {
    model = start;
    draw();
  }

  /// The characters arrive in one block, but the dashboard does not look at them yet.
  Typist arrive(String block) {
    for (int i = 0; i < block.length(); i++) {
      decoder.accept(block.charAt(i), ++now, i < block.length() - 1);
    }
    return this;
  }

  Typist pause(int millis) {
    now += Duration.ofMillis(millis).toNanos();
    decoder.idle(now);
    return this;
  }

  /// Handles the next input that has arrived; empty if there is none.
  Optional<DashStep> step() {
    var step = Optional.ofNullable(queue.poll()).map(key -> guard.typed(model, key));
    step.ifPresent(it -> {
      model = it.model();
      calls.addAll(it.calls());
    });
    return step;
  }

  /// Handles all input, and draws after each: the quickest that the loop can be.
  Typist handle() {
    for (var before = model; step().isPresent(); before = model) {
      if (!model.equals(before)) {
        draw();
      }
    }
    return this;
  }

  /// Sends the blocks as a person would, who looks at the screen after each.
  Typist send(String... blocks) {
    Stream.of(blocks).forEach(block -> pause(200).arrive(block).pause(200).handle());
    return this;
  }

  Typist paste(String text) {
    return send("\033[200~" + text + "\033[201~");
  }

  Typist happen(UnaryOperator<DashModel> change) {
    model = change.apply(model);
    return draw();
  }

  Typist draw() {
    frame = DashView.draw(model, false);
    guard.drawn(model, frame, ++now);
    onFrame.run();
    return this;
  }

  String screen() {
    return FrameText.of(frame);
  }

  /// The command lines that were started.
  List<String> commands() {
    return calls.stream().flatMap(call -> command(call).stream()).toList();
  }

  static Optional<String> command(DashCall call) {
    return switch (call) {
      case DashCall.Run(_, var line) -> Optional.of(line);
      case DashCall.Lend(var line) -> Optional.of(line);
      default -> Optional.empty();
    };
  }
}
