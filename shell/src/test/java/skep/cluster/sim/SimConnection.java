package skep.cluster.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URLDecoder;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.Outages;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.RequestLimits;
import skep.cluster.sim.Entrances.Entrance;
import skep.common.Api;
import skep.common.Pacer;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.protocol.StackRead;
import skep.protocol.StatsHistory;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// One command's connection to a simulated swarm, and its clock. Requests take seeded times, and
/// are repeated through an election under the same id, as by the daemon that receives them. Reads
/// of a command's other threads take no time, so that their order does not matter.
final class SimConnection implements Api, Pacer {
  private static final Set<String> RETRIED = Set.of("NO_LEADER", "OUTCOME_UNKNOWN");

  /// Ends of the paths of POST requests that change nothing.
  private static final List<String> QUESTIONS =
      List.of("/access", "/mount-sources", "/registry-pull");

  private final SimScheduler world;
  private final Entrances daemons;
  private final SimThread thread;
  private final UserCommand command;
  private final BooleanSupplier isCutOff;
  private final Random random;

  private final int preferredManager;

  /// Passes between the first read of the services and the next request, like a build.
  private Duration stall;

  private Optional<Function<TransferRequest, TransferStream>> tasks = Optional.empty();
  private int writes;
  private long leaderResponses;

  /// Stands for the command's own ids, which are random.
  private final Map<String, Integer> writeNumbers = new HashMap<>();

  /// How long another thread of the command has paused. Only its own clock shows that.
  private final ThreadLocal<Duration> paused = ThreadLocal.withInitial(() -> Duration.ZERO);

  SimConnection(
      SimScheduler world,
      Entrances daemons,
      SimThread thread,
      UserCommand command,
      BooleanSupplier isCutOff) {
    this.world = world;
    this.daemons = daemons;
    this.thread = thread;
    this.command = command;
    this.isCutOff = isCutOff;
    this.random = new Random(world.random("connection " + command.id).nextLong());
    this.stall = Duration.ofMillis(random.nextInt(3) == 0 ? random.nextInt(20_000) : 0);
    this.preferredManager = random.nextInt(6);
  }

  /// Lets the command connect to tasks through `connector`, and takes its stall away.
  SimConnection reaching(Function<TransferRequest, TransferStream> connector) {
    tasks = Optional.of(connector);
    stall = Duration.ZERO;
    return this;
  }

  /// With a distant daemon, `up` would try a published port through a real socket.
  @Override
  public boolean isLocal() {
    return tasks.isPresent();
  }

  @Override
  public TransferStream transfer(TransferRequest request) {
    return tasks.map(it -> it.apply(request)).orElseGet(() -> Api.super.transfer(request));
  }

  /// An `up` that cannot reach tasks is shown no routes, because it would send a request to each.
  @Override
  public String get(ApiPath path) {
    var request = request("GET", path, "");
    if (tasks.isEmpty()
        && command.kind == UserCommand.Kind.UP
        && request.path().equals("/skep/routes")) {
      return "[]";
    }
    var query = new TreeMap<>(request.query());
    if (tasks.isEmpty()) {
      query.computeIfPresent(StackRead.PARAMETER, (_, reads) -> withoutRoutes(reads));
    }
    var response = call(request.withQuery(query), false).response();
    if ("true".equals(response.headers().get("Skep-Linearizable"))) {
      leaderResponses++;
      command.hasReachedLeader |= command.outages == 0;
    }
    return text(response);
  }

  @Override
  public long leaderResponses() {
    return leaderResponses;
  }

  private static String withoutRoutes(String reads) {
    return Stream.of(reads.split(","))
        .filter(read -> !read.equals(StackRead.ROUTES.name()))
        .collect(Collectors.joining(","));
  }

  @Override
  public String post(ApiPath path, String json) {
    return text(call(request("POST", path, json), false).response());
  }

  @Override
  public String post(ApiPath path, String json, String requestId) {
    return repeatable(request("POST", path, json), requestId);
  }

  @Override
  public String delete(ApiPath path) {
    return text(call(request("DELETE", path, ""), false).response());
  }

  @Override
  public String delete(ApiPath path, String requestId) {
    return repeatable(request("DELETE", path, ""), requestId);
  }

