package skep.shell.compose;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.base.text.ShellWords;
import skep.cluster.node.DaemonMain;
import skep.cluster.node.state.DockerGroup;
import skep.cluster.node.state.NodeSettings;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.common.WorkingDirectory;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.text.JsonText;

/// `skep compose install` and `uninstall`: the script that makes `docker compose` run skep.
final class PluginInstall {
  private static final String FILE = "docker-compose";
  private static final Option SYSTEM = Option.flag("--system", "", "For all users of this host");
  private static final Option GROUP =
      Option.flag("--docker-group", "", "Let the group docker control the whole swarm (as root)");

  /// In the order in which Docker's client searches them, after the user's.
  private static final List<Path> SYSTEM_DIRECTORIES =
      Stream.of("/usr/local/lib", "/usr/local/libexec", "/usr/lib", "/usr/libexec")
          .map(parent -> Path.of(parent, "docker", "cli-plugins"))
          .toList();

  /// Tells this file from Docker Compose, also for later versions of skep.
  private static final String HEAD = "#!/bin/sh\n# Written by `skep compose install`.\n";

  /// Docker's client passes its whole command line, so its own flags come before `compose`. Only it
  /// knows which Engine these, its variables and its contexts select.
  private static String script(String version, String program) {
    return """
    case ${1-} in
    docker-cli-plugin-metadata)
      echo '{"SchemaVersion":"0.1.0","Vendor":"skep","Version":"v%1$s","ShortDescription":"Compose projects on skep"}'
      exit
      ;;
    __complete*) exit 0 ;;
    esac
    docker=${DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND-}
    unset DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND
    flags=
    while [ -n "$docker" ] && [ $# -gt 0 ]; do
      word=$1
      shift
      case $word in
      compose) break ;;
      help) set -- compose --help ;;
      -c | --context | -H | --host | --config)
        flags="$flags $word ${1-}"
        shift
        ;;
      -c?* | --context=* | -H?* | --host=* | --config=*) flags="$flags $word" ;;
      -l | --log-level | --tlscacert | --tlscert | --tlskey) shift ;;
      esac
    done
    case ${1-} in
    -v | --version) set -- version ;;
    esac
    set -f
    # shellcheck disable=SC2086
    engine=$("${docker:-docker}" $flags context inspect --format '{{.Endpoints.docker.Host}}' </dev/null)
    %2$s=$engine SKEP_CONTEXT=default exec %3$s compose "$@"
    """
        .formatted(version, CommandContext.PLUGIN_VARIABLE, program);
  }

  private PluginInstall() {}

  /// @param version of Docker Compose that skep follows
  static List<Command> commands(String version) {
    return List.of(
        Command.of("compose install", "Make `docker compose` run skep on this node")
            .flags(GROUP, SYSTEM)
            .examples("skep compose install", "skep compose install --system --docker-group")
            .runs((context, arguments) -> install(context, arguments, version)),
        Command.of("compose uninstall", "Take `skep compose install` back")
            .flags(SYSTEM)
            .examples("skep compose uninstall")
            .runs(PluginInstall::uninstall));
  }

  /// The files that Docker's client looks for; the first that exists is the plugin.
  private static List<Path> candidates(Map<String, String> environment) {
    var directories = new ArrayList<Path>();
    try {
      JsonText.read(Files.readString(configuration(environment).resolve("config.json")))
          .get("cliPluginsExtraDirs")
          .texts()
          .forEach(extra -> directories.add(Path.of(extra)));
    } catch (IOException | IllegalArgumentException _) {
      // Docker's client does without the file too.
    }
    directories.add(configuration(environment).resolve("cli-plugins"));
    directories.addAll(SYSTEM_DIRECTORIES);
    return directories.stream().map(directory -> directory.resolve(FILE)).distinct().toList();
  }

  private static Path configuration(Map<String, String> environment) {
    var given = environment.getOrDefault("DOCKER_CONFIG", "");
    return given.isEmpty()
        ? Path.of(environment.getOrDefault("HOME", System.getProperty("user.home")), ".docker")
        : WorkingDirectory.of(environment).resolve(given);
  }

  private static Path file(CommandContext context, Arguments arguments) {
    return arguments.isOn(SYSTEM.name())
        ? SYSTEM_DIRECTORIES.getFirst().resolve(FILE)
        : configuration(context.environment()).resolve("cli-plugins").resolve(FILE);
  }

  private static boolean isOwn(Path file) {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    try (var in = Files.newInputStream(file)) {
      return new String(in.readNBytes(HEAD.length()), UTF_8).equals(HEAD);
    } catch (IOException _) {
      return false;
    }
  }

