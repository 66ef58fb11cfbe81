package skep.compose;

import skep.compose.ComposeFaults.ComposeException;
import skep.text.Value;

/// Reads the YAML files of other programs with the limits and messages of Compose files.
public final class YamlFile {
  private YamlFile() {}

  /// The mapping that the file holds. All scalars are text.
  ///
  /// @param file its name, for messages
  public static Value read(String file, byte[] bytes) throws ComposeException {
    var faults = new ComposeFaults();
    var root = ComposeYaml.read(file, bytes, faults, "the file is not a mapping of keys");
    faults.check();
    return root.map(ComposeNode::toValue).orElse(Value.noFields());
  }
}
