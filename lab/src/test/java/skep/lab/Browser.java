package skep.lab;

import static java.util.stream.Collectors.joining;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/// Sends a browser's requests to the HTTPS site of `--rough` hosts, each through a random node.
///
/// @param addresses the nodes' public addresses
/// @param issuer the root of the site's certificate
record Browser(List<String> addresses, Path issuer) {
  static final String SITE = "app.example.com";

  private static final Pattern STATUS = Pattern.compile("^HTTP/2 (\\d+)");
  private static final Pattern COOKIE = Pattern.compile("(?im)^set-cookie: ([^;\\r]+)");

  /// @param status 0 if no whole response came by HTTP/2
  /// @param cookies those that the response sets, as the value of a `Cookie` header
  /// @param body the body, or the error if the status is 0
  record Response(int status, String cookies, String body) {
    /// The status, or the error.
    String outcome() {
      return status == 0 ? body.strip() : "status " + status;
    }
  }

  static Browser of(Lab lab, List<Host> nodes) {
    return new Browser(
        nodes.stream().map(Host::publicAddress).toList(), lab.tlsDirectory().resolve("issuer.pem"));
  }

  /// Returns a browser that sends all requests to `address`.
  Browser through(String address) {
    return new Browser(List.of(address), issuer);
  }

  /// Navigates to `path`.
  ///
  /// @param options further options for curl, such as the fields of a form
  Response open(String path, String... options) {
    return send(path, "document", "text/html,*/*;q=0.8", List.of(options));
  }

  /// Requests a style sheet or a script for a page.
  Response fetch(String path, String cookies) {
    var options = List.of("-H", "Cookie: " + cookies);
    return path.endsWith(".css")
        ? send(path, "style", "text/css,*/*;q=0.1", options)
        : send(path, "script", "*/*", options);
  }

  private Response send(String path, String destination, String accept, List<String> options) {
    var address = addresses.get(ThreadLocalRandom.current().nextInt(addresses.size()));
    var command = new ArrayList<>(List.of("curl", "-sSi", "--http2", "--compressed", "-m", "45"));
    command.addAll(List.of("--noproxy", "*", "--resolve", SITE + ":443:" + address));
    command.addAll(List.of("--cacert", issuer.toString(), "-A", "Mozilla/5.0"));
    command.addAll(List.of("-H", "Sec-Fetch-Dest: " + destination, "-H", "Accept: " + accept));
    command.addAll(options);
    command.add("https://" + SITE + path);
    var result = Result.of(Skep.SOON, command);
    var parts = result.stdout().split("\r\n\r\n", 2);
    var status = STATUS.matcher(parts[0]);
    if (result.exit() != 0 || !status.find()) {
      return new Response(0, "", result.stderr() + parts[0]);
    }
    var cookies = COOKIE.matcher(parts[0]).results().map(it -> it.group(1)).collect(joining("; "));
    return new Response(Integer.parseInt(status.group(1)), cookies, parts[1]);
  }
}
