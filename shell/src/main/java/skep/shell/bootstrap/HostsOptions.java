package skep.shell.bootstrap;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.InventoryReader;
import skep.bootstrap.inventory.PoolSettings;
import skep.common.TakenTerminal;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.shell.bootstrap.HostRoster.HostSource;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.context.ContextCommands;
import skep.shell.swarm.EncryptFlag;

/// The flags that bootstrap commands have in common, and the inventory they add up to.
final class HostsOptions {
  static final Option FILE = value("--file", "-f", "path", "Inventory file (- for standard input)");
  static final Option SWARM =
      value("--swarm", "name", "Name of the swarm (default: the one in use, else skep)");
  static final Option HOST_KEYS =
      value("--host-keys", "string", "What to do with new host keys (accept-new, strict, pin)");
  static final Option PASSWORD =
      flag("--password-stdin", "", "Read the password for sudo and logins from standard input");
  static final Option EVEN = flag("--allow-even", "", "Allow an even number of managers");
  static final Option INSTALL =
      flag(
          "--install-docker",
          "",
          "Install Docker and other missing programs from the host's packages");
  static final Option OPEN_FIREWALL =
      flag("--open-firewall", "", "Let skep keep its ports open in ufw or firewalld, from now on");
  static final Option YES =
      flag("--yes", "-y", "Do not ask for confirmation, not even of new host keys");
  static final Option JAR = value("--jar", "path", "The skep to install (default: this one)");
  static final Option RUNTIME =
      Option.many("--runtime", "Java 25 runtime for the hosts (.tar.gz), one for each platform");
  static final Option POOL =
      Option.many(
          "--default-addr-pool", "Address pool for the networks of a new swarm, in CIDR format");
  static final Option POOL_MASK =
      value(
          "--default-addr-pool-mask-length", "int", "Prefix length of their subnets (default 24)");
  static final Option VERBOSE = flag("--verbose", "", "Print a line for each step on each host");
  static final Option FORMAT = value("--format", "string", "Format output: table or json");

  static final List<Option> COMMON =
      List.of(
          FILE,
          SWARM,
          ContextCommands.SSH_CONFIG,
          ContextCommands.IDENTITY,
          HOST_KEYS,
          PASSWORD,
          EVEN,
          INSTALL,
          OPEN_FIREWALL,
          EncryptFlag.OPTION,
          YES,
          JAR,
          RUNTIME);

  private HostsOptions() {}

  /// From host words, from a file, or from the file that an earlier run has saved.
  ///
  /// @throws UserError with every fault of it
  static Inventory inventory(CommandContext context, Arguments arguments) {
    try {
      requireKeyFile(context, arguments);
      var inventory = read(context, arguments);
      if (arguments.has("--file")
          && arguments.has("--swarm")
          && !arguments.text("--swarm").equals(inventory.cluster())) {
        throw UserError.usage(
            "--swarm names %s, but the file is of the swarm %s"
                .formatted(arguments.text("--swarm"), inventory.cluster()),
            "leave out one of --swarm and --file, or set `swarm:` in the file");
      }
      return withFlags(inventory, arguments);
    } catch (InventoryException e) {
      throw refused(e);
    }
  }

  static HostSource source(Arguments arguments) {
    if (arguments.has("--file")) {
      return HostSource.FILE;
    }
    return arguments.positionals().isEmpty() ? HostSource.SAVED : HostSource.WORDS;
  }

  /// What the flags say counts more than what the inventory does.
  static Inventory withFlags(Inventory inventory, Arguments arguments) {
    var docker = inventory.docker();
    var keyed = withKey(inventory, ContextCommands.identity(arguments));
    return new Inventory(
        inventory.cluster(),
        keyed.login(),
        policy(arguments, inventory.hostKeys()),
        inventory.sudo(),
        arguments.isOn("--install-docker") ? new Inventory.Docker(true, docker.minMajor()) : docker,
        inventory.network().withPool(pool(arguments, inventory.network().pool())),
        keyed.hosts());
  }

