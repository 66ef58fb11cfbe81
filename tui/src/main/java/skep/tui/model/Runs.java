package skep.tui.model;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The commands that the dashboard keeps: those that run, those whose result is unread, and the one
/// that has ended last.
///
/// @param all in the order in which they have started or ended
/// @param lastId of the newest command; ids count from 1
public record Runs(List<Transcript> all, int lastId) {
  static final Runs NONE = new Runs(List.of(), 0);

  public Optional<Transcript> find(int id) {
    return all.stream().filter(run -> run.id() == id).findFirst();
  }

  public List<Transcript> running() {
    return all.stream().filter(Transcript::isRunning).toList();
  }

  public boolean isAsking() {
    return all.stream().anyMatch(run -> run.question().isPresent());
  }

  /// The commands that must stay in sight.
  public List<Transcript> pending() {
    return byUrgency().stream().filter(Transcript::isPending).toList();
  }

  /// Questions come first, then unread results, then running commands, each from the newest.
  List<Transcript> byUrgency() {
    return all.reversed().stream()
        .sorted(
            Comparator.comparingInt(run ->
                run.question().isPresent() ? 0 : run.isUnread() ? 1 : run.isRunning() ? 2 : 3))
        .toList();
  }

  /// Adds a command that has started or ended, and forgets the results that were read.
  ///
  /// @param open the command whose window is open, which stays
  Runs plus(Transcript run, Optional<Transcript> open) {
    var kept =
        all.stream()
            .filter(it -> it.id() != run.id())
            .filter(it -> it.isPending() || open.equals(Optional.of(it)));
    return new Runs(Stream.concat(kept, Stream.of(run)).toList(), Math.max(lastId, run.id()));
  }

  Runs changed(int id, UnaryOperator<Transcript> change) {
    return new Runs(all.stream().map(it -> it.id() == id ? change.apply(it) : it).toList(), lastId);
  }

  /// The user has moved on, so no command may take the screen.
  Runs unwatched() {
    return new Runs(all.stream().map(run -> run.withIsWatched(false)).toList(), lastId);
  }
}
