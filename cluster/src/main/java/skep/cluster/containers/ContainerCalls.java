package skep.cluster.containers;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.LogSelector;
import skep.cluster.api.logs.SavedLogEndpoints;
import skep.cluster.containers.SavedLogCalls.EarlierLogs;
import skep.cluster.containers.UsageSampler.HostLoad;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.cluster.session.AgentMessage;
import skep.ingress.RequestSource;
import skep.model.ModelJson;
import skep.protocol.LogPattern;
import skep.text.Failures;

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
  private final SavedLogCalls saved;

  public ContainerCalls(
      TaskStreams streams,
      HostLoad host,
      InstantSource clock,
      RequestSource requests,
      VolumeCalls volumes,
      SavedLogCalls saved) {
    this.saved = saved;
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
        case "GET " + SavedLogEndpoints.NODE_PATH, "DELETE " + SavedLogEndpoints.NODE_PATH ->
            saved.summary(
                LogSelector.of(call.query()).orElseThrow(IllegalArgumentException::new),
                call.method().equals("DELETE"));
        case "GET " + REQUESTS -> ApiResponse.lines(new RequestLogStream(requests, call.query()));
        case "GET " + USAGE -> usage(call);
        case "GET " + ENGINE_SOCKETS ->
            ApiResponse.json(200, await(streams.tasksWithEngineSocket()));
        case "GET " + VOLUMES -> volumes.usage(call);
        case "DELETE " + VOLUMES -> {
          saved.saveUsersOf(call.query().getOrDefault("name", ""));
          yield volumes.remove(call);
        }
        case "GET " + IMAGE_VOLUMES -> volumes.imageVolumes();
        case "POST " + EXEC -> execs.create(call);
        case "GET " + EXEC -> execs.start(call);
        case "POST " + EXEC_INPUT -> execs.input(call);
        case "POST " + EXEC_RESIZE -> execs.resize(call);
        case "GET /local/containers" -> ApiResponse.json(200, await(streams.running()));
        case "POST /local/kill" ->
            done(streams.kill(task(call), call.query().getOrDefault("signal", "SIGKILL")));
        case "POST /local/pause" -> done(streams.setPaused(task(call), true));
        case "POST /local/unpause" -> done(streams.setPaused(task(call), false));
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

  private static String task(AgentMessage.Call call) {
    return call.query().getOrDefault("task", "");
  }

  private static ApiResponse done(CompletableFuture<Void> work) throws InterruptedException {
    await(work);
    return ApiResponse.json(200, Map.of());
  }

  private ApiResponse logs(AgentMessage.Call call) throws InterruptedException {
    var query = call.query();
    var request =
        new LogRequest(
            isOn(call, "follow"),
            time(call, "since"),
            time(call, "until"),
            Optional.ofNullable(query.get("tail")).map(Integer::valueOf),
            isOn(call, "stdout"),
            isOn(call, "stderr"));
    var tasks = ids(call, "tasks");
    var pattern = Optional.ofNullable(query.get("match")).map(LogPattern::of);
    var selector = LogSelector.of(query);
    var excluded = new TreeSet<>(tasks);
    excluded.addAll(ids(call, "later"));
    var earlier = selector.isPresent() ? saved.find(selector.get(), excluded) : EarlierLogs.NONE;
    var logs = new LocalLogs(streams, saved.store(), clock, request, pattern, selector.isPresent());
    return ApiResponse.lines(logs.reading(tasks, earlier));
  }

  private static List<String> ids(AgentMessage.Call call, String name) {
    var text = call.query().getOrDefault(name, "");
    return text.isEmpty() ? List.of() : List.of(text.split(","));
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
    return await(result, ENGINE_SECONDS);
  }

  static <T> T await(CompletableFuture<T> result, long seconds) throws InterruptedException {
    try {
      return result.get(seconds, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof EngineException known
          ? known
          : EngineException.refused(Failures.message(e));
    } catch (TimeoutException e) {
      throw EngineException.unreachable("the engine did not answer within " + seconds + " s");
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
}
