package skep.shell.compose;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import skep.common.Api;
import skep.common.TasksApi;
import skep.health.SafeText;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Task;
import skep.protocol.TaskTransfers;
import skep.protocol.TaskTransfers.UnsavedFiles;
import skep.protocol.TransferRequest;
import skep.shell.service.TaskStart;

/// Compose keeps a container through `stop` and `restart`, and skep replaces it. So these commands
/// first name the files that are lost. They ask nothing, which would stop scripts.
final class FileLossWarning {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private FileLossWarning() {}

  /// @param services whose containers are about to go
  static void print(ComposeStack stack, List<Service> services) {
    var context = stack.context();
    if (services.isEmpty()) {
      return;
    }
    var ids = services.stream().map(Service::id).toList();
    var responses = new TreeMap<String, List<CompletableFuture<Optional<UnsavedFiles>>>>();
    for (var task : context.get(TasksApi.ofStack(stack.name()))) {
      if (ids.contains(task.serviceId()) && task.isLive() && TaskStart.isUp(task)) {
        responses
            .computeIfAbsent(stack.keyOf(task.serviceName()), _ -> new ArrayList<>())
            .add(ask(context.api(), task));
      }
    }
    var replicas = new TreeMap<String, List<Optional<UnsavedFiles>>>();
    responses.forEach(
        (key, own) -> replicas.put(key, own.stream().map(CompletableFuture::join).toList()));
    lines(replicas).forEach(context::warn);
  }

  /// Empty if the node is away or slow, or the user may not read the files.
  private static CompletableFuture<Optional<UnsavedFiles>> ask(Api api, Task task) {
    var request =
        new TransferRequest(
            task.nodeId().orElseThrow(),
            TaskTransfers.UNSAVED,
            Map.of(TaskTransfers.TASK, task.id()));
    return CompletableFuture.supplyAsync(() -> read(api, request), Thread::startVirtualThread)
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .thenApply(Optional::of)
        .exceptionally(_ -> Optional.empty());
  }

  private static UnsavedFiles read(Api api, TransferRequest request) {
    try (var stream = api.transfer(request)) {
      return ModelJson.read(UnsavedFiles.class, stream.readText());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// A line for each service that loses files, about the replica with the most, and one for all
  /// services of which that is not known.
  ///
  /// @param replicas what their nodes have said, by the service's key
  static List<String> lines(SortedMap<String, List<Optional<UnsavedFiles>>> replicas) {
    var lines = new ArrayList<String>();
    var unknown = new ArrayList<String>();
    replicas.forEach((key, own) -> {
      var most =
          own.stream()
              .flatMap(Optional::stream)
              .filter(files -> files.count() > 0)
              .max(Comparator.comparingInt(UnsavedFiles::count));
      if (most.isPresent()) {
        lines.add(line(key, most.get()));
      } else if (own.contains(Optional.<UnsavedFiles>empty())) {
        unknown.add(key);
      }
    });
    if (!unknown.isEmpty()) {
      lines.add(
          "warning: any files outside the volumes of %s are lost, because each start makes a new container"
              .formatted(String.join(", ", unknown)));
    }
    return lines;
  }

  private static String line(String key, UnsavedFiles files) {
    int more = files.count() - files.paths().size();
    return "warning: %s loses %d %s outside its volumes: %s%s; keep such files in a volume, or save them beforehand with `skep compose cp`"
        .formatted(
            key,
            files.count(),
            files.count() == 1 ? "file" : "files",
            SafeText.line(String.join(", ", files.paths())),
            more > 0 ? " and %d more".formatted(more) : "");
  }
}
