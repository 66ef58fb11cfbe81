package skep.cluster.containers;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.LogQuery;
import skep.cluster.api.logs.TimeMerge;
import skep.cluster.containers.SavedLogCalls.EarlierLogs;
import skep.cluster.containers.saved.LogStore;
import skep.cluster.containers.saved.SavedLines;
import skep.cluster.containers.saved.SavedLog;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.LogOwner;
import skep.cluster.engine.QueueFeed;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.model.ModelJson;
import skep.protocol.LogLine;
import skep.protocol.LogPattern;
import skep.text.Failures;

/// Logs of several tasks on this node, merged by time: one {@link LogLine} each, then an `end`.
/// Lines that do not match a pattern are dropped here, so that they cost no connection.
final class LocalLogs implements LineSource {
  private static final Duration MERGE_DELAY = Duration.ofSeconds(2);

  /// Longest wait for one silent container while following.
  private static final Duration FOLLOW_MERGE_DELAY = Duration.ofMillis(100);

  private static final Duration POLL = Duration.ofSeconds(1);

  private final TaskStreams streams;
  private final LogStore store;
  private final InstantSource clock;
  private final LogRequest request;
  private final Optional<LogPattern> pattern;
  private final TimeMerge<LogLine> merge;
  private final List<EngineFeed<LogPiece>> feeds = new ArrayList<>();
  private final List<String> absent = new ArrayList<>();
  private boolean isEnded;
  private volatile boolean isClosed;

  /// @param pattern of the lines that are wanted; empty: all
  /// @param isSearch whether earlier logs are read too
  LocalLogs(
      TaskStreams streams,
      LogStore store,
      InstantSource clock,
      LogRequest request,
      Optional<LogPattern> pattern,
      boolean isSearch) {
    this.streams = streams;
    this.store = store;
    this.clock = clock;
    this.request = request;
    this.pattern = pattern;
    var delay = isSearch ? LogQuery.SEARCH_MERGE_DELAY : MERGE_DELAY;
    this.merge =
        new TimeMerge<>(
            LogLine::time,
            line -> QueueFeed.weight(line.text()),
            request.isFollowing() ? FOLLOW_MERGE_DELAY : delay);
  }

  /// Starts to read. Call once.
  ///
  /// @param tasks ids of tasks that the leader knows
  LocalLogs reading(List<String> tasks, EarlierLogs earlier) {
    tasks.forEach(id -> read(lane -> copy(LogOwner.ofTask(id), lane)));
    earlier.inContainers().forEach(owner -> read(lane -> copy(owner, lane)));
    read(lane -> {
      copySaved(earlier.saved(), lane);
      for (var note : earlier.notes()) {
        lane.put(note);
      }
    });
    merge.seal();
    return this;
  }

  private interface LaneWriter {
    void write(TimeMerge<LogLine>.Lane lane) throws InterruptedException, IOException;
  }

  private void read(LaneWriter writer) {
    var lane = merge.lane();
    Runnable work =
        () -> {
          try {
            try {
              writer.write(lane);
            } catch (EngineException | IOException e) {
              note(lane, LogLine.GAP, Failures.message(e));
            }
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          } finally {
            lane.end();
          }
        };
    Thread.ofVirtual().name("skep-log").start(work);
  }

  /// From the task's container, or from its saved log if the container is gone.
  private void copy(LogOwner owner, TimeMerge<LogLine>.Lane lane)
      throws InterruptedException, IOException {
    try (var feed = ContainerCalls.await(streams.logs(owner.taskId(), request))) {
      if (!isKept(feed)) {
        return;
      }
      for (var pieces = feed.next(POLL); pieces.isPresent(); pieces = feed.next(POLL)) {
        for (var piece : pieces.get()) {
          if (!put(lane, owner, piece)) {
            return;
          }
        }
      }
    } catch (EngineException e) {
      if (e.kind() != EngineException.Kind.NOT_FOUND) {
        throw e;
      }
      var saved = store.find(owner.taskId());
      copySaved(saved.stream().toList(), lane);
      if (saved.isEmpty()) {
        synchronized (this) {
          absent.add(owner.taskId());
        }
      }
    }
  }

  private void copySaved(List<SavedLog> logs, TimeMerge<LogLine>.Lane lane)
      throws InterruptedException, IOException {
    try (var lines = new SavedLines(logs, request)) {
      var next = lines.next();
      while (next.isPresent() && !isClosed && put(lane, next.get().owner(), next.get().piece())) {
        next = lines.next();
      }
      for (var log : lines.damaged()) {
        note(lane, LogLine.NOTE, "a saved log of %s is damaged".formatted(log.owner().task()));
      }
    }
  }

  private synchronized boolean isKept(EngineFeed<LogPiece> feed) {
    feeds.add(feed);
    return !isClosed;
  }

  /// @return false when nobody reads
  private boolean put(TimeMerge<LogLine>.Lane lane, LogOwner owner, LogPiece piece)
      throws InterruptedException {
    var line =
        LogLine.of(
            piece.time(),
            owner.taskId(),
            piece.isError(),
            piece.text(),
            piece.isBase64(),
            piece.isPartial());
    return (pattern.isPresent() && !pattern.get().isIn(line))
        || lane.put(line.of("", "", owner.serviceId(), owner.task()));
  }

  private void note(TimeMerge<LogLine>.Lane lane, String stream, String text)
      throws InterruptedException {
    lane.put(LogLine.note(clock.instant(), stream, "", "", text));
  }

  @Override
  public Optional<List<String>> next(Duration atMost) throws InterruptedException {
    if (isEnded) {
      return Optional.empty();
    }
    var lines = merge.next(atMost);
    if (lines.isPresent()) {
      return lines.map(list -> list.stream().map(ModelJson::write).toList());
    }
    isEnded = true;
    synchronized (this) {
      return isClosed
          ? Optional.empty()
          : Optional.of(List.of(ModelJson.write(LogLine.end(clock.instant(), absent))));
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
      feeds.forEach(EngineFeed::close);
    }
    merge.close();
  }
}
