package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Follows the guide and the runbooks on this machine, in the directory `shop`. Only names and
/// addresses are replaced, and flags stand for the answers to questions.
final class Newcomer {
  static final Duration SOON = Duration.ofMinutes(2);

  private static final Pattern ASKS = Pattern.compile("^(skep (bootstrap \\w+|swarm recover))");
  private static final Pattern ASKS_FOR_VOLUME =
      Pattern.compile("^skep volume (?:promote|restore) (?:--\\S+ \\S+ )*(\\S+)");

  private final Operator operator;
  private final Lab lab;
  private final Host laptop;
  private final Map<String, String> names = new LinkedHashMap<>();
  private String composeFile = "";

  /// Writes the files that the guide expects of its reader.
  ///
  /// @param laptop a host outside the swarm, whose Engine builds the images
  Newcomer(Path home, Lab lab, Host laptop) {
    this.operator = Operator.at(home);
    this.lab = lab;
    this.laptop = laptop;
    assertThat(home.resolve("shop").toFile().mkdir()).isTrue();
    operator.write(
        "shop/Dockerfile",
        "FROM %s\nCOPY version /usr/share/nginx/html/\n".formatted(lab.image("nginx")));
    operator.write("shop/.env", "DB_PASSWORD=first-password\n");
    operator.write("shop/staging.env", "SITE=staging.example.com\nDB_PASSWORD=other-password\n");
    operator.write("restic-password.txt", BackupSwarm.PASSWORD + "\n");
    operator.write("s3-key-id.txt", S3Server.KEY_ID + "\n");
    operator.write("s3-secret-key.txt", S3Server.KEY + "\n");
    Result.of(SOON, List.of("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home + "/ann"))
        .ok();
    writeVersion("one");
    replaces("postgres:15", lab.image("postgres"));
    replaces("image postgres", "image " + lab.registry() + "/test/postgres");
  }

  /// From now on, types `actual` where a page says `written`.
  void replaces(String written, String actual) {
    names.put(written, actual);
  }

  /// The application serves it as `/version`, once it is built.
  void writeVersion(String version) {
    operator.write("shop/version", version + "\n");
  }

  /// Adds to the guide's Compose file.
  void overrides(String yaml) {
    operator.write("shop/compose.override.yaml", substituted(yaml));
  }

  /// @return what the commands printed
  String follows(List<ManualBlock> blocks) {
    var output = new StringBuilder();
    blocks.forEach(block -> output.append(follows(block)));
    return output.toString();
  }

  /// Types an `sh` block line by line. A `yaml` block is the Compose file, and a `diff` changes it.
  String follows(ManualBlock block) {
    if (block.language().equals("sh")) {
      var output = new StringBuilder();
      block.text().lines().forEach(line -> output.append(types(line).ok()).append('\n'));
      return output.toString();
    }
    assertThat(block.language()).isIn("yaml", "diff");
    composeFile = block.language().equals("yaml") ? block.text() : block.appliedTo(composeFile);
    operator.write("shop/compose.yaml", substituted(composeFile));
    return "";
  }

  /// The result has both streams as its output.
  Result types(String written) {
    var agreed = ASKS.matcher(substituted(written)).replaceFirst("$1 --yes");
    var line = ASKS_FOR_VOLUME.matcher(agreed).replaceFirst("$0 --confirm $1");
    var engine = "DOCKER_HOST=unix://" + laptop.root().resolve("run/docker.sock");
    var script =
        "exec 2>&1; export HOME=%s; cd ~/shop; skep() { %s \"$@\"; }; %s"
            .formatted(operator.home(), String.join(" ", operator.command(List.of(engine))), line);
    var result = Result.of(Operator.LIMIT, List.of("sh", "-c", script));
    System.out.printf("%tT $ %s%n%s", LocalTime.now(ZoneOffset.UTC), line, result.stdout());
    return result;
  }

  /// Types `line` until it prints `text`.
  void awaits(String line, String text) {
    Await.within(SOON, line + " prints " + text, () -> types(line).stdout().contains(text));
  }

  /// Makes the swarm ask pebble for its certificates.
  void choosesTheLabsCa() {
    types("skep swarm update --acme-url https://acme.test:14000/dir").ok();
  }

  /// Returns a curl command that trusts the lab's CA, and finds the site at `host`.
  String curl(Host host) {
    return "curl -fsS -m 20 --noproxy '*' --cacert %s --resolve app.example.com:443:%s"
        .formatted(lab.tlsDirectory().resolve("issuer.pem"), host.publicAddress());
  }

  Result requestsVersion(Host host) {
    return Result.of(SOON, List.of("sh", "-c", curl(host) + " https://app.example.com/version"));
  }

  void writesAnOrder() {
    types("skep exec db psql -h 127.0.0.1 -c \"create table orders as select 'first order'\"").ok();
  }

  void findsTheOrder() {
    awaits("skep exec db psql -h 127.0.0.1 -c 'table orders'", "first order");
  }

  private String substituted(String text) {
    var patterns = new ArrayList<String>();
    names.keySet().forEach(name -> patterns.add("\\b" + Pattern.quote(name) + "\\b"));
    return Pattern.compile(String.join("|", patterns))
        .matcher(text)
        .replaceAll(name -> names.getOrDefault(name.group(), ""));
  }
}
