package skep.project.up;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import skep.core.orchestrator.UpdateOrder;
import skep.core.urls.WebPorts;
import skep.model.ComposeOrder;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.TaskSpec.RestartCondition;
import skep.model.Volume;
import skep.project.stack.SpecJson;

/// Suggests the edits that a Compose file from development usually needs in production. The file
/// may be correct as it is, so a note appears only in the first plan to which it applies. Only
/// services with `build:` get notes, because they are the team's own application.
public final class FileNotes {
  private FileNotes() {}

  public static List<String> of(PlannedStack plan) {
    var deployed = plan.changes().deployed().stream().map(Service::spec).toList();
    var notes = notes(SpecJson.read(plan.specs()).values(), plan.built());
    notes.removeAll(notes(deployed, plan.built()));
    return notes;
  }

  private static List<String> notes(Collection<ServiceSpec> all, List<String> built) {
    var notes = new ArrayList<String>();
    boolean hasRoutes = all.stream().anyMatch(spec -> RouteLabels.areIn(spec.labels()));
    for (var spec : all.stream().filter(it -> built.contains(it.name())).toList()) {
      if (UpdateOrder.lacksOnlyWritersLabel(spec, all)) {
        notes.add(
            ("%s stops first in updates, because it has a writable volume. If two versions"
                    + " can share its files, such as uploads, add %s=many to its deploy.labels, and"
                    + " it starts first. The label covers all of the service's volumes, and is wrong for a"
                    + " database file such as SQLite's")
                .formatted(spec.name(), Volume.WRITERS_LABEL));
      }
      var policy = spec.taskTemplate().restartPolicy();
      if (ComposeOrder.of(spec).isOneShot()
          && policy.condition() == RestartCondition.ANY
          && policy.maxAttempts() <= 0) {
        notes.add(
            "if %s fails, its restart policy runs it again until `up` times out. With restart: \"no\", the release fails at once"
                .formatted(spec.name()));
      }
      var routes = RouteLabels.read(spec.labels(), new TreeMap<>()).routes();
      var secured =
          routes.stream().filter(RouteSpec::wantsTls).map(it -> it.targetPort() + "/tcp").toList();
      for (var port :
          spec.endpointSpec().ports().stream()
              .filter(it -> !it.isLoopback() && !WebPorts.isHttps(it))
              .toList()) {
        if (secured.contains(port.target())) {
          notes.add(
              "%s also publishes port %d, which bypasses its route and has no HTTPS; remove it from ports"
                  .formatted(spec.name(), port.targetPort()));
        } else if (!hasRoutes && WebPorts.rank(port) > WebPorts.UNUSUAL) {
          notes.add(
              "to serve %s under a DNS name with HTTPS, replace its port by skep.route.NAME=%d in deploy.labels"
                  .formatted(spec.name(), port.targetPort()));
        }
      }
    }
    return notes;
  }
}
