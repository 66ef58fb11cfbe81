package skep.spec;

import io.avaje.jsonb.Json;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import skep.model.Limits;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;

/// What a task sees as the address of a client that connects to the task's own node. A client of
/// another node appears as that node in any case.
public enum ClientAddress {
  /// The client's own; where that is impossible, as for {@link #NODE}. The default of `skep up`.
  KEEP,
  /// An address of the node, outside the task's subnets. The default of other commands.
  NODE,
  /// The gateway of the task's subnet, as for all services before skep 0.4.
  GATEWAY;

  /// The label of a service, or of its containers, that overrides the default.
  public static final String LABEL = "skep.client-address";

  /// The name in labels and JSON.
  @Json.Value
  public String wire() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// What `task` of `service` sees.
  public static ClientAddress of(Service service, Task task) {
    if (isLegacy(service, task)) {
      return GATEWAY;
    }
    return asked(service.spec()).orElse(service.rules().keepsClientAddress() ? KEEP : NODE);
  }

  /// Whether `task` sees the gateway only because its service has not changed since the upgrade.
  public static boolean isLegacy(Service service, Task task) {
    return asked(service.spec()).isEmpty()
        && service
            .addressesSince()
            .filter(since -> task.specVersion().index() >= since.index())
            .isEmpty();
  }

  /// What the label says; empty without a valid one.
  public static Optional<ClientAddress> asked(ServiceSpec spec) {
    return label(spec)
        .flatMap(word -> Arrays.stream(values()).filter(it -> it.wire().equals(word)).findFirst());
  }

  /// What is wrong with the label.
  public static Optional<String> problem(ServiceSpec spec) {
    return label(spec)
        .filter(_ -> asked(spec).isEmpty())
        .map(word ->
            "label %s is '%s': must be one of keep, node, gateway"
                .formatted(LABEL, Limits.shortened(word)));
  }

  private static Optional<String> label(ServiceSpec spec) {
    return Optional.ofNullable(spec.labels().get(LABEL))
        .or(() -> Optional.ofNullable(spec.taskTemplate().containerSpec().labels().get(LABEL)));
  }
}
