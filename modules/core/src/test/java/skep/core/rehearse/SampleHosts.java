package skep.core.rehearse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.SampleRecords;
import skep.core.reconcile.World;
import skep.core.rehearse.StateCopy.CopyHeader;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.ServiceSpec;

/// A {@link World} of nodes `n1`, `n2`, ... with 8 GB each. Rehearsals get its state as JSON, as
/// the command does.
final class SampleHosts {
  final World world = new World();
  private final List<String> managers = new ArrayList<>();

  SampleHosts(int nodes, int managers) {
    this("n", nodes, managers);
  }

  SampleHosts(String prefix, int nodes, int managers) {
    for (int i = 1; i <= nodes; i++) {
      var id = prefix + i;
      world.put(World.node(id), SampleRecords.nodeVolumes(id, world.now(), new TreeMap<>()));
      if (i <= managers) {
        this.managers.add(id);
      }
    }
  }

  /// @param template members of `TaskTemplate` in JSON with single quotes; may be empty
  /// @param mounts names of volumes, or host paths
  static ServiceSpec spec(String name, int replicas, String template, String... mounts) {
    var mountsJson =
        Stream.of(mounts)
            .map(source ->
                "{'Type':'%s','Source':'%s','Target':'/data/%2$s'}"
                    .formatted(source.startsWith("/") ? "bind" : "volume", source))
            .toList();
    var json =
        """
        {'Name':'%s','Mode':{'Replicated':{'Replicas':%d}},
         'TaskTemplate':{%s'ContainerSpec':{'Image':'%1$s:1','Mounts':%s}}}
        """
            .formatted(name, replicas, template.isEmpty() ? "" : template + ",", mountsJson);
    return ModelJson.read(ServiceSpec.class, json.replace('\'', '"'));
  }

  static String where(String constraint) {
    return "'Placement':{'Constraints':['%s']}".formatted(constraint);
  }

  static String reserving(int gigabytes) {
    return "'Resources':{'Reservations':{'MemoryBytes':%d000000000}}".formatted(gigabytes);
  }

  SampleHosts run(ServiceSpec... specs) {
    for (var spec : specs) {
      world.service(spec).run();
    }
    return this;
  }

  SampleHosts label(String key, String value, String... nodes) {
    Stream.of(nodes).forEach(node -> world.label(node, key, value));
    return this;
  }

  String json() {
    var state = world.state();
    var reachable =
        managers.stream().filter(id -> node(id).status().state() == NodeState.READY).toList();
    var header = CopyHeader.of(state, world.now(), managers.size(), reachable);
    return StateCopy.export(header, state).collect(joining(",", "[", "]"));
  }

  StateCopy copy() {
    return StateCopy.read(json().getBytes(UTF_8));
  }

  private Node node(String id) {
    return world.state().node(id).orElseThrow();
  }

  /// The details of a failure, without the heading.
  String fails(String... nodes) {
    return details(new Outage(Stream.of(nodes).map(this::node).toList(), "", false));
  }

  String drains(String node) {
    return details(new Outage(List.of(node(node)), "", true));
  }

  private String details(Outage outage) {
    var copy = copy();
    var text = RehearsalText.of(new Rehearser(copy).report(outage), copy.state(), 80);
    return text.substring(text.indexOf("\n\n") + 2);
  }

  String overview() {
    var copy = copy();
    var rehearser = new Rehearser(copy);
    return RehearsalText.of(
        rehearser.report(
            Outage.hosts(copy.state()).stream().map(rehearser::verdict).toList(),
            Outage.pairs(copy.state()).stream().map(rehearser::verdict).toList(),
            Outage.labels(copy.state()).stream().map(rehearser::verdict).toList()),
        copy.state(),
        80);
  }
}
