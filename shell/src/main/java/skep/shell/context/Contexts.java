package skep.shell.context;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.InventoryReader;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.model.User;
import skep.shell.command.CommandContext;
import skep.shell.command.ContextListener;
import skep.text.JsonText;
import skep.text.Value;

/// The swarms that an operator knows by name, a file each, and which one is in use.
///
/// @param places where they are kept
/// @param listener is told of each change
public record Contexts(UserDirectories places, ContextListener listener) {
  /// For reading.
  public Contexts(UserDirectories places) {
    this(places, ContextListener.NONE);
  }

  /// For a command that may change them.
  public static Contexts of(CommandContext command) {
    return new Contexts(UserDirectories.of(command.environment()), command.listener());
  }

  /// A swarm and its ways in.
  ///
  /// @param managers tried first, in order
  /// @param others the other hosts that bootstrap has set up, which may have been promoted since;
  ///   empty for a hand-made context
  /// @param keepsConnection whether an SSH login outlives a command; empty: the default
  public record Context(
      String name,
      List<Way> managers,
      Optional<List<Way>> others,
      Optional<Boolean> keepsConnection) {
    public Context {
      managers = List.copyOf(managers);
    }

    public Context(String name, List<Way> managers) {
      this(name, managers, Optional.empty(), Optional.empty());
    }

    public List<Way> hosts() {
      return Stream.concat(managers.stream(), others.orElse(List.of()).stream()).toList();
    }

    /// Returns this context with the unknown hosts among `ways` added to its other hosts.
    public Context plus(List<Way> ways) {
      var added = ways.stream().filter(way -> hosts().stream().noneMatch(way::isSameHost));
      var all = Stream.concat(others.orElse(List.of()).stream(), added).toList();
      return new Context(name, managers, Optional.of(all), keepsConnection);
    }

    /// The way to a host of this swarm. A context of `skep user` keeps its account and key, so that
    /// changes keep that user's name.
    public Way wayTo(String host, Login login, String hostKey, String config) {
      var access = managers.stream().filter(Way::isOfUser).findFirst();
      var user = access.isPresent() ? User.ACCOUNT : login.user();
      var url =
          "ssh://"
              + (user.isEmpty() ? "" : user + "@")
              + (host.contains(":") ? "[" + host + "]" : host)
              + (login.port() == 0 ? "" : ":" + login.port());
      return new Way(
          url, access.map(Way::identity).orElse(login.identity()), login.jump(), hostKey, config);
    }

    boolean isKept() {
      return keepsConnection.orElse(true);
    }
  }

  /// @param url `ssh://[user@]host[:port]` or `unix:///path`
  /// @param identity path of a private key; empty: by ssh's configuration
  /// @param jump hosts to go through; empty: by ssh's configuration
  /// @param hostKey `SHA256:...`; empty: as known_hosts has it
  /// @param config file of ssh's configuration; empty: the usual one
  public record Way(String url, String identity, String jump, String hostKey, String config) {
    /// The host of an SSH URL, without user, port and brackets.
    public String host() {
      return HostWords.parse(url).map(HostWords.HostWord::address).orElse(url);
    }

    /// The login of an SSH URL.
    ///
    /// @throws UserError if the URL is not valid
    public Login login() {
      var word =
          HostWords.parse(url)
              .orElseThrow(() ->
                  UserError.usage(
                      "no valid host and port in " + url, "write it as ssh://user@host:22"));
      return word.login().orElse(new Login("", 0, identity, jump));
    }

    /// A missing port matches any port, because ssh's configuration chooses it.
    private boolean isSameHost(Way other) {
      if (!host().equals(other.host())) {
        return false;
      }
      int port = login().port();
      int otherPort = other.login().port();
      return port == otherPort || port == 0 || otherPort == 0;
    }

    /// Whether it logs in to the account of the swarm's users.
    boolean isOfUser() {
      return url.startsWith("ssh://" + User.ACCOUNT + "@");
    }

    Optional<Path> configFile(Map<String, String> environment) {
      return Optional.of(
              config.isEmpty() ? environment.getOrDefault("SKEP_SSH_CONFIG", "") : config)
          .filter(path -> !path.isEmpty())
          .map(Path::of);
    }

    /// The same settings as arguments of `ssh`.
    List<String> sshOptions(Map<String, String> environment) {
      var words = new ArrayList<String>();
      configFile(environment).ifPresent(file -> words.addAll(List.of("-F", file.toString())));
      if (!identity.isEmpty()) {
        words.addAll(List.of("-i", identity));
      }
      if (!jump.isEmpty()) {
        words.addAll(List.of("-J", jump));
      }
      return words;
    }
  }

