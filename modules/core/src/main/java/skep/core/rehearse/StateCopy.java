package skep.core.rehearse;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import skep.core.images.LoginNeed;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.Quorum;
import skep.model.ClusterObject;
import skep.model.Feature;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Task;
import skep.model.TaskSpec;

/// The state that rehearsals work on, as a manager exported it.
///
/// @param problems the problems in the swarm's status, which name the broken links. They are not in
///   the export, because finding them takes the reports of all managers.
public record StateCopy(CopyHeader header, ClusterState state, List<Problem> problems)
    implements ManagerLinks {

  public StateCopy withProblems(List<Problem> found) {
    return new StateCopy(header, state, found);
  }

  @Override
  public boolean separates(String oneId, String otherId) {
    return !oneId.equals(otherId)
        && problems.stream().anyMatch(it -> isLinkOf(it, oneId) && isLinkOf(it, otherId));
  }

  private boolean isLinkOf(Problem problem, String nodeId) {
    return state.node(nodeId).filter(node -> NodeHealth.isLinkOf(problem, node)).isPresent();
  }

  boolean hasQuorumWithout(List<String> nodeIds) {
    return hasQuorum(votersWithout(nodeIds), new Quorum(header.managers(), 0).needed());
  }

  /// The voters that run. A manager behind a broken link can still vote for a third one.
  List<String> votersWithout(List<String> nodeIds) {
    var behindLinks =
        state.nodes().values().stream()
            .filter(node -> node.managerStatus().filter(it -> it.message().isEmpty()).isPresent())
            .filter(node -> problems.stream().anyMatch(it -> NodeHealth.isLinkOf(it, node)))
            .map(Node::id);
    return Stream.concat(header.reachable().stream(), behindLinks)
        .distinct()
        .filter(id -> !nodeIds.contains(id))
        .toList();
  }

  /// What is not in the stored objects.
  ///
  /// @param level feature level of the state
  /// @param managerLevel feature level of the manager that made the copy
  /// @param managers that have a vote
  /// @param reachable node ids of those that answer
  /// @param fallbacks of all volumes
  /// @param refusing by the name of a service, the registry that refuses its logins
  @Json
  public record CopyHeader(
      @Json.Property("Revision") long revision,
      @Json.Property("Level") int level,
      @Json.Property("ManagerLevel") int managerLevel,
      @Json.Property("Time") Instant time,
      @Json.Property("Managers") int managers,
      @Json.Property("Reachable") List<String> reachable,
      @Json.Property("Fallbacks") List<VolumeFallback> fallbacks,
      @Json.Property("Refusing") SortedMap<String, String> refusing) {

    public CopyHeader {
      reachable = Fields.list(reachable);
      fallbacks = Fields.list(fallbacks);
      refusing = Fields.map(refusing);
    }

    public static CopyHeader of(ClusterState state, GroupView group, Instant now) {
      var reachable =
          group.members().stream()
              .filter(member -> member.voter() && group.answers(member))
              .map(member -> state.manager(member.id()).map(Node::id).orElse(member.id()))
              .toList();
      return of(state, now, group.quorum().voters(), reachable);
    }

    public static CopyHeader of(
        ClusterState state, Instant now, int managers, List<String> reachable) {
      return new CopyHeader(
          state.revision(),
          state.level(),
          Feature.LEVEL,
          now,
          managers,
          reachable,
          VolumeFallback.of(state),
          LoginNeed.refusing(state));
    }
  }

  /// An element of the exported JSON array: first the header, then one object each.
  @Json
  public record CopyItem(
      @Json.Property("Header") Optional<CopyHeader> header,
      @Json.Property("Object") Optional<ClusterObject> object) {

    public CopyItem {
      header = Fields.option(header);
      object = Fields.option(object);
    }
  }

  /// The elements of the array as JSON, without secrets. Each is made when it is read.
  public static Stream<String> export(CopyHeader header, ClusterState state) {
    return Stream.concat(
            Stream.of(new CopyItem(Optional.of(header), Optional.empty())),
            PlacementFacts.of(state)
                .map(object -> new CopyItem(Optional.empty(), Optional.of(object))))
        .map(ModelJson::write);
  }

  /// @throws IllegalArgumentException if `json` is not an array that this version can read
  public static StateCopy read(byte[] json) {
    var specs = new LinkedHashMap<TaskSpec, TaskSpec>();
    var items =
        ModelJson.readList(
            CopyItem.class,
            json,
            item ->
                item.object().orElse(null) instanceof Task task
                    ? new CopyItem(
                        Optional.empty(),
                        Optional.of(task.withSpec(specs.computeIfAbsent(task.spec(), own -> own))))
                    : item);
    var header =
        items.stream()
            .findFirst()
            .flatMap(CopyItem::header)
            .orElseThrow(() -> new IllegalArgumentException("the state has no header"));
    var objects = items.stream().flatMap(item -> item.object().stream()).toList();
    return new StateCopy(
        header, ClusterState.of(header.revision(), header.level(), objects), List.of());
  }
}
