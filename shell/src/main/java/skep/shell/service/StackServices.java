package skep.shell.service;

import java.util.Comparator;
import java.util.List;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.common.Exit;
import skep.model.ClusterObject;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Failure;
import skep.text.Value;
import skep.view.NaturalOrder;

/// Lets commands that show services take the name of a stack.
final class StackServices {
  private StackServices() {}

  /// The service with this name or id, or else the services of the stack with this name.
  ///
  /// @throws ApiException for the service, when there is neither
  static List<Value> find(CommandContext context, String name) {
    try {
      return List.of(context.get("services", name));
    } catch (ApiException e) {
      var services = Failure.of(e).exit() == Exit.NOT_FOUND ? of(context, name) : List.<Value>of();
      if (services.isEmpty()) {
        throw e;
      }
      return services;
    }
  }

  private static List<Value> of(CommandContext context, String stack) {
    var path = ApiPath.of("services").filter("label", ClusterObject.STACK_LABEL + "=" + stack);
    return context.get(path).items().stream()
        .filter(each -> each.at("Spec.Labels").get(ClusterObject.STACK_LABEL).text().equals(stack))
        .sorted(Comparator.comparing(each -> each.at("Spec.Name").text(), NaturalOrder.ORDER))
        .toList();
  }
}
