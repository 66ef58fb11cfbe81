package skep.shell.bootstrap;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.base.AtomicFile;
import skep.base.Failures;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.InventoryText;
import skep.common.Exit;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.model.User;
import skep.shell.context.Contexts;
import skep.shell.kit.CommandContext;

/// What the operator's machine stores about a swarm: inventory, context, runs and their lock.
final class SavedSwarm {
  static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").withZone(ZoneOffset.UTC);

  private final CommandContext context;
  private final Bootstrap bootstrap;
  private final UserDirectories places;
  private final Contexts contexts;

  SavedSwarm(CommandContext context, Bootstrap bootstrap) {
    this.context = context;
    this.bootstrap = bootstrap;
    this.places = UserDirectories.of(context.console().environment());
    this.contexts = Contexts.of(context);
  }

  /// Runs of this machine for the same swarm keep each other out; ends with the process.
  FileChannel lock() throws IOException {
    Files.createDirectories(places.state());
    var file = places.state().resolve(bootstrap.inventory().cluster() + ".lock");
    var channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (channel.tryLock() != null) {
        return channel;
      }
    } catch (OverlappingFileLockException _) {
      // another run of this very process
    }
    channel.close();
    throw new UserError(
        Exit.CONFLICT, "another bootstrap of this swarm runs on this machine", "wait for it");
  }

  /// Creates the directory of a run, with the inventory that `resume` applies.
  Path beginRun(Inventory inventory, Instant start) throws IOException {
    var name = STAMP.format(start) + "-" + inventory.cluster();
    var directory = Files.createDirectories(places.state().resolve("runs").resolve(name));
    AtomicFile.at(directory.resolve("inventory.yaml"))
        .permissionsByUmask()
        .write(InventoryText.of(inventory));
    return directory;
  }

  /// Forgets all other hosts, so that neither `apply` nor `resume` installs them again.
  void shrinkTo(Inventory inventory) throws IOException {
    beginRun(inventory, context.pacer().now());
    contexts.write(context(inventory));
    write(inventory);
  }

  /// After a run without changes. The context is written only if it is missing, has another
  /// `--ssh-config`, or lacks a manager.
  void refresh(Inventory inventory) {
    save(inventory);
    try {
      var ways =
          contexts.read(inventory.cluster()).map(Contexts.Context::managers).orElse(List.of());
      var hosts = ways.stream().map(Contexts.Way::host).toList();
      if (ways.stream().noneMatch(way -> way.config().equals(bootstrap.sshConfig()))
          || !inventory.managers().stream().allMatch(host -> hosts.contains(host.address()))) {
        saveContext(inventory);
      }
    } catch (IOException e) {
      context.warn("warning: cannot read the context: " + FileTrouble.reason(e));
    }
  }

  /// Keeps inventory and context, so that next time no host has to be named.
  void keep(Inventory inventory) {
    save(inventory);
    saveContext(inventory);
  }

  void save(Inventory inventory) {
    var file = HostsOptions.saved(places, inventory.cluster());
    try {
      write(inventory);
    } catch (IOException e) {
      context.warn("warning: cannot write " + file + ": " + FileTrouble.reason(e));
    }
  }

  private void write(Inventory inventory) throws IOException {
    Files.createDirectories(places.config());
    SshConfigFile.save(places, inventory.cluster(), bootstrap.sshConfig());
    AtomicFile.atTargetOf(HostsOptions.saved(places, inventory.cluster()))
        .permissionsByUmask()
        .write(InventoryText.of(inventory));
  }

  /// A new one is used from now on; one that was there is not put before the one in use.
  private void saveContext(Inventory inventory) {
    try {
      var saved = context(inventory);
      var before = contexts.inUse();
      boolean isNew = contexts.read(saved.name()).isEmpty();
      contexts.write(saved);
      if (before.isEmpty() || (isNew && !before.get().equals(saved.name()))) {
        contexts.use(saved.name());
        say(
            "context %s is in use%s"
                .formatted(
                    saved.name(),
                    before
                        .map(name -> ", not " + name + " any more: skep context use " + name)
                        .orElse("")));
      }
    } catch (IOException e) {
      context.warn("warning: the context was not saved: " + Failures.message(e));
    }
  }

  /// The context of a swarm that was just made.
  private Contexts.Context context(Inventory inventory) throws IOException {
    var before = contexts.read(inventory.cluster());
    var ways = new ArrayList<Contexts.Way>();
    // A context of `skep user` keeps its account, so that changes keep that user's name.
    var account = "ssh://" + User.ACCOUNT + "@";
    var access =
        before.stream()
            .flatMap(saved -> saved.managers().stream())
            .filter(way -> way.url().startsWith(account))
            .findFirst();
    for (var host : inventory.managers()) {
      var login = inventory.login(host);
      var url = url(host, login);
      ways.add(
          new Contexts.Way(
              access.isPresent() ? url.replaceFirst("^ssh://(.*@)?", account) : url,
              access.map(Contexts.Way::identity).orElse(login.identity()),
              login.jump(),
              pin(host, before),
              bootstrap.sshConfig()));
    }
    return new Contexts.Context(
        inventory.cluster(), ways, before.flatMap(Contexts.Context::keepsConnection));
  }

  /// A context refuses unknown keys, so it pins a confirmed key that `known_hosts` cannot keep.
  private String pin(HostEntry host, Optional<Contexts.Context> before) {
    var probe = bootstrap.probe();
    if (!host.hostKey().isEmpty()) {
      return host.hostKey();
    }
    if (probe.hosts().containsKey(host.name())) {
      return probe.host(host.name()).unstorableKey().orElse("");
    }
    return before.stream()
        .flatMap(saved -> saved.managers().stream())
        .filter(way -> way.host().equals(host.address()))
        .map(Contexts.Way::hostKey)
        .findFirst()
        .orElse("");
  }

  /// With what ssh's configuration says, unless the host was away.
  private String url(HostEntry host, HostEntry.Login login) {
    var probe = bootstrap.probe();
    var target = Optional.ofNullable(probe.hosts().get(host.name()));
    var user = target.isPresent() ? probe.host(host.name()).target().user() : login.user();
    int port = target.isPresent() ? probe.host(host.name()).target().port() : login.port();
    var word = target.isPresent() ? probe.host(host.name()).target().word() : host.address();
    return "ssh://"
        + (user.isEmpty() ? "" : user + "@")
        + (word.contains(":") ? "[" + word + "]" : word)
        + (port == 0 ? "" : ":" + port);
  }

  private void say(String text) {
    if (!bootstrap.isJson()) {
      context.line(text);
    }
  }
}
