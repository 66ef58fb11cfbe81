package skep.cluster.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import skep.client.ApiClient;
import skep.model.HistoryEntry.Author;
import skep.model.Limits;

/// Carries a request's user and login from the node whose socket received it to the leader. That
/// node replaces what its client sent, and the leader takes the node from its certificate.
public final class AuthorHeader {
  public static final String NAME = "Skep-Author";

  private AuthorHeader() {}

  public static String value(Author author) {
    return URLEncoder.encode(author.user(), UTF_8) + ":" + URLEncoder.encode(author.login(), UTF_8);
  }

  /// The author's user and login are empty if the header is missing or malformed.
  static Author read(ApiRequest request, String node) {
    var parts = request.header(NAME).orElse("").split(":", -1);
    try {
      return parts.length == 2
          ? Author.of(decoded(parts[0]), decoded(parts[1]), node)
          : Author.of("", "", node);
    } catch (IllegalArgumentException _) {
      return Author.of("", "", node);
    }
  }

  /// The name that the client claims; empty if it has sent none that can be read.
  static String person(ApiRequest request) {
    try {
      return decoded(request.header(ApiClient.PERSON).orElse(""));
    } catch (IllegalArgumentException _) {
      return "";
    }
  }

  private static String decoded(String text) {
    return Limits.shortened(URLDecoder.decode(text, UTF_8));
  }
}
