package skep.cluster.overlay;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.core.orchestrator.ContainerLabels;
import skep.core.orchestrator.ContainerNames;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.overlay.table.OverlayTable.OverlayTask;
import skep.model.Task;

/// Names in one network, with their addresses. The index is built for the first query, so a network
/// whose names nobody resolves costs nothing. Thread-safe.
public final class OverlayNames {
  private static final String TASKS = "tasks.";

  private final OverlayNetwork network;
  private final boolean isBalanced;
  private final String suffix;
  private final List<Subnet> subnets;
  private volatile @Nullable Index index;

  /// @param services by id
  private record Index(
      Map<Name, Addresses> names,
      Map<ByteBuffer, String> reverse,
      Map<String, OverlayService> services,
      Set<String> given) {}

  /// @param stack of the services that have the name; empty: of any stack or none
  private record Name(String stack, String text) {}

  /// Addresses of a name; both lists may be empty.
  public record Addresses(List<byte[]> ipv4, List<byte[]> ipv6, AtomicInteger turn) {

    /// Answers begin at a random address.
    private static Addresses empty() {
      return new Addresses(
          new ArrayList<>(),
          new ArrayList<>(),
          new AtomicInteger(ThreadLocalRandom.current().nextInt()));
    }

    private void add(List<String> ips) {
      for (var text : ips) {
        var ip = InetAddress.ofLiteral(text).getAddress();
        (ip.length == 4 ? ipv4 : ipv6).add(ip);
      }
    }

    /// Index of the first address in the next answer; each address takes its turn.
    public int first(List<byte[]> of) {
      return of.size() < 2 ? 0 : Math.floorMod(turn.getAndIncrement(), of.size());
    }
  }

  /// @param isBalanced whether this node balances virtual addresses; otherwise the name of a
  ///   service leads to its tasks
  public OverlayNames(OverlayNetwork network, boolean isBalanced) {
    this.network = network;
    this.isBalanced = isBalanced;
    this.suffix = "." + network.name().toLowerCase(Locale.ROOT);
    this.subnets =
        network.settings().subnets().stream().map(each -> Subnet.parse(each.subnet())).toList();
  }

  public boolean isOf(OverlayNetwork other, boolean isBalancedNow) {
    return isBalanced == isBalancedNow && network.equals(other);
  }

  public OverlayNetwork network() {
    return network;
  }

  public boolean contains(byte[] ip) {
    return subnets.stream().anyMatch(subnet -> subnet.contains(ip));
  }

  /// @param name in lower case, with or without `.NETWORK` at its end
  public Optional<Addresses> find(String name) {
    return find(name, "");
  }

  /// @param stack only its services count; empty: all services and containers
  public Optional<Addresses> find(String name, String stack) {
    var names = index().names();
    return Optional.ofNullable(names.get(new Name(stack, name)))
        .or(() -> Optional.ofNullable(names.get(new Name(stack, withoutSuffix(name)))));
  }

  /// Returns whether a user has chosen exactly this name, as opposed to a derived name such as
  /// `NAME.NETWORK` or `tasks.NAME`.
  public boolean isGiven(String name) {
    return index().given().contains(name);
  }

  /// A task that looks up a name.
  ///
  /// @param slot see {@link OverlayTask#slot}; empty: unknown
  /// @param ips of the task in this network; it may not be in the table yet
  public record Asker(String serviceId, String taskId, String slot, List<String> ips) {}

  /// What a name of its own service means to a task: first the task itself, which its health check
  /// must reach and its server may bind, and then the others, which it may have to join. For a
  /// Compose service this holds at any time, for others until the task is healthy.
  ///
  /// @return empty if the name has its usual meaning
  public Optional<Addresses> findOwn(String name, Asker asker) {
    var service = index().services().get(asker.serviceId());
    if (service == null) {
      return Optional.empty();
    }
    var plain = withoutSuffix(name);
    var names = namesOf(service);
    boolean isName = names.contains(name) || names.contains(plain);
    if (!isName && names.stream().noneMatch(own -> plain.equals(TASKS + own))) {
      return Optional.empty();
    }
    boolean isForBinding = isName && service.isCompose();
    if (!isForBinding
        && Stream.concat(service.tasks().stream(), service.stopping().stream())
            .anyMatch(task -> task.id().equals(asker.taskId()))) {
      return Optional.empty();
    }
    var found = new Addresses(new ArrayList<>(), new ArrayList<>(), new AtomicInteger());
    found.add(asker.ips());
    Stream.concat(service.tasks().stream(), service.starting().stream())
        .filter(task -> !task.id().equals(asker.taskId()))
        // Some servers bind every address of a name, so a single replica gets only its own, also
        // beside its predecessor.
        .filter(task -> !isForBinding || !task.slot().equals(asker.slot()))
        .forEach(task -> found.add(task.ips()));
    return Optional.of(found);
  }

  /// The stack of a service in this network; empty: none.
  public String stackOf(String serviceId) {
    var service = index().services().get(serviceId);
    return service == null ? "" : service.stack();
  }

  /// Returns the stack of a one-off container. The service's label takes precedence, because
  /// `compose run --label` can replace the container's stack label.
  public static String stackOfRun(Task task) {
    return task.serviceLabels().getOrDefault(ContainerLabels.RUN_STACK, task.stack());
  }

  private String withoutSuffix(String name) {
    return name.endsWith(suffix) ? name.substring(0, name.length() - suffix.length()) : name;
  }

