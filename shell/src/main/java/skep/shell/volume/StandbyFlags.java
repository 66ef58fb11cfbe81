package skep.shell.volume;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.UserError;
import skep.health.StandbyText;
import skep.model.StandbyPolicy;
import skep.project.volume.VolumeClient;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;

/// `--standby` and `--max-pause` of `skep volume update`.
final class StandbyFlags {
  private StandbyFlags() {}

  /// The labels that the flags stand for.
  static SortedMap<String, String> labels(Arguments arguments) {
    var labels = new TreeMap<String, String>();
    for (var label : List.of(StandbyPolicy.INTERVAL_LABEL, StandbyPolicy.MAX_PAUSE_LABEL)) {
      var flag = label.replace("skep.", "--");
      if (arguments.has(flag)) {
        var fault = StandbyPolicy.fault(label, arguments.text(flag));
        if (fault.isPresent()) {
          throw UserError.usage(fault.get().replace("for " + label, "for " + flag), "");
        }
        labels.put(label, arguments.text(flag));
      }
    }
    return labels;
  }

  /// Says what the leader has made of `--standby`.
  static void report(CommandContext context, Arguments arguments, String name) {
    if (!arguments.has("--standby")) {
      return;
    }
    var client = new VolumeClient(context);
    var volume = client.get(name);
    var now = context.pacer().now();
    var trouble = StandbyText.trouble(volume, now);
    if (arguments.text("--standby").equals(StandbyPolicy.OFF)) {
      volume
          .standby()
          .ifPresent(standby ->
              client.warn(
                  List.of(
                      "the standby copy of %s stays while one of these volumes asks for it, or while their home is not available"
                          .formatted(String.join(", ", standby.volumes())))));
    } else if (trouble.isPresent()) {
      client.warn(List.of(trouble.get()));
    } else if (volume.standby().isEmpty()) {
      context.warn("The first copy is made once the volume has data.");
    } else {
      context.warn("Standby: " + StandbyText.full(volume, now));
    }
  }
}