  private String repeatable(ApiRequest request, String requestId) {
    if (!isWrite(request)) {
      return text(call(request, false).response());
    }
    var id =
        command.requestId(writeNumbers.computeIfAbsent(requestId, _ -> writes), request.path());
    return text(call(request.withHeader(ApiClient.REQUEST_ID, id), false).response());
  }

  @Override
  public LineFeed stream(ApiPath path) {
    var request = request("GET", path, "");
    if (request.path().endsWith("/logs")) {
      // The real handler reads the nodes' logs on threads of its own.
      throw new ApiException(400, "the node did not answer in time", "PRECONDITION", "");
    }
    var reply = call(request, request.path().endsWith("/events"));
    if (reply.response().body() instanceof Body.Lines(var source)) {
      return new Feed(reply.entry(), source);
    }
    throw new AssertionError("not a stream: " + request);
  }

  @Override
  public Instant now() {
    return world.now().plus(paused.get());
  }

  @Override
  public ZoneId zone() {
    return ZoneOffset.UTC;
  }

  /// A pause lasts longer while nothing happens, because polling would take most of the test's
  /// time.
  @Override
  public void pause(Duration length) {
    if (thread.isCurrent()) {
      long revision = daemons.revision();
      thread.sleep(length.plusMillis(random.nextInt(2_000)));
      thread.await(() -> daemons.revision() != revision, idleTime());
    } else {
      paused.set(paused.get().plus(length));
    }
  }

  private Duration idleTime() {
    return Duration.between(command.startedAt, world.now()).dividedBy(10);
  }

  @Override
  public Watch onInterrupt(Runnable farewell) {
    return () -> {};
  }

  private record Reply(Entrance entry, ApiResponse response) {}

  /// @param isForEntry whether the manager that receives the request answers from its own data
  private Reply call(ApiRequest request, boolean isForEntry) {
    elapse(this::latency);
    var listening = thread.exclusively(daemons::listening);
    if (isCutOff.getAsBoolean() || listening.isEmpty()) {
      command.outages++;
      elapse(() -> Duration.ofSeconds(2));
      throw Outages.cannotConnect();
    }
    var entry = listening.get(preferredManager % listening.size());
    var response = retried(request, entry, isForEntry);
    if (isWrite(request)) {
      elapse(this::latency);
    }
    if (isCutOff.getAsBoolean() || !entry.isAlive()) {
      command.outages++;
      command.hasLostResponse |= isWrite(request);
      throw Outages.responseLost(!request.method().equals("GET"));
    }
    if (response.status() == 500) {
      throw new AssertionError(request + ": " + response.text());
    }
    if (response.status() >= 400) {
      throw ApiException.of(response.status(), response.text());
    }
    command.answered(request, world.now());
    return new Reply(entry, response);
  }

  private ApiResponse retried(ApiRequest request, Entrance entry, boolean isForEntry) {
    var deadline = world.now().plus(RequestLimits.RETRIES);
    var lost = Optional.<ApiResponse>empty();
    while (true) {
      var response = attempt(request, () -> isForEntry ? entry : entry.answering(request));
      if (response.status() < 500) {
        return response;
      }
      var kind = ApiException.of(response.status(), response.text()).kind().orElse("");
      if (kind.equals("OUTCOME_UNKNOWN")) {
        lost = Optional.of(response);
      }
      if (!RETRIED.contains(kind) || !thread.isCurrent() || world.now().isAfter(deadline)) {
        return lost.orElse(response);
      }
      thread.sleep(Duration.ofMillis(200));
    }
  }

