package skep.compose;

import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.JobSchedule;
import skep.text.Value;

/// The labels of a Compose service that say when it runs, under `labels` or `deploy.labels`.
///
/// The labels of swarm-cronjob start nothing, or jobs would run twice where it is also deployed.
final class ScheduleLabels {
  private ScheduleLabels() {}

  /// skep's own, which become labels of the service.
  static SortedMap<String, Value> of(ComposeNode service) {
    var labels = all(service);
    labels.keySet().removeIf(label -> !JobSchedule.isLabel(label));
    return labels;
  }

  /// A warning for the labels of swarm-cronjob or Ofelia; empty without them.
  static String warning(ComposeNode service) {
    for (var label : all(service).keySet()) {
      if (label.equals("swarm.cronjob.schedule")) {
        return "%s needs swarm-cronjob running with skep.socket-access=full; skep runs the job itself with the label %s"
            .formatted(label, JobSchedule.LABEL);
      }
      if (label.startsWith("ofelia.job-") && label.endsWith(".schedule")) {
        return "%s needs Ofelia, which sees only the containers of its own node; skep runs a service with the label %s as a job"
            .formatted(label, JobSchedule.LABEL);
      }
    }
    return "";
  }

  private static SortedMap<String, Value> all(ComposeNode service) {
    var labels = new TreeMap<>(StackSpecs.texts(service, "labels").fields());
    service
        .get("deploy")
        .ifPresent(deploy -> labels.putAll(StackSpecs.texts(deploy, "labels").fields()));
    return labels;
  }
}
