package skep.shell.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.bootstrap.inventory.Cidr;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.InventoryReader;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.inventory.ShownNames;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.model.HostList;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.context.Contexts;

/// The swarms that this operator has made with bootstrap: each has a context and an inventory. They
/// keep `apply` from founding a second swarm by accident, and from writing over the first.
final class KnownSwarms {
  private final CommandContext context;
  private final Contexts contexts;
  private final UserDirectories places;
  private final Optional<String> inUse;

  /// By name.
  private final TreeMap<String, Inventory> inventories = new TreeMap<>();

  private KnownSwarms(CommandContext context) throws IOException {
    this.context = context;
    var environment = context.console().environment();
    this.places = UserDirectories.of(environment);
    this.contexts = new Contexts(places);
    // The place of a remote daemon is the name of its context, also after --context and `use`.
    this.inUse =
        Optional.of(context.api().place())
            .filter(contexts.names()::contains)
            .or(() -> Optional.of(environment.getOrDefault("SKEP_CONTEXT", "")))
            .filter(name -> !name.isEmpty())
            .or(this::current);
    for (var name : contexts.names()) {
      read(name).ifPresent(inventory -> inventories.put(name, inventory));
    }
  }

  /// @throws UserError when the directory of contexts cannot be read
  static KnownSwarms of(CommandContext context) {
    try {
      return new KnownSwarms(context);
    } catch (IOException e) {
      throw UserError.unreadable("contexts", e, "see ~/.config/skep");
    }
  }

