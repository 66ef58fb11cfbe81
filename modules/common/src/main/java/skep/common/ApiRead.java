package skep.common;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.client.ApiClient;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.text.JsonText;
import skep.text.Value;

/// A request that changes nothing. It defines the type of its response, and how a 404 is handled.
/// Immutable.
public final class ApiRead<T> {
  private final CallPath target;
  private final Optional<String> postedBody;
  private final Function<String, T> parser;
  private final Function<ApiException, T> notFound;

  ApiRead(
      CallPath target,
      Optional<String> postedBody,
      Function<String, T> parser,
      Function<ApiException, T> notFound) {
    this.target = target;
    this.postedBody = postedBody;
    this.parser = parser;
    this.notFound = notFound;
  }

  /// Returns this request with a raw JSON result, which keeps the fields that this version does not
  /// know. The new request throws on a 404.
  public ApiRead<Value> json() {
    return new ApiRead<>(
        target,
        postedBody,
        JsonText::read,
        refusal -> {
          throw refusal;
        });
  }

  /// Returns this list request with Docker's filters. An object must match one value of each key.
  public ApiRead<T> filtered(Map<String, List<String>> filters) {
    return new ApiRead<>(target.filtered(filters), postedBody, parser, notFound);
  }

  /// Returns this request with an optional result, which is empty for a 404.
  public ApiRead<Optional<T>> ifFound() {
    return map(Optional::of).orElse(Optional.empty());
  }

  /// Sends a GET without an [Api].
  public T from(ApiClient daemon) {
    return result(() -> daemon.get(path().toString()).body());
  }

  /// Starts a GET without an [Api], so that several share one round trip; see [ApiClient#begin].
  public Supplier<T> begin(ApiClient daemon) {
    var response = beginRaw(daemon);
    return () -> result(() -> response.get().body());
  }

  /// The same for a caller that needs the response's headers or bytes. The supplier throws on a
  /// 404.
  public Supplier<ApiAnswer> beginRaw(ApiClient daemon) {
    return daemon.begin(path().toString());
  }

  /// Reads the body of a response to this request.
  public T parse(String body) {
    return parser.apply(body);
  }

  T send(Api api) {
    var path = path();
    if (postedBody.isPresent() && !Api.isQuestion(path)) {
      throw new IllegalArgumentException(path + " may change the swarm");
    }
    return result(() -> postedBody.isPresent() ? api.post(path, postedBody.get()) : api.get(path));
  }

  private T result(Supplier<String> body) {
    return CallPath.call(() -> parse(body.get()), notFound);
  }

  ApiPath path() {
    return target.paths().get();
  }

  <R> ApiRead<R> map(Function<T, R> mapper) {
    return new ApiRead<>(target, postedBody, parser.andThen(mapper), notFound.andThen(mapper));
  }

  ApiRead<T> orElse(T fallback) {
    return new ApiRead<>(target, postedBody, parser, _ -> fallback);
  }
}
