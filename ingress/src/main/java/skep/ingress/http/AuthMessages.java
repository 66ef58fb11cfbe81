package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import skep.model.RouteGuards.ForwardAuth;
import skep.model.RouteSpec;

/// The messages of forward auth: what an auth server is asked, and what its response changes. The
/// headers are those of Traefik, which Authelia, authentik and oauth2-proxy understand.
public final class AuthMessages {
  /// These frame a message or belong to one connection, so they are never copied to another.
  private static final List<String> FRAMING =
      List.of(
          "connection",
          "content-length",
          "expect",
          "host",
          "keep-alive",
          "proxy-connection",
          "te",
          "trailer",
          "transfer-encoding",
          "upgrade");

  /// The proxy has written these itself, so they are not a client's.
  private static final List<String> OWN =
      List.of(
          "x-forwarded-for",
          "x-forwarded-host",
          "x-forwarded-port",
          "x-forwarded-prefix",
          "x-forwarded-proto",
          "x-real-ip");

  /// One header line.
  public record AuthField(String name, String value) {
    /// The name in lower case and with `-` for `_`, which CGI's variables do not tell apart.
    String key() {
      return keyOf(name);
    }
  }

  private AuthMessages() {}

  /// The headers of the request to the auth server.
  public static List<AuthField> request(
      RouteSpec route, ForwardAuth auth, RequestHead request, RequestOrigin origin) {
    var fields = new ArrayList<AuthField>();
    // Authelia prefers X-Original-URL to the headers below, so a client must not choose it.
    request.eachPassedOn((name, value) -> fields.add(new AuthField(name, value)));
    fields.removeIf(field -> field.key().startsWith("x-original-"));
    var own =
        List.of(
            new AuthField("X-Forwarded-Method", request.method()),
            new AuthField("X-Forwarded-Proto", origin.isTls() ? "https" : "http"),
            new AuthField("X-Forwarded-Host", request.canonicalAuthority()),
            new AuthField("X-Forwarded-Port", request.port(origin.isTls())),
            new AuthField("X-Forwarded-Uri", request.targetWithout(auth.strip(), route)),
            new AuthField("X-Forwarded-For", origin.address()),
            new AuthField("X-Real-IP", origin.address()));
    fields.addAll(own);
    auth.setHeaders()
        .forEach((name, value) -> {
          fields.removeIf(field -> field.key().equals(keyOf(name)));
          if (!value.isEmpty()) {
            fields.add(new AuthField(name, value));
          }
        });
    var wanted = auth.requestHeaders().stream().map(AuthMessages::keyOf).toList();
    fields.removeIf(field ->
        FRAMING.contains(field.key())
            || !(wanted.isEmpty()
                || wanted.contains(field.key())
                || field.key().startsWith("x-forwarded-")));
    return fields;
  }

  /// Replaces the headers that `auth` vouches for with those of its 2xx response. A client's own
  /// copy is removed even if the response has none.
  public static List<AuthField> granted(
      ForwardAuth auth, List<AuthField> request, List<AuthField> response) {
    var isVouched = vouched(auth);
    var granted = response.stream().filter(isVouched).toList();
    var names = granted.stream().map(AuthField::key).toList();
    var fields = new ArrayList<>(request);
    fields.removeIf(
        field -> OWN.contains(field.key()) ? names.contains(field.key()) : isVouched.test(field));
    fields.addAll(granted);
    return fields;
  }

  /// The same for the head that a task gets.
  public static byte[] granted(ForwardAuth auth, byte[] head, List<AuthField> response) {
    var lines = new String(head, ISO_8859_1).split("\r\n");
    var fields = new ArrayList<AuthField>();
    for (int i = 1; i < lines.length; i++) {
      int colon = lines[i].indexOf(':');
      fields.add(new AuthField(lines[i].substring(0, colon), lines[i].substring(colon + 2)));
    }
    return (lines[0] + "\r\n" + text(granted(auth, fields, response)) + "\r\n")
        .getBytes(ISO_8859_1);
  }

  /// The values of `Set-Cookie` in a 2xx response that the client gets, such as a renewed session.
  public static List<String> cookies(ForwardAuth auth, List<AuthField> response) {
    return response.stream()
        .filter(field -> field.name().equalsIgnoreCase("set-cookie"))
        .map(AuthField::value)
        .filter(value -> auth.responseCookies().contains(value.split("=", 2)[0].strip()))
        .toList();
  }

  /// The auth server's refusal as the client gets it: a redirect to a login page, a challenge or an
  /// error.
  public static OwnResponse denied(int status, List<AuthField> response, byte[] body) {
    var fields = response.stream().filter(field -> !FRAMING.contains(field.key())).toList();
    return new OwnResponse(status, text(fields), new String(body, ISO_8859_1));
  }

  private static Predicate<AuthField> vouched(ForwardAuth auth) {
    var names = auth.responseHeaders().stream().map(AuthMessages::keyOf).toList();
    Predicate<String> pattern =
        auth.responsePattern().isEmpty()
            ? _ -> false
            : Pattern.compile(auth.responsePattern(), Pattern.CASE_INSENSITIVE).asPredicate();
    return field ->
        !FRAMING.contains(field.key())
            && (names.contains(field.key())
                || pattern.test(field.key())
                || pattern.test(field.name()));
  }

  private static String text(List<AuthField> fields) {
    var writer = new HeadWriter();
    fields.forEach(field -> writer.line(field.name(), field.value()));
    return writer.toString();
  }

  private static String keyOf(String name) {
    return name.toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
