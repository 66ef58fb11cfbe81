package skep.bootstrap.ssh;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.base.ProcessDirectory;
import skep.base.ProcessResult.Ending;
import skep.base.Subprocess;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;

/// ssh's configuration for a host. Runs `ssh -G`, which supports `Include`, `Match` and tokens;
/// without an ssh client, reads the common keywords from the file itself.
public final class SshConfig {
  private static final int TIMEOUT_SECONDS = 60;
  private static final List<String> DEFAULT_KEYS = List.of("id_rsa", "id_ecdsa", "id_ed25519");

  private final Path home;
  private final Optional<Path> file;
  private final boolean hasClient;
  private final Optional<Path> choices;

  /// @param file used instead of `~/.ssh/config`
  /// @param hasClient whether `ssh -G` is available
  public SshConfig(Path home, Optional<Path> file, boolean hasClient) {
    this(home, file, hasClient, Optional.empty());
  }

  private SshConfig(Path home, Optional<Path> file, boolean hasClient, Optional<Path> choices) {
    this.choices = choices;
    this.home = home;
    this.file = file;
    this.hasClient = hasClient;
  }

  /// Uses the ssh client if there is one in the path.
  public static SshConfig ofSystem(Path home, Optional<Path> file, String searchPath) {
    boolean hasClient =
        Arrays.stream(searchPath.split(":"))
            .anyMatch(directory -> Files.isExecutable(Path.of(directory, "ssh")));
    return new SshConfig(home, file, hasClient);
  }

  /// @param choices a file that lists the logins for which only `ssh` has worked
  public SshConfig remembering(Path choices) {
    return new SshConfig(home, file, hasClient, Optional.of(choices));
  }

  Optional<Path> choices() {
    return choices;
  }

  /// @param host a name, an alias in the configuration, or an address
  /// @param login settings of the inventory, which take precedence
  /// @throws IOException when the configuration cannot be read or contains something unsupported
  public SshTarget resolve(String host, Login login, SshTarget.Trust trust) throws IOException {
    var arguments = arguments(host, login);
    var values = hasClient ? asked(arguments) : read(host);
    var client = new SshTarget.Client(arguments, values);
    if (!hasClient && client.isSet("proxycommand")) {
      throw new IOException(
          "the ProxyCommand of %s needs the program ssh: install OpenSSH".formatted(host));
    }
    var user = login.user().isEmpty() ? first(values, "user", systemUser()) : login.user();
    int port = login.port() == 0 ? port(first(values, "port", "22")) : login.port();
    var jump = login.jump().isEmpty() ? first(values, "proxyjump", "none") : login.jump();
    var identities = identities(values);
    if (!login.identity().isEmpty()) {
      identities.addFirst(path(login.identity()));
    }
    return new SshTarget(
        host,
        first(values, "hostname", host).replace("%h", host),
        port,
        user,
        identities,
        first(values, "identitiesonly", "no").equals("yes"),
        agent(values),
        jump.equals("none") ? List.of() : List.of(jump.replace("ssh://", "").split(",")),
        keyFiles(values),
        trust(values, trust),
        client);
  }

  /// The jump hosts of a host, outermost first.
  List<SshTarget> jumps(SshTarget target) throws IOException {
    var trust = new SshTarget.Trust(target.trust().policy(), "");
    var hops = new ArrayList<SshTarget>();
    for (var jump : target.jumps()) {
      hops.add(resolve(address(jump.strip()), login(jump.strip()), trust));
    }
    return hops;
  }

  /// `ssh -G` writes jump hosts with brackets.
  private static String address(String jump) {
    var host = jump.substring(jump.lastIndexOf('@') + 1);
    int colon = host.lastIndexOf(':');
    var bare = colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
    return bare.replace("[", "").replace("]", "");
  }

  private static Login login(String jump) {
    int at = jump.lastIndexOf('@');
    int colon = jump.lastIndexOf(':');
    int port =
        colon > Math.max(at, jump.lastIndexOf(']'))
            ? Integer.parseInt(jump.substring(colon + 1))
            : 0;
    return new Login(at < 0 ? "" : jump.substring(0, at), port, "", "");
  }

  boolean hasClient() {
    return hasClient;
  }

  /// Whether ssh can hand its prompts to skep and marks those of the server: OpenSSH 8.5 or newer.
  static boolean hasAskpass(String program) throws IOException {
    var version =
        Subprocess.of(program, "-V").mergeStderr().timeout(Duration.ofSeconds(TIMEOUT_SECONDS));
    return !version.run().stdout().matches("(?s)OpenSSH_([1-7]\\.|8\\.[0-4]).*");
  }

  /// The files that ssh reads.
  List<Path> sources() {
    return file.map(path ->
            path.toString().equals("none")
                ? List.<Path>of()
                : List.of(ProcessDirectory.absolute(path)))
        .orElse(List.of(home.resolve(".ssh/config"), Path.of("/etc/ssh/ssh_config")));
  }

  Path cache() {
    return home.resolve(".cache/skep");
  }

  /// A StrictHostKeyChecking in the configuration is never weakened by skep's policy.
  private static SshTarget.Trust trust(Map<String, List<String>> values, SshTarget.Trust asked) {
    boolean isStrict =
        List.of("yes", "true").contains(first(values, "stricthostkeychecking", "ask"));
    return isStrict && asked.policy() == HostKeyPolicy.ACCEPT_NEW
        ? new SshTarget.Trust(HostKeyPolicy.STRICT, asked.pin())
        : asked;
  }

  private List<Path> identities(Map<String, List<String>> values) {
    var named = values.getOrDefault("identityfile", List.of());
    var words =
        named.isEmpty() ? DEFAULT_KEYS.stream().map(name -> "~/.ssh/" + name).toList() : named;
    return new ArrayList<>(words.stream().map(this::path).toList());
  }

