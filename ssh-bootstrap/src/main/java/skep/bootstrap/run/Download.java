package skep.bootstrap.run;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.base.outgoing.OutgoingHttp;
import skep.text.Failures;

/// HTTP GET that follows redirects and may be slow, but not stall.
///
/// @param timeout for the response headers and for each pause in the body
record Download(Map<String, String> environment, Duration timeout) {
  private static final int MAX_REDIRECTS = 5;
  private static final int BUFFER_BYTES = 1 << 16;

  /// The target of a link. A link never leads from HTTPS to HTTP.
  static URI resolve(URI from, String link) throws IOException {
    try {
      var url = HttpRequest.newBuilder(from.resolve(link)).build().uri();
      if (url.getUserInfo() != null) {
        throw new IOException("a link contains credentials");
      }
      if ("https".equalsIgnoreCase(from.getScheme())
          && !"https".equalsIgnoreCase(url.getScheme())) {
        throw new IOException("a link leads from HTTPS to HTTP");
      }
      return url;
    } catch (IllegalArgumentException e) {
      throw new IOException("a link is not an HTTP URL", e);
    }
  }

  /// @throws IOException with the server that failed
  void copy(URI start, OutputStream out, long maxBytes) throws IOException {
    var url = start;
    try (var http = new OutgoingHttp(environment, timeout)) {
      for (int redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
        var response = http.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofInputStream());
        try (var body = response.body()) {
          if (response.statusCode() == HttpURLConnection.HTTP_OK) {
            transfer(body, out, maxBytes);
            return;
          }
          var location = response.headers().firstValue("Location");
          if (response.statusCode() / 100 != 3 || location.isEmpty()) {
            throw new IOException("HTTP status " + response.statusCode());
          }
          url = resolve(url, location.get());
        }
      }
      throw new IOException("too many redirects");
    } catch (IOException e) {
      throw new IOException(url.getAuthority() + ": " + Failures.message(e), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private void transfer(InputStream body, OutputStream out, long maxBytes)
      throws IOException, InterruptedException {
    var buffer = new byte[BUFFER_BYTES];
    long total = 0;
    for (int count = read(body, buffer); count >= 0; count = read(body, buffer)) {
      total += count;
      if (total > maxBytes) {
        throw new IOException("the response is larger than the expected " + maxBytes + " bytes");
      }
      out.write(buffer, 0, count);
    }
  }

  /// The JDK's client has no read timeout.
  private int read(InputStream body, byte[] buffer) throws IOException, InterruptedException {
    var read = new FutureTask<>(() -> body.read(buffer));
    Thread.startVirtualThread(read);
    try {
      return read.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException("no data for %d s".formatted(timeout.toSeconds()), e);
    } catch (ExecutionException e) {
      throw new IOException("the connection ended before the response was complete", e);
    } finally {
      read.cancel(true);
    }
  }
}
