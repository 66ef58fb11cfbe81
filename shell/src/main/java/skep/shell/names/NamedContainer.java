package skep.shell.names;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.core.orchestrator.ContainerNames;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.shell.command.CommandContext;

/// What a word means that names a container as Docker or Compose does: `shop-web-2`, a
/// `container_name`, or a container's id. It costs requests, so commands ask last.
///
/// @param task empty if the replica has none, as in a stopped service
public record NamedContainer(Service service, Optional<Task> task) {

  /// @param stack decides if several stacks have the name
  /// @throws UserError if it does not
  public static Optional<NamedContainer> find(
      CommandContext context, String word, Optional<String> stack) {
    try {
      var services = context.get(ServicesApi.list());
      var named =
          services.stream().filter(each -> ContainerNames.replica(each, word).isPresent()).toList();
      if (named.isEmpty()) {
        return byId(context, word, services);
      }
      var own = named.stream().filter(each -> stack.equals(Optional.of(each.stack()))).toList();
      var meant = own.isEmpty() ? named : own;
      if (meant.size() > 1) {
        throw new UserError(
            Exit.CONFLICT,
            "%s is the name of several containers".formatted(word),
            "name one of the services "
                + String.join(", ", meant.stream().map(Service::name).sorted().toList()));
      }
      return replica(context, meant.getFirst(), word);
    } catch (ApiException _) {
      return Optional.empty(); // The command reports that the word names nothing.
    }
  }

  private static Optional<NamedContainer> replica(
      CommandContext context, Service service, String word) {
    int number = ContainerNames.replica(service, word).orElseThrow();
    // The only replica is the first, whatever its slot; those of a global service have none.
    boolean isAny = number == 1 && (isSingle(service) || !service.spec().mode().isReplicated());
    var task =
        context.get(TasksApi.ofService(service.id())).stream()
            .filter(each -> isAny || each.number() == number)
            .max(
                Comparator.comparing((Task each) -> each.state() == TaskState.RUNNING)
                    .thenComparing(Task::createdAt));
    return isAny || task.isPresent()
        ? Optional.of(new NamedContainer(service, task))
        : Optional.empty();
  }

  /// By 12 or more digits of a container's id, or by the name `web.1.ID` that it was created with.
  private static Optional<NamedContainer> byId(
      CommandContext context, String word, List<Service> services) {
    if (!word.matches("[0-9a-f]{12,64}|.+\\..+\\..+")) {
      return Optional.empty();
    }
    return context.get(TasksApi.list()).stream()
        .filter(task ->
            word.equals(task.name() + "." + task.id())
                || task.status()
                    .containerStatus()
                    .filter(container -> container.containerId().startsWith(word))
                    .isPresent())
        .findFirst()
        .flatMap(task ->
            services.stream()
                .filter(service -> service.id().equals(task.serviceId()))
                .findFirst()
                .map(service -> new NamedContainer(service, Optional.of(task))));
  }

  private static boolean isSingle(Service service) {
    var mode = service.spec().mode();
    return mode.isReplicated() && mode.replicas() <= 1;
  }

  /// The name of the service if the container is its only one, else that of the task: `web.2`.
  public String name() {
    return isSingle(service) ? service.name() : task.map(Task::name).orElse(service.name());
  }

  /// Whether [#name] is that of the service.
  public boolean isWholeService() {
    return name().equals(service.name());
  }
}
