package skep.ingress.http;

import java.util.List;

/// The kind of file that a request asks for. The kind determines which responses mean that a
/// version lacks the file, and which mean that another version has it.
public enum FileRequest {
  /// A script or style sheet. An HTML page in its place is a single-page application's fallback.
  SCRIPT_OR_STYLE,
  OTHER;

  private static final List<String> DESTINATIONS =
      List.of("script", "style", "worker", "sharedworker", "serviceworker");
  private static final List<String> PAGES = List.of("document", "iframe", "frame");
  private static final List<String> EXTENSIONS = List.of(".js", ".mjs", ".css");

  /// Classifies a request by its `Sec-Fetch-Dest` header and its path. The path is needed because
  /// `Sec-Fetch-Dest` is absent on plain HTTP and behind some CDNs.
  public static FileRequest of(RequestHead request) {
    var destination = request.first("Sec-Fetch-Dest");
    boolean hasExtension = EXTENSIONS.stream().anyMatch(request.path()::endsWith);
    return DESTINATIONS.contains(destination) || (hasExtension && !PAGES.contains(destination))
        ? SCRIPT_OR_STYLE
        : OTHER;
  }

  /// Whether `response` says that its task does not have the file.
  public boolean isMissingIn(ResponseHead response) {
    return response.status() == 404 || (response.status() == 200 && isFallbackPage(response));
  }

  /// Whether `response` has the file, or confirms the client's copy of it.
  public boolean isFoundIn(ResponseHead response) {
    return (response.status() / 100 == 2 || response.status() == 304) && !isFallbackPage(response);
  }

  private boolean isFallbackPage(ResponseHead response) {
    return this == SCRIPT_OR_STYLE && response.isHtml();
  }
}
