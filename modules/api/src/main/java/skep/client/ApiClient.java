package skep.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.client.ApiClient.LineHandler;
import skep.client.ServiceCreated.ServiceUpdated;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.SkepVersion;
import skep.text.Failures;

/// Client of one daemon, with one connection per call. Every call blocks until the daemon answers,
/// refuses ({@link ApiException}) or cannot be reached ({@link UnreachableException}).
///
/// Thread-safe, immutable.
public final class ApiClient implements SwarmReads {
  /// Header that identifies a request, so that a retry is done only once.
  public static final String REQUEST_ID = "Skep-Request-Id";

  /// Header of skep's own commands: the request is about the swarm only, not about the Docker
  /// Engine of the node that is asked.
  public static final String SCOPE = "Skep-Scope";

  /// Header that a daemon adds to requests of Docker's clients, which get Docker's fields only.
  public static final String FOR_DOCKER = "Skep-For-Docker";

  /// Header with the credentials for a service's image: Docker's JSON document in base64.
  public static final String REGISTRY_AUTH = "X-Registry-Auth";

  /// Header of a change: who the client says that it is, URL-encoded. For the history only.
  public static final String PERSON = "Skep-Person";

  /// Header with the sender's [SkepVersion]. Clients and daemons before 0.11.0 do not send it.
  public static final String VERSION = "Skep-Version";

  private static final int PERSON_CHARS_MAX = 100;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  /// Time limit of a response. The daemon's own limits are parts of it.
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  /// Three times the daemon's keep-alive period.
  private static final Duration STREAM_SILENCE = Duration.ofSeconds(15);

  private final String name;
  private final Supplier<String> hint;
  private final DaemonDialer dialer;
  private final boolean isUnix;
  private final Duration connectTimeout;
  private final Duration timeout;
  private final String person;
  private final CallGuard guard;

  private ApiClient(
      String name,
      Supplier<String> hint,
      DaemonDialer dialer,
      boolean isUnix,
      Duration connectTimeout,
      Duration timeout,
      String person,
      CallGuard guard) {
    this.person = person;
    this.guard = guard;
    this.name = name;
    this.hint = hint;
    this.dialer = dialer;
    this.isUnix = isUnix;
    this.connectTimeout = connectTimeout;
    this.timeout = timeout;
  }

  /// A client of the daemon on this machine.
  public static ApiClient unix(Path socket) {
    return unix(socket, () -> "is the daemon running? start it with `skep daemon`");
  }

  /// @param hint says what to do when the daemon does not answer; called only then
  public static ApiClient unix(Path socket, Supplier<String> hint) {
    return new ApiClient(
        socket.toString(),
        hint,
        DaemonDialer.unix(socket),
        true,
        CONNECT_TIMEOUT,
        DEFAULT_TIMEOUT,
        "",
        CallGuard.NONE);
  }

  /// A client of a daemon that is reached through `dialer`.
  ///
  /// @param name of the daemon, for messages
  /// @param hint what to do when the daemon does not answer
  public static ApiClient over(String name, String hint, DaemonDialer dialer) {
    return new ApiClient(
        name, () -> hint, dialer, false, CONNECT_TIMEOUT, DEFAULT_TIMEOUT, "", CallGuard.NONE);
  }

  /// The same client with another limit for a whole response.
  public ApiClient withTimeout(Duration timeout) {
    return new ApiClient(name, hint, dialer, isUnix, connectTimeout, timeout, person, guard);
  }

  /// The same client with another limit for connecting. A connection that has to log in over SSH
  /// first takes longer.
  public ApiClient withConnectTimeout(Duration connectTimeout) {
    return new ApiClient(name, hint, dialer, isUnix, connectTimeout, timeout, person, guard);
  }

  /// The same client, whose changes the history lists with this name; empty: with none.
  public ApiClient withPerson(String person) {
    var sent = person.substring(0, Math.min(person.length(), PERSON_CHARS_MAX));
    return new ApiClient(name, hint, dialer, isUnix, connectTimeout, timeout, sent, guard);
  }