  private static void requireOwnOrAbsent(Path file, String hint) {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS) && !isOwn(file)) {
      throw new UserError(Exit.FAILED, file + " is not skep's, and stays as it is", hint);
    }
  }

  private static Optional<Path> onPath(Map<String, String> environment, String name) {
    return Stream.of(environment.getOrDefault("PATH", "").split(":"))
        .filter(directory -> directory.startsWith("/"))
        .map(directory -> Path.of(directory, name))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst();
  }

  /// By its path, because cron and sudo have another `PATH`.
  private static String program(Map<String, String> environment) {
    return onPath(environment, "skep")
        .map(Path::toString)
        .orElseThrow(() ->
            new UserError(
                Exit.FAILED,
                "the plugin runs the program skep, which is not on the PATH",
                "run `skep install` first"));
  }

  private static Exit install(CommandContext context, Arguments arguments, String version) {
    var file = file(context, arguments);
    requireOwnOrAbsent(file, "to use skep in its place, move it away first");
    var program = ShellWords.quoted(program(context.environment()));
    if (arguments.isOn(GROUP.name())) {
      requireRootAndGroup();
    }
    try {
      createDirectories(file.resolveSibling("."), arguments.isOn(SYSTEM.name()));
      AtomicFile.at(file).permissions("rwxr-xr-x").write(HEAD + script(version, program));
    } catch (IOException e) {
      throw unwritable(file, e);
    }
    var existing = candidates(context.environment()).stream().filter(Files::exists).toList();
    var undo = "skep compose uninstall" + (arguments.isOn(SYSTEM.name()) ? " --system" : "");
    context.line("installed %s; `%s` removes it".formatted(file, undo));
    for (var other : existing) {
      if (!isOwn(other)) {
        context.warn(
            existing.indexOf(other) < existing.indexOf(file)
                ? "warning: your `docker compose` still runs %s, which comes first".formatted(other)
                : "note: it hides %s, which still works by that path".formatted(other));
      }
    }
    warnOfProgram(context, file);
    if (arguments.isOn(GROUP.name())) {
      admitGroup(context);
    }
    return Exit.OK;
  }

  private static void warnOfProgram(CommandContext context, Path plugin) {
    onPath(context.environment(), FILE)
        .filter(other -> !leadsToOwn(other))
        .ifPresent(other ->
            context.warn(
                "warning: scripts that prefer the program %s bypass skep; remove it, or replace it: `ln -sf %s %s`"
                    .formatted(
                        other,
                        ShellWords.quoted(plugin.toString()),
                        ShellWords.quoted(other.toString()))));
  }

  private static boolean leadsToOwn(Path program) {
    try {
      return isOwn(program.toRealPath());
    } catch (IOException _) {
      return false;
    }
  }

  private static void requireRootAndGroup() {
    if (!"root".equals(System.getProperty("user.name"))) {
      throw new UserError(
          Exit.FAILED,
          "only root can admit the group docker",
          "run `sudo skep compose install --system --docker-group`; nothing was changed");
    }
    if (DockerGroup.find().isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "this host has no group docker",
          "create it with `groupadd docker`, or leave the flag out; nothing was changed");
    }
  }

  /// Of this host's daemon, wherever a context or `SKEP_HOST` leads other commands.
  private static DockerGroup group(CommandContext context) {
    var environment = context.environment();
    boolean isOwnSocket = environment.getOrDefault("SKEP_HOST", "").startsWith("unix://");
    return new DockerGroup(
        DaemonMain.state(environment), NodeSettings.socketOf(isOwnSocket ? environment : Map.of()));
  }

  private static void admitGroup(CommandContext context) {
    var group = group(context);
    try {
      group.admit();
    } catch (IOException e) {
      throw unwritable(group.socket(), e);
    }
    context.line(
        "admitted the group docker to %s: its members control the whole swarm, not only this host"
            .formatted(group.socket()));
  }

  /// Only root can see that the group was admitted.
  private static void revokeGroup(CommandContext context) {
    var group = group(context);
    try {
      if (group.revoke()) {
        context.line("the group docker can no longer open " + group.socket());
      }
    } catch (IOException e) {
      throw unwritable(group.socket(), e);
    }
  }

  /// Root's umask must not hide the system's plugin from other users.
  private static void createDirectories(Path directory, boolean isForAll) throws IOException {
    var missing = new ArrayList<Path>();
    for (var each = directory.normalize();
        each != null && Files.notExists(each);
        each = each.getParent()) {
      missing.add(each);
    }
    for (var each : missing.reversed()) {
      Files.createDirectory(each);
      if (isForAll) {
        Files.setPosixFilePermissions(each, PosixFilePermissions.fromString("rwxr-xr-x"));
      }
    }
  }

  private static Exit uninstall(CommandContext context, Arguments arguments) {
    var file = file(context, arguments);
    revokeGroup(context);
    requireOwnOrAbsent(file, "");
    try {
      context.line(Files.deleteIfExists(file) ? "removed " + file : "there is no " + file);
    } catch (IOException e) {
      throw unwritable(file, e);
    }
    candidates(context.environment()).stream()
        .filter(Files::exists)
        .findFirst()
        .ifPresent(next ->
            context.warn(
                isOwn(next)
                    ? "note: `docker compose` is still skep's, through " + next
                    : "warning: `docker compose` runs %s now, which does not know skep's containers; remove a project with `skep down` before you start it there"
                        .formatted(next)));
    return Exit.OK;
  }

  private static UserError unwritable(Path file, IOException e) {
    return new UserError(
        Exit.FAILED,
        "cannot change %s: %s".formatted(file, FileTrouble.reason(e)),
        e instanceof AccessDeniedException ? "run it as root" : "");
  }
}
