package skep.shell;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.common.Api;
import skep.common.Api.LineFeed;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.core.deployments.ProgressUpdate;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Task;

/// The leader's stream of progress, made of the responses that a [FakeApi] has for services, tasks
/// and nodes. Each refresh of a wait gets one line, which takes the next response of each script.
final class ScriptedProgress implements LineFeed {
  private final Api api;
  private final List<String> serviceIds;
  private List<String> sentTaskIds = List.of();
  private boolean isDue = true;

  ScriptedProgress(Api api, List<String> serviceIds) {
    this.api = api;
    this.serviceIds = serviceIds;
  }

  @Override
  public Optional<String> next(Duration atMost) {
    var line = isDue ? Optional.of(ModelJson.write(update())) : Optional.<String>empty();
    isDue = line.isEmpty();
    return line;
  }

  private ProgressUpdate update() {
    var services = new ArrayList<Service>();
    var tasks = new ArrayList<Task>();
    for (var id : serviceIds) {
      services.add(api.get(ServicesApi.get(id)));
      api.get(TasksApi.ofService(id)).forEach(task -> tasks.add(task.withServiceId(id)));
    }
    var update =
        new ProgressUpdate(
            List.of(), services, tasks, api.get(NodesApi.list()), sentTaskIds, false);
    sentTaskIds = tasks.stream().map(Task::id).toList();
    return update;
  }

  @Override
  public Optional<String> ended() {
    return Optional.empty();
  }

  @Override
  public void close() {}
}
