package skep.cluster.engine.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import io.avaje.jsonb.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.model.Fields;
import skep.model.ModelJson;

/// A health check cannot run in a frozen container, and Docker counts that as a failure. This
/// discounts the checks that the last freeze can have failed. The freeze is kept in a file, because
/// the daemon may restart in it.
///
/// A task that really fails around a freeze is therefore replaced later, by the length of the
/// freeze and two intervals.
final class FrozenHealth {
  /// Docker's default for both interval and timeout.
  private static final Duration DEFAULT_TIME = Duration.ofSeconds(30);

  private static final int DEFAULT_RETRIES = 3;

  private final Path directory;

  @Json
  record NotedFreeze(
      @Json.Property("Start") Instant start, @Json.Property("Length") Duration length) {

    /// Whether the checks that failed in a row would be fewer than `retries` without this freeze.
    boolean excuses(int failed, int retries, Duration interval, Duration timeout, Instant now) {
      var earliestFailure = now.minus(interval.plus(timeout).multipliedBy(failed + 1L));
      return start.plus(length).isAfter(earliestFailure)
          && failed - (length.dividedBy(interval) + 2) < retries;
    }
  }

  FrozenHealth(Path directory) {
    this.directory = directory;
  }

  void note(String containerId, Instant start, Duration length) throws IOException {
    Directories.createPrivate(directory);
    AtomicFile.at(directory.resolve(containerId))
        .write(ModelJson.write(new NotedFreeze(start, length)));
  }

  void forget(String containerId) {
    var _ = directory.resolve(containerId).toFile().delete();
  }

  /// An excused container counts as STARTING, which changes no task's state.
  TaskContainer container(InspectContainerResponse inspected) {
    var container = DockerResponses.container(inspected);
    var state = inspected.getState().getHealth();
    var check = inspected.getConfig().getHealthcheck();
    if (container.health() != Health.UNHEALTHY || state == null || check == null) {
      return container;
    }
    int retries = Fields.or(check.getRetries(), 0);
    return noted(container.containerId())
        .filter(freeze ->
            freeze.excuses(
                Fields.or(state.getFailingStreak(), 0),
                retries > 0 ? retries : DEFAULT_RETRIES,
                time(check.getInterval()),
                time(check.getTimeout()),
                Instant.now()))
        .map(_ -> container.withHealth(Health.STARTING))
        .orElse(container);
  }

  private static Duration time(@Nullable Long nanos) {
    return nanos == null || nanos <= 0 ? DEFAULT_TIME : Duration.ofNanos(nanos);
  }

  private Optional<NotedFreeze> noted(String containerId) {
    try {
      return Optional.of(
          ModelJson.read(NotedFreeze.class, Files.readAllBytes(directory.resolve(containerId))));
    } catch (IOException | IllegalArgumentException neverFrozen) {
      return Optional.empty();
    }
  }
}
