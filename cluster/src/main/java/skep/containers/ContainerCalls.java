package skep.containers;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.api.ApiResponse;
import skep.api.ApiResponse.LineSource;
import skep.api.logs.TimeMerge;
import skep.client.LogLine;
import skep.client.LogPattern;
import skep.containers.UsageSampler.HostLoad;
import skep.engine.Engine.EngineException;
import skep.engine.TaskStreams;
import skep.engine.TaskStreams.EngineFeed;
import skep.engine.TaskStreams.LogPiece;
import skep.engine.TaskStreams.LogRequest;
import skep.ingress.RequestSource;
import skep.model.ModelJson;
import skep.session.AgentMessage;

/// Handler of a manager's requests about this node's containers and routes. Blocks for up to a few
/// seconds; any thread may call it.
public final class ContainerCalls implements AutoCloseable {
  /// Paths of the requests, which managers use too.
  public static final String LOGS = "/local/logs";

  public static final String REQUESTS = "/local/requests";
  public static final String USAGE = "/local/usage";
  public static final String ENGINE_SOCKETS = "/local/engine-sockets";
  public static final String VOLUMES = "/local/volumes";
  public static final String IMAGE_VOLUMES = "/local/image-volumes";
  public static final String EXEC = "/local/exec";
  public static final String EXEC_INPUT = "/local/exec/input";
  public static final String EXEC_RESIZE = "/local/exec/resize";

  private static final int ENGINE_SECONDS = 3;

  private final TaskStreams streams;
  private final InstantSource clock;
  private final RequestSource requests;
  private final LocalExecs execs;
  private final UsageSampler usage;
  private final VolumeCalls volumes;

  public ContainerCalls(
      TaskStreams streams,
      HostLoad host,
      InstantSource clock,
      RequestSource requests,
      VolumeCalls volumes) {
    this.volumes = volumes;
    this.requests = requests;
    this.streams = streams;
    this.clock = clock;
    this.execs = new LocalExecs(streams);
    this.usage = new UsageSampler(streams, host, clock);
  }

