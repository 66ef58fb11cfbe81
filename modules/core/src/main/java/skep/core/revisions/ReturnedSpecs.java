package skep.core.revisions;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.StoredFile.Secret;
import skep.model.StoredFile.SecretReference;
import skep.spec.KeptBackups;
import skep.spec.ServiceSetting;

/// Decides what a service keeps of its present spec when it returns to an earlier one.
public final class ReturnedSpecs {

  private static final Pattern ACCESS_OPTION =
      Pattern.compile("(?:^|,) *(?:allow|auth|forward-auth)=");

  private ReturnedSpecs() {}

  /// The spec after a rollback that a user has asked for. It keeps the backup settings, and the
  /// secrets that a command has rotated.
  public static ServiceSpec rolledBack(
      ClusterState state, ServiceSpec target, ServiceSpec current) {
    var spec = KeptBackups.rolledBack(target, current);
    var container = spec.taskTemplate().containerSpec();
    var secrets =
        container.secrets().stream().map(it -> rotated(state, current, it).orElse(it)).toList();
    return spec.withTaskTemplate(
        spec.taskTemplate().withContainerSpec(container.withSecrets(secrets)));
  }

  /// What a rollback of the whole stack makes of `target` before [#rolledBack]. It keeps the
  /// replicas, and opens nothing that a command has closed: a route stays restricted, and a route,
  /// label or port stays removed. Another address may have replaced a removed one, so after a
  /// removal all routes, labels and ports stay as commands have set them.
  public static ServiceSpec ofRelease(ServiceSpec target, ServiceSpec current) {
    var spec = Revisions.withReplicasOf(target, current);
    var names = current.rules().triesNewVersions() ? current.setByCommand() : List.<String>of();
    for (var name : names) {
      if (restricts(current, name) && has(target, name)) {
        spec = withSetting(spec, current, name);
      }
    }
    boolean hasRemoval = names.stream().anyMatch(it -> has(target, it) && !has(current, it));
    return hasRemoval ? withCommands(spec, current) : spec;
  }

  /// Whether the spec has the route, label or port of this name.
  private static boolean has(ServiceSpec spec, String name) {
    return spec.labels().keySet().stream().anyMatch(it -> ServiceSetting.isOfLabel(name, it))
        || spec.endpointSpec().ports().stream().anyMatch(it -> ServiceSetting.isOfPort(name, it));
  }

  private static boolean restricts(ServiceSpec spec, String name) {
    return spec.labels().entrySet().stream()
        .filter(it ->
            it.getKey().startsWith(RouteLabels.PREFIX)
                && ServiceSetting.isOfLabel(name, it.getKey()))
        .anyMatch(it -> ACCESS_OPTION.matcher(it.getValue()).find());
  }

  /// Names the secrets whose earlier data [#rolledBack] does not bring back.
  public static Stream<String> warnings(
      ClusterState state, ServiceSpec target, ServiceSpec current) {
    return target.taskTemplate().containerSpec().secrets().stream()
        .flatMap(it -> rotated(state, current, it).stream())
        .map(it ->
            "secret %1$s was rotated, so its earlier data does not return; `skep secret update --roll %1$s FILE` sets other data"
                .formatted(it.name()));
  }

  /// The reference with the data that has last succeeded in the service, if that differs and
  /// commands decide the secret's data. They always do for a secret from outside the project.
  private static Optional<SecretReference> rotated(
      ClusterState state, ServiceSpec service, SecretReference use) {
    var stack = service.labels().getOrDefault(ClusterObject.STACK_LABEL, "");
    return state.object(Secret.KIND, use.id()).stream()
        .filter(_ -> service.rules().usesProjectFiles())
        .filter(secret -> secret.isSetByCommand() || !secret.stack().equals(stack))
        .map(_ -> state.serviceIds().getOrDefault(service.name(), ""))
        .flatMap(id -> Revisions.stored(state, id).reversed().stream())
        .filter(ServiceRevision::isTrusted)
        .flatMap(it -> it.spec().taskTemplate().containerSpec().secrets().stream())
        .filter(it -> it.id().equals(use.id()))
        .findFirst()
        .filter(it -> !it.dataId().equals(use.dataId()))
        .map(it -> new SecretReference(use.file(), use.id(), use.name(), it.dataId()));
  }

  /// The spec after an automatic rollback. It keeps the backup settings, and in a stack the
  /// replicas. A service of `skep up` also keeps the routes, labels and ports that commands have
  /// set or removed, so that a failed version never opens what an operator has closed.
  public static ServiceSpec takenBack(Service service, ServiceSpec previous) {
    var current = service.spec();
    var spec = service.stack().isEmpty() ? previous : Revisions.withReplicasOf(previous, current);
    return KeptBackups.rolledBack(
        service.rules().triesNewVersions() ? withCommands(spec, current) : spec, current);
  }

  /// Gives `earlier` the routes, labels and ports that commands have set or removed in `current`.
  private static ServiceSpec withCommands(ServiceSpec earlier, ServiceSpec current) {
    var spec = earlier;
    var ports = Revisions.containerPorts(earlier);
    for (var name : current.setByCommand()) {
      var next = withSetting(spec, current, name);
      // The earlier version may not listen on a port that it did not have.
      if (ports.containsAll(Revisions.containerPorts(next))) {
        spec = next;
      }
    }
    return spec;
  }

  /// Gives `spec` the route, label or port of this name as `source` has or lacks it.
  private static ServiceSpec withSetting(ServiceSpec spec, ServiceSpec source, String name) {
    var labels = new TreeMap<>(spec.labels());
    labels.keySet().removeIf(label -> ServiceSetting.isOfLabel(name, label));
    source.labels().keySet().stream()
        .filter(label -> ServiceSetting.isOfLabel(name, label))
        .forEach(label -> labels.put(label, source.labels().get(label)));
    var own = spec.endpointSpec();
    var ports =
        Stream.concat(
                own.ports().stream().filter(port -> !ServiceSetting.isOfPort(name, port)),
                source.endpointSpec().ports().stream()
                    .filter(it -> ServiceSetting.isOfPort(name, it)))
            .toList();
    boolean isSame = ports.size() == own.ports().size() && ports.containsAll(own.ports());
    var next =
        spec.withLabels(labels)
            .withEndpointSpec(isSame ? own : new ServiceSpec.EndpointSpec(own.mode(), ports));
    var names = new TreeSet<>(spec.setByCommand());
    names.add(name);
    return next.equals(spec) ? spec : next.withSetByCommand(List.copyOf(names));
  }
}
