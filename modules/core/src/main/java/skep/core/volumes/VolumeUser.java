package skep.core.volumes;

import java.util.List;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Service;
import skep.spec.DataMounts.VolumeUse;

/// A service that mounts a volume.
///
/// @param slot whose volume it is, if each slot has its own; otherwise 1
public record VolumeUser(Service service, int slot, VolumeUse use) {
  /// The volume's name.
  public String volume() {
    return use.name();
  }

  public List<String> constraints() {
    return service.spec().taskTemplate().placement().constraints();
  }

  /// Whether the service's constraints allow this node.
  public boolean allows(Node node) {
    return Constraint.allMet(constraints(), node);
  }
}
