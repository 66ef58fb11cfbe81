package skep.shell.project;

import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import skep.client.ApiPath;
import skep.client.TransferRequest;
import skep.client.TransferStream;
import skep.common.Api;
import skep.common.NodesApi;
import skep.common.TasksApi;
import skep.model.Feature;
import skep.model.Service;
import skep.model.Task;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.text.GoDuration;

/// A command's own grace period for the tasks that it stops: Compose's `--timeout`.
public record StopTimeout(Duration time) {

  /// To Docker, a negative number means no limit. It gets the longest timeout.
  public static Optional<StopTimeout> of(Arguments arguments, String flag) {
    long max = Task.STOP_TIMEOUT_MAX.toSeconds();
    return arguments
        .parsed(flag, Integer::parseInt)
        .map(seconds ->
            new StopTimeout(Duration.ofSeconds(seconds < 0 ? max : Math.min(seconds, max))));
  }

  /// The same command, whose writes carry the timeout. The leader knows which of them stop tasks.
  public CommandContext appliedTo(CommandContext context) {
    return context.with(new TimedApi(context.api(), Long.toString(time.toSeconds())));
  }

  /// Warns of tasks that keep another grace period, because a manager or their node is too old.
  ///
  /// @param services of one stack
  /// @param names the name of a service for the user
  public void warnOfOldNodes(
      CommandContext context, Collection<Service> services, Function<String, String> names) {
    var old =
        context.get(NodesApi.list()).stream()
            .filter(node -> node.description().level() < Feature.STOP_TIMEOUTS.level())
            .toList();
    if (old.isEmpty() || services.isEmpty()) {
      return;
    }
    var ids = services.stream().map(Service::id).toList();
    var graces = new TreeSet<String>();
    var causes = new TreeSet<String>();
    for (var task : context.get(TasksApi.ofStack(services.iterator().next().stack()))) {
      if (!ids.contains(task.serviceId()) || !task.isLive() || task.stopGrace().equals(time)) {
        continue;
      }
      for (var node : old) {
        if (node.isManagerOrToBe() || task.nodeId().equals(Optional.of(node.id()))) {
          graces.add(names.apply(task.serviceName()) + " " + GoDuration.format(task.stopGrace()));
          causes.add(node.name());
        }
      }
    }
    if (!graces.isEmpty()) {
      context.warn(
          "warning: the stop timeout does not apply until skep is upgraded on %s; tasks get their stop_grace_period: %s"
              .formatted(String.join(", ", causes), String.join(", ", graces)));
    }
  }

  private record TimedApi(Api api, String seconds) implements Api {
    @Override
    public String post(ApiPath path, String json) {
      return api.post(path.with("stopTimeout", seconds), json);
    }

    @Override
    public String delete(ApiPath path) {
      return api.delete(path.with("stopTimeout", seconds));
    }

    @Override
    public String post(ApiPath path, String json, String requestId) {
      return api.post(path.with("stopTimeout", seconds), json, requestId);
    }

    @Override
    public String delete(ApiPath path, String requestId) {
      return api.delete(path.with("stopTimeout", seconds), requestId);
    }

    @Override
    public long leaderResponses() {
      return api.leaderResponses();
    }

    @Override
    public String get(ApiPath path) {
      return api.get(path);
    }

    @Override
    public void prefetch(ApiPath... paths) {
      api.prefetch(paths);
    }

    @Override
    public LineFeed stream(ApiPath path) {
      return api.stream(path);
    }

    @Override
    public TransferStream transfer(TransferRequest request) {
      return api.transfer(request);
    }

    @Override
    public boolean isLocal() {
      return api.isLocal();
    }

    @Override
    public String place() {
      return api.place();
    }

    @Override
    public String title() {
      return api.title();
    }
  }
}
