package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Service.VirtualIp;
import skep.model.ServiceSpec.EndpointSpec;

/// What the tasks of a removed service need while its stack stops in order, and do not store
/// themselves: its dependencies and its addresses.
///
/// Keeping the service itself with a flag would make every list, name check and client skip it.
///
/// @param id of the service
/// @param updatedAt time of the removal
/// @param labels only those for its stack and for Compose's rules
/// @param dependencies names of services
/// @param isSingle whether the request named only this service, so that more may follow
@Json
public record RemovedService(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Name") String name,
    @Json.Property("Labels") SortedMap<String, String> labels,
    @Json.Property("Dependencies") List<String> dependencies,
    @Json.Property("VirtualIPs") List<VirtualIp> virtualIps,
    @Json.Property("Single") boolean isSingle)
    implements ClusterObject {
  public static final ObjectKind<RemovedService> KIND =
      new ObjectKind<>("RemovedService", "REMOVED_SERVICE", RemovedService.class, Access.HIDDEN);

  public RemovedService {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    name = Fields.need(name, "Name");
    labels = Fields.map(labels);
    dependencies = Fields.list(dependencies);
    virtualIps = Fields.list(virtualIps);
  }

  public static RemovedService of(Service service, boolean isSingle, Instant now) {
    var labels = new TreeMap<>(service.labels());
    labels.keySet().retainAll(List.of(STACK_LABEL, ComposeLabels.MARK));
    return new RemovedService(
        service.id(),
        Version.NONE,
        now,
        service.name(),
        labels,
        List.copyOf(ComposeOrder.of(service.spec()).dependencies().keySet()),
        service.endpoint().map(Service.Endpoint::virtualIps).orElse(List.of()),
        isSingle);
  }

  /// The service as networks see it, with the networks and aliases of one of its tasks.
  public Service asService(Task task) {
    var spec =
        ServiceSpecBuilder.builder()
            .name(name)
            .labels(labels)
            .taskTemplate(task.spec())
            .mode(ServiceMode.replicated(0))
            .build();
    return Service.created(id, updatedAt, spec, task.specVersion())
        .withEndpoint(Optional.of(new Service.Endpoint(EndpointSpec.NONE, List.of(), virtualIps)));
  }

  @Override
  public ObjectKind<RemovedService> kind() {
    return KIND;
  }

  @Override
  public RemovedService withVersion(Version version) {
    return new RemovedService(
        id, version, updatedAt, name, labels, dependencies, virtualIps, isSingle);
  }
}
