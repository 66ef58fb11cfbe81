package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.PullResponseItem;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.core.NameParser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineImages.ImageSupply;
import skep.cluster.engine.RegistryLimits;
import skep.core.images.HostPins;
import skep.core.images.RegistryLogins;
import skep.core.orchestrator.ContainerLabels;
import skep.model.ContainerSpec;
import skep.model.Fields;
import skep.model.Task;
import skep.model.TaskImage;
import skep.protocol.RegistryRequests.RegistryResponse;
import skep.spec.ContainerOption;
import skep.text.Failures;
import skep.text.ImageName;

/// The images of tasks. One that is named by a digest is pulled only if it is absent, whatever the
/// pull policy. A tag may have moved, so it is pulled for each task; if that fails, the cached
/// image is used and the container's labels say why. Calls block; any thread may make them.
final class DockerImages {
  private static final Duration CHECK_PERIOD = Duration.ofMillis(250);

  private final DockerClient client;
  private final DockerClientConfig config;
  private final LongSupplier nanoTime;
  private final Executor threads;
  private final Supplier<Optional<ImageSupply>> supply;
  private final RegistryLimits limits = new RegistryLimits();
  private final Map<String, DockerPull> pulls = new ConcurrentHashMap<>();

  /// Why the last pull of each cached tag failed.
  private final Map<String, String> pullErrors = new ConcurrentHashMap<>();

  /// Ids of cached images with the name of an official image that Docker Hub does not have. The
  /// containerd store gives a digest to every image, so there nothing else shows a local build.
  private final Set<String> builtHere = ConcurrentHashMap.newKeySet();

  /// When any pull last got data.
  private volatile long lastDataAt;

  DockerImages(
      DockerClient client,
      DockerClientConfig config,
      Executor threads,
      Supplier<Optional<ImageSupply>> supply,
      LongSupplier nanoTime) {
    this.config = config;
    this.nanoTime = nanoTime;
    this.lastDataAt = nanoTime.getAsLong();
    this.supply = supply;
    this.client = client;
    this.threads = threads;
  }

  /// @param isRestart whether the task replaces one that has failed, so that its service is waiting
  void pull(ContainerSpec container, boolean isRestart, Consumer<String> progress) {
    pullOnce(container, isRestart, progress);
    if (supply.get().filter(node -> node.discardIfDamaged(container.image())).isPresent()) {
      pullOnce(container, isRestart, progress);
    }
  }

  private void pullOnce(ContainerSpec container, boolean isRestart, Consumer<String> progress) {
    var image = container.image();
    var policy = container.options().get(ContainerOption.PULL_POLICY).text();
    var cached = inspect(image);
    boolean refreshes = policy.isEmpty() || policy.equals("always");
    if (cached.isEmpty() && policy.equals("never")) {
      throw EngineException.refused(
          "image %s is not on this node, and the pull policy is never".formatted(image));
    }
    var error = Optional.<String>empty();
    try {
      if (cached.isEmpty()) {
        await(pulling(container, progress).done());
      } else if (refreshes && mayHaveMoved(image, cached.get())) {
        var timeout = isRestart ? RegistryLimits.SHORT_TIMEOUT : limits.timeout(image);
        error = refresh(image, pulling(container, progress), timeout);
        if (error.filter(why -> isLocalBuild(image, why)).isPresent()) {
          builtHere.add(Fields.text(cached.get().getId()));
          error = Optional.empty();
        }
      }
    } catch (InterruptedException e) {
      throw interrupted(image);
    }
    error.ifPresentOrElse(why -> pullErrors.put(image, why), () -> pullErrors.remove(image));
  }

  /// The Engine's name for the pinned image of a task that runs in place: the tag while that names
  /// the image, as under Compose, and otherwise the id. Empty for other tasks, and for an image
  /// that a registry can supply.
  ///
  /// @throws EngineException if only the host had the image, and it is gone
  Optional<String> hostName(Task task) {
    var image = task.spec().containerSpec().image();
    var digest = ImageName.digest(image);
    var own = HostPins.idIn(image);
    if (digest.isEmpty()
        || (own.isEmpty() && (ImageName.tag(image).isEmpty() || !task.rules().usesHostImages()))) {
      return Optional.empty();
    }
    var tag = ImageName.withoutDigest(image);
    // Once the tag has moved, the containerd store knows a digest only as an id.
    var id =
        inspect(own.orElse(image)).or(() -> inspect(digest.get())).map(InspectImageResponse::getId);
    if (id.isEmpty() && own.isPresent()) {
      throw EngineException.notFound(
          "the image that was deployed as %s has been removed from this host; `skep up` builds it again, or takes the one that has this name now"
              .formatted(tag));
    }
    return id.isPresent() && id.equals(inspect(tag).map(InspectImageResponse::getId))
        ? Optional.of(tag)
        : id;
  }

