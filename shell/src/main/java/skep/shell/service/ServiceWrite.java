package skep.shell.service;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.ServiceCreated.ServiceUpdated;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.project.rollout.AwaitedService;
import skep.shell.kit.CommandContext;
import skep.text.JsonText;
import skep.text.Value;

/// Sends a spec that is to replace what a service was when it was read.
///
/// The leader refuses the write if the service has changed since, and during a rollout the leader
/// itself changes the service's status. So a refused write is sent again as long as nobody has
/// changed the spec.
final class ServiceWrite {
  private static final int ATTEMPTS = 5;
  private static final List<String> SET_BY_USERS = List.of("Spec", "PreviousSpec", "SpecVersion");

  private ServiceWrite() {}

  static AwaitedService update(CommandContext context, Value service, Value spec) {
    var response = send(context, service, spec, path -> path.with("registryAuthFrom", "spec"));
    return awaited(context, service, spec, response);
  }

  static AwaitedService rollBack(CommandContext context, Value service) {
    var spec = service.get("Spec");
    var response = send(context, service, spec, path -> path.with("rollback", "previous"));
    return awaited(context, service, spec, response);
  }

  static String dryRun(CommandContext context, Value service, Value spec) {
    return send(context, service, spec, path -> path.with("dryRun", "1"));
  }

  private static String send(
      CommandContext context, Value service, Value spec, UnaryOperator<ApiPath> withQuery) {
    var id = service.get("ID").text();
    var current = service;
    for (int attempt = 1; ; attempt++) {
      var path =
          ApiPath.of("services", id, "update").with("version", current.at("Version.Index").text());
      try {
        return context.api().post(withQuery.apply(path), JsonText.write(spec));
      } catch (ApiException e) {
        if (attempt == ATTEMPTS || e.kind().filter("OUT_OF_SEQUENCE"::equals).isEmpty()) {
          throw e;
        }
        current = context.get("services", id);
        if (!hasSameSpec(service, current)) {
          throw e;
        }
      }
    }
  }

  private static boolean hasSameSpec(Value before, Value after) {
    return SET_BY_USERS.stream().allMatch(field -> before.get(field).equals(after.get(field)));
  }

  private static AwaitedService awaited(
      CommandContext context, Value service, Value spec, String response) {
    var updated = ModelJson.read(ServiceUpdated.class, response.isBlank() ? "{}" : response);
    updated.warnings().forEach(context::warn);
    var before = new Version(service.at("SpecVersion.Index").number());
    boolean isNewVersion =
        updated
            .specVersion()
            .map(written -> !written.equals(before))
            .orElse(!spec.get("TaskTemplate").equals(service.at("Spec.TaskTemplate")));
    return new AwaitedService(
        service.get("ID").text(),
        service.at("Spec.Name").text(),
        isNewVersion,
        isNewVersion ? updated.specVersion() : Optional.empty(),
        false);
  }
}
