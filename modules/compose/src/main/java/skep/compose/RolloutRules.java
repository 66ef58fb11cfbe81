package skep.compose;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.compose.ComposeNode.Mapping;
import skep.model.CanaryRule;
import skep.model.ComposeLabels;
import skep.model.RolloutLabels;

/// Puts what a service's spec cannot say about its updates and its address into labels.
final class RolloutRules {
  /// Of a range, the first port counts.
  private static final Pattern EXPOSED = Pattern.compile("(\\d{1,5})(?:-\\d+)?(?:/(tcp|udp))?");

  private RolloutRules() {}

  /// @param service has `deploy.labels`
  static Mapping withLabels(String name, Mapping service, ComposeFaults faults) {
    var deploy = service.mapping("deploy").orElseThrow();
    var labels = new LinkedHashMap<>(deploy.fields("labels"));
    var auto = ComposeNode.text(RolloutLabels.AUTO, service.place());
    markOpenOrder(deploy, "update_config", RolloutLabels.UPDATE_ORDER, auto, labels);
    markOpenOrder(deploy, "rollback_config", RolloutLabels.ROLLBACK_ORDER, auto, labels);
    var open =
        Stream.of(RolloutLabels.OF_UPDATES, RolloutLabels.OF_ROLLBACKS)
            .filter(key -> deploy.get(key).filter(it -> !it.has("parallelism")).isPresent())
            .collect(Collectors.joining(","));
    if (!open.isEmpty()) {
      labels.put(RolloutLabels.OPEN_PARALLELISM, ComposeNode.text(open, service.place()));
    }
    if (deploy.get("update_config").filter(it -> it.text("failure_action").isEmpty()).isPresent()) {
      labels.put(RolloutLabels.OPEN_FAILURE_ACTION, ComposeNode.text("true", service.place()));
    }
    if (deploy.text("endpoint_mode").equals("vip")) {
      labels.put(ComposeLabels.ASKS_VIP, ComposeNode.text("true", service.place()));
    }
    var exposed =
        service.texts("expose").stream()
            .map(EXPOSED::matcher)
            .filter(port -> port.matches())
            .map(port -> port.group(1) + ("udp".equals(port.group(2)) ? "/udp" : "/tcp"))
            .distinct()
            .collect(Collectors.joining(","));
    if (!exposed.isEmpty()) {
      labels.put(RolloutLabels.EXPOSE, ComposeNode.text(exposed, service.place()));
    }
    var canary = service.get(CanaryRule.KEY).filter(node -> !node.isNull());
    if (canary.isPresent()) {
      var given = canary.get();
      try {
        var rule = CanaryRule.parse(given.text("duration"), given.text("share"));
        if (!rule.isOff()) {
          labels.put(CanaryRule.LABEL, ComposeNode.text(rule.toString(), given.place()));
        }
      } catch (IllegalArgumentException e) {
        faults.fault(
            given.place(),
            "services." + name + "." + CanaryRule.KEY,
            String.valueOf(e.getMessage()));
      }
    }
    return service.with("deploy", deploy.with("labels", new Mapping(labels, service.place())));
  }

  private static void markOpenOrder(
      Mapping deploy, String key, String label, ComposeNode auto, Map<String, ComposeNode> labels) {
    if (deploy.get(key).filter(config -> config.text("order").isEmpty()).isPresent()) {
      labels.put(label, auto);
    }
  }
}