  private Optional<String> current() {
    try {
      return contexts.inUse();
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// Empty: it has none, as a context that was made by hand, or one that cannot be read.
  private Optional<Inventory> read(String name) {
    var file = HostsOptions.saved(places, name);
    try {
      return Files.exists(file)
          ? Optional.of(
              InventoryReader.read(
                  file.toString(), new String(Files.readAllBytes(file), UTF_8), _ -> ""))
          : Optional.empty();
    } catch (IOException | InventoryException _) {
      return Optional.empty();
    }
  }

  /// The context in use, if bootstrap has made its swarm.
  Optional<String> nameInUse() {
    return inUse.filter(inventories::containsKey);
  }

  /// Whether `--context`, `use` or `SKEP_CONTEXT` selects another context than the saved default.
  boolean isContextOverridden() {
    return !inUse.equals(current()) && !hostsInUse().isEmpty();
  }

  /// The managers that the context in use reaches over SSH.
  private List<String> hostsInUse() {
    try {
      return inUse.isEmpty()
          ? List.of()
          : contexts.read(inUse.get()).stream()
              .flatMap(saved -> saved.managers().stream())
              .filter(way -> way.url().startsWith("ssh://"))
              .map(Contexts.Way::host)
              .toList();
    } catch (IOException e) {
      throw UserError.unreadable("contexts", e, "see ~/.config/skep");
    }
  }

  /// Checks the swarm that is assumed when the context in use has no inventory.
  ///
  /// @throws UserError if that context leads to none of its hosts
  void requireInUse(String cluster) {
    var assumed = inventories.get(cluster);
    var hosts = hostsInUse();
    if (assumed != null
        && nameInUse().isEmpty()
        && !hosts.isEmpty()
        && assumed.hosts().stream().noneMatch(host -> hosts.contains(host.address()))) {
      throw new UserError(
          Exit.NOT_FOUND,
          "the context %s has no saved inventory; nothing was changed"
              .formatted(inUse.orElseThrow()),
          "list its hosts with skep bootstrap apply -f hosts.yaml, or use --swarm " + cluster);
    }
  }

  /// The host of that name with its whole login, if the swarm's saved inventory has it.
  Stream<HostEntry> savedHost(String cluster, String name) {
    return Optional.ofNullable(inventories.get(cluster)).stream()
        .flatMap(saved -> saved.hosts().stream().map(host -> host.withLogin(saved.login(host))))
        .filter(host -> host.name().equals(name));
  }

  boolean isKnown(String cluster) {
    return inventories.containsKey(cluster);
  }

  /// Whether the saved inventory of the same name has one of these hosts.
  boolean sharesHostWithSaved(Inventory inventory) {
    return read(inventory.cluster()).stream()
        .flatMap(saved -> saved.hosts().stream())
        .anyMatch(host ->
            inventory.hosts().stream().anyMatch(one -> one.address().equals(host.address())));
  }

  /// The swarm that is meant, if this machine has no inventory of it and it has stored its hosts.
  /// They are filled in by [SwarmHosts#merged].
  Optional<Inventory> stored(Arguments arguments) {
    var name = arguments.has("--swarm") ? Optional.of(arguments.text("--swarm")) : inUse;
    boolean hasContext = name.filter(one -> !HostStore.ways(context, one).isEmpty()).isPresent();
    var cluster = hasContext ? name.orElseThrow() : "skep";
    boolean isOwnDaemon = !arguments.has("--swarm") && inventories.isEmpty();
    if (Files.exists(HostsOptions.saved(places, cluster)) || !(hasContext || isOwnDaemon)) {
      return Optional.empty();
    }
    var hosts = hostsInUse();
    if (!arguments.has("--swarm")
        && inventories.values().stream()
            .flatMap(saved -> saved.hosts().stream())
            .anyMatch(host -> hosts.contains(host.address()))) {
      return Optional.empty(); // a second context of a saved swarm
    }
    HostList list;
    try {
      list = HostStore.ofContext(context, cluster).list();
    } catch (ApiException | UnreachableException e) {
      if (hasContext || !context.api().isLocal()) {
        throw e;
      }
      return Optional.empty(); // this machine is no manager
    }
    if (list.hosts().isEmpty()) {
      if (hasContext) {
        context.warn(
            "note: the swarm has not stored its hosts. Run `skep bootstrap apply` where it was set"
                + " up, or name them once: skep bootstrap apply --swarm %s USER@HOST..."
                    .formatted(cluster));
      }
      return Optional.empty();
    }
    return Optional.of(
        new Inventory(
            cluster,
            HostStore.ways(context, cluster).stream()
                .map(way -> new HostEntry.Login("", 0, way.identity(), way.jump()))
                .findFirst()
                .orElse(HostEntry.Login.BY_CONFIGURATION),
            Inventory.HostKeyPolicy.ACCEPT_NEW,
            Inventory.SudoMode.ASK,
            Inventory.Docker.DEFAULT,
            new Inventory.Network(
                Cidr.isValid(list.cidr()) ? list.cidr() : "",
                list.raftPort() > Inventory.RAFT_PORT_OFFSET
                    ? list.raftPort()
                    : Inventory.RAFT_PORT,
                PoolSettings.DEFAULT),
            List.of()));
  }

  /// The swarm that hosts are added to: the named one, the one in use, or the only one.
  ///
  /// @throws UserError when there is none
  Inventory target(Arguments arguments) {
    return stored(arguments).orElseGet(() -> saved(arguments));
  }

  private Inventory saved(Arguments arguments) {
    var name = arguments.has("--swarm") ? Optional.of(arguments.text("--swarm")) : nameInUse();
    if (name.isEmpty() && inventories.size() == 1) {
      requireInUse(inventories.firstKey());
      return inventories.firstEntry().getValue();
    }
    return name.flatMap(known -> Optional.ofNullable(inventories.get(known)))
        .orElseThrow(() ->
            new UserError(
                Exit.NOT_FOUND,
                name.map(known -> "no inventory of the swarm " + known + " is kept here")
                    .orElse("it is not clear which swarm is meant"),
                inventories.isEmpty()
                    ? "list all hosts, old and new: skep bootstrap apply -f hosts.yaml"
                    : "use --swarm " + String.join(" or --swarm ", inventories.keySet())));
  }

  /// The inventory that `apply` is to bring about. Hosts that belong to a known swarm stand for all
  /// of it; new hosts are added to it if the operator says so.
  ///
  /// @throws UserError when a second swarm would be founded unintentionally
  Inventory wanted(CommandContext context, Arguments arguments) {
    var asked = HostsOptions.inventory(context, arguments);
    boolean isFile = arguments.has("--file");
    if (arguments.positionals().isEmpty() && !isFile) {
      return asked;
    }
    var candidates = candidates(asked.cluster(), isFile || arguments.has("--swarm"));
    if (candidates.isEmpty()) {
      requireFree(asked);
      return asked;
    }
    for (var known : candidates) {
      long common = asked.hosts().stream().filter(host -> known.find(host).isPresent()).count();
      if (isFile && common > 0) {
        return asked;
      }
      if (common == asked.hosts().size()) {
        return HostsOptions.withFlags(withLogins(known, asked), arguments);
      }
    }
    var known = candidates.getFirst();
    return isFile ? refuseFile(known) : joined(context, arguments, known, asked);
  }

  /// The swarm in use comes first.
  private List<Inventory> candidates(String cluster, boolean isNamed) {
    var names = new ArrayList<String>();
    if (!isNamed) {
      nameInUse().ifPresent(names::add);
    }
    if (isKnown(cluster)) {
      names.add(cluster);
    }
    if (!isNamed) {
      names.addAll(inventories.keySet());
    }
    return names.stream().distinct().map(name -> inventories.get(name)).toList();
  }

  /// A login on the command line counts more than the one that was kept.
  static Inventory withLogins(Inventory known, Inventory asked) {
    return known.withHosts(
        known.hosts().stream()
            .map(host ->
                asked
                    .find(host)
                    .map(word -> host.withLogin(asked.login(word).orElse(host.login())))
                    .orElse(host))
            .toList());
  }

  private static Inventory joined(
      CommandContext context, Arguments arguments, Inventory known, Inventory asked) {
    var newcomers =
        asked.hosts().stream()
            .filter(host -> known.find(host).isEmpty())
            .map(HostEntry::address)
            .toList();
    var words =
        arguments.positionals().stream()
            .filter(word -> newcomers.stream().anyMatch(word::contains))
            .toList();
    var text =
        "%s %s not in the swarm %s (%s)"
            .formatted(
                String.join(", ", newcomers),
                newcomers.size() == 1 ? "is" : "are",
                known.cluster(),
                String.join(" ", ShownNames.of(known.hosts())));
    var keyboard = context.console().keyboard();
    if (!arguments.isOn("--yes")
        && keyboard.isAttended()
        && keyboard.confirms(text + ". Add to it? [y/N] ")) {
      var all = added(known, words, Role.WORKER, new TreeMap<>());
      return HostsOptions.withFlags(withLogins(all, asked), arguments);
    }
    var hosts = String.join(" ", words);
    throw new UserError(
        Exit.NEEDS_CONFIRMATION,
        text + "; nothing was changed",
        "to add to it: skep bootstrap add %s; to make a second swarm: skep bootstrap apply --swarm NAME %s"
            .formatted(hosts, hosts));
  }

  static Inventory added(
      Inventory known, List<String> words, Role role, SortedMap<String, String> labels) {
    try {
      return HostWords.added(known, words, role, labels);
    } catch (InventoryException e) {
      throw HostsOptions.refused(e);
    }
  }

  private static Inventory refuseFile(Inventory known) {
    throw new UserError(
        Exit.CONFLICT,
        "the swarm %s has other hosts (%s); nothing was changed"
            .formatted(known.cluster(), String.join(" ", ShownNames.of(known.hosts()))),
        "list them too, or name a second swarm in the file: `swarm: NAME`");
  }

  /// A context that was made by hand is not written over either.
  private void requireFree(Inventory asked) {
    try {
      var saved = contexts.read(asked.cluster());
      boolean isOther =
          saved.isPresent()
              && saved.get().managers().stream()
                  .noneMatch(way ->
                      asked.hosts().stream().anyMatch(host -> way.url().contains(host.address())));
      if (isOther) {
        throw new UserError(
            Exit.CONFLICT,
            "there is a context %s already, for other hosts; nothing was changed"
                .formatted(asked.cluster()),
            "name this swarm: --swarm NAME, or `swarm: NAME` in the file");
      }
    } catch (IOException e) {
      throw UserError.unreadable("contexts", e, "see ~/.config/skep");
    }
  }
}