  /// A new key replaces the keys of all hosts. A key that a host already uses changes nothing, so
  /// that hosts which were added with another key keep theirs.
  private static Inventory withKey(Inventory all, String key) {
    if (key.isEmpty()
        || all.hosts().stream().anyMatch(it -> all.login(it).identity().equals(key))) {
      return all;
    }
    var hosts = all.hosts().stream().map(it -> it.withLogin(it.login().withIdentity(""))).toList();
    return all.withLogin(all.login().withIdentity(key)).withHosts(hosts);
  }

  /// SSH would pass over a missing key, and report only that no login was accepted.
  static void requireKeyFile(CommandContext context, Arguments arguments) {
    var key = ContextCommands.identity(arguments);
    var home = UserDirectories.of(context.console().environment()).home();
    var file = home.resolve(key.replaceFirst("^(~|%d)/", ""));
    if (!key.isEmpty() && (!Files.isReadable(file) || Files.isDirectory(file))) {
      throw UserError.usage("cannot read the key file " + file, "");
    }
  }

  private static PoolSettings pool(Arguments arguments, PoolSettings listed) {
    var ranges =
        arguments.texts("--default-addr-pool").stream()
            .flatMap(text -> List.of(text.split(",", -1)).stream())
            .toList();
    long length = arguments.count("--default-addr-pool-mask-length").orElse(0L);
    var pool = new PoolSettings(ranges, Math.clamp(length, 0, Integer.MAX_VALUE)).orElse(listed);
    var error = pool.error();
    if (error.isPresent()) {
      throw UserError.usage(
          error.get(),
          "example: --default-addr-pool 10.20.0.0/16 --default-addr-pool-mask-length 24");
    }
    return pool;
  }

  static UserError refused(InventoryException e) {
    var faults = e.faults();
    return UserError.usage(
        faults.stream()
            .map(InventoryException.Fault::text)
            .collect(Collectors.joining("\n       ")),
        faults.size() == 1 ? "" : "fix all " + faults.size());
  }

  private static Inventory read(CommandContext context, Arguments arguments)
      throws InventoryException {
    var words = arguments.positionals();
    var cluster =
        arguments.has("--swarm")
            ? arguments.text("--swarm")
            : words.isEmpty() ? KnownSwarms.of(context).nameInUse().orElse("skep") : "skep";
    if (arguments.has("--file") && !words.isEmpty()) {
      throw UserError.usage("hosts are given both by words and by --file", "use one of them");
    }
    if (!words.isEmpty()) {
      return HostWords.inventory(cluster, words);
    }
    var stored =
        arguments.has("--file")
            ? Optional.<Inventory>empty()
            : KnownSwarms.of(context).stored(arguments);
    if (stored.isPresent()) {
      return stored.get();
    }
    if (!arguments.has("--swarm") && !arguments.has("--file")) {
      KnownSwarms.of(context).requireInUse(cluster);
    }
    var environment = context.console().environment();
    var saved = saved(UserDirectories.of(environment), cluster);
    var file = arguments.has("--file") ? Path.of(arguments.text("--file")) : saved;
    try {
      var isPiped = file.toString().equals("-");
      return InventoryReader.read(
          isPiped ? "stdin" : file.toString(),
          isPiped ? TakenTerminal.stdin(environment).readAllBytes() : Files.readAllBytes(file),
          name -> variable(environment, name));
    } catch (IOException _) {
      throw UserError.usage(
          arguments.has("--file") ? "cannot read " + file : "no hosts are given",
          "name them: skep "
              + String.join(" ", arguments.command().path())
              + " USER@HOST...,"
              + " or write a file: skep bootstrap init USER@HOST... >hosts.yaml");
    }
  }

  private static String variable(Map<String, String> environment, String name) {
    return environment.getOrDefault(name, "");
  }

  private static HostKeyPolicy policy(Arguments arguments, HostKeyPolicy absent) {
    return arguments
        .parsed(
            "--host-keys",
            word -> HostKeyPolicy.valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_')))
        .orElse(absent);
  }

  /// The file that a run has kept.
  static Path saved(UserDirectories places, String cluster) {
    return places.config().resolve(cluster + ".yaml");
  }

  /// The first line of standard input, if it is to be a password.
  static Optional<char[]> password(CommandContext context, Arguments arguments) {
    return arguments.isOn("--password-stdin")
        ? Optional.of(context.console().keyboard().piped().toCharArray())
        : Optional.empty();
  }
}