  /// See {@link skep.cluster.engine.Engine#pull}.
  void pull(Task task, Consumer<String> progress) {
    var container = task.spec().containerSpec();
    if (hostName(task).isEmpty()
        || supply.get().filter(node -> node.discardIfDamaged(container.image())).isPresent()) {
      pull(container, task.attempt() > 0, progress);
    }
  }

  /// Records in the labels of a new container which image its tag means now.
  void label(CreateContainerCmd command) {
    var image = String.valueOf(command.getImage());
    var labels = new TreeMap<>(Fields.or(command.getLabels(), Map.of()));
    inspect(image)
        .ifPresent(
            found -> labels.put(Labels.IMAGE_DIGESTS, String.join(",", digests(image, found))));
    Optional.ofNullable(pullErrors.get(image)).ifPresent(why -> labels.put(Labels.PULL_ERROR, why));
    command.withLabels(labels);
  }

  /// Reads what {@link #label} has written. In place, an updater may change any image.
  static Optional<TaskImage> ofContainer(String imageId, Map<String, String> labels) {
    return Optional.ofNullable(labels.get(Labels.IMAGE_DIGESTS))
        .or(() -> Optional.ofNullable(labels.get(ContainerLabels.DIRECTORY)).map(_ -> ""))
        .map(text -> Stream.of(text.split(",")).filter(digest -> !digest.isEmpty()).toList())
        .map(
            digests -> new TaskImage(imageId, digests, labels.getOrDefault(Labels.PULL_ERROR, "")));
  }

  private Optional<InspectImageResponse> inspect(String image) {
    return DockerErrors.ifFound(() -> client.inspectImageCmd(image).exec());
  }

  /// A name such as `app:1` means an official image of Docker Hub. If the cached image did not come
  /// from there, it was built here, and a pull could only replace it with something unrelated.
  private boolean mayHaveMoved(String image, InspectImageResponse cached) {
    return !image.contains("@")
        && (ImageName.complete(image).contains("/") || !digests(image, cached).isEmpty());
  }

  /// Official images are public, so a denied one does not exist.
  static boolean isLocalBuild(String image, String pullError) {
    return !ImageName.complete(image).contains("/") && pullError.contains("pull access denied");
  }

  /// The digests of `cached` in the repository that `image` names.
  private List<String> digests(String image, InspectImageResponse cached) {
    if (!ImageName.complete(image).contains("/")
        && builtHere.contains(Fields.text(cached.getId()))) {
      return List.of();
    }
    var prefix = ImageName.repository(ImageName.complete(image)) + "@";
    return Fields.list(cached.getRepoDigests()).stream()
        .map(ImageName::complete)
        .filter(name -> name.startsWith(prefix))
        .map(name -> name.substring(prefix.length()))
        .toList();
  }

  /// Waits for the pull of a cached tag, but only for a limited time until the registry responds.
  ///
  /// @return why the cached image must do; empty if the tag is current now
  private Optional<String> refresh(String image, DockerPull pull, Duration timeout)
      throws InterruptedException {
    long start = System.nanoTime();
    String error;
    try {
      var _ =
          pull.responded().exceptionally(_ -> null).get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      await(pull.done());
      limits.succeeded(image);
      return Optional.empty();
    } catch (TimeoutException | ExecutionException e) {
      error = RegistryLimits.noResponse(image, timeout);
    } catch (EngineException e) {
      if (e.kind() == EngineException.Kind.UNREACHABLE) {
        throw e;
      }
      error = String.valueOf(e.getMessage()).lines().findFirst().orElse("the pull failed");
    }
    limits.failed(image, Duration.ofNanos(System.nanoTime() - start));
    return Optional.of(error);
  }

  private void await(CompletableFuture<Void> done) throws InterruptedException {
    try {
      done.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof EngineException known
          ? known
          : EngineException.refused(Failures.message(e));
    }
  }

  /// Tasks that need the same image with the same credentials share one pull.
  private DockerPull pulling(ContainerSpec container, Consumer<String> progress) {
    var logins = RegistryLogins.inOrder(container);
    var key = container.image() + " " + logins;
    var fresh = new DockerPull();
    var pull = pulls.computeIfAbsent(key, _ -> fresh);
    pull.join(progress);
    if (pull == fresh) {
      var _ =
          CompletableFuture.runAsync(
                  () -> downloadWithAny(container.image(), logins, fresh), threads)
              .whenComplete((_, error) -> {
                pulls.remove(key);
                if (error == null) {
                  fresh.done().complete(null);
                } else {
                  fresh.done().completeExceptionally(error);
                }
              });
    }
    return pull;
  }

