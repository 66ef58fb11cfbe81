package skep.cluster.api;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.json.DockerJson;
import skep.core.requests.ControlException;

/// An API response, independent of its transport.
///
/// @param headers in addition to those that follow from the body
public record ApiResponse(int status, SortedMap<String, String> headers, Body body) {

  public ApiResponse {
    var sorted = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    sorted.putAll(headers);
    headers = Collections.unmodifiableSortedMap(sorted);
  }

  /// Body of a response.
  public sealed interface Body {

    /// The whole body; empty: none.
    record Text(String text, String contentType) implements Body {}

    /// A stream of lines. The component that sends the response closes the source.
    record Lines(LineSource source) implements Body {}

    /// A stream in another format, without separators.
    ///
    /// @param bytes converts one line
    record Bytes(LineSource source, String contentType, Function<String, byte[]> bytes)
        implements Body {}
  }

  public static ApiResponse json(int status, Object value) {
    return of(status, new Body.Text(DockerJson.write(value), "application/json"));
  }

  /// A response with `json` as its body.
  public static ApiResponse rawJson(int status, String json) {
    return of(status, new Body.Text(json, "application/json"));
  }

  public static ApiResponse empty(int status) {
    return of(status, new Body.Text("", "text/plain; charset=utf-8"));
  }

  public static ApiResponse plain(int status, String text) {
    return of(status, new Body.Text(text, "text/plain; charset=utf-8"));
  }

  public static ApiResponse lines(LineSource source) {
    return of(200, new Body.Lines(source));
  }

  /// @param bytes converts one element of the source
  public static ApiResponse bytes(
      LineSource source, String contentType, Function<String, byte[]> bytes) {
    return of(200, new Body.Bytes(source, contentType, bytes));
  }

  public static ApiResponse error(int status, String message) {
    return json(status, new ErrorBody(message, Optional.empty(), Optional.empty()));
  }

  public static ApiResponse error(int status, String message, String hint) {
    return json(status, new ErrorBody(message, Optional.empty(), Optional.of(hint)));
  }

  /// A refusal, with Docker's status for its kind.
  public static ApiResponse refused(ControlException e) {
    var message = e.getMessage() == null ? e.kind().name() : e.getMessage();
    return json(statusOf(e.kind()), new ErrorBody(message, Optional.of(e.kind().name()), e.hint()));
  }

  /// Docker's statuses, except where Docker answers 500, which looks like a crash: for an old
  /// version, without a leader, and for an unknown outcome.
  private static int statusOf(ControlException.Kind kind) {
    return switch (kind) {
      case INVALID, PRECONDITION, NEEDS_CONSENT -> 400;
      case UNAUTHENTICATED -> 401;
      case FORBIDDEN -> 403;
      case NOT_FOUND -> 404;
      case EXISTS, OUT_OF_SEQUENCE -> 409;
      case UNIMPLEMENTED -> 501;
      case NO_LEADER, NO_QUORUM, NO_MANAGER, NOT_IN_SWARM, NOT_A_MANAGER -> 503;
      case OUTCOME_UNKNOWN -> 504;
    };
  }

  public ApiResponse withHeader(String name, String value) {
    var more = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    more.putAll(headers);
    more.put(name, value);
    return new ApiResponse(status, more, body);
  }

  public ApiResponse withBody(Body body) {
    return new ApiResponse(status, headers, body);
  }

  /// The text of the body; empty for a stream.
  public String text() {
    return switch (body) {
      case Body.Text(var text, var _) -> text;
      case Body.Lines _, Body.Bytes _ -> "";
    };
  }

  private static ApiResponse of(int status, Body body) {
    return new ApiResponse(status, Collections.emptySortedMap(), body);
  }

  /// A stream of lines for one reader.
  public interface LineSource extends AutoCloseable {

    /// The next lines, without line ends. An empty list if none came within `atMost`; an empty
    /// optional at the end.
    Optional<List<String>> next(Duration atMost) throws InterruptedException;

    /// Closes the stream, from any thread; a blocked {@link #next} returns.
    @Override
    void close();
  }
}
