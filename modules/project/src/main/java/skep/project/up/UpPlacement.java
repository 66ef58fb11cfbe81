package skep.project.up;

import java.util.List;
import java.util.TreeMap;
import skep.common.PlanContext;
import skep.common.VolumesApi;
import skep.compose.StackSpecs;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.protocol.MountSources;
import skep.protocol.MountSources.NodeSources;
import skep.spec.DevicePaths;
import skep.spec.SoftMemoryLimit;
import skep.text.Value;

/// Fits the placement settings of a project to the swarm that it is deployed to.
final class UpPlacement {
  private UpPlacement() {}

  private static List<String> devices(Value spec) {
    return DevicePaths.required(SpecJson.container(spec).options()).stream()
        .filter(path -> !DevicePaths.isListed(path))
        .toList();
  }

  /// A node that does not respond may have the devices.
  static StackSpecs withLackedDevices(PlanContext context, StackSpecs specs) {
    var paths =
        specs.services().values().stream()
            .flatMap(spec -> devices(spec).stream())
            .distinct()
            .toList();
    if (paths.isEmpty()) {
      return specs;
    }
    var nodes = context.get(VolumesApi.mountSources(new MountSources(paths, List.of())));
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, spec) -> withLackedDevices(spec, nodes));
    return specs.withServices(services);
  }

  private static Value withLackedDevices(Value spec, List<NodeSources> nodes) {
    var own = devices(spec);
    var lacking =
        nodes.stream()
            .filter(node ->
                node.paths().stream().anyMatch(path -> own.contains(path.path()) && !path.exists()))
            .map(NodeSources::nodeId)
            .sorted()
            .toList();
    return lacking.isEmpty()
        ? spec
        : SpecJson.withLabel(spec, DevicePaths.LACKING_LABEL, String.join(",", lacking));
  }

  /// Earlier versions made `mem_reservation` a reservation in the template. It stays there until
  /// its value changes, because removing it would replace the tasks; the scheduler ignores it.
  static StackSpecs withEarlierReservations(StackSpecs specs, List<Service> deployed) {
    var services = new TreeMap<>(specs.services());
    for (var service : deployed) {
      long bytes = service.spec().taskTemplate().resources().reservations().memoryBytes();
      services.computeIfPresent(
          service.name(),
          (_, spec) ->
              Long.toString(bytes).equals(SpecJson.read(spec).labels().get(SoftMemoryLimit.LABEL))
                  ? SpecJson.withReservedMemory(spec, bytes)
                  : spec);
    }
    return specs.withServices(services);
  }
}
