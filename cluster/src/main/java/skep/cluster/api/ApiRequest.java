package skep.cluster.api;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Node.NodeRole;

/// An API request, independent of its transport.
///
/// @param method in capitals
/// @param path decoded, without query, beginning with `/`
/// @param query decoded, first value of each name
/// @param headers by name, case-insensitive
/// @param body decoded as UTF-8; empty without a body
public record ApiRequest(
    String method,
    String path,
    SortedMap<String, String> query,
    SortedMap<String, String> headers,
    String body,
    Origin origin) {

  /// Carries the fingerprint of a user's key from the manager whose socket received the request.
  /// The header only ever lowers the rights of a request.
  public static final String KEY = "Skep-Key";

  public ApiRequest {
    query = Collections.unmodifiableSortedMap(new TreeMap<>(query));
    var sorted = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    sorted.putAll(headers);
    headers = Collections.unmodifiableSortedMap(sorted);
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /// The key with which a user logged in; empty for operators and daemons.
  public Optional<String> key() {
    return header(KEY);
  }

  public Optional<String> query(String name) {
    return Optional.ofNullable(query.get(name));
  }

  /// The same request with another method, path and body.
  public ApiRequest with(String method, String path, String body) {
    return new ApiRequest(method, path, query, headers, body, origin);
  }

  public ApiRequest withQuery(SortedMap<String, String> query) {
    return new ApiRequest(method, path, query, headers, body, origin);
  }

  public ApiRequest withHeader(String name, String value) {
    var more = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    more.putAll(headers);
    more.put(name, value);
    return new ApiRequest(method, path, query, more, body, origin);
  }

  /// Omits the body, which may contain secrets.
  @Override
  public String toString() {
    return method + " " + path + " " + query + " from " + origin;
  }

  /// Origin of a request.
  public sealed interface Origin {

    /// From this host's socket. Everybody who can open it is an operator.
    record Local() implements Origin {}

    /// From another node of the swarm, which forwards an operator's request.
    record Forwarded(String nodeId, NodeRole role) implements Origin {}
  }
}
