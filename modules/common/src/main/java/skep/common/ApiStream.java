package skep.common;

import java.util.List;
import skep.client.ApiClient;
import skep.client.ApiClient.LineHandler;
import skep.client.ApiClient.LineStream;

/// A request whose response is a stream of lines. Immutable.
public sealed class ApiStream permits LogsRequest {
  final CallPath target;

  ApiStream(CallPath target) {
    this.target = target;
  }

  /// Opens the stream without an [Api]; see [ApiClient#stream].
  public LineStream open(ApiClient daemon, LineHandler handler) {
    return daemon.stream(toString(), handler);
  }

  /// Returns the request for all lines at once, if the stream ends by itself.
  public ApiRead<List<String>> lines() {
    // The daemon keeps a slow response alive with empty lines.
    return target.text().map(body -> body.lines().filter(line -> !line.isBlank()).toList());
  }

  /// Returns the path and query.
  @Override
  public String toString() {
    return target.paths().get().toString();
  }
}
