package skep.cluster.api.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpResponse;
import skep.client.ApiException.ErrorBody;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ModelJson;
import skep.text.Failures;

/// Results of calls between nodes.
final class PeerResponses {
  private PeerResponses() {}

  /// Whether the other node certainly did not receive the request.
  static boolean isNotSent(Throwable failure) {
    return switch (Failures.unwrap(failure)) {
      case ConnectException _, HttpConnectTimeoutException _ -> true;
      default -> false;
    };
  }

  /// The refusal in a node's response.
  static ControlException refusal(int status, String body) {
    try {
      var error = ModelJson.read(ErrorBody.class, body);
      return new ControlException(kind(status, error.kind().orElse("")), error.message());
    } catch (IllegalArgumentException notJson) {
      return new ControlException(kind(status, ""), "status " + status + ": " + body.strip());
    }
  }

  /// The body of a successful response.
  ///
  /// @throws ControlException the node's refusal
  static String body(HttpResponse<String> response) {
    if (response.statusCode() != 200) {
      throw refusal(response.statusCode(), response.body());
    }
    return response.body();
  }

  private static Kind kind(int status, String name) {
    for (var kind : Kind.values()) {
      if (kind.name().equals(name)) {
        return kind;
      }
    }
    return switch (status) {
      case 401 -> Kind.UNAUTHENTICATED;
      case 403, 429 -> Kind.FORBIDDEN;
      case 404 -> Kind.NOT_FOUND;
      case 409 -> Kind.EXISTS;
      default -> status < 500 ? Kind.INVALID : Kind.OUTCOME_UNKNOWN;
    };
  }

  static String text(InputStream in) {
    try (in) {
      return new String(in.readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
