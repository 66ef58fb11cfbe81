package skep.project.up;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import skep.common.PlanContext;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.project.stack.SpecJson;

/// Compose's `--compatibility`: the container of a new service is called `shop_db_1`. As under
/// Compose, a container keeps its name when the flag comes or goes.
public final class UnderscoreNames {
  public static final String VARIABLE = "COMPOSE_COMPATIBILITY";

  private UnderscoreNames() {}

  static boolean areWanted(Map<String, String> variables) {
    var value = variables.getOrDefault(VARIABLE, "").strip().toLowerCase(Locale.ROOT);
    return List.of("1", "t", "true", "y").contains(value);
  }

  /// @param specs of a project that runs in place
  static StackSpecs added(
      PlanContext context, StackSpecs specs, List<Service> deployed, boolean areWanted) {
    var services = new TreeMap<>(specs.services());
    services.replaceAll((service, spec) -> {
      var name = service + "_1";
      var old = deployed.stream().filter(each -> each.name().equals(service)).findFirst();
      if (SpecJson.read(spec).labels().containsKey(ComposeLabels.CONTAINER_NAME)) {
        return spec;
      } else if (old.map(each -> hasByFlag(each.spec(), name)).orElse(areWanted)) {
        return SpecJson.withLabel(spec, ComposeLabels.CONTAINER_NAME, name);
      } else if (areWanted) {
        context.warn(
            "warning: --compatibility renames no container of %s, which exists already; `down` and `up` do"
                .formatted(service));
      }
      return spec;
    });
    return specs.withServices(services);
  }

  /// A name from `container_name` is also an alias, and goes with that key.
  private static boolean hasByFlag(ServiceSpec spec, String name) {
    return name.equals(spec.labels().get(ComposeLabels.CONTAINER_NAME))
        && spec.taskTemplate().networks().stream().noneMatch(use -> use.aliases().contains(name));
  }
}
