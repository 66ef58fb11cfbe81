package skep.common;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.model.ModelJson;
import skep.text.JsonText;
import skep.text.Value;

/// The path and query of a request, from which the classes named `...Api` make their typed calls.
///
/// @param paths builds a new path for each request, because an [Api] may add parameters to it
record CallPath(Supplier<ApiPath> paths) {
  static final int NOT_FOUND = 404;

  static CallPath of(String... segments) {
    return new CallPath(() -> ApiPath.of(segments));
  }

  CallPath with(String name, Object value) {
    return new CallPath(() -> paths.get().with(name, value.toString()));
  }

  CallPath withIfPresent(String name, Optional<?> value) {
    return value.map(it -> with(name, it)).orElse(this);
  }

  /// Adds `name=1` if the flag is on.
  CallPath flag(String name, boolean isOn) {
    return isOn ? with(name, 1) : this;
  }

  CallPath filter(String name, List<String> values) {
    return new CallPath(() -> paths.get().filter(name, values.toArray(String[]::new)));
  }

  CallPath filtered(Map<String, List<String>> filters) {
    var filtered = this;
    for (var filter : filters.entrySet()) {
      filtered = filtered.filter(filter.getKey(), filter.getValue());
    }
    return filtered;
  }

  ApiRead<String> text() {
    return new ApiRead<>(this, Optional.empty(), body -> body, CallPath::rethrow);
  }

  <T> ApiRead<T> one(Class<T> type) {
    return text().map(body -> ModelJson.read(type, body));
  }

  <T> ApiRead<List<T>> list(Class<T> type) {
    return text().map(body -> ModelJson.readList(type, body));
  }

  /// A POST that changes nothing, see [Api#isQuestion].
  ApiRead<String> query(Object body) {
    return new ApiRead<>(this, Optional.of(json(body)), response -> response, CallPath::rethrow);
  }

  /// @param body a record, a [Value], or a string that is sent as it is
  ApiWrite<String> post(Object body) {
    return new ApiWrite<>(this, Optional.of(json(body)), response -> response, CallPath::rethrow);
  }

  <T> ApiWrite<T> post(Object body, Class<T> type) {
    return post(body).map(response -> ModelJson.read(type, response));
  }

  ApiWrite<String> delete() {
    return new ApiWrite<>(this, Optional.empty(), response -> response, CallPath::rethrow);
  }

  private static String json(Object body) {
    return switch (body) {
      case String text -> text;
      case Value document -> JsonText.write(document);
      default -> ModelJson.write(body);
    };
  }

  /// Sends a request, and passes a 404 to `notFound`.
  static <T> T call(Supplier<T> request, Function<ApiException, T> notFound) {
    try {
      return request.get();
    } catch (ApiException e) {
      if (e.status() != NOT_FOUND) {
        throw e;
      }
      return notFound.apply(e);
    }
  }

  private static String rethrow(ApiException refusal) {
    throw refusal;
  }
}
