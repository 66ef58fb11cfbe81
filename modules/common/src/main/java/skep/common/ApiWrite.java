package skep.common;

import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;

/// A POST or DELETE request. It defines the type of its response, and how a 404 is handled.
/// Immutable.
public final class ApiWrite<T> {
  private final CallPath target;
  private final Optional<String> postedBody;
  private final Function<String, T> parser;
  private final Function<ApiException, T> notFound;

  ApiWrite(
      CallPath target,
      Optional<String> postedBody,
      Function<String, T> parser,
      Function<ApiException, T> notFound) {
    this.target = target;
    this.postedBody = postedBody;
    this.parser = parser;
    this.notFound = notFound;
  }

  /// Returns this request as a dry run, which the leader only validates. The new request returns
  /// the response's body, and throws on a 404.
  public ApiWrite<String> dryRun() {
    var dry = target.flag("dryRun", true);
    return postedBody.map(dry::post).orElseGet(dry::delete);
  }

  /// Returns this request with an optional result, which is empty for a 404.
  public ApiWrite<Optional<T>> ifFound() {
    return new ApiWrite<>(target, postedBody, parser.andThen(Optional::of), _ -> Optional.empty());
  }

  /// Sends the request without an [Api].
  public T to(ApiClient daemon) {
    var id = UUID.randomUUID().toString();
    return send(
        (path, body) -> daemon.post(path.toString(), body, id).body(),
        path -> daemon.delete(path.toString(), id).body());
  }

  T send(BiFunction<ApiPath, String, String> post, Function<ApiPath, String> delete) {
    var path = target.paths().get();
    return CallPath.call(
        () ->
            parser.apply(
                postedBody.isPresent() ? post.apply(path, postedBody.get()) : delete.apply(path)),
        notFound);
  }

  <R> ApiWrite<R> map(Function<T, R> mapper) {
    return new ApiWrite<>(target, postedBody, parser.andThen(mapper), notFound.andThen(mapper));
  }
}