  /// The same client, which opens its connections through a wrapper of its dialer.
  public ApiClient withDialer(UnaryOperator<DaemonDialer> wrapper) {
    return new ApiClient(
        name, hint, wrapper.apply(dialer), isUnix, connectTimeout, timeout, person, guard);
  }

  /// The same client, which passes each call through this guard instead of its previous one.
  public ApiClient withGuard(CallGuard guard) {
    return new ApiClient(name, hint, dialer, isUnix, connectTimeout, timeout, person, guard);
  }

  /// What to do when the daemon does not answer.
  public String hint() {
    return hint.get();
  }

  @Override
  public String read(ApiPath path) {
    return get(path.toString()).body();
  }

  /// Returns once the service is stored, before its tasks run.
  public ServiceCreated createService(ServiceSpec spec) {
    return send(ApiPath.of("services", "create"), spec, ServiceCreated.class);
  }

  /// Replaces a service's spec, and does not wait for the rollout.
  ///
  /// @param version of the service when it was read; the daemon refuses an outdated one
  public ServiceUpdated updateService(String name, Version version, ServiceSpec spec) {
    var path = ApiPath.of("services", name, "update").with("version", "" + version.index());
    return send(path, spec, ServiceUpdated.class);
  }

  public void removeService(String name) {
    delete(ApiPath.of("services", name).toString(), UUID.randomUUID().toString());
  }

  private <T> T send(ApiPath path, ServiceSpec spec, Class<T> responseType) {
    var response = post(path.toString(), ModelJson.write(spec), UUID.randomUUID().toString());
    return ModelJson.read(responseType, response.bytes());
  }

  public ApiAnswer get(String pathAndQuery) {
    return get(pathAndQuery, "");
  }

  /// @param registryAuth Docker's credentials document in base64; empty: none
  public ApiAnswer get(String pathAndQuery, String registryAuth) {
    return call(new Request("GET", pathAndQuery, "", "", registryAuth));
  }

  /// A GET whose response is read later, so that several share one round trip. It is sent now if
  /// the dialer is [multiplexed][DaemonDialer#isMultiplexed], and otherwise when the response is
  /// wanted.
  ///
  /// @return to be called at most once
  /// @throws UnreachableException if it cannot connect
  public Supplier<ApiAnswer> begin(String pathAndQuery) {
    if (!dialer.isMultiplexed()) {
      return () -> get(pathAndQuery);
    }
    var call = new Call(new Request("GET", pathAndQuery, "", ""));
    try {
      call.send();
    } catch (IOException e) {
      call.close();
      throw call.unreachable(e);
    }
    return () -> {
      call.watchdog.extend(timeout);
      return response(call);
    };
  }

  /// @param requestId the same for every retry of this request, so that it is done once
  public ApiAnswer post(String pathAndQuery, String json, String requestId) {
    return call(new Request("POST", pathAndQuery, json, requestId));
  }

  /// @param requestId the same for every retry of this request, so that it is done once
  public ApiAnswer delete(String pathAndQuery, String requestId) {
    return call(new Request("DELETE", pathAndQuery, "", requestId));
  }

  /// Opens a stream of lines and reads it on its own thread until it is closed or ends. The daemon
  /// sends a blank line every 5 s, which is not passed on; a stream that is silent for 15 s counts
  /// as ended.
  public LineStream stream(String pathAndQuery, LineHandler handler) {
    var call = new Call(new Request("GET", pathAndQuery, "", ""));
    boolean opened = false;
    try {
      var reader = call.open();
      check(call.request, head(reader));
      call.watchdog.extend(STREAM_SILENCE);
      opened = true;
      return new LineStream(call, reader, handler);
    } catch (IOException e) {
      throw call.unreachable(e);
    } finally {
      if (!opened) {
        call.close();
      }
    }
  }