  private static List<String> namesOf(OverlayService service) {
    return Stream.concat(Stream.of(service.name()), service.aliases().stream())
        .map(name -> name.toLowerCase(Locale.ROOT))
        .distinct()
        .toList();
  }

  /// The name of an address, `NAME.NETWORK`.
  public Optional<String> nameOf(byte[] ip) {
    return Optional.ofNullable(index().reverse().get(ByteBuffer.wrap(ip)))
        .map(name -> name + "." + network.name());
  }

  private Index index() {
    var made = index;
    if (made == null) {
      made = new Builder().build();
      index = made;
    }
    return made;
  }

  /// An address block of the network.
  private record Subnet(ByteBuffer address, int prefixLength) {
    static Subnet parse(String text) {
      int slash = text.indexOf('/');
      return new Subnet(
          ByteBuffer.wrap(InetAddress.ofLiteral(text.substring(0, slash)).getAddress()),
          Integer.parseInt(text.substring(slash + 1)));
    }

    boolean contains(byte[] ip) {
      if (ip.length != address.capacity()) {
        return false;
      }
      for (int bit = 0; bit < prefixLength; bit += 8) {
        int shift = Math.max(0, 8 - (prefixLength - bit));
        if ((ip[bit / 8] & 0xff) >> shift != (address.get(bit / 8) & 0xff) >> shift) {
          return false;
        }
      }
      return true;
    }
  }

  private final class Builder {
    private final Map<Name, Addresses> names = new HashMap<>();
    private final Map<ByteBuffer, String> reverse = new HashMap<>();
    private final Map<String, OverlayService> services = new HashMap<>();
    private final Set<String> given = new HashSet<>();

    Index build() {
      network.services().forEach(this::add);
      for (var container : network.containers()) {
        add("", container.id(), container.ips());
        container.names().forEach(name -> add("", name, container.ips()));
        container.names().forEach(name -> given.add(name.toLowerCase(Locale.ROOT)));
        name(
            container.ips(),
            container.names().isEmpty() ? container.id() : container.names().getFirst());
      }
      network.services().stream().filter(OverlayService::isCompose).forEach(this::addNumbered);
      return new Index(names, reverse, services, given);
    }

    /// Adds `PROJECT-SERVICE-N` where it has no other meaning. Two projects can spell the same
    /// name, so others find it only in the project's own networks.
    private void addNumbered(OverlayService service) {
      var stack = service.stack();
      var scopes = network.name().startsWith(stack + "_") ? List.of(stack, "") : List.of(stack);
      byName(
              service,
              task -> ContainerNames.numbered(stack, service.name(), task.slot()).orElse(""))
          .forEach((name, ips) -> {
            var found = Addresses.empty();
            found.add(ips);
            scopes.forEach(scope -> names.putIfAbsent(new Name(scope, name), found));
          });
    }

    private void add(OverlayService service) {
      services.put(service.id(), service);
      var stack = service.stack();
      var tasks = service.backends().stream().flatMap(task -> task.ips().stream()).toList();
      var front = isBalanced && !service.virtualIps().isEmpty() ? service.virtualIps() : tasks;
      var own = byName(service, OverlayTask::hostname);
      for (var name : namesOf(service)) {
        // With `hostname: db` in the service db, the virtual address takes over once it works.
        // A Compose service has it from the start, because its clients may resolve only once.
        if (!(service.isCompose() ? front : tasks).isEmpty() || !own.containsKey(name)) {
          own.put(name, front);
        }
        add(stack, TASKS + name, tasks);
      }
      given.addAll(own.keySet());
      own.forEach((name, ips) -> add(stack, name, ips));
      name(service.virtualIps(), service.name());
      Stream.of(service.tasks(), service.starting(), service.stopping())
          .flatMap(List::stream)
          .forEach(task -> add(service, task));
    }

    private void add(OverlayService service, OverlayTask task) {
      var container = service.name() + "." + task.slot() + "." + task.id();
      add("", container, task.ips());
      if (!task.containerId().isEmpty()) {
        add("", task.containerId(), task.ips());
      }
      name(task.ips(), container);
    }

    /// Of tasks with the same name, the healthy ones count, or else those that start.
    private static Map<String, List<String>> byName(
        OverlayService service, Function<OverlayTask, String> nameOf) {
      var all = new HashMap<String, List<String>>();
      for (var tasks : List.of(service.stopping(), service.starting(), service.tasks())) {
        var better = new HashMap<String, List<String>>();
        for (var task : tasks) {
          var name = nameOf.apply(task);
          if (!name.isEmpty()) {
            better
                .computeIfAbsent(name.toLowerCase(Locale.ROOT), _ -> new ArrayList<>())
                .addAll(task.ips());
          }
        }
        all.putAll(better);
      }
      return all;
    }

    /// Two services may have one name: then it leads to both.
    private void add(String stack, String name, List<String> ips) {
      var text = name.toLowerCase(Locale.ROOT);
      names.computeIfAbsent(new Name("", text), _ -> Addresses.empty()).add(ips);
      if (!stack.isEmpty()) {
        names.computeIfAbsent(new Name(stack, text), _ -> Addresses.empty()).add(ips);
      }
    }

    private void name(List<String> ips, String name) {
      ips.forEach(ip -> reverse.put(ByteBuffer.wrap(InetAddress.ofLiteral(ip).getAddress()), name));
    }
  }
}
