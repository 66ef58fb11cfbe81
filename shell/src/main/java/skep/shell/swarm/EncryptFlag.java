package skep.shell.swarm;

import java.util.TreeMap;
import skep.model.ClusterSpec;
import skep.shell.command.Command.Option;
import skep.text.Value;

/// The flag `--encrypt` of `bootstrap`, `swarm init` and `swarm update`.
public final class EncryptFlag {
  public static final Option OPTION =
      Option.flag(
          "--encrypt",
          "",
          "Encrypt all traffic between the nodes (true|false, true for a new swarm)");

  private EncryptFlag() {}

  /// Returns the spec of a swarm with encryption turned on or off.
  public static Value set(Value spec, boolean isOn) {
    var labels = new TreeMap<>(spec.get("Labels").fields());
    labels.put(ClusterSpec.ENCRYPT_LABEL, Value.of(String.valueOf(isOn)));
    return spec.with("Labels", new Value.Fields(labels));
  }
}
