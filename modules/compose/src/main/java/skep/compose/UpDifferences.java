package skep.compose;

import java.util.List;
import skep.model.CanaryRule;
import skep.model.Volume;
import skep.spec.ProjectBackup;
import skep.spec.template.TaskTemplate;
import skep.spec.template.Template.TemplateException;
import skep.text.Value;

/// Tells users of `stack deploy` where `skep up` would read their file differently. Differences in
/// `env_file`, `build`, `restart` and route labels are reported where those keys are read.
final class UpDifferences {
  private UpDifferences() {}

  static void check(ComposeNode file, ComposeFaults faults) {
    file.get(ProjectBackup.KEY)
        .ifPresent(settings ->
            faults.warn(
                settings.place(),
                ProjectBackup.KEY,
                "has no effect: use `skep up`, or put the labels skep.backup.* on each volume"));
    file.fields("services")
        .forEach((name, service) -> {
          var path = "services." + name;
          service
              .get(CanaryRule.KEY)
              .ifPresent(canary ->
                  faults.warn(
                      canary.place(), path + "." + CanaryRule.KEY, "has no effect: use `skep up`"));
          if (!keepsData(service)) {
            service.items("volumes").forEach(mount -> mount(path + ".volumes", mount, faults));
          }
          service
              .fields("depends_on")
              .forEach((other, use) ->
                  use.get("restart")
                      .ifPresent(restart ->
                          faults.warn(
                              restart.place(),
                              path + ".depends_on." + other + ".restart",
                              "has no effect: services are updated by their own update_config")));
          service
              .fields("environment")
              .forEach((key, value) -> template(path + ".environment." + key, value, faults));
        });
  }

  /// Whether the leader gives the service's anonymous volumes a name when it creates the service.
  private static boolean keepsData(ComposeNode service) {
    var deploy = service.get("deploy").map(ComposeNode::toValue).orElse(Value.nothing());
    return List.of("", "replicated").contains(deploy.get("mode").text())
        && List.of("", "0", "1").contains(deploy.get("replicas").text())
        && !deploy.get("labels").get(Volume.SCRATCH_LABEL).text().equalsIgnoreCase("true");
  }

  private static void mount(String path, ComposeNode mount, ComposeFaults faults) {
    if (mount.text("type").equals("volume") && mount.text("source").isEmpty()) {
      faults.warn(
          mount.place(),
          path,
          "the data in %s ends with each task; name the volume, or use `skep up`, which keeps it"
              .formatted(mount.text("target")));
    }
  }

  /// The value is not shown: it may be a password.
  private static void template(String path, ComposeNode value, ComposeFaults faults) {
    try {
      TaskTemplate.checkSyntax(value.toValue().text());
    } catch (TemplateException _) {
      faults.fault(
          value.place(),
          path,
          "{{ starts a template here, and this one is invalid; write {{\"{{\"}} for two braces,"
              + " or use `skep up`");
    }
  }
}
