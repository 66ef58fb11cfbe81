package skep.cluster.probe;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.URISyntaxException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import skep.base.Closeables;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.core.urls.ProbeRequest.ProbeProtocol;
import skep.text.Failures;

/// Sends one `GET` to a port and tells what is behind it.
public final class HttpProbe {
  private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.\\d (\\d{3})");
  private static final int STATUS_LINE_BYTES = "HTTP/1.1 200".length();
  private static final Pattern LOCATION = Pattern.compile("(?i)\nLocation:(.*)");
  private static final Pattern COOKIE = Pattern.compile("(?i)\nSet-Cookie:");
  private static final List<Integer> REDIRECTS = List.of(301, 302, 303, 307, 308);
  private static final int HEAD_BYTES_MAX = 64 * 1024;
  private static final int BAD_REQUEST = 400;
  private static final int OK = 200;

  /// The client's preface and an empty SETTINGS frame.
  private static final String HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

  private static final int FRAME_HEAD_BYTES = 9;
  private static final int SETTINGS = 4;

  private HttpProbe() {}

  /// Opens a connection to the port.
  @FunctionalInterface
  public interface Dialer {
    Socket dial() throws IOException;
  }

  /// Web servers answer plain text on a TLS port with 400, so that status is checked with TLS too.
  public static ProbeReply ask(Dialer dialer, ProbeRequest request, Duration timeout) {
    boolean isTls = request.protocol() == ProbeProtocol.PROBABLY_TLS;
    var first = once(dialer, request, isTls, timeout);
    boolean isDoubtful =
        switch (first) {
          case ProbeReply.Status status -> !isTls && status.code() == BAD_REQUEST;
          case ProbeReply.NotHttp _, ProbeReply.Closed _ -> true;
          case ProbeReply.Silent _ -> isTls;
          case ProbeReply.NoConnection _, ProbeReply.NoSite _ -> false;
        };
    if (!isDoubtful || !(isTls || request.protocol() == ProbeProtocol.PROBABLY_PLAIN)) {
      return first;
    }
    return once(dialer, request, !isTls, timeout) instanceof ProbeReply.Status second
            && (second.isTls() || second.code() != BAD_REQUEST)
        ? second
        : first;
  }

  private static ProbeReply once(
      Dialer dialer, ProbeRequest request, boolean isTls, Duration timeout) {
    Socket socket;
    try {
      socket = dialer.dial();
    } catch (IOException e) {
      return new ProbeReply.NoConnection(Failures.message(e));
    }
    var isLate = new AtomicBoolean();
    CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .execute(() -> {
          isLate.set(true);
          Closeables.closeQuietly(socket);
        });
    try (socket) {
      var channel = isTls ? withTls(socket, request.host()) : socket;
      channel.getOutputStream().write(text(request).getBytes(UTF_8));
      channel.getOutputStream().flush();
      return read(new BufferedInputStream(channel.getInputStream()), request, isTls);
    } catch (IOException _) {
      return isLate.get() ? new ProbeReply.Silent() : new ProbeReply.Closed();
    }
  }

  private static String text(ProbeRequest request) {
    if (request.protocol() == ProbeProtocol.HTTP2) {
      return HTTP2_PREFACE;
    }
    return "GET %s HTTP/1.1\r\nHost: %s\r\n".formatted(request.path(), request.host())
        + (request.scheme().isEmpty() ? "" : "X-Forwarded-Proto: " + request.scheme() + "\r\n")
        + "User-Agent: skep-up\r\nAccept: */*\r\nConnection: close\r\n\r\n";
  }

  private static ProbeReply read(InputStream in, ProbeRequest request, boolean isTls)
      throws IOException {
    int first = in.read();
    if (first < 0) {
      return new ProbeReply.Closed();
    }
    if (request.protocol() == ProbeProtocol.HTTP2) {
      var rest = in.readNBytes(FRAME_HEAD_BYTES - 1);
      return rest.length > 2 && rest[2] == SETTINGS
          ? new ProbeReply.Status(OK, false)
          : new ProbeReply.NotHttp();
    }
    if (first != 'H') {
      return new ProbeReply.NotHttp();
    }
    var line =
        STATUS_LINE.matcher("H" + new String(in.readNBytes(STATUS_LINE_BYTES - 1), ISO_8859_1));
    if (!line.matches()) {
      return new ProbeReply.NotHttp();
    }
    var status = new ProbeReply.Status(Integer.parseInt(line.group(1)), isTls);
    return REDIRECTS.contains(status.code()) && isLoop(in, request, isTls)
        ? status.rejected()
        : status;
  }

  /// Reads the headers of a redirect, and returns whether it leads back to the requested URL. A
  /// redirect that sets a cookie is not a loop, because the next request may get another response.
  private static boolean isLoop(InputStream in, ProbeRequest request, boolean isTls)
      throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\n\n", head.length() - 2) < 0) {
      int next = in.read();
      if (next < 0 || head.length() == HEAD_BYTES_MAX) {
        return false;
      } else if (next != '\r') {
        head.append((char) next);
      }
    }
    var location = LOCATION.matcher(head);
    return location.find()
        && repeats(request, location.group(1).strip(), isTls)
        && !COOKIE.matcher(head).find();
  }

  /// Whether a redirect to `location` would make a browser repeat the request.
  ///
  /// @param isTls whether the request was sent with TLS
  static boolean repeats(ProbeRequest request, String location, boolean isTls) {
    try {
      var scheme = request.scheme().isEmpty() ? (isTls ? "https" : "http") : request.scheme();
      var own = new URI(scheme + "://" + request.host() + request.stripped() + request.path());
      return normalized(own).equals(normalized(own.resolve(new URI(location))));
    } catch (URISyntaxException _) {
      return false;
    }
  }

  /// Uses the authority, because [URI] has no host and no port for a name with an underscore.
  private static List<String> normalized(URI url) {
    var usualPort = "https".equalsIgnoreCase(url.getScheme()) ? ":443$" : ":80$";
    var authority = Objects.toString(url.getRawAuthority(), "").replaceFirst(usualPort, "");
    return List.of(
        (url.getScheme() + "://" + authority).toLowerCase(Locale.ROOT),
        Objects.toString(url.getRawPath(), "").replaceFirst("^/", ""),
        Objects.toString(url.getRawQuery(), ""));
  }

  private static Socket withTls(Socket socket, String host) throws IOException {
    try {
      var tls = SSLContext.getInstance("TLS");
      tls.init(null, new TrustManager[] {new AnyCertificate()}, null);
      return tls.getSocketFactory().createSocket(socket, host.replaceFirst(":\\d+$", ""), 0, true);
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  /// The connection leads to a known task, and only the head of a response is read from it.
  private static final class AnyCertificate implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
