package skep.shell.service;

import java.util.Comparator;
import java.util.List;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.health.NaturalOrder;
import skep.model.Service;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;

/// Lets commands that show services take the name of a stack.
final class StackServices {
  private StackServices() {}

  /// The service with this name or id, or else the services of the stack with this name.
  ///
  /// @throws ApiException for the service, when there is neither
  static List<Service> find(CommandContext context, String name) {
    try {
      return List.of(context.get(ServicesApi.get(name)));
    } catch (ApiException e) {
      var services =
          Failure.of(e).exit() == Exit.NOT_FOUND ? of(context, name) : List.<Service>of();
      if (services.isEmpty()) {
        throw e;
      }
      return services;
    }
  }

  static List<Service> of(CommandContext context, String stack) {
    return context.get(ServicesApi.ofStack(stack)).stream()
        .filter(service -> service.stack().equals(stack))
        .sorted(Comparator.comparing(Service::name, NaturalOrder.ORDER))
        .toList();
  }
}
