package skep.cluster.containers;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Gatherers;
import skep.cluster.api.ApiResponse;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.core.access.ImageScope;
import skep.model.ModelJson;
import skep.model.PushedImage;
import skep.model.TaskBuilder;
import skep.model.TaskSpec;
import skep.protocol.MountSources;
import skep.protocol.MountSources.DeclaredVolumes;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.TransferGrant;
import skep.protocol.TransferStream;
import skep.text.Failures;

/// Handler of questions about this node's host paths and images, see {@link MountSources}. Blocks.
public record MountCalls(Engine engine) {
  public static final String PATH = "/local/mount-sources";

  private static final int INSPECTIONS_MAX = 8;
  private static final int PROGRESS_SECONDS = 2;
  private static final String ID = "\\d{1,9}";

  public ApiResponse respond(String body) {
    try {
      var asked = ModelJson.read(MountSources.class, body);
      var paths =
          engine.mounts().stream()
              .flatMap(mounts ->
                  asked.paths().stream()
                      .gather(Gatherers.mapConcurrent(INSPECTIONS_MAX, mounts::inspect)))
              .toList();
      var images =
          asked.images().stream()
              .gather(Gatherers.mapConcurrent(INSPECTIONS_MAX, this::declared))
              .flatMap(Optional::stream)
              .toList();
      return ApiResponse.json(200, new NodeSources("", "", paths, images));
    } catch (EngineException | IllegalArgumentException e) {
      return ApiResponse.error(503, Failures.message(e));
    }
  }

  private Optional<DeclaredVolumes> declared(String image) {
    return engine
        .mounts()
        .map(mounts ->
            mounts
                .declaredVolumes(image)
                .map(paths -> new DeclaredVolumes(image, paths, mounts.exposedPorts(image))))
        .orElse(Optional.of(new DeclaredVolumes(image, List.of(), List.of())));
  }

  /// Serves {@link MountSources#USER}.
  public void user(TransferStream stream) throws IOException {
    var lines = stream.readText().split("\n", 2);
    var image = lines[0];
    if (engine.mounts().isEmpty()) {
      stream.writeText("");
      return;
    }
    var mounts = engine.mounts().orElseThrow();
    try {
      var own = mounts.imageUser(image).orElseThrow(() -> new IOException("it lacks the image"));
      var user = lines.length > 1 && !lines[1].isEmpty() ? lines[1] : own;
      stream.writeText(user.isEmpty() ? "" : ids(user, mounts.accounts(image)));
    } catch (EngineException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// `UID:GID` of a `USER[:GROUP]`; empty for an unknown name. A group's name counts as the user's
  /// own group.
  static String ids(String user, String accounts) {
    var parts = user.split(":", 2);
    boolean isNumber = parts[0].matches(ID);
    var account =
        accounts
            .lines()
            .map(line -> line.split(":", -1))
            .filter(fields -> fields.length > 3 && fields[2].matches(ID) && fields[3].matches(ID))
            .filter(fields -> fields[isNumber ? 2 : 0].equals(parts[0]))
            .findFirst();
    var gid =
        parts.length > 1 && parts[1].matches(ID)
            ? parts[1]
            : account.map(fields -> fields[3]).orElse("0");
    return isNumber ? parts[0] + ":" + gid : account.map(f -> f[2] + ":" + gid).orElse("");
  }

  /// Serves {@link MountSources#PULL}.
  public void pull(TransferGrant grant, TransferStream stream, UnaryOperator<TaskSpec> withLogin)
      throws IOException {
    var spec = ModelJson.read(TaskSpec.class, stream.readText());
    var image = spec.containerSpec().image();
    var scope = grant.param(ImageScope.PARAMETER);
    // A pushed image comes from another node.
    if (!scope.isEmpty() && PushedImage.idIn(image).isEmpty()) {
      var refusal = ModelJson.read(ImageScope.class, scope).refusal(image);
      if (refusal.isPresent()) {
        throw new IOException(refusal.get());
      }
    }
    boolean isWatched = !grant.param(MountSources.WITH_PROGRESS).isEmpty();
    pull(withLogin.apply(spec), isWatched ? Optional.of(stream) : Optional.empty());
    try {
      var found = declared(image).orElseThrow(() -> new IOException("no such image: " + image));
      stream.writeText(ModelJson.write(found));
    } catch (EngineException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// Gets the image as a task with this spec would.
  public void pull(TaskSpec spec) throws IOException {
    pull(spec, Optional.empty());
  }

  /// Progress is written by this thread, so that a slow client does not hold up the Engine's.
  private void pull(TaskSpec spec, Optional<TransferStream> watcher) throws IOException {
    var task =
        TaskBuilder.builder()
            .id("pull")
            .serviceId("pull")
            .serviceName("pull")
            .slot(1)
            .spec(spec)
            .build();
    try {
      var progress = new AtomicReference<>("");
      var pulled = engine.pull(task, progress::set);
      while (!awaitBriefly(pulled)) {
        var text = String.valueOf(progress.get());
        if (watcher.isPresent() && !text.isEmpty()) {
          watcher.get().writeText(text);
        }
      }
    } catch (ExecutionException e) {
      throw new IOException(Failures.message(Optional.ofNullable(e.getCause()).orElse(e)), e);
    } catch (EngineException e) {
      throw new IOException(e.getMessage(), e);
    } catch (InterruptedException e) {
      throw Failures.interrupted("this node's daemon is stopping");
    }
  }

  /// Returns whether the pull has ended.
  private static boolean awaitBriefly(Future<?> pull)
      throws ExecutionException, InterruptedException {
    try {
      pull.get(PROGRESS_SECONDS, TimeUnit.SECONDS);
      return true;
    } catch (TimeoutException _) {
      return false;
    }
  }
}