  private Path directory() {
    return places.config().resolve("contexts");
  }

  Path file(String name) {
    return directory().resolve(name + ".json");
  }

  /// The file that lists a context's logins for which only `ssh` has worked.
  public Path openSshLogins(String name) {
    return directory().resolve((name.isEmpty() ? DaemonEndpoint.DEFAULT : name) + ".openssh");
  }

  /// The file of a context's [ChosenManager].
  Path lastManager(String name) {
    return directory().resolve(name + ".last");
  }

  private Path current() {
    return places.config().resolve("context");
  }

  public List<String> names() throws IOException {
    if (!Files.isDirectory(directory())) {
      return List.of();
    }
    try (var files = Files.list(directory())) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".json"))
          .map(name -> name.substring(0, name.length() - ".json".length()))
          .sorted()
          .toList();
    }
  }

  /// The name of the one in use; empty: the daemon of this machine.
  public Optional<String> inUse() throws IOException {
    return Files.exists(current())
        ? Optional.of(Files.readString(current()).strip()).filter(name -> !name.isEmpty())
        : Optional.empty();
  }

  public void use(String name) throws IOException {
    Files.createDirectories(places.config());
    AtomicFile.atTargetOf(current()).permissionsByUmask().write(name + "\n");
    listener.contextChosen(name);
  }

  public Optional<Context> read(String name) throws IOException {
    if (name.contains("/") || !Files.exists(file(name))) {
      return Optional.empty();
    }
    var json = JsonText.read(Files.readString(file(name)));
    var keeps = Optional.of(json.get("KeepConnection")).filter(Value::isPresent).map(Value::isTrue);
    var others = Optional.of(json.get("OtherHosts")).filter(Value::isPresent).map(Contexts::ways);
    var context = new Context(name, ways(json.get("Managers")), others, keeps);
    return Optional.of(json.get("HandMade").isPresent() ? context : migrated(context));
  }

  private static List<Way> ways(Value list) {
    return list.items().stream()
        .map(way ->
            new Way(
                way.get("Url").text(),
                way.get("Identity").text(),
                way.get("Jump").text(),
                way.get("HostKey").text(),
                way.get("SshConfig").text()))
        .toList();
  }

  /// Adds the hosts of the saved inventory to a context of a release before 0.9.0, if bootstrap has
  /// written that context. Bootstrap listed only hosts of the inventory, with user and port.
  private Context migrated(Context old) {
    var context = old;
    if (old.managers().stream().noneMatch(way -> way.url().matches("ssh://.+@.+:\\d+"))) {
      return old;
    }
    try {
      var file = places.config().resolve(old.name() + ".yaml");
      var inventory = InventoryReader.read(file.toString(), Files.readAllBytes(file), _ -> "");
      var config = old.managers().getFirst().config();
      var listed =
          inventory.hosts().stream()
              .map(host -> old.wayTo(host.address(), inventory.login(host), host.hostKey(), config))
              .toList();
      if (old.managers().stream().allMatch(way -> listed.stream().anyMatch(way::isSameHost))) {
        context = old.plus(listed);
        store(context);
      }
    } catch (IOException | InventoryException _) {
      // There is no usable inventory, or the directory is read-only.
    }
    return context;
  }

  public void write(Context context) throws IOException {
    Files.createDirectories(directory());
    store(context);
    listener.contextWritten(context.name());
  }

  private void store(Context context) throws IOException {
    var json = json(context).with("HandMade", Value.of(context.others().isEmpty()));
    AtomicFile.atTargetOf(file(context.name())).concurrent().write(JsonText.write(json) + "\n");
  }

  public void remove(String name) throws IOException {
    var saved = read(name);
    if (saved.isPresent()) {
      KeptConnection.end(places, saved.get());
    }
    for (var file : List.of(file(name), openSshLogins(name), lastManager(name))) {
      Files.deleteIfExists(file);
    }
    if (inUse().filter(name::equals).isPresent()) {
      Files.deleteIfExists(current());
    }
    listener.contextRemoved(name);
  }

  static Value json(Context context) {
    var json =
        Value.noFields().with("Name", context.name()).with("Managers", json(context.managers()));
    if (context.others().isPresent()) {
      json = json.with("OtherHosts", json(context.others().get()));
    }
    var keeps = context.keepsConnection();
    return keeps.isPresent() ? json.with("KeepConnection", Value.of(keeps.get())) : json;
  }

  private static Value json(List<Way> ways) {
    return Value.list(
        ways,
        way ->
            Value.noFields()
                .with("Url", way.url())
                .with("Identity", way.identity())
                .with("Jump", way.jump())
                .with("HostKey", way.hostKey())
                .with("SshConfig", way.config()));
  }
}
