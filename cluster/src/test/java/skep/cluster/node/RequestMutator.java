package skep.cluster.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/// Makes HTTP requests that are nearly right. The same seed makes the same requests.
final class RequestMutator {
  /// A body that each endpoint takes.
  private static final Map<String, String> BODIES =
      Map.ofEntries(
          Map.entry("POST /swarm/init", "{\"ListenAddr\":\"127.0.0.1\",\"AdvertiseAddr\":\"\"}"),
          Map.entry(
              "POST /swarm/join",
              "{\"ListenAddr\":\"\",\"RemoteAddrs\":[\"127.0.0.1:1\"],\"JoinToken\":\"x\"}"),
          Map.entry("POST /swarm/unlock", "{\"UnlockKey\":\"SWMKEY-1-x\"}"),
          Map.entry("POST /skep/restore", "{\"Backup\":{\"ClusterID\":\"c\",\"State\":[\"1\"]}}"),
          Map.entry(
              "POST /swarm/update",
              """
              {"Name":"default","Labels":{"a":"b"},"Orchestration":{"TaskHistoryRetentionLimit":5},\
              "Raft":{},"Dispatcher":{"HeartbeatPeriod":5000000000},\
              "CAConfig":{"NodeCertExpiry":7776000000000000},"EncryptionConfig":{}}\
              """),
          Map.entry(
              "POST /nodes/{id}/update",
              "{\"Role\":\"manager\",\"Availability\":\"active\",\"Labels\":{\"disk\":\"ssd\"}}"),
          Map.entry(
              "POST /skep/tasks/{id}/exec",
              "{\"Cmd\":[\"sh\",\"-c\",\"true\"],\"Tty\":false,\"User\":\"\"}"),
          Map.entry("POST /skep/tasks/{id}/exec/input", "aGVsbG8="),
          Map.entry("POST /services/create", service()),
          Map.entry("POST /services/{id}/update", service()),
          Map.entry(
              "POST /ca/join",
              "{\"Token\":\"SKEPTKN-1-x\",\"CSR\":\"x\",\"AdvertiseAddr\":\"127.0.0.1:2377\"}"),
          Map.entry("POST /ca/renew", "{\"CSR\":\"x\",\"AdvertiseAddr\":\"127.0.0.1:2377\"}"));

  private static final List<String> QUERIES =
      List.of(
          "version",
          "filters",
          "since",
          "until",
          "tail",
          "follow",
          "stdout",
          "stderr",
          "status",
          "dryRun",
          "rollback",
          "seconds",
          "exec",
          "at",
          "end",
          "rows",
          "columns",
          "to",
          "from",
          "local",
          "insertDefaults",
          "node",
          "number",
          "id",
          "stream",
          "details",
          "timestamps");

  private static final List<String> ODD =
      List.of(
          "",
          " ",
          "0",
          "-1",
          "1",
          "true",
          "null",
          "99999999999999999999",
          "1e999999999",
          "9223372036854775807",
          "-9223372036854775808",
          "2147483648",
          "0x10",
          "NaN",
          "../..",
          "%",
          "a\u0000b",
          "\u001b[2J",
          "ü\ud83d\ude00",
          "{}",
          "[]",
          "{\"label\":[\"a=b\"]}",
          "{\"name\":{\"web\":true}}",
          "{\"id\":null}",
          "{\"name\":[null,1,[]]}",
          "self",
          "web",
          "x".repeat(3000));

  private static final List<String> ODD_JSON =
      List.of(
          "null",
          "true",
          "0",
          "-1",
          "1.5",
          "1e400",
          "1e999999999",
          "99999999999999999999",
          "1000000000",
          "150000",
          "2147483648",
          "9223372036854775807",
          "-9223372036854775808",
          "\"\"",
          "\" \"",
          "\"\\ud800\"",
          "\"\\u0000\"",
          "\"\\u001b[2J\"",
          "\"\u00fc\"",
          "[]",
          "{}",
          "[null]",
          "[[]]",
          "{\"a\":null}",
          "\"2026-01-01T00:00:00Z\"",
          "\"" + "a".repeat(8001) + "\"",
          "\"" + "a-".repeat(5000) + "\"",
          "\"" + "x".repeat(120_000) + "\"",
          "[".repeat(60) + "]".repeat(60),
          "{\"a\":".repeat(20_000),
          "\"a\\",
          "\"",
          "}",
          "tru");

