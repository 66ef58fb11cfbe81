package skep.cluster.manager;

import java.util.List;
import java.util.stream.Stream;
import skep.core.store.Batch;
import skep.core.store.StoreAction;
import skep.model.Canary;
import skep.model.Service;
import skep.model.Trial;

/// A pass's batch while it is written to the log, in as many entries as its size needs. Each piece
/// is consistent by itself.
///
/// The results of requests are in the piece that completes the requests' changes, never before: a
/// repeated request is answered from its result and not carried out again.
///
/// @param batch the whole batch; changes by requests come first
/// @param asked number of actions that requests caused
/// @param whole actions that stay in one piece, whatever its size
/// @param from index of the first action in the next piece
/// @param size limit of actions in one piece
/// @param written pieces that are already in the log
record PendingBatch(Batch batch, int asked, Span whole, int from, int size, int written) {

  /// Actions in one log entry. Managers keep the newest hundred entries in memory.
  private static final int ACTIONS_MAX = 250;

  /// The actions from index `from` to the one before `to`.
  record Span(int from, int to) {
    static final Span NONE = new Span(0, 0);
  }

  static PendingBatch of(Batch batch, int asked) {
    return new PendingBatch(batch, asked, Span.NONE, 0, ACTIONS_MAX, 0);
  }

  /// The batch of a stack's deployment. All services that it changes are in one piece, with their
  /// canaries and trials.
  static PendingBatch ofDeployment(Batch batch, int asked) {
    var kinds = batch.actions().stream().limit(asked).map(StoreAction::kind).toList();
    int first = kinds.indexOf(Service.KIND);
    int last =
        Stream.of(Service.KIND, Canary.KIND, Trial.KIND)
            .mapToInt(kinds::lastIndexOf)
            .max()
            .orElseThrow();
    var services = first < 0 ? Span.NONE : new Span(first, last + 1);
    return new PendingBatch(batch, asked, services, 0, ACTIONS_MAX, 0);
  }

  Batch piece() {
    return new Batch(
        batch.baseRevision() + written,
        batch.actions().subList(from, end()),
        isCarryingOutcomes() ? batch.outcomes() : List.of(),
        batch.level());
  }

  /// Whether this piece completes the requests, so that they can be answered after it.
  boolean isCarryingOutcomes() {
    boolean isFirst = from == 0;
    return end() >= asked && (isFirst || from < asked);
  }

  boolean isLast() {
    return end() == batch.actions().size();
  }

  /// Whether a part of the batch is in the log.
  boolean isBegun() {
    return written > 0;
  }

  boolean isDivisible() {
    return end() - from > 1 && halved().end() < end();
  }

  PendingBatch next() {
    return new PendingBatch(batch, asked, whole, end(), size, written + 1);
  }

  /// The same batch in smaller pieces, after the store refused this one as too large.
  PendingBatch halved() {
    return new PendingBatch(batch, asked, whole, from, (end() - from) / 2, written);
  }

  private int end() {
    int end = Math.min(from + size, batch.actions().size());
    if (end <= whole.from() || end >= whole.to()) {
      return end;
    }
    return from < whole.from() ? whole.from() : whole.to();
  }
}
