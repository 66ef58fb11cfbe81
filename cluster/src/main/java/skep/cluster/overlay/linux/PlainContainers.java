package skep.cluster.overlay.linux;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.PlainContainer;
import skep.cluster.loop.EventLoop;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.model.NodeDescription.AttachedContainer;

/// Containers that people attach to this node's networks, as with `docker run --network`. Finds
/// them, so that the swarm can resolve their names, and leads their lookups to this node's resolver
/// first. Runs on the loop of {@link LinuxOverlay}.
final class PlainContainers implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(PlainContainers.class.getName());

  /// Events come in groups, and the engine may write `resolv.conf` after it has sent them.
  private static final List<Duration> AFTER_EVENT =
      List.of(Duration.ofMillis(20), Duration.ofSeconds(1));

  private static final Duration BETWEEN_READS = Duration.ofMillis(5);
  private static final int MOST_READS = 2_000;

  private static final Comparator<AttachedContainer> ORDER =
      Comparator.comparing(AttachedContainer::id).thenComparing(AttachedContainer::networkId);

  private static final String MARK = "# names of the swarm:";
  private static final String DOCKERS_RESOLVER = "nameserver 127.0.0.11";

  private final Engine engine;
  private final String nodeId;
  private final EventLoop loop;
  private final Runnable whenChanged;

  /// Those whose lookups come to this node's resolver: their `resolv.conf` by id.
  private final TreeMap<String, Path> clients = new TreeMap<>();

  private OverlayTable table = OverlayTable.EMPTY;
  private Optional<AutoCloseable> watch = Optional.empty();
  private boolean isScanScheduled;
  private volatile List<AttachedContainer> attached = List.of();

  /// @param whenChanged called when {@link #attached} has changed
  PlainContainers(Engine engine, String nodeId, EventLoop loop, Runnable whenChanged) {
    this.engine = engine;
    this.nodeId = nodeId;
    this.loop = loop;
    this.whenChanged = whenChanged;
  }

  /// Assumes that this node still has the containers of `last`, so that they keep their names while
  /// the engine is asked.
  void resume(OverlayTable last) {
    attached =
        last.networks().stream()
            .flatMap(network ->
                network.containers().stream()
                    .filter(container -> container.nodeId().equals(nodeId))
                    .map(each ->
                        new AttachedContainer(each.id(), network.id(), each.names(), each.ips())))
            .sorted(ORDER)
            .toList();
  }

  /// Any thread may call it.
  List<AttachedContainer> attached() {
    return attached;
  }

  /// Takes a new table. Most differ only in their tasks, which is no reason to scan: the engine's
  /// events announce containers.
  void follow(OverlayTable now) {
    if (attachable(now).equals(attachable(table))) {
      table = now;
    } else {
      scan(now);
    }
  }

  /// What a scan depends on.
  private List<OverlayNetwork> attachable(OverlayTable of) {
    return of.networks().stream()
        .filter(network -> network.settings().isAttachable())
        .map(network ->
            new OverlayNetwork(
                network.id(),
                network.settings(),
                network.member(nodeId).stream().toList(),
                List.of(),
                List.of()))
        .toList();
  }

  /// Scans the containers again. Costs nothing while the node has no attachable network.
  void scan(OverlayTable now) {
    table = now;
    boolean isAttachable = !attachable(now).isEmpty();
    if (isAttachable && watch.isEmpty()) {
      watch = Optional.of(engine.watchNetworks(() -> loop.execute(this::scanSoon)));
    }
    if (isAttachable) {
      scan();
    } else if (watch.isPresent()) {
      close();
      found(List.of());
    }
  }

  private void scanSoon() {
    if (!isScanScheduled) {
      isScanScheduled = true;
      AFTER_EVENT.forEach(delay -> loop.schedule(delay, this::scan));
    }
    // This is done for every event, because a scan sees a container only after its start.
    var _ =
        engine
            .startingContainers()
            .thenAcceptAsync(
                starting -> starting.forEach(container -> lead(container, MOST_READS)), loop);
  }

  private void scan() {
    isScanScheduled = false;
    var _ =
        engine
            .plainContainers()
            .whenComplete((containers, failure) -> {
              // An engine that does not answer may still have all of them.
              if (failure == null) {
                loop.execute(() -> found(containers));
              }
            });
  }

  private void found(List<PlainContainer> containers) {
    var before = new TreeMap<>(clients);
    clients.clear();
    for (var container : containers) {
      resolver(container)
          .ifPresent(ip -> {
            lead(container.resolvConf(), Optional.of(ip));
            clients.put(container.id(), container.resolvConf());
          });
    }
    before.keySet().removeAll(clients.keySet());
    before.values().forEach(left -> lead(left, Optional.empty()));
    var now = new ArrayList<AttachedContainer>();
    containers.forEach(container -> now.addAll(container.places()));
    now.sort(ORDER);
    if (!now.equals(attached)) {
      attached = List.copyOf(now);
      whenChanged.run();
    }
  }

  /// The address of this node's resolver in the first network of the container.
  private Optional<String> resolver(PlainContainer container) {
    return container.places().stream()
        .flatMap(place -> table.network(place.networkId()).stream())
        .flatMap(network -> network.member(nodeId).stream())
        .flatMap(self -> self.legs().stream())
        .findFirst();
  }

  /// Leads a container before its program starts: that may look up a service at once, and Docker
  /// writes the file just before.
  private void lead(PlainContainer starting, int reads) {
    var ip = resolver(starting);
    if (ip.isPresent() && !lead(starting.resolvConf(), ip) && reads > 1) {
      loop.schedule(BETWEEN_READS, () -> lead(starting, reads - 1));
    }
  }

  /// @return false if the file does not name Docker's resolver, or not yet
  private static boolean lead(Path resolvConf, Optional<String> resolver) {
    try {
      var before = Files.readString(resolvConf);
      var after = resolvConf(before, resolver);
      if (!after.equals(before)) {
        // In place, because the container has the file itself as a mount.
        Files.writeString(
            resolvConf, after, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING);
      }
      return after.contains(DOCKERS_RESOLVER);
    } catch (NoSuchFileException _) {
      return false;
    } catch (IOException gone) {
      LOG.log(Level.DEBUG, () -> "a container finds no services by name: " + gone);
      return true;
    }
  }

  /// A container's `resolv.conf` with this node's resolver before that of Docker, which knows the
  /// containers of its node only. Unchanged when the container does not use Docker's.
  ///
  /// @param resolver empty: the file as Docker made it
  static String resolvConf(String text, Optional<String> resolver) {
    var lines = new ArrayList<>(text.lines().toList());
    int mark = lines.indexOf(MARK);
    if (mark >= 0) {
      lines.subList(mark, Math.min(mark + 2, lines.size())).clear();
    }
    int dockers = lines.indexOf(DOCKERS_RESOLVER);
    if (resolver.isPresent() && dockers >= 0) {
      lines.addAll(dockers, List.of(MARK, "nameserver " + resolver.get()));
    }
    return lines.equals(text.lines().toList()) ? text : String.join("\n", lines) + "\n";
  }

  @Override
  public void close() {
    try {
      if (watch.isPresent()) {
        watch.get().close();
      }
    } catch (Exception e) { // what AutoCloseable declares; there is nothing left to do about it
      LOG.log(Level.WARNING, "the engine's events are still followed", e);
    }
    watch = Optional.empty();
  }
}
