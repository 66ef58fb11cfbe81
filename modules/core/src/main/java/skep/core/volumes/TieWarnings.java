package skep.core.volumes;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.devices.DeviceNeeds;
import skep.core.store.ClusterState;
import skep.core.volumes.ServiceTie.TieKind;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.DiscoveryRole;
import skep.spec.SharedNetwork;

/// Reports services that need one node and do not have it. Nothing that runs is moved for that, so
/// each text ends with the way to do it.
public final class TieWarnings {
  /// A warning about the member of a tie.
  public record Split(ServiceTie tie, String text) {}

  private final VolumeFacts facts;
  private final ClusterState state;
  private final SortedMap<String, TiedGroup> groups;

  private TieWarnings(ClusterState state) {
    this.facts = new VolumeFacts(state);
    this.state = state;
    this.groups = TiedGroup.byService(facts);
  }

  public static List<Split> splits(ClusterState state) {
    var warnings = new TieWarnings(state);
    return ServiceTie.all(state).stream()
        .filter(tie -> !tie.member().spec().mode().isJob())
        .flatMap(tie -> warnings.of(tie).map(text -> new Split(tie, text)).stream())
        .toList();
  }

  /// For a deployment: the stack's splits, and its services that no node can run.
  public static List<String> ofStack(ClusterState state, String stack) {
    var texts = new ArrayList<String>();
    for (var split : splits(state)) {
      if (split.tie.hub().stack().equals(stack) || split.tie.member().stack().equals(stack)) {
        texts.add(split.text);
      }
    }
    for (var service : state.services().values()) {
      if (service.stack().equals(stack)) {
        lackingDevices(state, service).ifPresent(texts::add);
        SharedNetwork.owner(service.spec().taskTemplate().containerSpec())
            .filter(owner -> !state.serviceIds().containsKey(owner))
            .ifPresent(owner ->
                texts.add(
                    "%s waits for the network of %s, which is not deployed"
                        .formatted(service.name(), owner)));
      }
    }
    return texts;
  }

  private static Optional<String> lackingDevices(ClusterState state, Service service) {
    var needs = DeviceNeeds.of(service);
    return needs.required().isEmpty() || state.nodes().values().stream().anyMatch(needs::allows)
        ? Optional.empty()
        : Optional.of(
            "no node has the %s, so %s waits; %s"
                .formatted(
                    needs.text(),
                    service.name(),
                    needs.isReported()
                        ? "nodes report new devices within 20 s"
                        : "run `skep up` again when one has"));
  }

  private Optional<String> of(ServiceTie tie) {
    var hub = groups.getOrDefault(tie.hub().id(), TiedGroup.alone(facts, tie.hub()));
    var member = groups.getOrDefault(tie.member().id(), TiedGroup.alone(facts, tie.member()));
    var both = hub.plus(member);
    var seeing = nodes(tie.hub());
    var unseen = nodes(tie.member());
    unseen.removeAll(seeing);
    boolean isRunning = !seeing.isEmpty() && !nodes(tie.member()).isEmpty();
    boolean isHubAstray =
        tie.kind() == TieKind.NETWORK && !seeing.stream().allMatch(id -> suits(both, id));
    if (isRunning ? unseen.isEmpty() : both.isPossible() && !isHubAstray) {
      return Optional.empty();
    }
    var fix = both.isPossible() ? restart(tie, both, seeing) : obstacle(tie, both);
    if (tie.kind() == TieKind.NETWORK) {
      return Optional.of(
          "%s cannot run on the node of %s, whose network it uses: %s"
              .formatted(tie.member().name(), tie.hub().name(), fix));
    }
    return Optional.of(
        "%s sees only the containers of its node through the Docker socket, and so not %s%s: %s"
            .formatted(
                tie.hub().name(),
                tie.member().name(),
                isRunning ? " on " + names(unseen) : "",
                fix));
  }

  /// Where the service runs and stays: outdated tasks are about to be placed again.
  private SortedSet<String> nodes(Service service) {
    var nodes = new TreeSet<String>();
    state.tasksOfService(service.id()).values().stream()
        .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
        .filter(task -> !service.isOutdated(task, state::node))
        .map(Task::nodeId)
        .forEach(id -> id.ifPresent(nodes::add));
    return nodes;
  }

  private static boolean suits(TiedGroup group, String nodeId) {
    return group.allowed().contains(nodeId) && group.dataNode().orElse(nodeId).equals(nodeId);
  }

  private String restart(ServiceTie tie, TiedGroup group, SortedSet<String> seeing) {
    var node =
        Stream.concat(seeing.stream(), nodes(tie.member()).stream())
            .filter(id -> suits(group, id))
            .findFirst()
            .orElse("");
    var away =
        Stream.of(tie.hub(), tie.member())
            .filter(service -> !nodes(service).stream().allMatch(node::equals))
            .map(Service::name)
            .toList();
    return "`skep restart %s` brings them together".formatted(String.join(" ", away));
  }

  private String obstacle(ServiceTie tie, TiedGroup group) {
    var optOut =
        tie.kind() == TieKind.DISCOVERY
            ? "; if %s need not be seen, give it the deploy label %s=off"
                .formatted(tie.member().name(), DiscoveryRole.LABEL)
            : "";
    if (group.allowed().isEmpty()) {
      return "no node suits both; check their constraints, devices and limits per node, and the nodes' version of skep"
          + optOut;
    }
    var located = group.located(facts);
    var target =
        Stream.concat(located.stream().map(found -> found.home().nodeId()), group.data().stream())
            .filter(id -> group.allowed().contains(id))
            .findFirst()
            .orElse(group.allowed().getFirst());
    return located.stream()
            .filter(found -> !found.home().nodeId().equals(target))
            .findFirst()
            .map(found ->
                "first move its data with `skep volume mv %s %s`"
                    .formatted(found.user().volume(), facts.nodeName(target)))
            .orElseGet(() -> "they have data without a home on " + names(group.data()))
        + optOut;
  }

  private String names(SortedSet<String> nodeIds) {
    return String.join(", ", nodeIds.stream().map(facts::nodeName).sorted().toList());
  }
}