  private void downloadWithAny(String image, List<String> logins, DockerPull pull) {
    try {
      downloadWithRetries(image, logins.getFirst(), pull);
    } catch (EngineException first) {
      if (logins.size() == 1
          || first.kind() == EngineException.Kind.UNREACHABLE
          || !RegistryLimits.triesNextLogin(Failures.message(first))) {
        throw first;
      }
      pull.restart();
      try {
        downloadWithAny(image, logins.subList(1, logins.size()), pull);
      } catch (EngineException next) {
        // The refusal of a spare login must not hide another cause, such as a full disk.
        throw isRefusal(next) && !isRefusal(first) ? first : next;
      }
    }
  }

  private static boolean isRefusal(EngineException error) {
    return RegistryResponse.isRefusal(Failures.message(error));
  }

  private void downloadWithRetries(String image, String auth, DockerPull pull) {
    var delays = RegistryLimits.RETRY_DELAYS.iterator();
    try {
      while (true) {
        try {
          var before = inspect(image).map(InspectImageResponse::getId);
          supply.get().ifPresent(node -> node.pulling(image));
          download(image, auth, pull);
          supply.get().ifPresent(node -> node.pulled(image, before));
          return;
        } catch (RuntimeException error) { // docker-java's exceptions have no other common type
          var typed = DockerErrors.of(client, error);
          if (!delays.hasNext() || !RegistryLimits.isRateLimit(Failures.message(typed))) {
            throw typed;
          }
        }
        Thread.sleep(delays.next());
        pull.restart();
      }
    } catch (InterruptedException e) {
      throw interrupted(image);
    }
  }

  /// Closing the connection makes the Engine cancel the pull.
  private void download(String image, String auth, DockerPull pull) throws InterruptedException {
    var reference = NameParser.parseRepositoryTag(image);
    var progress = new PullProgress(nanoTime.getAsLong());
    try (var wire = DockerWire.dial(config);
        var own = DockerClientImpl.getInstance(config, EngineHttp.over(wire));
        var responses =
            new ResponseStream<PullResponseItem>(item -> onItem(item, pull, progress))) {
      var command = own.pullImageCmd(reference.repos);
      if (!image.contains("@")) {
        command.withTag(reference.tag.isEmpty() ? "latest" : reference.tag);
      }
      if (!auth.isEmpty()) {
        command.withAuthConfig(DockerResponses.auth(auth));
      }
      var _ = command.exec(responses);
      while (!responses.awaitEnd(CHECK_PERIOD)) {
        long now = nanoTime.getAsLong();
        var silence = progress.silence(now);
        var pace = PullPace.of(silence, Duration.ofNanos(now - lastDataAt));
        if (pace == PullPace.STALLED) {
          throw EngineException.refused(RegistryLimits.stalled(image, silence));
        }
        progress.describe(pace, now).ifPresent(pull::tell);
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    if (pull.error().isPresent()) {
      throw EngineException.refused(pull.error().get());
    }
  }

  private void onItem(PullResponseItem item, DockerPull pull, PullProgress progress) {
    pull.onResponse(item);
    var detail = item.getProgressDetail();
    var line =
        new PullProgress.PullLine(
            Fields.text(item.getId()),
            Fields.text(item.getStatus()),
            detail == null ? 0 : Fields.or(detail.getCurrent(), 0L),
            detail == null ? 0 : Fields.or(detail.getTotal(), 0L));
    long now = nanoTime.getAsLong();
    if (progress.add(line, now)) {
      lastDataAt = now;
    }
  }

  private static EngineException interrupted(String image) {
    Thread.currentThread().interrupt();
    return EngineException.unreachable("interrupted while pulling " + image);
  }

  /// A running pull, shared by all tasks that wait for the image. Called by docker-java's thread;
  /// listeners may join from any thread.
  private static final class DockerPull {
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final CompletableFuture<Boolean> responded = new CompletableFuture<>();
    private final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();
    private volatile Optional<String> error = Optional.empty();

    void join(Consumer<String> progress) {
      listeners.add(progress);
    }

    CompletableFuture<Void> done() {
      return done;
    }

    /// Completes when the registry has sent the manifest, or the pull has ended.
    CompletableFuture<?> responded() {
      return CompletableFuture.anyOf(responded, done);
    }

    void restart() {
      error = Optional.empty();
    }

    /// The error of the registry or the engine.
    Optional<String> error() {
      return error;
    }

    void onResponse(PullResponseItem item) {
      responded.complete(true);
      var errorDetail = item.getErrorDetail();
      if (errorDetail != null && errorDetail.getMessage() != null) {
        error = Optional.of(errorDetail.getMessage());
      }
    }

    void tell(String text) {
      listeners.forEach(listener -> listener.accept(text));
    }
  }
}
