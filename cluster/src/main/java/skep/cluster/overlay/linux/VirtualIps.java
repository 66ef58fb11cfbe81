package skep.cluster.overlay.linux;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import skep.base.DepartedTasks;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.core.overlay.table.OverlayTable;
import skep.text.Failures;

/// Virtual addresses of services on this node: rules and routes in the node's network namespace,
/// which stay when the daemon ends. Not thread-safe.
final class VirtualIps {
  private static final System.Logger LOG = System.getLogger(VirtualIps.class.getName());

  /// How many tasks are pinged in one repair without a leader.
  private static final int PINGS_MAX = 64;

  private final String nodeId;
  private final Path namespace;
  private final BiFunction<List<String>, String, ProcessResult> programs;
  private final DepartedTasks<String> departed = new DepartedTasks<>();
  private OverlayTable table = OverlayTable.EMPTY;
  private List<String> tasks = List.of();

  /// The addresses of the tasks that did not answer their last ping. Tasks are pinged for this set
  /// only while the node has no leader.
  private final Set<String> silent = new TreeSet<>();

  private int nextPing;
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
  Optional<String> apply(OverlayTable given) {
    var givenUp = new ArrayList<>(VirtualIpRules.tasksIn(table, it -> it.waiting().stream()));
    var tasksBefore = tasks;
    table = given;
    tasks = VirtualIpRules.tasksIn(table);
    departed.note(tasksBefore, tasks);
    givenUp.removeAll(tasks);
    silent.clear();
    var problem = balance();
    // After a promotion, clients must leave the old database even if it still answers.
    reset(givenUp);
    return problem;
  }

  private Optional<String> balance() {
    var before = wanted;
    wanted = VirtualIpRules.of(table, nodeId, silent);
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
  ///
  /// @param hasLeader whether the node has a leader. Without a leader no table reports dead tasks,
  ///   so this method pings the tasks itself
  Optional<String> repair(boolean hasLeader) {
    reset(departed.takeDead(this::answers));
    if (!hasLeader) {
      pingReplicas();
    }
    var chain = VirtualIpRules.generationChain(generation);
    isLoaded &= run("", "nft", "list", "chain", "ip", "skep", chain).isOk();
    isRouted = false;
    return balance();
  }

  /// Pings the tasks of services that have several replicas. If there are more than [#PINGS_MAX]
  /// such tasks, successive calls take them in turn.
  private void pingReplicas() {
    var replicas =
        VirtualIpRules.tasksIn(
            table, it -> it.balanced().size() > 1 ? it.balanced().stream() : Stream.of());
    int first = nextPing < replicas.size() ? nextPing : 0;
    nextPing = Math.min(first + PINGS_MAX, replicas.size());
    var pinged = replicas.subList(first, nextPing);
    pinged.forEach(silent::remove);
    silent.addAll(DepartedTasks.silent(pinged, this::answers));
  }

  /// Makes the next packet of each TCP connection to these tasks get a reset.
  private void reset(List<String> ips) {
    forget(new TreeSet<>(ips.stream().map(VirtualIpRules::tcpMark).toList()));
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
    return OverlayProbes.answers(
            namespace, ip, OverlayProbes.SMALL_PACKET, DepartedTasks.PROBE_TIMEOUT)
        .orElse(false);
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
