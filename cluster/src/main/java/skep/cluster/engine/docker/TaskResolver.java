package skep.cluster.engine.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.InspectContainerResponse;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.model.ContainerSpec.DnsConfig;
import skep.model.TaskSpec;

/// Makes a task's container ask the node's resolver instead of Docker's, which answers the
/// hostnames of the node's own containers by itself: results would depend on the node.
///
/// One line of Docker's file is rewritten. A bind mount would have to copy Docker's rules for
/// search domains, owners and SELinux labels. Tasks with `dns` keep Docker's resolver, because
/// their servers must be asked from inside the container: 127.0.0.1, a task on another node, or
/// through a VPN. So do tasks in one of the Engine's own networks, whose names only it knows.
///
/// @param file the container's `resolv.conf`, which Docker writes while it starts the container
/// @param address of the node's resolver
record TaskResolver(Path file, String address) {
  private static final System.Logger LOG = System.getLogger(TaskResolver.class.getName());
  private static final String DOCKERS = "nameserver 127.0.0.11\n";
  private static final Duration POLL = Duration.ofMillis(5);

  /// Docker's resolver forwards to the node's. A task with DNS servers of its own keeps Docker's
  /// resolver, which asks them from inside the container when the node's resolver refuses.
  static void fill(CreateContainerCmd command, TaskSpec spec, String address) {
    var host = Objects.requireNonNull(command.getHostConfig());
    var own = spec.containerSpec().dnsConfig().map(DnsConfig::nameservers).orElse(List.of());
    var servers = new ArrayList<>(List.of(address));
    servers.addAll(own);
    host.withDns(servers);
    var labels = new TreeMap<>(Objects.requireNonNullElse(command.getLabels(), Map.of()));
    labels.remove(Labels.RESOLVER);
    if (own.isEmpty() && spec.localNetworks().isEmpty()) {
      labels.put(Labels.RESOLVER, address);
    }
    command.withLabels(labels);
  }

  /// @param containers the Engine's directory of containers
  /// @return empty if the container keeps Docker's resolver
  static Optional<TaskResolver> of(InspectContainerResponse container, Supplier<Path> containers) {
    return Optional.ofNullable(container.getConfig().getLabels())
        .map(labels -> labels.get(Labels.RESOLVER))
        .map(address ->
            new TaskResolver(
                containers.get().resolve(container.getId()).resolve("resolv.conf"), address));
  }

  /// Rewrites the file while `start` runs, because a program may look up names at once.
  void during(Runnable start) {
    var follower = Thread.ofVirtual().start(this::rewriteUntilInterrupted);
    try {
      start.run();
      rewrite();
    } finally {
      follower.interrupt();
    }
  }

  private void rewriteUntilInterrupted() {
    try (var changes = new DirectoryChanges(file.resolveSibling("."), POLL)) {
      while (rewrite()) {
        changes.await();
      }
    } catch (InterruptedException _) {
      // The container has started.
    }
  }

  /// In place and never shorter: the container has the file itself as a mount, and may read it now.
  private boolean rewrite() {
    try {
      var text = Files.readString(file);
      if (text.contains(DOCKERS)) {
        var line = "nameserver " + address + "\n";
        var padding = "\n".repeat(Math.max(0, DOCKERS.length() - line.length()));
        Files.writeString(file, text.replace(DOCKERS, line + padding), StandardOpenOption.WRITE);
      }
      return true;
    } catch (NoSuchFileException _) {
      return true; // not written yet
    } catch (IOException e) {
      LOG.log(Level.WARNING, "a task resolves names through Docker's resolver: " + e);
      return false;
    }
  }
}
