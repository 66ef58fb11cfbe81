package skep.tui.live;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import skep.tui.cells.Frame;
import skep.tui.cells.Style;
import skep.tui.keys.Input;
import skep.tui.keys.Key;
import skep.tui.keys.Keystroke;
import skep.tui.keys.Keystroke.Gap;
import skep.tui.model.ConsentRules;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.model.Popup;

/// Decides which input reaches the dashboard. A key that would change something counts only if its
/// question was on the screen before the key arrived, and if the key is not part of other text.
final class InputGuard {
  /// How long after a `y` the rest of "yes" and an Enter still belong to that answer.
  private static final Duration ANSWER_TIME = Duration.ofSeconds(1);

  private static final List<Key> REST_OF_YES = List.of(Key.of('e'), Key.of('s'), Key.ENTER);

  private final LongConsumer sleepUntil;
  private Optional<Frame> frame = Optional.empty();
  private Optional<ConsentRules.Question> shown = Optional.empty();
  private long shownNanos;

  /// Whether all input since the open field or question was opened has come in one block.
  private boolean isOneBlock;

  private List<Key> restOfAnswer = List.of();
  private long answeredNanos;

  /// @param sleepUntil returns when the clock of the keystrokes has reached its argument
  InputGuard(LongConsumer sleepUntil) {
    this.sleepUntil = sleepUntil;
  }

  /// Notes that the frame of this model has been written to the terminal.
  void drawn(DashModel model, Frame drawn, long nanos) {
    frame = Optional.of(drawn);
    var question = Optional.of(ConsentRules.question(model));
    if (!question.equals(shown)) {
      shown = question;
      shownNanos = nanos;
    }
  }

  /// The dashboard after the input.
  DashStep typed(DashModel model, Keystroke keystroke) {
    isOneBlock &= keystroke.before() == Gap.NONE;
    var event = isRestOfAnswer(keystroke) ? Optional.<DashEvent>empty() : event(keystroke.input());
    if (event.isEmpty()) {
      return DashStep.of(model);
    }
    var step = DashUpdate.update(model, event.get());
    if (!ConsentRules.isNeeded(model, step)) {
      isOneBlock |= !model.popup().getClass().equals(step.model().popup().getClass());
      return step;
    }
    if (!isDeliberate(model, keystroke)) {
      // The last Enter of a pasted block must not run its lines as one.
      isOneBlock = true;
      return DashStep.of(
          model.saying("ignored a key that came too early or in pasted text", Style.WARN));
    }
    if (keystroke.input() instanceof Input.Pressed(var key) && key.isYes()) {
      restOfAnswer = REST_OF_YES;
      answeredNanos = keystroke.nanos();
    }
    return step;
  }

  private boolean isDeliberate(DashModel model, Keystroke keystroke) {
    boolean wasShown =
        shown.equals(Optional.of(ConsentRules.question(model)))
            && keystroke.nanos() - shownNanos > 0;
    if (!(keystroke.input() instanceof Input.Pressed(var key))) {
      return wasShown;
    }
    if (key.equals(Key.ENTER)) {
      // A command line is the user's own text, so it need not have been drawn yet.
      return (wasShown || model.popup() instanceof Popup.Command)
          && !isOneBlock
          && keystroke.after() != Gap.NONE;
    }
    sleepUntil.accept(keystroke.nanos() + Keystroke.BURST.toNanos());
    return wasShown && keystroke.before() == Gap.LONG && keystroke.after() == Gap.LONG;
  }

  private boolean isRestOfAnswer(Keystroke keystroke) {
    int index =
        keystroke.input() instanceof Input.Pressed(var key)
                && keystroke.nanos() - answeredNanos < ANSWER_TIME.toNanos()
            ? restOfAnswer.indexOf(key)
            : -1;
    boolean isRest = index == 0 || (index > 0 && index == restOfAnswer.size() - 1);
    restOfAnswer = isRest ? restOfAnswer.subList(index + 1, restOfAnswer.size()) : List.of();
    answeredNanos = keystroke.nanos();
    return isRest;
  }

  /// Empty for a click on nothing.
  private Optional<DashEvent> event(Input input) {
    return switch (input) {
      case Input.Pressed(var key) -> Optional.of(new DashEvent.Pressed(key));
      case Input.Pasted(var text) -> Optional.of(new DashEvent.Pasted(text));
      case Input.Scrolled(var isDown) -> Optional.of(new DashEvent.Scrolled(isDown));
      case Input.Clicked(var x, var y) ->
          frame.flatMap(it -> it.clicked(x, y)).map(DashEvent.Clicked::new);
    };
  }
}
