package skep.core.devices;

import java.util.ArrayList;
import java.util.List;
import skep.model.Node;
import skep.model.Service;
import skep.model.TaskSpec;
import skep.spec.DevicePaths;
import skep.text.Value;

/// The devices that decide the node of a service of `skep up`.
///
/// @param required without them the container does not start
/// @param wanted the listed ones of those, and the ones that a node may lack: Docker starts a
///   privileged container without its devices, and NVIDIA's driver creates its own on first use
/// @param lacking ids of the nodes on which `up` did not find a device that nodes do not list
public record DeviceNeeds(List<String> required, List<String> wanted, List<String> lacking) {
  private static final DeviceNeeds NONE = new DeviceNeeds(List.of(), List.of(), List.of());
  private static final String NVIDIA = "/dev/nvidiactl";

  /// The container options that [#of] reads.
  public static final List<String> OPTIONS = List.of("Devices", "DeviceRequests", "Privileged");

  public static DeviceNeeds of(Service service) {
    return of(service, service.spec().taskTemplate());
  }

  /// @param spec of one of the service's tasks
  public static DeviceNeeds of(Service service, TaskSpec spec) {
    var options = spec.containerSpec().options();
    if (!options.isPresent() || !service.rules().staysTogether()) {
      return NONE;
    }
    var wanted = new ArrayList<>(DevicePaths.of(options));
    wanted.removeIf(path -> !DevicePaths.isListed(path));
    if (options.get("Devices").items().stream()
            .anyMatch(device -> device.get("PathOnHost").text().startsWith("nvidia.com/"))
        || options.get("DeviceRequests").items().stream().anyMatch(DeviceNeeds::isNvidia)) {
      wanted.add(NVIDIA);
    }
    var lacking = service.labels().getOrDefault(DevicePaths.LACKING_LABEL, "");
    return new DeviceNeeds(DevicePaths.required(options), wanted, List.of(lacking.split(",", -1)));
  }

  private static boolean isNvidia(Value request) {
    return List.of("", "nvidia").contains(request.get("Driver").text());
  }

  /// A node whose stored description lists no devices may have them.
  public boolean allows(Node node) {
    var devices = node.description().devices();
    return required.stream()
        .allMatch(path ->
            DevicePaths.isListed(path)
                ? devices.isEmpty() || devices.contains(path)
                : !lacking.contains(node.id()));
  }

  /// Whether nodes report by themselves when they get the required devices.
  public boolean isReported() {
    return required.stream().allMatch(DevicePaths::isListed);
  }

  /// Whether the node is known to have all wanted devices.
  public boolean isMetBy(Node node) {
    return node.description().devices().containsAll(wanted);
  }

  /// `device /dev/a`, or `devices /dev/a, /dev/b`.
  public String text() {
    return (required.size() == 1 ? "device " : "devices ") + String.join(", ", required);
  }
}