  private ApiResponse attempt(ApiRequest request, Supplier<Entrance> target) {
    if (request.path().equals(StatsHistory.PATH)) {
      // A manager reads them on a real thread.
      return ApiResponse.error(404, "the simulation records no numbers");
    }
    if (!isWrite(request)) {
      var response = thread.exclusively(() -> target.get().handle(request));
      if (request.path().equals("/skep/survey")) {
        thread.await(response::isDone, RequestLimits.RETRIES);
      }
      if (!response.isDone()) {
        throw new AssertionError("the simulation cannot answer at once: " + request);
      }
      return response.join();
    }
    while (daemons.isWriting()) {
      thread.sleep(Duration.ofMillis(20));
    }
    daemons.writeFor(RequestLimits.FORWARD);
    var daemon = target.get();
    var response = thread.exclusively(() -> daemon.handle(request));
    thread.await(() -> response.isDone() || !daemon.isAlive(), daemons.writeLimit());
    daemons.writeFor(Duration.ZERO);
    return response.getNow(
        ApiResponse.refused(
            ControlException.rpc(Kind.OUTCOME_UNKNOWN, "the leader was lost while it was asked")));
  }

  private static boolean isWrite(ApiRequest request) {
    return !request.method().equals("GET")
        && QUESTIONS.stream().noneMatch(request.path()::endsWith)
        && Set.of("", "0", "false").contains(request.query("dryRun").orElse(""));
  }

  private void elapse(Supplier<Duration> time) {
    if (thread.isCurrent()) {
      thread.sleep(time.get());
    }
  }

  private Duration latency() {
    var latency = Duration.ofMillis(1 + random.nextInt(random.nextInt(30) == 0 ? 3_000 : 80));
    if (command.readAt.isPresent()) {
      latency = latency.plus(stall);
      stall = Duration.ZERO;
    }
    return latency;
  }

  private ApiRequest request(String method, ApiPath path, String body) {
    var request = requestOf(method, path, body);
    return isWrite(request)
        ? request.withHeader(ApiClient.REQUEST_ID, command.requestId(++writes, request.path()))
        : request;
  }

  /// The request as a daemon reads it from its socket.
  static ApiRequest requestOf(String method, ApiPath path, String body) {
    return requestOf(method, path.toString(), body);
  }

  static ApiRequest requestOf(String method, String path, String body) {
    var uri = URI.create(path);
    var query = new TreeMap<String, String>();
    if (uri.getRawQuery() != null) {
      for (var parameter : uri.getRawQuery().split("&")) {
        var parts = parameter.split("=", 2);
        query.put(URLDecoder.decode(parts[0], UTF_8), URLDecoder.decode(parts[1], UTF_8));
      }
    }
    return new ApiRequest(
            method, uri.getPath(), query, new TreeMap<>(), body, new ApiRequest.Origin.Local())
        .withHeader(ApiClient.SCOPE, "swarm");
  }

  /// Long lists come as streams.
  static String text(ApiResponse response) {
    if (!(response.body() instanceof Body.Lines(var source))) {
      return response.text();
    }
    var text = new StringBuilder();
    try (source) {
      for (var lines = available(source); lines.isPresent(); lines = available(source)) {
        if (lines.get().isEmpty()) {
          throw new AssertionError("a response does not end");
        }
        lines.get().forEach(line -> text.append(line).append('\n'));
      }
    }
    return text.toString();
  }

  static Optional<List<String>> available(LineSource source) {
    try {
      return source.next(Duration.ZERO);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  private final class Feed implements LineFeed {
    private final Entrance daemon;
    private final LineSource source;
    private final Queue<String> received = new ArrayDeque<>();
    private Optional<String> end = Optional.empty();

    Feed(Entrance daemon, LineSource source) {
      this.daemon = daemon;
      this.source = source;
    }

    @Override
    public Optional<String> next(Duration atMost) {
      if (received.isEmpty() && end.isEmpty()) {
        thread.await(this::receive, atMost.toMillis() < 100 ? atMost : atMost.plus(idleTime()));
        if (!received.isEmpty()) {
          thread.sleep(latency());
        }
      }
      return Optional.ofNullable(received.poll());
    }

    /// @return whether there is something to read
    private boolean receive() {
      if (isCutOff.getAsBoolean() || !daemon.isAlive()) {
        command.outages++;
        end = Optional.of("lost the skep daemon");
        return true;
      }
      available(source)
          .ifPresentOrElse(
              received::addAll, () -> end = Optional.of("the daemon ended the stream"));
      return !received.isEmpty() || end.isPresent();
    }

    @Override
    public Optional<String> ended() {
      return received.isEmpty() ? end : Optional.empty();
    }

    @Override
    public void close() {
      source.close();
    }
  }
}
