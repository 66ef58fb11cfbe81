package skep.cluster.overlay.linux;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import skep.base.DepartedTasks;
import skep.base.Failures;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.core.overlay.table.OverlayTable;

/// Virtual addresses of services on this node: rules and routes in the node's network namespace,
/// which stay when the daemon ends. Not thread-safe.
final class VirtualIps {
  private static final System.Logger LOG = System.getLogger(VirtualIps.class.getName());
  private static final int PROBE_BYTES = 64;

  private final String nodeId;
  private final Path namespace;
  private final BiFunction<List<String>, String, ProcessResult> programs;
  private final DepartedTasks<String> departed = new DepartedTasks<>();
  private List<String> tasks = List.of();
  private VirtualIpRules wanted = VirtualIpRules.NONE;
  private boolean isLoaded;
  private boolean isRouted;
  private long generation;

  /// @param namespace file of the network namespace with the node's own addresses
  VirtualIps(String nodeId, Path namespace) {
    this(nodeId, namespace, (words, input) -> Subprocess.system(words).input(input).run());
  }

  /// @param programs runs a command line with an input
  VirtualIps(
      String nodeId, Path namespace, BiFunction<List<String>, String, ProcessResult> programs) {
    this.programs = programs;
    this.nodeId = nodeId;
    this.namespace = namespace;
  }

  /// Applies `table` to new connections; existing ones stay with their tasks.
  ///
  /// @return the reason if this node cannot balance virtual addresses; names must then lead to the
  ///   tasks
  Optional<String> apply(OverlayTable table) {
    var tasksBefore = tasks;
    tasks = VirtualIpRules.tasksIn(table);
    departed.note(tasksBefore, tasks);
    var before = wanted;
    wanted = VirtualIpRules.of(table, nodeId);
    if (isRouted && !wanted.backends().keySet().equals(before.backends().keySet())) {
      isRouted = route(wanted.routes(before)).isEmpty();
    }
    if (isLoaded && !wanted.hasSameRules(before)) {
      var changed = load(wanted.change(before, generation, generation + 1));
      isLoaded = changed.isEmpty();
      if (isLoaded) {
        generation++;
        forget(wanted.staleMarks(before));
      }
    }
    return complete();
  }

  /// Makes the next {@link #apply} check the routes, which disappear with their interface.
  void reroute() {
    isRouted = false;
  }

  /// Restores rules and routes that were removed, and resets the connections to dead tasks.
  Optional<String> repair() {
    var dead = departed.takeDead(this::answers);
    forget(new TreeSet<>(dead.stream().map(VirtualIpRules::tcpMark).toList()));
    var chain = VirtualIpRules.generationChain(generation);
    isLoaded &= run("", "nft", "list", "chain", "ip", "skep", chain).isOk();
    isRouted = false;
    return complete();
  }

  private Optional<String> complete() {
    if (wanted.equals(VirtualIpRules.NONE)) {
      return Optional.empty();
    }
    var problem = isRouted ? Optional.<String>empty() : route();
    isRouted = problem.isEmpty();
    return isLoaded ? problem : replace().or(() -> problem);
  }

  /// Replaces the rules of an earlier daemon, if any.
  private Optional<String> replace() {
    var present = run("", "nft", "list", "table", "ip", "skep");
    var problem = load(wanted.load(generation + 1));
    if (problem.isEmpty()) {
      generation++;
      isLoaded = true;
      forget(wanted.staleMarks(present.stdout()));
      departed.note(VirtualIpRules.tasksIn(present.stdout()), tasks);
    }
    return problem;
  }

  /// A task's ports are unknown, so it is pinged. If that is impossible, the table alone decides.
  private boolean answers(String ip) {
    var address = Inet4Address.ofLiteral(ip);
    try {
      return new NetworkNamespace(namespace)
          .call(() -> IcmpEcho.isAnswered(address, PROBE_BYTES, DepartedTasks.PROBE_TIMEOUT));
    } catch (IOException _) {
      return false;
    }
  }

  private void forget(SortedSet<Integer> marks) {
    try {
      new NetworkNamespace(namespace).forgetConnections(marks);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "clients may stay with tasks that left: " + Failures.message(e));
    }
  }

  private Optional<String> load(String rules) {
    return failure(run(rules, "nft", "-f", "-"));
  }

  private Optional<String> route() {
    var protocol = Integer.toString(VirtualIpRules.ROUTE_PROTOCOL);
    var present = run("", "ip", "-4", "route", "show", "table", "local", "proto", protocol);
    if (!present.isOk()) {
      return failure(present);
    }
    return route(wanted.routes(present.stdout()));
  }

  private Optional<String> route(String changes) {
    // A fault in one network does not block the others.
    return changes.isEmpty()
        ? Optional.empty()
        : failure(run(changes, "ip", "-force", "-batch", "-"));
  }

  private ProcessResult run(String input, String... words) {
    var entering = Stream.of("nsenter", "--net=" + namespace);
    return programs.apply(Stream.concat(entering, Stream.of(words)).toList(), input);
  }

  private static Optional<String> failure(ProcessResult result) {
    return result.isOk() ? Optional.empty() : Optional.of(result.why());
  }
}
