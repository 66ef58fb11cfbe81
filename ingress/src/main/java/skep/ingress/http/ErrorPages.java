package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.model.IpRange;
import skep.model.Maintenance.MaintenanceSpec;
import skep.spec.RoutePage;

/// The responses of one route when no task gives one: in maintenance, and after a failure. Browsers
/// get a page, other clients a line of text. Immutable.
public final class ErrorPages {
  public static final ErrorPages BUILT_IN = new ErrorPages(Optional.empty(), new TreeMap<>());

  /// Where a maintenance page has the message. Only the first is replaced, which bounds the size.
  private static final String PLACEHOLDER = "{{message}}";

  private static final String HTML = "Content-Type: text/html; charset=utf-8\r\n";
  private static final String NO_STORE = "Cache-Control: no-store\r\n";
  private static final Pattern ACCEPTS_HTML = Pattern.compile("(?i)\r\naccept:[^\r]*text/html");

  private static final String TEMPLATE =
      """
      <!doctype html>
      <html lang="en">
      <meta charset="utf-8">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <meta name="color-scheme" content="light dark">
      <title>%1$s</title>
      <style>
      body { font: 1.1rem/1.5 system-ui, sans-serif; max-width: 34rem; margin: 20vh auto; padding: 0 1.5rem }
      h1 { font-size: 1.6rem }
      </style>
      <h1>%1$s</h1>
      <p>%2$s</p>
      </html>
      """;

  private static final String MAINTENANCE_PAGE =
      TEMPLATE.formatted("Down for maintenance", PLACEHOLDER);
  private static final String FAILURE_PAGE =
      TEMPLATE.formatted("Temporarily unavailable", "Please try again in a moment.");
  private static final String DEFAULT_MESSAGE = "Please try again later.";

  private final Optional<MaintenanceSpec> maintenance;
  private final List<IpRange> allowed;
  private final SortedMap<RoutePage, String> own;

  /// @param own the project's pages, one character for each byte
  public ErrorPages(Optional<MaintenanceSpec> maintenance, SortedMap<RoutePage, String> own) {
    this.maintenance = maintenance;
    this.allowed =
        ClientAddresses.parse(maintenance.map(MaintenanceSpec::allowed).orElse(List.of()));
    this.own = new TreeMap<>(own);
  }

  public static boolean isBrowser(RequestHead request) {
    return request.listOf("accept").stream()
        .anyMatch(type -> type.toLowerCase(Locale.ROOT).startsWith("text/html"));
  }

  /// The same from the head that was written for a task, so that only failed requests pay for it.
  public static boolean isBrowser(byte[] head) {
    return ACCEPTS_HTML.matcher(new String(head, ISO_8859_1)).find();
  }

  /// Empty unless the route is in maintenance for this client.
  Optional<OwnResponse> maintenance(RequestHead request, RequestOrigin origin) {
    if (maintenance.isEmpty() || ClientAddresses.contains(allowed, origin.address())) {
      return Optional.empty();
    }
    var spec = maintenance.get();
    var lines = "Retry-After: " + spec.retryAfter().toSeconds() + "\r\n" + NO_STORE;
    var message = new String(spec.message().getBytes(UTF_8), ISO_8859_1);
    if (!isBrowser(request)) {
      var text = "503 down for maintenance" + (message.isEmpty() ? "" : ": " + message) + "\n";
      return Optional.of(new OwnResponse(503, lines + "X-Content-Type-Options: nosniff\r\n", text));
    }
    var page = own.getOrDefault(RoutePage.MAINTENANCE, MAINTENANCE_PAGE);
    return Optional.of(
        new OwnResponse(
            503, lines + HTML, filled(page, message.isEmpty() ? DEFAULT_MESSAGE : message)));
  }

  /// @param status 502 or 503
  /// @param reason for clients that are no browsers
  public OwnResponse failure(int status, String reason, boolean isBrowser) {
    var refusal = OwnResponse.refusal(status, reason);
    if (!isBrowser) {
      return refusal;
    }
    var page = status == 502 ? RoutePage.BAD_GATEWAY : RoutePage.UNAVAILABLE;
    return new OwnResponse(
        status, refusal.headerLines() + NO_STORE + HTML, own.getOrDefault(page, FAILURE_PAGE));
  }

  private static String filled(String page, String message) {
    int at = page.indexOf(PLACEHOLDER);
    return at < 0
        ? page
        : page.substring(0, at) + escaped(message) + page.substring(at + PLACEHOLDER.length());
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;")
        .replace("'", "&#39;");
  }
}