  private static final List<String> HEADERS =
      List.of(
          "Skep-Request-Id: " + "r".repeat(5000),
          "Skep-Request-Id: \u00fc",
          "Skep-Hops: 9",
          "Accept: text/html",
          "Accept: nothing/at-all",
          "Expect: 100-continue",
          "Content-Length: 7",
          "Transfer-Encoding: chunked",
          "Transfer-Encoding: gzip",
          "Content-Encoding: gzip",
          "Upgrade: websocket\r\nConnection: Upgrade",
          "Host:",
          "Cookie: " + "c".repeat(9000),
          ": nothing",
          "No colon",
          "Range: bytes=0-");

  private static final Pattern VALUE =
      Pattern.compile("\"[^\"]*+\"|-?[0-9]++|true|false|null|[{\\[]");

  private final Random random;
  private final List<String> endpoints;

  /// What can stand for `{id}`.
  private final List<String> ids;

  /// What an update has to name.
  private final LongSupplier version;

  RequestMutator(long seed, List<String> endpoints, List<String> ids, LongSupplier version) {
    this.random = new Random(seed);
    this.endpoints = new ArrayList<>(endpoints);
    // Those that take a body have more that can be wrong.
    endpoints.stream().filter(BODIES::containsKey).forEach(this.endpoints::add);
    this.ids = ids;
    this.version = version;
  }

  private static String service() {
    return """
    {"Name":"NAME","Labels":{"tier":"front"},"TaskTemplate":{"ContainerSpec":{"Image":"nginx:1",\
    "Args":["a","b"],"Env":["A=b"],"Mounts":[{"Type":"volume","Source":"vol","Target":"/v"}],\
    "StopGracePeriod":1000000000,"Healthcheck":{"Test":["NONE"],"Interval":1000000000},\
    "DNSConfig":{"Nameservers":["1.1.1.1"]}},"Resources":{"Limits":{"NanoCPUs":1000000000}},\
    "RestartPolicy":{"Condition":"any","Delay":5000000000,"MaxAttempts":0},\
    "Placement":{"Constraints":["node.role==nowhere"],"Preferences":[{"Spread":\
    {"SpreadDescriptor":"node.labels.dc"}}]}},"Mode":{"Replicated":{"Replicas":1}},\
    "UpdateConfig":{"Parallelism":1,"Delay":0,"FailureAction":"pause","MaxFailureRatio":0.5,\
    "Order":"stop-first"},"EndpointSpec":{"Mode":"vip","Ports":[{"Protocol":"tcp",\
    "TargetPort":80,"PublishedPort":0,"PublishMode":"ingress"}]}}\
    """;
  }

