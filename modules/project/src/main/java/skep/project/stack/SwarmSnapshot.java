package skep.project.stack;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.common.Api;
import skep.common.Api.LineFeed;
import skep.common.Pacer;
import skep.common.ProjectContext;
import skep.common.StacksApi;
import skep.protocol.StackRead;
import skep.protocol.StackState;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// The daemon's API with a memory: all who read through it share one response to each request. The
/// memory ends with a write and with a pause, so a loop that waits sees the swarm change.
public final class SwarmSnapshot implements Api, Pacer {
  private static final String IMAGE_LOOKUP = "/skep/images/resolve";
  private static final int FORBIDDEN = 403;

  private final Api api;
  private final Pacer pacer;
  private final Map<String, String> responses = new ConcurrentHashMap<>();

  public SwarmSnapshot(ProjectContext caller) {
    this.api = caller.api();
    this.pacer = caller.pacer();
  }

  /// Replaces the memory in one round trip.
  ///
  /// @return empty if the caller has no right to the stack; the deployment is then refused with a
  ///   better message
  public Optional<StackState> load(String stack, Collection<StackRead> reads) {
    forget();
    StackState state;
    try {
      state = api.get(StacksApi.state(stack, reads));
    } catch (ApiException e) {
      if (e.status() != FORBIDDEN) {
        throw e;
      }
      return Optional.empty();
    }
    responses.putAll(StacksApi.includedResponses(stack, state));
    return Optional.of(state);
  }

  public void forget() {
    responses.clear();
  }

  private String remembered(String key, Supplier<String> request) {
    var response = responses.get(key);
    if (response == null) {
      response = request.get();
      responses.put(key, response);
    }
    return response;
  }

  @Override
  public String get(ApiPath path) {
    return remembered(path.toString(), () -> api.get(path));
  }

  @Override
  public void prefetch(ApiPath... paths) {
    api.prefetch(
        Stream.of(paths)
            .filter(it -> !responses.containsKey(it.toString()))
            .toArray(ApiPath[]::new));
  }

  @Override
  public String post(ApiPath path, String json) {
    var text = path.toString();
    if (text.startsWith(IMAGE_LOOKUP)) {
      return remembered(text + " " + json, () -> api.post(path, json));
    }
    if (!Api.isQuestion(path)) {
      forget();
    }
    return api.post(path, json);
  }

  @Override
  public String delete(ApiPath path) {
    forget();
    return api.delete(path);
  }

  @Override
  public LineFeed stream(ApiPath path) {
    forget();
    return api.stream(path);
  }

  @Override
  public TransferStream transfer(TransferRequest request) {
    return api.transfer(request);
  }

  @Override
  public boolean isLocal() {
    return api.isLocal();
  }

  @Override
  public String place() {
    return api.place();
  }

  @Override
  public String title() {
    return api.title();
  }

  @Override
  public Instant now() {
    return pacer.now();
  }

  @Override
  public ZoneId zone() {
    return pacer.zone();
  }

  @Override
  public void pause(Duration length) throws InterruptedException {
    pacer.pause(length);
    forget();
  }

  @Override
  public Pacer.Watch onInterrupt(Runnable farewell) {
    return pacer.onInterrupt(farewell);
  }

  @Override
  public Pacer.Watch onExit(Runnable cleanUp) {
    return pacer.onExit(cleanUp);
  }
}
