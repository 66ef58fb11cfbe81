package skep.cluster.overlay;

import java.util.List;
import skep.model.IpRange;
import skep.model.Task;
import skep.model.TaskSpec.NetworkTarget;

/// A server that binds its service's name listens in the task's first network only, while the name
/// exists in all of them. So connections from the others are redirected to that address.
public final class OwnAddress {
  private OwnAddress() {}

  /// The address to redirect to; empty: none. There is none if the first network has an alias that
  /// another lacks, because a server that binds this alias means to stay out of the other.
  ///
  /// @param task with its service's labels
  public static String of(Task task) {
    if (!task.rules().hasStableNames() || task.networks().size() < 2) {
      return "";
    }
    var first = task.networks().getFirst();
    var targets = task.spec().networks();
    var aliases =
        targets.stream()
            .filter(target -> target.target().equals(first.network().id()))
            .map(NetworkTarget::aliases)
            .flatMap(List::stream)
            .toList();
    if (!targets.stream().allMatch(target -> target.aliases().containsAll(aliases))) {
      return "";
    }
    return first.addresses().stream()
        .filter(address -> !address.contains(":"))
        .map(IpRange::withoutLength)
        .findFirst()
        .orElse("");
  }
}