  /// The bytes of one request.
  ///
  /// @param prefix of the path
  byte[] next(String prefix) {
    var endpoint = one(endpoints);
    var method = endpoint.substring(0, endpoint.indexOf(' '));
    var path = endpoint.substring(endpoint.indexOf(' ') + 1).replace("{id}", one(ids));
    var query = new ArrayList<String>();
    if (endpoint.contains("/update")) {
      query.add("version=" + version.getAsLong());
    }
    if (endpoint.endsWith("/logs")) {
      query.add("stdout=1");
    }
    var headers = new ArrayList<String>();
    var body = BODIES.getOrDefault(endpoint, "").replace("NAME", "f" + random.nextInt(100_000));
    for (int i = random.nextInt(3); i >= 0; i--) {
      switch (random.nextInt(body.isEmpty() ? 4 : 9)) {
        case 0 -> path = path(path);
        case 1, 2 -> query.add(one(QUERIES) + "=" + escaped(one(ODD)));
        case 3 -> headers.add(one(HEADERS));
        case 4 -> body = broken(body);
        default -> body = odd(body);
      }
    }
    if (random.nextInt(40) == 0) {
      method =
          one(List.of("PATCH", "get", "OPTIONS", "TRACE", "CONNECT", "\u00fc", "X".repeat(99)));
    }
    var target = prefix + path + (query.isEmpty() ? "" : "?" + String.join("&", query));
    var bytes = body.getBytes(random.nextInt(30) == 0 ? ISO_8859_1 : UTF_8);
    var head = new StringBuilder(method + " " + target + " HTTP/1.1\r\nHost: skep\r\n");
    headers.forEach(header -> head.append(header).append("\r\n"));
    head.append("Content-Length: ").append(bytes.length).append("\r\n\r\n");
    var request = new ByteArrayOutputStream();
    request.writeBytes(head.toString().getBytes(UTF_8));
    request.writeBytes(bytes);
    return request.toByteArray();
  }

  /// Bytes that are not HTTP at all, or begin like it.
  byte[] garbage() {
    var bytes = new byte[random.nextInt(2000)];
    random.nextBytes(bytes);
    var begin = one(List.of("", "GET / HTTP/1.1\r\n", "POST /ca/join HTTP/1.1\r\n\r\n", "\u0016"));
    var all = new ByteArrayOutputStream();
    all.writeBytes(begin.getBytes(ISO_8859_1));
    all.writeBytes(bytes);
    return all.toByteArray();
  }

  private String path(String path) {
    return switch (random.nextInt(7)) {
      case 0 -> "/" + path;
      case 1 -> path + "/" + escaped(one(ODD));
      case 2 -> "/v1." + random.nextInt(60) + path;
      case 3 -> path.replaceFirst("/[^/]*$", "/" + escaped(one(ODD)));
      case 4 -> path + one(List.of("/", "//", "%2f", "%2e%2e/", ";a=b", "%zz", "%00", "%ff", "\\"));
      case 5 -> path.replace("/", "//");
      default -> "/" + "a/".repeat(random.nextInt(2000));
    };
  }

  /// `json` with another value in one place.
  private String odd(String json) {
    var places = VALUE.matcher(json).results().toList();
    if (places.isEmpty()) {
      return json;
    }
    int from = one(places).start();
    return json.substring(0, from) + one(ODD_JSON) + json.substring(end(json, from));
  }

  private String broken(String json) {
    int at = random.nextInt(json.length() + 1);
    return switch (random.nextInt(4)) {
      case 0 -> json.substring(0, at);
      case 1 -> json.substring(0, at) + (char) random.nextInt(256) + json.substring(at);
      case 2 -> json + json;
      default -> " ".repeat(random.nextInt(3 << 20)) + json;
    };
  }

  /// Where the value that begins at `from` ends.
  private static int end(String json, int from) {
    int depth = 0;
    int at = from;
    do {
      char c = json.charAt(at);
      if (c == '"') {
        at = json.indexOf('"', at + 1);
        at = at < 0 ? json.length() - 1 : at;
      }
      depth += c == '{' || c == '[' ? 1 : c == '}' || c == ']' ? -1 : 0;
      at++;
    } while (at < json.length()
        && (depth > 0 || (Character.isLetterOrDigit(json.charAt(at)) && json.charAt(from) != '"')));
    return at;
  }

  private String escaped(String text) {
    if (random.nextInt(10) == 0) {
      return text.replace(" ", "+").replace("\u0000", "");
    }
    var escaped = new StringBuilder();
    for (byte b : text.getBytes(UTF_8)) {
      escaped.append(Character.isLetterOrDigit(b) ? (char) b : "%%%02x".formatted(b & 0xff));
    }
    return escaped.toString();
  }

  private <T> T one(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }
}
