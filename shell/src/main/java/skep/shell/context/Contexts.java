package skep.shell.context;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.base.AtomicFile;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.model.User;
import skep.shell.kit.CommandContext;
import skep.shell.kit.ContextListener;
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
  /// @param managers tried in order
  /// @param keepsConnection whether an SSH login outlives a command; empty: the default
  public record Context(String name, List<Way> managers, Optional<Boolean> keepsConnection) {
    public Context {
      managers = List.copyOf(managers);
    }

    public Context(String name, List<Way> managers) {
      this(name, managers, Optional.empty());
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
      return url.replaceFirst("^ssh://(.*@)?", "")
          .replaceFirst(":[^:\\]]*$", "")
          .replaceAll("[\\[\\]]", "");
    }

    /// The login of an SSH URL.
    ///
    /// @throws UserError if its port is not a number
    public Login login() {
      var address = url.substring("ssh://".length());
      int at = address.lastIndexOf('@');
      int colon = address.lastIndexOf(':');
      try {
        boolean hasPort = colon > Math.max(at, address.lastIndexOf(']'));
        int port = hasPort ? Integer.parseInt(address.substring(colon + 1)) : 0;
        return new Login(address.substring(0, Math.max(at, 0)), port, identity, jump);
      } catch (NumberFormatException _) {
        throw UserError.usage("no port in " + url, "write it as ssh://user@host:22");
      }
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
    var ways =
        json.get("Managers").items().stream()
            .map(
                way ->
                    new Way(
                        way.get("Url").text(),
                        way.get("Identity").text(),
                        way.get("Jump").text(),
                        way.get("HostKey").text(),
                        way.get("SshConfig").text()))
            .toList();
    var keeps = Optional.of(json.get("KeepConnection")).filter(Value::isPresent).map(Value::isTrue);
    return Optional.of(new Context(name, ways, keeps));
  }

  public void write(Context context) throws IOException {
    Files.createDirectories(directory());
    AtomicFile.atTargetOf(file(context.name())).write(JsonText.write(json(context)) + "\n");
    listener.contextWritten(context.name());
  }

  public void remove(String name) throws IOException {
    var saved = read(name);
    if (saved.isPresent()) {
      KeptConnection.end(places, saved.get());
    }
    Files.deleteIfExists(file(name));
    if (inUse().filter(name::equals).isPresent()) {
      Files.deleteIfExists(current());
    }
    listener.contextRemoved(name);
  }

  static Value json(Context context) {
    var json = managers(context);
    return context
        .keepsConnection()
        .map(keeps -> json.with("KeepConnection", Value.of(keeps)))
        .orElse(json);
  }

  private static Value managers(Context context) {
    return Value.noFields()
        .with("Name", context.name())
        .with(
            "Managers",
            Value.list(
                context.managers(),
                way ->
                    Value.noFields()
                        .with("Url", way.url())
                        .with("Identity", way.identity())
                        .with("Jump", way.jump())
                        .with("HostKey", way.hostKey())
                        .with("SshConfig", way.config())));
  }
}