  /// Sends a POST after whose response the connection carries bytes in both directions. The caller
  /// closes the connection.
  ///
  /// @param responseTimeout only for the response's head
  /// @param starter takes the connection over; its failure counts as a lost daemon
  public <T> T hijack(
      String path, String json, Duration responseTimeout, StreamStarter<T> starter) {
    guard.beforeWrite(this, path);
    var call = new Call(new Request("POST", path, json, ""), responseTimeout);
    boolean opened = false;
    try {
      var reader = call.open();
      check(call.request, head(reader));
      call.watchdog.close();
      var stream =
          starter.start(
              new StreamConnection(reader.stream(), call.connection.out(), call::close), name);
      opened = true;
      return stream;
    } catch (IOException e) {
      throw call.unreachable(e);
    } finally {
      if (!opened) {
        call.close();
      }
    }
  }

  /// Starts a protocol on the connection of [#hijack].
  public interface StreamStarter<T> {
    /// @param daemon where the daemon is, for messages
    T start(StreamConnection connection, String daemon) throws IOException;
  }

  private ApiAnswer call(Request request) {
    if (!request.method().equals("GET")) {
      guard.beforeWrite(this, request.path());
    }
    return response(new Call(request));
  }

  private ApiAnswer response(Call call) {
    ApiAnswer response;
    try (call) {
      try {
        var reader = call.open();
        response = new ApiAnswer(reader.status(), reader.headers(), reader.body());
      } catch (IOException e) {
        throw call.unreachable(e);
      }
    }
    check(call.request, response);
    return response;
  }

  /// Returns the response of a stream, with a body only if it is a refusal.
  private static ApiAnswer head(HttpReader reader) throws IOException {
    var body = reader.status() >= 400 ? reader.body() : new byte[0];
    return new ApiAnswer(reader.status(), reader.headers(), body);
  }

  private void check(Request request, ApiAnswer response) {
    guard.afterResponse(this, request.method(), request.path(), response);
    if (response.status() >= 400) {
      throw ApiException.of(response.status(), response.body());
    }
  }

  /// Sees each call of a client, and may fail it with an [ApiException]. Any thread may call it.
  public interface CallGuard {
    /// The guard of a new client, which refuses nothing.
    CallGuard NONE = new CallGuard() {};

    /// Called before a request that is not a GET is sent.
    default void beforeWrite(ApiClient client, String pathAndQuery) {}

    /// Called with each response, also with a refusal. The body of a stream is left out.
    default void afterResponse(
        ApiClient client, String method, String pathAndQuery, ApiAnswer response) {}
  }

  record Request(String method, String path, String body, String requestId, String registryAuth) {
    Request {
      // It is written into a header.
      registryAuth = registryAuth.matches("[A-Za-z0-9+/=_-]*") ? registryAuth : "";
    }

    Request(String method, String path, String body, String requestId) {
      this(method, path, body, requestId, "");
    }

    byte[] bytes(String person) {
      var content = body.getBytes(UTF_8);
      var head = new StringBuilder(256);
      head.append(method).append(' ').append(path).append(" HTTP/1.1\r\n");
      head.append("Host: skep\r\nConnection: close\r\n").append(SCOPE).append(": swarm\r\n");
      head.append(VERSION).append(": ").append(SkepVersion.CURRENT).append("\r\n");
      if (!requestId.isEmpty()) {
        head.append(REQUEST_ID).append(": ").append(requestId).append("\r\n");
      }
      if (!registryAuth.isEmpty()) {
        head.append(REGISTRY_AUTH).append(": ").append(registryAuth).append("\r\n");
      }
      if (!person.isEmpty() && !method.equals("GET")) {
        head.append(PERSON).append(": ").append(URLEncoder.encode(person, UTF_8)).append("\r\n");
      }
      if (method.equals("POST")) {
        head.append("Content-Type: application/json\r\n");
        head.append("Content-Length: ").append(content.length).append("\r\n");
      }
      var start = head.append("\r\n").toString().getBytes(UTF_8);
      var bytes = new byte[start.length + content.length];
      System.arraycopy(start, 0, bytes, 0, start.length);
      System.arraycopy(content, 0, bytes, start.length, content.length);
      return bytes;
    }
  }

