package skep.project.stack;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.UserError;
import skep.core.images.HostPins;
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.text.ImageName;
import skep.text.Value;

/// Names, requests and specs that all work on stacks shares.
public final class Stacks {

  private Stacks() {}

  /// @throws UserError when no object of a swarm can have a name that begins so
  public static String checked(String stack) {
    if (!stack.matches("[a-zA-Z0-9][a-zA-Z0-9_.-]*")) {
      throw UserError.usage(
          "invalid stack name: \"%s\"".formatted(stack),
          "it has letters, digits, _ . - and begins with a letter or digit");
    }
    return stack;
  }

  /// Whether other services await the completion of the service with this spec.
  public static boolean isOneShot(Value spec) {
    return SpecJson.read(spec).labels().containsKey(ComposeOrder.ONE_SHOT);
  }

  /// Ids by name of the services that were created or updated.
  public static SortedMap<String, String> changedServices(StackChanges changes) {
    var changed = new TreeMap<String, String>();
    for (var change : changes.changes()) {
      if (change.kind().equals("service")
          && List.of(StackChange.CREATE, StackChange.UPDATE).contains(change.action())) {
        changed.put(change.name(), change.id());
      }
    }
    return changed;
  }

  /// Whether the service has this image, with or without a digest.
  public static boolean runs(Service service, String image) {
    var current = service.spec().taskTemplate().containerSpec().image();
    // The host's own image does not stand for a registry's.
    return current.equals(image)
        || (ImageName.isPinned(current, image) && !HostPins.isOne(current));
  }
}
