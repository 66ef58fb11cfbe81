package skep.project.files;

import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import skep.client.ApiException;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.text.JsonText;
import skep.text.Value;

/// Finds the services whose tasks would be replaced only because this version of skep mounts their
/// files differently. They keep their earlier form until they change for another reason.
final class EarlierForms {
  private static final Set<Integer> REFUSALS = Set.of(400, 404, 409, 412);

  /// On a service that has kept its earlier form.
  private static final String LABEL = ComposeLabels.MARK + ".earlier-files";

  private EarlierForms() {}

  static Value kept(ServiceMounts service) {
    return SpecJson.withLabel(service.earlierSpec(), LABEL, "true");
  }

  /// In a service that this version has made, each difference comes from the project.
  private static boolean mayBeEarlier(Service service) {
    return !service.rules().usesProjectFiles() || service.labels().containsKey(LABEL);
  }

  /// Asks the leader, which alone knows whether a secret has new data.
  ///
  /// @param changedBy the services that a deployment of these specs would change
  /// @return names of services
  static Set<String> unchanged(
      Function<StackSpecs, Set<String>> changedBy,
      StackSpecs given,
      List<ServiceMounts> services,
      SwarmFacts facts) {
    var specs = new TreeMap<String, Value>();
    for (var service : services) {
      var deployed = facts.service(service.name()).filter(EarlierForms::mayBeEarlier);
      if (deployed.isPresent() && !service.earlierSpec().equals(service.spec())) {
        // Only the template may differ: labels, replicas and the like replace no task.
        var spec = JsonText.read(ModelJson.write(deployed.get().spec()));
        specs.put(service.name(), SpecJson.withTemplateOf(spec, service.earlierSpec()));
      }
    }
    if (specs.isEmpty()) {
      return Set.of();
    }
    try {
      specs.keySet().removeAll(changedBy.apply(given.withServices(specs)));
      return specs.keySet();
    } catch (ApiException e) {
      if (!REFUSALS.contains(e.status())) {
        throw e;
      }
      // A changed template does not fit the rest of the deployed spec.
      return specs.size() == 1
          ? Set.of()
          : services.stream()
              .flatMap(each -> unchanged(changedBy, given, List.of(each), facts).stream())
              .collect(Collectors.toUnmodifiableSet());
    }
  }
}