  /// A running request with its connection and its watchdog.
  final class Call implements AutoCloseable {
    private final Request request;
    private final Duration responseTimeout;
    private final Thread caller = Thread.currentThread();
    private final Watchdog watchdog = new Watchdog(connectTimeout, this::giveUp);
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile DaemonDialer.Connection connection = NOT_YET;
    private volatile Optional<IOException> writeFailure = Optional.empty();
    private volatile boolean sent;
    private volatile boolean interrupted;

    Call(Request request) {
      this(request, timeout);
    }

    Call(Request request, Duration responseTimeout) {
      this.request = request;
      this.responseTimeout = responseTimeout;
    }

    /// Sends the request unless that was done, and reads the head of the response.
    HttpReader open() throws IOException {
      if (!sent) {
        send();
      }
      return writeFailure.isPresent()
          ? earlyResponse(writeFailure.get())
          : new HttpReader(connection.in());
    }

    void send() throws IOException {
      connection = dialer.dial();
      watchdog.extend(responseTimeout);
      if (watchdog.hasBitten()) {
        connection.close();
        throw new IOException("too late");
      }
      var out = connection.out();
      sent = true;
      try {
        out.write(request.bytes(person));
        out.flush();
      } catch (IOException e) {
        writeFailure = Optional.of(e);
      }
    }

    /// A daemon that refuses a long request may answer and close the connection before it has read
    /// everything.
    private HttpReader earlyResponse(IOException failure) throws IOException {
      try {
        return new HttpReader(connection.in());
      } catch (IOException nothing) {
        failure.addSuppressed(nothing);
        throw failure;
      }
    }

    void markActive() {
      watchdog.extend(STREAM_SILENCE);
    }

    UnreachableException unreachable(IOException cause) {
      if (interrupted) {
        // The watchdog set this interrupt; it has done its work.
        Thread.interrupted();
      }
      boolean isChange = !request.method().equals("GET");
      return new UnreachableException(
          why(cause), nextStep(cause), sent && isChange && !isRefused(cause), isSlow(), cause);
    }

    /// A multiplexed connection learns only later that the far end could not connect.
    private static boolean isRefused(IOException cause) {
      return cause instanceof ConnectException;
    }

    /// A socket without a daemon refuses at once, and a dialer connects only to a daemon.
    private boolean isSlow() {
      return watchdog.hasBitten() && (isUnix || connection != NOT_YET);
    }

    private String nextStep(IOException cause) {
      if (cause instanceof SocketDenied denied) {
        return denied.hint();
      }
      return isSlow()
          ? "the daemon is busy or stuck: try again, or check the host's load and the daemon's log"
          : hint.get();
    }

    String why(IOException cause) {
      if (connection == NOT_YET || isRefused(cause)) {
        return "cannot connect to the skep daemon at " + name + ": " + reason(cause);
      }
      return watchdog.hasBitten()
          ? "the skep daemon at " + name + " did not answer in time"
          : "lost the skep daemon at " + name + ": " + reason(cause);
    }

    boolean isClosed() {
      return closed.get();
    }

    @Override
    public void close() {
      closed.set(true);
      watchdog.close();
      shut();
    }

    private void giveUp() {
      if (connection == NOT_YET) {
        interrupted = true;
        caller.interrupt();
      } else {
        shut();
      }
    }

    private void shut() {
      try {
        connection.close();
      } catch (IOException _) {
        // The connection is closed either way.
      }
    }

