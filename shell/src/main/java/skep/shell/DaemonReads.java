package skep.shell;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.ReadAccess;
import skep.common.Api;
import skep.common.StaleReads;
import skep.health.problems.Freshness;
import skep.text.Failures;

/// The API for a command that runs in the daemon itself. It cannot change anything.
final class DaemonReads implements Api, AutoCloseable {
  /// As long as a client waits.
  private static final int TIMEOUT_SECONDS = 10;

  /// Characters of JSON that all commands may read at the same time. Parsed, they take about ten
  /// times as many bytes.
  private static final Semaphore ROOM = new Semaphore(6_000_000);

  private final ReadAccess swarm;
  private final StaleReads staleReads;
  private final Consumer<ApiPath> onStream;
  private final CommandFrames output;
  private int taken;

  /// @param warnings receives the warnings that accompany a response
  /// @param onStream called before a stream is opened
  /// @param output of the command, which is given up when it needs more
  DaemonReads(
      ReadAccess swarm,
      Consumer<String> warnings,
      Consumer<ApiPath> onStream,
      CommandFrames output) {
    this.swarm = swarm;
    this.staleReads = new StaleReads(text -> output.defer(() -> warnings.accept(text)));
    this.onStream = onStream;
    this.output = output;
  }

  @Override
  public String get(ApiPath path) {
    var response = answer(path);
    if (response.body() instanceof Body.Lines(var list)) {
      list.close();
      throw output.givenUp("a list is too long to be read here");
    }
    var text = response.text();
    if (!ROOM.tryAcquire(text.length())) {
      throw output.givenUp("a response is too long to be read here");
    }
    taken += text.length();
    staleReads.check(new ApiAnswer(response.status(), response.headers(), new byte[0]));
    return text;
  }

  /// @throws ApiException when it is refused
  private ApiResponse answer(ApiPath path) {
    try {
      var response = swarm.get(path.toString()).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (response.status() >= 400) {
        throw ApiException.of(response.status(), response.text());
      }
      return response;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw output.givenUp("nobody waits for the response");
    } catch (ExecutionException | TimeoutException e) {
      throw output.givenUp("no answer: " + Failures.message(e));
    }
  }

  @Override
  public Optional<Freshness> staleness() {
    return staleReads.last();
  }

  @Override
  public String post(ApiPath path, String json) {
    throw output.givenUp("POST " + path);
  }

  @Override
  public String delete(ApiPath path) {
    throw output.givenUp("DELETE " + path);
  }

  @Override
  public LineFeed stream(ApiPath path) {
    onStream.accept(path);
    return switch (answer(path).body()) {
      case Body.Lines(var source) -> {
        output.follow();
        yield new SourceFeed(source);
      }
      case Body.Text _, Body.Bytes _ -> throw output.givenUp("no lines at " + path);
    };
  }

  /// Releases the memory that the responses have reserved.
  @Override
  public void close() {
    ROOM.release(taken);
    taken = 0;
  }

  private static final class SourceFeed implements LineFeed {
    private final LineSource source;
    private final Deque<String> lines = new ArrayDeque<>();
    private boolean isEnded;

    SourceFeed(LineSource source) {
      this.source = source;
    }

    @Override
    public Optional<String> next(Duration atMost) throws InterruptedException {
      if (lines.isEmpty() && !isEnded) {
        var read = source.next(atMost);
        isEnded = read.isEmpty();
        read.ifPresent(some -> some.stream().filter(line -> !line.isBlank()).forEach(lines::add));
      }
      return Optional.ofNullable(lines.poll());
    }

    @Override
    public Optional<String> ended() {
      return isEnded && lines.isEmpty()
          ? Optional.of("the daemon ended the stream")
          : Optional.empty();
    }

    @Override
    public void close() {
      source.close();
    }
  }
}