  private String agent(Map<String, List<String>> values) {
    var named = first(values, "identityagent", "SSH_AUTH_SOCK");
    return named.equals("SSH_AUTH_SOCK") || named.startsWith("$") ? "" : path(named).toString();
  }

  private SshTarget.KeyFiles keyFiles(Map<String, List<String>> values) {
    return new SshTarget.KeyFiles(
        files(first(values, "userknownhostsfile", "~/.ssh/known_hosts ~/.ssh/known_hosts2")),
        files(
            first(
                values,
                "globalknownhostsfile",
                "/etc/ssh/ssh_known_hosts /etc/ssh/ssh_known_hosts2")),
        first(values, "hashknownhosts", "no").equals("yes"));
  }

  /// `ssh -G` does not quote paths, so a space may be part of one.
  private List<Path> files(String words) {
    if (words.equals("none")) {
      return List.of(Path.of("/dev/null"));
    }
    var files = new ArrayList<Path>();
    for (var group : words.split(" +(?=\"?[/~%])", -1)) {
      var parts = Arrays.stream(group.split(" +")).map(this::path).toList();
      boolean isSeveral =
          !Files.exists(path(group)) && parts.stream().anyMatch(Files::isRegularFile);
      files.addAll(isSeveral ? parts : List.of(path(group)));
    }
    return List.copyOf(files);
  }

  private Path path(String word) {
    var bare = word.replace("\"", "").replace("%d", home.toString());
    return bare.startsWith("~/") ? home.resolve(bare.substring(2)) : Path.of(bare);
  }

  private List<String> arguments(String host, Login login) {
    var words = new ArrayList<String>();
    file.ifPresent(path -> words.addAll(List.of("-F", path.toString())));
    if (!login.user().isEmpty()) {
      words.addAll(List.of("-l", login.user()));
    }
    if (login.port() != 0) {
      words.addAll(List.of("-p", Integer.toString(login.port())));
    }
    if (!login.jump().isEmpty()) {
      words.addAll(List.of("-J", login.jump().replace(" ", "")));
    }
    if (!login.identity().isEmpty()) {
      words.addAll(List.of("-i", path(login.identity()).toString()));
    }
    words.addAll(List.of("--", host));
    return words;
  }

  private static Map<String, List<String>> asked(List<String> arguments) throws IOException {
    var words = new ArrayList<>(List.of("ssh", "-G", "-T"));
    words.addAll(arguments);
    // -i would hide the default keys, and -J refuses a host that is its own jump host
    for (var option : List.of("-i", "-J")) {
      int at = words.indexOf(option);
      if (at >= 0 && at < words.indexOf("--")) {
        words.subList(at, at + 2).clear();
      }
    }
    var values = new TreeMap<String, List<String>>();
    output(words).lines().forEach(line -> add(values, line));
    return values;
  }

  /// Has a timeout, because `Match exec` runs the operator's programs.
  private static String output(List<String> words) throws IOException {
    var ssh = Subprocess.of(words).timeout(Duration.ofSeconds(TIMEOUT_SECONDS)).run();
    if (!ssh.isOk()) {
      var why =
          ssh.ending() == Ending.TIMED_OUT
              ? "no end within " + TIMEOUT_SECONDS + " s"
              : ssh.stderr().strip();
      throw new IOException(String.join(" ", words) + ": " + why);
    }
    return ssh.stdout();
  }

  /// The first value of a keyword counts; `Host` patterns may be negated. `Match` blocks never
  /// apply, and `Include` is refused.
  private Map<String, List<String>> read(String host) throws IOException {
    var path = file.orElse(home.resolve(".ssh/config"));
    var values = new TreeMap<String, List<String>>();
    if (!Files.isReadable(path)) {
      return values;
    }
    boolean isMeant = true;
    for (var raw : Files.readAllLines(path)) {
      var line = raw.strip().replaceFirst("\\s*=\\s*", " ");
      var keyword = line.split("\\s+")[0].toLowerCase(Locale.ROOT);
      switch (keyword) {
        case "", "match" -> isMeant = keyword.isEmpty() && isMeant;
        case "include" ->
            throw new IOException(path + " has an Include: skep needs an ssh client to follow it");
        case "host" -> isMeant = isMeant(host, line.substring(4).strip());
        default -> {
          if (isMeant && !keyword.startsWith("#")) {
            add(values, line);
          }
        }
      }
    }
    return values;
  }

  static boolean isMeant(String host, String patterns) {
    boolean isMatched = false;
    for (var pattern : patterns.split("\\s+")) {
      boolean isNegated = pattern.startsWith("!");
      var glob = isNegated ? pattern.substring(1) : pattern;
      var regex = ("\\Q" + glob + "\\E").replace("*", "\\E.*\\Q").replace("?", "\\E.\\Q");
      if (host.matches(regex)) {
        if (isNegated) {
          return false;
        }
        isMatched = true;
      }
    }
    return isMatched;
  }

  private static void add(Map<String, List<String>> values, String line) {
    int space = line.indexOf(' ');
    if (space > 0) {
      values
          .computeIfAbsent(
              line.substring(0, space).toLowerCase(Locale.ROOT), _ -> new ArrayList<>())
          .add(line.substring(space + 1).strip());
    }
  }

  private static String first(Map<String, List<String>> values, String key, String absent) {
    return values.getOrDefault(key, List.of(absent)).getFirst();
  }

  private static int port(String text) throws IOException {
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw new IOException("ssh's configuration has no port but " + text, e);
    }
  }

  private static String systemUser() {
    return System.getProperty("user.name", "root");
  }
}
