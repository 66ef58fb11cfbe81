package skep.tui.resources;

import java.util.ArrayList;
import java.util.List;
import skep.compose.SpecDifference;
import skep.view.DifferenceText;
import skep.view.ServiceHealth;
import skep.view.VolumeText;

/// Says what the actions on services would do to their tasks, ports and volumes.
final class ServiceEffects {
  private ServiceEffects() {}

  static List<String> scale(Selection chosen) {
    long wanted = Long.parseLong(chosen.typed());
    return chosen.services().stream()
        .map(
            row -> {
              long change = wanted - row.desired();
              var what =
                  change == 0
                      ? "nothing changes"
                      : "%d task%s %s"
                          .formatted(
                              Math.abs(change),
                              Math.abs(change) == 1 ? "" : "s",
                              change > 0 ? "to start" : "to stop");
              return "%s %d -> %d: %s".formatted(row.name(), row.desired(), wanted, what);
            })
        .toList();
  }

  static List<String> rollback(Selection chosen, ServiceHealth row) {
    var effects = new ArrayList<String>();
    var now = row.service().spec();
    row.service()
        .previousSpec()
        .ifPresent(
            before -> {
              var image = now.taskTemplate().containerSpec().image();
              var old = before.taskTemplate().containerSpec().image();
              if (!image.equals(old)) {
                effects.add(
                    "%s: image %s -> %s"
                        .formatted(
                            row.name(), ServiceHealth.image(image), ServiceHealth.image(old)));
              }
              if (now.mode().isReplicated() && now.mode().replicas() != before.mode().replicas()) {
                effects.add(
                    "%s: %d -> %d replicas"
                        .formatted(row.name(), now.mode().replicas(), before.mode().replicas()));
              }
              var networks = chosen.sight().swarm().objects().networks();
              var others =
                  SpecDifference.of(
                          now,
                          before,
                          id -> networks.containsKey(id) ? networks.get(id).name() : id)
                      .stream()
                      .filter(
                          line ->
                              !line.startsWith("Image:") && !line.startsWith("Mode.Replicated."));
              DifferenceText.of(others.toList())
                  .forEach(line -> effects.add(row.name() + ": " + line));
            });
    effects.add(
        "%s: its settings are again those from before the last update".formatted(row.name()));
    return effects;
  }

  static List<String> replace(Selection chosen, String how) {
    return chosen.services().stream()
        .map(
            row ->
                row.desired() == 1
                    ? row.name() + ": its task is replaced"
                    : "%s: %d tasks are replaced, %s".formatted(row.name(), row.desired(), how))
        .toList();
  }

  static List<String> remove(Selection chosen, List<ServiceHealth> services) {
    var effects = new ArrayList<String>();
    for (var row : services) {
      effects.add(
          "%s: %d task%s"
              .formatted(row.name(), row.running(), row.running() == 1 ? " stops" : "s stop"));
      for (var volume : chosen.sight().swarm().data().volumesOf(row.name())) {
        effects.add("volume %s stays: %s".formatted(volume.name(), VolumeText.location(volume)));
      }
      if (!row.ports().isEmpty()) {
        effects.add("nobody answers %s any more".formatted(row.ports()));
      }
    }
    return effects;
  }
}
