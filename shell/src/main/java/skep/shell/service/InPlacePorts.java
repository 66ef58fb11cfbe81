package skep.shell.service;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.model.ServiceSpec;
import skep.model.StatusTexts;
import skep.protocol.BlockedPort;
import skep.shell.command.CommandContext;

/// Waits until the host of services in place has closed or opened their published ports, because
/// the next command of a script relies on that.
public record InPlacePorts(CommandContext context) {
  private static final Duration POLL = Duration.ofMillis(50);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /// A node tries a failed port again every 2 s, so a fault may be that old.
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(3);

  private static boolean appliesTo(ServiceSpec spec) {
    return spec.rules().keepsContainer() && !spec.endpointSpec().ports().isEmpty();
  }

  /// Follows a stop of the services.
  ///
  /// @throws UserError if the host does not report
  public void awaitClosed(Collection<ServiceSpec> services) {
    for (var port : lasting(BlockedPort.BEHIND, TIMEOUT, services)) {
      throw new UserError(
          Exit.TIMED_OUT,
          "%s has not opened or closed port %s yet".formatted(port.node(), port.port()),
          "see `skep status`");
    }
  }

  /// Follows any change that may have started them.
  ///
  /// @throws UserError also if another program has one of the ports
  public void awaitOpen(Collection<ServiceSpec> services) {
    awaitClosed(services);
    for (var port : lasting(BlockedPort.TAKEN, RETRY_TIMEOUT, services)) {
      throw new UserError(
          Exit.FAILED,
          StatusTexts.withoutPort(port.service(), port.node(), port.problem()),
          "stop that program or container, and skep opens the port by itself; or publish another port");
    }
  }

  /// The ports that are still in this state on the services' host when the time is up.
  private List<BlockedPort> lasting(String state, Duration timeout, Collection<ServiceSpec> all) {
    var services = all.stream().filter(InPlacePorts::appliesTo).map(ServiceSpec::name).toList();
    Supplier<List<BlockedPort>> read =
        () ->
            context.get(IngressApi.blockedPorts(true)).stream()
                .filter(port -> port.state().equals(state))
                .filter(port -> services.contains(port.service()))
                .toList();
    try {
      return services.isEmpty()
          ? List.of()
          : new Wait(context.pacer(), timeout, POLL)
              .found(() -> Optional.of(read.get()).filter(List::isEmpty), read);
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "`skep ingress ls` shows the open ports");
    }
  }
}