  public ApiResponse answer(AgentMessage.Call call) {
    try {
      return switch (call.method() + " " + call.path()) {
        case "GET " + LOGS -> logs(call);
        case "GET " + REQUESTS -> ApiResponse.lines(new RequestLogStream(requests, call.query()));
        case "GET " + USAGE -> usage(call);
        case "GET " + ENGINE_SOCKETS ->
            ApiResponse.json(200, await(streams.tasksWithEngineSocket()));
        case "GET " + VOLUMES -> volumes.usage(call);
        case "DELETE " + VOLUMES -> volumes.remove(call);
        case "GET " + IMAGE_VOLUMES -> volumes.imageVolumes();
        case "POST " + EXEC -> execs.create(call);
        case "GET " + EXEC -> execs.start(call);
        case "POST " + EXEC_INPUT -> execs.input(call);
        case "POST " + EXEC_RESIZE -> execs.resize(call);
        default -> ApiResponse.error(404, "this node's skep does not know " + call.path());
      };
    } catch (EngineException e) {
      return refused(e);
    } catch (IllegalArgumentException e) {
      return ApiResponse.error(400, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ApiResponse.error(503, "this node's daemon is stopping");
    }
  }

  private ApiResponse logs(AgentMessage.Call call) {
    var query = call.query();
    var request =
        new LogRequest(
            isOn(call, "follow"),
            time(call, "since"),
            time(call, "until"),
            Optional.ofNullable(query.get("tail")).map(Integer::valueOf),
            isOn(call, "stdout"),
            isOn(call, "stderr"));
    var tasks = List.of(query.getOrDefault("tasks", "").split(","));
    var pattern = Optional.ofNullable(query.get("match")).map(LogPattern::of);
    return ApiResponse.lines(new LocalLogs(streams, clock, tasks, request, pattern));
  }

  private ApiResponse usage(AgentMessage.Call call) throws InterruptedException {
    return isOn(call, "follow")
        ? ApiResponse.lines(new UsageStream(usage))
        : ApiResponse.json(200, usage.sample());
  }

  private static Optional<Instant> time(AgentMessage.Call call, String name) {
    return Optional.ofNullable(call.query().get(name)).map(Instant::parse);
  }

  private static boolean isOn(AgentMessage.Call call, String name) {
    return "1".equals(call.query().get(name));
  }

  private static ApiResponse refused(EngineException e) {
    var text = String.valueOf(e.getMessage());
    return switch (e.kind()) {
      case NOT_FOUND -> ApiResponse.error(404, text);
      case REFUSED -> ApiResponse.error(409, text);
      case UNREACHABLE -> ApiResponse.error(503, text);
    };
  }

  /// Waits up to 3 s for the engine's response.
  static <T> T await(CompletableFuture<T> result) throws InterruptedException {
    try {
      return result.get(ENGINE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof EngineException known
          ? known
          : EngineException.refused(String.valueOf(e.getCause()));
    } catch (TimeoutException e) {
      throw EngineException.unreachable(
          "the engine did not answer within " + ENGINE_SECONDS + " s");
    }
  }

  /// Ends all running commands.
  @Override
  public void close() {
    execs.close();
  }

  /// Sends a sample now and then one every two seconds. Ends when the engine does not answer.
  static final class UsageStream implements LineSource {
    private final UsageSampler sampler;
    private final CountDownLatch closed = new CountDownLatch(1);
    private long dueNanos = System.nanoTime();

    UsageStream(UsageSampler sampler) {
      this.sampler = sampler;
    }

    @Override
    public Optional<List<String>> next(Duration atMost) throws InterruptedException {
      long waitNanos = Math.max(0, dueNanos - System.nanoTime());
      if (closed.await(Math.min(waitNanos, atMost.toNanos()), TimeUnit.NANOSECONDS)) {
        return Optional.empty();
      }
      if (waitNanos > atMost.toNanos()) {
        return Optional.of(List.of());
      }
      try {
        var line = ModelJson.write(sampler.sample());
        dueNanos = System.nanoTime() + UsageSampler.PERIOD.toNanos();
        return Optional.of(List.of(line));
      } catch (EngineException e) {
        return Optional.empty();
      }
    }

    @Override
    public void close() {
      closed.countDown();
    }
  }

  /// Logs of several tasks on this node, merged by time: one {@link LogLine} each, then an `end`.
  /// Lines that do not match a pattern are dropped here, so that they cost no connection.
  static final class LocalLogs implements LineSource {
    private static final Duration MERGE_DELAY = Duration.ofSeconds(2);

    /// Longest wait for one silent container while following.
    private static final Duration FOLLOW_MERGE_DELAY = Duration.ofMillis(100);

    private static final Duration POLL = Duration.ofSeconds(1);

    private final TimeMerge<LogLine> merge;
    private final InstantSource clock;
    private final Optional<LogPattern> pattern;
    private final List<EngineFeed<LogPiece>> feeds = new ArrayList<>();
    private final List<String> absent = new ArrayList<>();
    private boolean isEnded;
    private boolean isClosed;

    /// @param pattern of the lines that are wanted; empty: all
    @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
    LocalLogs(
        TaskStreams streams,
        InstantSource clock,
        List<String> tasks,
        LogRequest request,
        Optional<LogPattern> pattern) {
      this.clock = clock;
      this.pattern = pattern;
      this.merge =
          new TimeMerge<>(LogLine::time, request.isFollowing() ? FOLLOW_MERGE_DELAY : MERGE_DELAY);
      for (var task : tasks) {
        var lane = merge.lane();
        Thread.ofVirtual().name("skep-log").start(() -> copy(streams, task, request, lane));
      }
      merge.seal();
    }

    private void copy(
        TaskStreams streams, String task, LogRequest request, TimeMerge<LogLine>.Lane lane) {
      try (var feed = ContainerCalls.await(streams.logs(task, request))) {
        if (!isKept(feed)) {
          return;
        }
        boolean isRead = true;
        for (var pieces = feed.next(POLL); pieces.isPresent() && isRead; pieces = feed.next(POLL)) {
          for (var piece : pieces.get()) {
            var line = line(task, piece);
            boolean isWanted = pattern.isEmpty() || pattern.get().isIn(line);
            isRead = isRead && (!isWanted || lane.put(line));
          }
        }
      } catch (EngineException e) {
        refused(task, lane, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        lane.end();
      }
    }

    private synchronized boolean isKept(EngineFeed<LogPiece> feed) {
      feeds.add(feed);
      return !isClosed;
    }

    private void refused(String task, TimeMerge<LogLine>.Lane lane, EngineException e) {
      if (e.kind() == EngineException.Kind.NOT_FOUND) {
        synchronized (this) {
          absent.add(task);
        }
        return;
      }
      try {
        lane.put(
            LogLine.note(clock.instant(), LogLine.GAP, "", "", String.valueOf(e.getMessage())));
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }

    private static LogLine line(String task, LogPiece piece) {
      return LogLine.of(
          piece.time(), task, piece.isError(), piece.text(), piece.isBase64(), piece.isPartial());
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
}
