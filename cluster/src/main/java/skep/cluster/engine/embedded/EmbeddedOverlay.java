package skep.cluster.engine.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.overlay.Overlay;
import skep.cluster.overlay.OverlayNames;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayTask;
import skep.model.NodeDescription;
import skep.model.Task;
import skep.text.Failures;

/// Overlay networks of simulated containers. There are no packets: a name is looked up in the
/// node's table, and a request goes to the HTTP server of the task that the address leads to.
final class EmbeddedOverlay implements Overlay {
  private static final int NOT_FOUND = 127;
  private static final int TIMEOUT_MILLIS = 5_000;

  /// Ports of the running containers of all simulated nodes, by task id.
  private final Map<String, Integer> ports;

  private final AtomicInteger turn = new AtomicInteger();
  private volatile OverlayTable table = OverlayTable.EMPTY;

  EmbeddedOverlay(Map<String, Integer> ports) {
    this.ports = ports;
  }

  /// What a command printed.
  record Printed(String text, boolean isError, int exitCode) {}

  @Override
  public Optional<NodeDescription.DataPath> dataPath() {
    return SIMULATED.dataPath();
  }

  @Override
  public CompletableFuture<SortedMap<String, String>> serve(OverlayTable next) {
    table = next;
    return CompletableFuture.completedFuture(new TreeMap<>());
  }

  @Override
  public CompletableFuture<TaskNetworks> join(Task task) {
    return SIMULATED.join(task);
  }

  /// Runs `nslookup NAME`, `getent hosts NAME`, `wget URL` or `curl URL` in a task's container.
  Printed run(Task task, List<String> words) {
    var last = words.getLast();
    return switch (words.getFirst()) {
      case "nslookup" ->
          lookup(task, last)
              .map(ips -> new Printed(resolved(last, ips), false, 0))
              .orElse(new Printed("** server can't find " + last + ": NXDOMAIN\n", false, 1));
      case "getent" ->
          lookup(task, last)
              .map(ips -> new Printed("%-15s %s\n".formatted(ips.getFirst(), last), false, 0))
              .orElse(new Printed("", false, 2));
      case "wget", "curl" -> fetch(task, words.getFirst(), last);
      default -> new Printed(words.getFirst() + ": not found\n", true, NOT_FOUND);
    };
  }

  private static String resolved(String name, List<String> ips) {
    var text = new StringBuilder("Server:\t\t127.0.0.11\nAddress:\t127.0.0.11:53\n\n");
    ips.forEach(ip -> text.append("Name:\t%s\nAddress: %s\n".formatted(name, ip)));
    return text.toString();
  }

  /// The networks that the task is in.
  private List<OverlayNetwork> networks(Task task) {
    return task.networks().stream()
        .flatMap(attachment -> table.network(attachment.network().id()).stream())
        .toList();
  }

  /// The addresses of a name, those of the task's own stack first; empty when there are none.
  private Optional<List<String>> lookup(Task task, String name) {
    var visible = networks(task).stream().map(network -> new OverlayNames(network, true)).toList();
    var lower = name.toLowerCase(Locale.ROOT);
    var stack = task.serviceLabels().getOrDefault(Task.STACK_LABEL, OverlayNames.stackOfRun(task));
    return Stream.concat(
            visible.stream().map(names -> names.find(lower, stack)),
            visible.stream().map(names -> names.find(lower)))
        .flatMap(Optional::stream)
        .map(found -> found.ipv4().stream().map(EmbeddedOverlay::text).toList())
        .filter(ips -> !ips.isEmpty())
        .findFirst();
  }

  private static String text(byte[] ip) {
    try {
      return InetAddress.getByAddress(ip).getHostAddress();
    } catch (UnknownHostException impossible) {
      throw new IllegalArgumentException(impossible);
    }
  }

  private Printed fetch(Task task, String program, String given) {
    try {
      var url = URI.create(given.contains("://") ? given : "http://" + given);
      var host = String.valueOf(url.getHost());
      var ips = lookup(task, host).orElse(List.of(host));
      var port = port(task, ips.get(Math.floorMod(turn.getAndIncrement(), ips.size())));
      if (port.isEmpty()) {
        return new Printed(
            "%s: cannot connect to %s: no container of this demo has that name or address\n"
                .formatted(program, host),
            true,
            1);
      }
      var path = String.valueOf(url.getRawPath());
      var server = URI.create("http://127.0.0.1:" + port.get() + (path.isEmpty() ? "/" : path));
      var connection = server.toURL().openConnection();
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      try (InputStream body = connection.getInputStream()) {
        return new Printed(new String(body.readAllBytes(), StandardCharsets.UTF_8), false, 0);
      }
    } catch (IOException | IllegalArgumentException e) {
      return new Printed("%s: %s\n".formatted(program, Failures.message(e)), true, 1);
    }
  }

  /// The port of the container behind an address; the tasks of a virtual address take turns.
  private Optional<Integer> port(Task task, String ip) {
    for (var network : networks(task)) {
      for (var service : network.services()) {
        var tasks =
            service.virtualIps().contains(ip)
                ? service.tasks()
                : service.tasks().stream().filter(each -> each.ips().contains(ip)).toList();
        if (!tasks.isEmpty()) {
          OverlayTask next = tasks.get(Math.floorMod(turn.get(), tasks.size()));
          return Optional.ofNullable(ports.get(next.id()));
        }
      }
    }
    return Optional.empty();
  }
}
