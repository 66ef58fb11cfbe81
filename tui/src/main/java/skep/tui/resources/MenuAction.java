package skep.tui.resources;

import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// One entry of a menu. Entries are equal if they read the same, so that popups can be compared.
///
/// @param letter the key that chooses the entry, inside the menu only
/// @param isOffered whether the menu has the entry
/// @param refusal why the action is not possible now, or an empty text
/// @param field what has to be typed first
public record MenuAction(
    char letter,
    String label,
    Predicate<Selection> isOffered,
    Function<Selection, String> refusal,
    Optional<MenuField> field,
    Function<Selection, NextStep> step) {
  /// Makes an action that is possible whenever the user can change its targets.
  static MenuAction of(char letter, String label, Function<Selection, NextStep> step) {
    return new MenuAction(letter, label, _ -> true, Selection::refusal, Optional.empty(), step);
  }

  MenuAction when(Predicate<Selection> condition) {
    return new MenuAction(letter, label, condition, refusal, field, step);
  }

  MenuAction asking(MenuField asked) {
    return new MenuAction(letter, label, isOffered, refusal, Optional.of(asked), step);
  }

  /// Replaces all reasons for a refusal, also the usual ones.
  MenuAction refusedOnlyBy(Function<Selection, String> reason) {
    return new MenuAction(letter, label, isOffered, reason, field, step);
  }

  /// Adds a reason for a refusal, which counts if the earlier ones do not.
  MenuAction refusedBy(Function<Selection, String> reason) {
    return refusedOnlyBy(it -> {
      var earlier = refusal.apply(it);
      return earlier.isEmpty() ? reason.apply(it) : earlier;
    });
  }

  MenuAction refusedIf(Predicate<Selection> condition, String reason) {
    return refusedBy(it -> condition.test(it) ? reason : "");
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MenuAction action
        && letter == action.letter
        && label.equals(action.label);
  }

  @Override
  public int hashCode() {
    return label.hashCode();
  }
}
