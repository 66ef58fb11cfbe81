package skep.tui.resources;

import java.util.ArrayList;
import java.util.List;
import skep.health.DifferenceText;
import skep.health.ServiceHealth;
import skep.health.VolumeText;
import skep.model.ServiceSpec;
import skep.spec.SpecDifference;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;

/// Says what the actions on services would do to their tasks, ports and volumes.
final class ServiceEffects {
  private ServiceEffects() {}

  static List<String> remove(Selection chosen, List<ServiceHealth> services) {
    var effects = new ArrayList<String>();
    for (var row : services) {
      effects.add(
          row.name() + ": " + tasks(row.running()) + (row.running() == 1 ? " stops" : " stop"));
      for (var volume : chosen.dashRows().swarm().data().volumesOf(row.name())) {
        effects.add("volume %s stays: %s".formatted(volume.name(), VolumeText.location(volume)));
      }
      if (!row.ports().isEmpty()) {
        effects.add("nobody answers %s any more".formatted(row.ports()));
      }
    }
    return effects;
  }

  static List<String> scale(Selection chosen) {
    long wanted = Long.parseLong(chosen.typed());
    var effects = new ArrayList<String>();
    for (var row : chosen.services()) {
      long change = wanted - row.desired();
      var what =
          change == 0
              ? "nothing changes"
              : tasks(Math.abs(change)) + (change > 0 ? " to start" : " to stop");
      effects.add("%s %d -> %d: %s".formatted(row.name(), row.desired(), wanted, what));
    }
    return effects;
  }

  static List<String> replace(Selection chosen, String how) {
    var effects = new ArrayList<String>();
    for (var row : chosen.services()) {
      var several = "%d tasks are replaced, %s".formatted(row.desired(), how);
      effects.add(row.name() + ": " + (row.desired() == 1 ? "its task is replaced" : several));
    }
    return effects;
  }

  static List<String> rollBack(Selection chosen) {
    var effects = new ArrayList<String>();
    for (var row : chosen.services()) {
      var now = row.service().spec();
      differences(chosen.dashRows(), now, row.service().previousSpec().orElse(now))
          .forEach(line -> effects.add(row.name() + ": " + line));
      effects.add(row.name() + ": its settings are again those from before the last update");
    }
    return effects;
  }

  private static List<String> differences(DashRows dashRows, ServiceSpec now, ServiceSpec before) {
    var lines = new ArrayList<String>();
    var image = now.taskTemplate().containerSpec().image();
    var old = before.taskTemplate().containerSpec().image();
    if (!image.equals(old)) {
      lines.add("image %s -> %s".formatted(ServiceHealth.image(image), ServiceHealth.image(old)));
    }
    if (now.mode().isReplicated() && now.mode().replicas() != before.mode().replicas()) {
      lines.add("%d -> %d replicas".formatted(now.mode().replicas(), before.mode().replicas()));
    }
    var all = SpecDifference.of(now, before, id -> Resource.nameOf(dashRows, Ref.network(id)));
    var others =
        all.stream().filter(it -> !it.startsWith("Image:") && !it.startsWith("Mode.Replicated."));
    lines.addAll(DifferenceText.of(others.toList()));
    return lines;
  }

  static String tasks(long count) {
    return count + (count == 1 ? " task" : " tasks");
  }
}
