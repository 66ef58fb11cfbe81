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
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.base.AtomicFile;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.InventoryText;
import skep.common.Exit;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.shell.command.CommandContext;
import skep.shell.context.Contexts;
import skep.text.Failures;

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

  /// Creates the directory of a run, with the inventory that `resume` applies. The context learns
  /// new hosts now, because a host may finish joining after the run has failed.
  Path beginRun(Inventory inventory, Instant start) throws IOException {
    var name = STAMP.format(start) + "-" + inventory.cluster();
    var directory = Files.createDirectories(places.state().resolve("runs").resolve(name));
    AtomicFile.at(directory.resolve("inventory.yaml"))
        .permissionsByUmask()
        .write(InventoryText.of(inventory));
    var before = contexts.read(inventory.cluster()).filter(saved -> saved.others().isPresent());
    if (before.isPresent()) {
      contexts.write(before.get().plus(context(inventory).hosts()));
    }
    return directory;
  }

  /// Forgets all other hosts, so that neither `apply` nor `resume` installs them again.
  void shrinkTo(Inventory inventory) throws IOException {
    beginRun(inventory, context.pacer().now());
    contexts.write(context(inventory));
    write(inventory);
  }

  /// After a run without changes. A hand-made context is written only if it has another
  /// `--ssh-config`, or lacks a manager.
  void refresh(Inventory inventory) {
    save(inventory);
    try {
      var before = contexts.read(inventory.cluster());
      var ways = before.map(Contexts.Context::managers).orElse(List.of());
      var hosts = ways.stream().map(Contexts.Way::host).toList();
      boolean isOutdated =
          before.flatMap(Contexts.Context::others).isPresent()
              && !before.equals(Optional.of(context(inventory)));
      if (isOutdated
          || ways.stream().noneMatch(way -> way.config().equals(bootstrap.sshConfig()))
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
    var name = inventory.cluster();
    var before = contexts.read(name).orElse(new Contexts.Context(name, List.of()));
    Function<HostEntry, Contexts.Way> way =
        host ->
            before.wayTo(
                host.address(),
                login(host, inventory.login(host)),
                pin(host, before),
                bootstrap.sshConfig());
    return new Contexts.Context(
        name,
        inventory.managers().stream().map(way).toList(),
        Optional.of(inventory.workers().stream().map(way).toList()),
        before.keepsConnection());
  }

  /// A context refuses unknown keys, so it pins a confirmed key that `known_hosts` cannot keep.
  private String pin(HostEntry host, Contexts.Context before) {
    var probe = bootstrap.probe();
    if (!host.hostKey().isEmpty()) {
      return host.hostKey();
    }
    if (probe.hosts().containsKey(host.name())) {
      return probe.host(host.name()).unstorableKey().orElse("");
    }
    return before.hosts().stream()
        .filter(way -> way.host().equals(host.address()))
        .map(Contexts.Way::hostKey)
        .findFirst()
        .orElse("");
  }

  /// With what ssh's configuration says, unless the host was away.
  private HostEntry.Login login(HostEntry host, HostEntry.Login listed) {
    if (!bootstrap.probe().hosts().containsKey(host.name())) {
      return listed;
    }
    var target = bootstrap.probe().host(host.name()).target();
    return new HostEntry.Login(target.user(), target.port(), listed.identity(), listed.jump());
  }

  private void say(String text) {
    if (!bootstrap.isJson()) {
      context.line(text);
    }
  }
}
