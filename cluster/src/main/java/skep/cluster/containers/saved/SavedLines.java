package skep.cluster.containers.saved;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import skep.cluster.containers.saved.SavedLogFile.FileHeader;
import skep.cluster.containers.saved.SavedLogFile.LogReader;
import skep.cluster.engine.LogOwner;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;

/// The lines of saved logs in the order of time. A file is opened only when its turn comes, so a
/// crash loop of thousands needs one at a time. For one thread.
public final class SavedLines implements Closeable {
  private final LogRequest request;
  private final ArrayDeque<SavedLog> waiting = new ArrayDeque<>();
  private final PriorityQueue<Head> open =
      new PriorityQueue<>(Comparator.comparing(head -> head.piece().time()));
  private final List<SavedLog> damaged = new ArrayList<>();

  /// A line with its task.
  public record OwnedPiece(LogOwner owner, LogPiece piece) {}

  private record Head(SavedLog log, LogReader reader, LogPiece piece) {}

  public SavedLines(Collection<SavedLog> logs, LogRequest request) {
    this.request = request;
    logs.stream()
        .filter(log -> request.since().filter(log.last()::isBefore).isEmpty())
        .filter(log -> request.until().filter(log.first()::isAfter).isEmpty())
        .sorted(Comparator.comparing(SavedLog::first))
        .forEach(waiting::add);
  }

  /// Empty at the end.
  public Optional<OwnedPiece> next() throws IOException {
    while (!waiting.isEmpty()
        && (open.isEmpty() || !waiting.getFirst().first().isAfter(open.element().piece().time()))) {
      var log = waiting.removeFirst();
      try {
        advance(log, new LogReader(log.file()), true);
      } catch (IOException _) {
        damaged.add(log);
      }
    }
    var head = open.poll();
    if (head == null) {
      return Optional.empty();
    }
    advance(head.log(), head.reader(), false);
    return Optional.of(new OwnedPiece(head.log().owner(), head.piece()));
  }

  /// The logs that could not be read to their end so far.
  public List<SavedLog> damaged() {
    return List.copyOf(damaged);
  }

  private void advance(SavedLog log, LogReader reader, boolean isAtStart) throws IOException {
    try {
      int skipped = 0;
      if (isAtStart) {
        var _ = reader.next(FileHeader.class);
        skipped = request.tail().isPresent() ? linesOf(log) - request.tail().get() : 0;
      }
      for (var piece = reader.nextLine(); piece.isPresent(); piece = reader.nextLine()) {
        if (skipped > 0) {
          skipped -= piece.get().isPartial() ? 0 : 1;
        } else if (request.includes(piece.get()) && !request.tail().equals(Optional.of(0))) {
          open.add(new Head(log, reader, piece.get()));
          return;
        }
      }
    } catch (IOException _) {
      damaged.add(log);
    }
    reader.close();
  }

  /// Counts them, because the names of earlier versions' files have the number of pieces.
  private static int linesOf(SavedLog log) {
    int lines = 0;
    try (var reader = new LogReader(log.file())) {
      var _ = reader.next(FileHeader.class);
      boolean isOpen = false;
      for (var piece = reader.nextLine(); piece.isPresent(); piece = reader.nextLine()) {
        lines += isOpen ? 0 : 1;
        isOpen = piece.get().isPartial();
      }
    } catch (IOException _) {
      // The reader of the lines reports it.
    }
    return lines;
  }

  @Override
  public void close() throws IOException {
    for (var head : open) {
      head.reader().close();
    }
  }
}