    private String reason(IOException cause) {
      if (watchdog.hasBitten()) {
        return "no answer within " + connectTimeout.toSeconds() + " s";
      }
      return Failures.message(cause);
    }
  }

  private static final DaemonDialer.Connection NOT_YET =
      new DaemonDialer.Connection() {
        @Override
        public InputStream in() {
          return InputStream.nullInputStream();
        }

        @Override
        public OutputStream out() {
          return OutputStream.nullOutputStream();
        }

        @Override
        public void close() {}
      };

  /// Response of a daemon.
  ///
  /// @param status HTTP status below 400; any other becomes an {@link ApiException}
  /// @param headers by name, case-insensitive; the last of several values counts
  /// @param bytes the body
  @SuppressWarnings("ArrayRecordComponent") // never compared or used as a key
  public record ApiAnswer(int status, SortedMap<String, String> headers, byte[] bytes) {

    public ApiAnswer {
      var sorted = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
      sorted.putAll(headers);
      headers = Collections.unmodifiableSortedMap(sorted);
    }

    /// Decoded as UTF-8; empty without a body.
    public String body() {
      return new String(bytes, UTF_8);
    }

    public Optional<String> header(String name) {
      return Optional.ofNullable(headers.get(name));
    }

    /// Whether the response is up to date. False: there was no leader, and a manager answered from
    /// its own copy.
    public boolean isLinearizable() {
      return !header("Skep-Linearizable").orElse("true").equals("false");
    }
  }

  /// Receives the lines of a stream, on the stream's own thread.
  public interface LineHandler {

    /// Called for each line, without its line end; never blank.
    void line(String line);

    /// Called once after the last line, unless this side closed the stream.
    ///
    /// @param why for people: the daemon ended the stream, fell silent, or is gone
    void ended(String why);
  }

  /// An open stream of lines. Any thread may close it; the handler is not called then.
  public static final class LineStream implements AutoCloseable {
    private final ApiClient.Call call;
    private final HttpReader reader;
    private final LineHandler handler;

    LineStream(ApiClient.Call call, HttpReader reader, LineHandler handler) {
      this.call = call;
      this.reader = reader;
      this.handler = handler;
      Thread.ofPlatform().daemon(true).name("skep-stream").start(this::run);
    }

    @Override
    public void close() {
      call.close();
    }

    private void run() {
      String why;
      try {
        reader.lines(this::line);
        why = "the daemon ended the stream";
      } catch (IOException e) {
        why = call.why(e);
      }
      if (!call.isClosed()) {
        call.close();
        handler.ended(why);
      }
    }

    private void line(String line) {
      call.markActive();
      if (!line.isBlank() && !call.isClosed()) {
        handler.line(line);
      }
    }
  }

  /// Timer that interrupts a blocking call: it runs `onTimeout` once, on its own thread, unless the
  /// deadline is extended in time. A channel of a unix socket has no time-out of its own, and a
  /// selector costs a one-shot command more than this thread.
  static final class Watchdog implements AutoCloseable {
    private final Runnable onTimeout;
    private final Thread thread;
    private volatile long deadline;
    private volatile boolean closed;
    private volatile boolean bitten;

    Watchdog(Duration timeout, Runnable onTimeout) {
      this.onTimeout = onTimeout;
      this.deadline = System.nanoTime() + timeout.toNanos();
      this.thread = Thread.ofPlatform().daemon(true).name("skep-watchdog").start(this::watch);
    }

    /// Restarts the timer.
    void extend(Duration timeout) {
      long before = deadline;
      deadline = System.nanoTime() + timeout.toNanos();
      if (deadline - before < 0) {
        LockSupport.unpark(thread);
      }
    }

    boolean hasBitten() {
      return bitten;
    }

    @Override
    public void close() {
      closed = true;
      LockSupport.unpark(thread);
    }

    private void watch() {
      while (!closed) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          bitten = true;
          onTimeout.run();
          return;
        }
        LockSupport.parkNanos(left);
      }
    }
  }
}
