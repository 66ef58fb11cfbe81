package skep.shell.service;

import java.util.Optional;
import java.util.function.UnaryOperator;
import skep.client.ApiPath;
import skep.client.ServiceCreated.ServiceUpdated;
import skep.common.SpecUpdate;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.project.rollout.AwaitedService;
import skep.shell.kit.CommandContext;
import skep.text.Value;

/// Sends a spec that is to replace what a service was when it was read.
final class ServiceWrite {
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
    return SpecUpdate.of("services", service).send(context, spec, withQuery);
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
