package skep.common.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.client.SwarmStatus;
import skep.common.Api;
import skep.common.ApiRead;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.health.problems.SwarmView;
import skep.model.ClusterObject;
import skep.model.Service;
import skep.model.Task;

/// Reads the view from which `status`, `why` and `doctor` take their problems, in one round trip.
/// [ViewReader] has the rules, which the dashboard follows too.
public record SwarmViews(Api api) {
  /// @param project the project whose services are read; empty: all services of the swarm
  public SwarmView of(Optional<String> project) {
    return of(
        begin(project.map(ServicesApi::ofStack).orElse(ServicesApi.list())),
        project.map(TasksApi::ofStack).orElse(TasksApi.list()));
  }

  /// Reads the service with the rest of its project, on which its problems may depend.
  public SwarmView around(Service service) {
    return service.stack().isEmpty()
        ? of(() -> List.of(service), TasksApi.ofService(service.id()))
        : of(Optional.of(service.stack()));
  }

  /// Reads the whole swarm, and uses a status that the caller has already read.
  public SwarmView with(SwarmStatus status) {
    return read(begin(ServicesApi.list()), TasksApi.list(), () -> status);
  }

  private SwarmView of(Supplier<List<Service>> services, ApiRead<List<Task>> tasks) {
    return read(services, tasks, begin(ManagersApi.status()));
  }

  private <T> Supplier<T> begin(ApiRead<T> read) {
    api.prefetch(read);
    return () -> api.get(read);
  }

  private SwarmView read(
      Supplier<List<Service>> services, ApiRead<List<Task>> tasks, Supplier<SwarmStatus> status) {
    api.prefetch(tasks, NodesApi.list());
    return new ViewReader(this::begin)
        .read(
            () -> {
              var objects = new ArrayList<ClusterObject>(services.get());
              objects.addAll(api.get(tasks));
              objects.addAll(api.get(NodesApi.list()));
              return objects;
            },
            status);
  }
}
