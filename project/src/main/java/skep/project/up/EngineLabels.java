package skep.project.up;

import java.util.TreeMap;
import skep.common.NewerManagers;
import skep.common.PlanContext;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.RolloutLabels;
import skep.project.stack.SpecJson;
import skep.project.up.UpOptions.ServiceOverrides;

/// The labels that make a project look to its Engine like one of Docker Compose.
final class EngineLabels {
  private EngineLabels() {}

  /// The specs as these managers take them.
  static StackSpecs fitted(PlanContext context, StackSpecs specs, ServiceOverrides overrides) {
    var services = new TreeMap<>(specs.services());
    var older = OlderNodes.of(context);
    if (!older.knowWaves()) {
      services.replaceAll(
          (_, spec) -> SpecJson.withoutLabels(spec, RolloutLabels.OPEN_PARALLELISM::equals));
    }
    if (older.knowCreatedServices()) {
      if (overrides.onlyCreates()) {
        services.replaceAll((_, spec) -> SpecJson.withLabel(spec, ComposeLabels.CREATED, "true"));
      }
      return specs.withServices(services);
    }
    if (overrides.onlyCreates()) {
      throw NewerManagers.tooOld("`compose create` needs a newer version of skep on the managers");
    }
    services.replaceAll(
        (_, spec) -> SpecJson.withoutLabels(spec, ComposeLabels.CONTAINER_NAME::equals));
    var networks = new TreeMap<>(specs.networks());
    networks.replaceAll(
        (_, spec) -> SpecJson.withoutLabels(spec, ComposeLabels.ATTACHABLE::equals));
    return new StackSpecs(
        specs.stack(), networks, specs.secrets(), specs.configs(), services, specs.warnings());
  }
}
