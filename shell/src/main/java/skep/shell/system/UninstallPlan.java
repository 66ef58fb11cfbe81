package skep.shell.system;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.bootstrap.run.RuntimeImage;
import skep.common.Exit;
import skep.common.UserDirectories;
import skep.common.UserError;

/// What `skep uninstall` removes. Only `--purge` takes whole directories; everywhere else files are
/// chosen by the names that skep gives them.
///
/// @param connections sockets of the kept SSH logins
/// @param groups in the order of removal: the program is last, so that a failed run can be repeated
/// @param directories removed at the end if they are empty
/// @param notes what stays, and how to remove it
record UninstallPlan(
    List<Path> connections, List<Group> groups, List<Path> directories, List<String> notes) {
  private static final String AOT_CACHE = "[0-9-]+skep[a-z]*\\.aot(\\.tmp)?";
  private static final String USER_CACHE =
      AOT_CACHE
          + "|jdk|runtimes|image-configs|ssh-askpass|ssh-[0-9a-f-]{36}"
          + "|tools|engines|old|arm64-java.tar.gz";

  /// OpenSSH's `%C`: earlier releases kept a login in a ControlMaster.
  private static final String CONTROL_SOCKET = "[0-9a-f]{40}";

  /// A keeper ends by itself when its socket is gone.
  private static final String CONNECTION = CONTROL_SOCKET + "|[0-9a-f-]+\\.login";

  /// Files that are shown as one line.
  record Group(String what, Path place, List<Path> paths) {}

  /// @param program the file that runs
  /// @param givenPrefix empty: the prefix that the program is installed under, if any
  /// @throws UserError if this machine's daemon needs the program
  static UninstallPlan of(
      Map<String, String> environment,
      BootUnit host,
      Path program,
      Optional<Path> givenPrefix,
      boolean isPurge)
      throws IOException {
    var user = UserDirectories.of(environment);
    var ownPrefix = prefixOf(program, host.root());
    var prefix = givenPrefix.or(() -> ownPrefix);
    var plan =
        new UninstallPlan(
            entries(user.runtime(), CONNECTION),
            new ArrayList<>(),
            List.of(user.runtime(), user.cache()),
            new ArrayList<>());
    plan.add("sockets", user.runtime(), entries(user.runtime(), CONNECTION + "|.*\\.sock"));
    plan.addCaches(environment, user);
    var shared = host.root().resolve("var/cache/skep");
    if (Files.isRegularFile(program) && Files.isWritable(shared) && !isNode(host)) {
      plan.add("caches", shared, entries(shared, AOT_CACHE));
    }
    plan.addSettings(user, isPurge);
    if (prefix.isPresent()) {
      plan.addProgram(prefix.get(), host);
    }
    if (program.equals(host.root().resolve("usr/lib/skep/skep"))) {
      plan.notes.add("this program belongs to a package: remove it with `sudo apt remove skep`");
    } else if (prefix.isEmpty()) {
      boolean isUnpacked = Files.isDirectory(program.resolveSibling(RuntimeImage.BUNDLED));
      plan.notes.add(
          "%s was not put there by `skep install`, and stays; --prefix names an installed copy"
              .formatted(isUnpacked ? program.getParent() : program));
    }
    plan.notes.add("swarms and their volumes stay: `skep bootstrap reset` removes skep from hosts");
    return plan;
  }

  /// The connections that only `ssh` can end.
  List<Path> controlSockets() {
    return connections.stream()
        .filter(socket -> socket.getFileName().toString().matches(CONTROL_SOCKET))
        .toList();
  }

  private static Optional<Path> prefixOf(Path program, Path root) {
    if (program.startsWith(root.resolve("opt/skep/current"))) {
      return Optional.of(root.resolve("usr/local"));
    }
    return Optional.of(program)
        .filter(file -> file.endsWith(InstallCommand.JAR))
        .map(file -> file.resolve("../..").normalize());
  }

  private void addCaches(Map<String, String> environment, UserDirectories user) throws IOException {
    add("caches", user.cache(), entries(user.cache(), USER_CACHE));
    // The launcher does not follow XDG_CACHE_HOME.
    var usual = user.home().resolve(".cache/skep");
    if (!usual.equals(user.cache())) {
      add("caches", usual, entries(usual, USER_CACHE));
    }
    var named = environment.getOrDefault("SKEP_CACHE", "");
    if (!named.isEmpty()) {
      add("caches", Path.of(named), entries(Path.of(named), AOT_CACHE));
    }
  }

  private void addSettings(UserDirectories user, boolean isPurge) {
    if (isPurge) {
      add("contexts, inventories and settings", user.config(), List.of(user.config()));
      add("history and logs", user.state(), List.of(user.state()));
    } else if (Files.exists(user.config()) || Files.exists(user.state())) {
      notes.add(
          "contexts, inventories and history stay in %s and %s: --purge removes them"
              .formatted(user.config(), user.state()));
    }
  }

  private void addProgram(Path prefix, BootUnit host) throws IOException {
    var launcher = prefix.resolve("bin/skep");
    boolean isDaemons = prefix.equals(host.root().resolve("usr/local")) || !host.hasProgram();
    if (Files.exists(launcher) && isDaemons && isNode(host)) {
      throw new UserError(
          Exit.CONFLICT,
          "this machine is a node, and its daemon needs " + launcher + "; nothing was removed",
          "use `skep bootstrap rm` or `skep bootstrap reset`; for a node that was set up by hand,"
              + " `skep swarm leave`, then stop and disable the daemon. Each deletes the node's tasks and state, and on the last manager all services and secrets");
    }
    if (!Files.exists(prefix.resolve(InstallCommand.JAR))) {
      notes.add("`skep install` has put no program under " + prefix);
      return;
    }
    var share = prefix.resolve("share");
    var completions = InstallCommand.COMPLETIONS.values().stream().sorted().map(prefix::resolve);
    add("completions", share, completions.toList());
    var man = share.resolve("man/man1");
    add("manual pages", man, entries(man, "skep(-[a-z0-9-]+)?\\.1"));
    var runtime = prefix.resolve(InstallCommand.RUNTIME);
    add("launcher", launcher, List.of(launcher));
    add("Java runtime", runtime, List.of(runtime));
    var jar = prefix.resolve(InstallCommand.JAR);
    add("program", jar, List.of(jar));
  }

  private static boolean isNode(BootUnit host) {
    var socket = host.root().resolve("run/skep/skep.sock");
    if (host.isEnabled() || DaemonService.mayBeMember(DaemonService.SOCKET, Map.of(), host)) {
      return true;
    }
    try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private void add(String what, Path place, List<Path> candidates) {
    var paths = candidates.stream().filter(path -> Files.exists(path, NOFOLLOW_LINKS)).toList();
    if (!paths.isEmpty()) {
      groups.add(new Group(what, place, paths));
    }
  }

  private static List<Path> entries(Path directory, String pattern) throws IOException {
    try (var files = Files.isDirectory(directory) ? Files.list(directory) : Stream.<Path>empty()) {
      return files.filter(file -> file.getFileName().toString().matches(pattern)).sorted().toList();
    }
  }
}
