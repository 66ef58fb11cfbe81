package skep.cluster.api.local;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.UnreachableException;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiVersion;
import skep.cluster.api.Call;
import skep.cluster.api.Route;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.RegistryLimits;
import skep.core.requests.ControlException;
import skep.model.ClusterObject;
import skep.model.Limits;
import skep.model.NodeDescription.Platform;
import skep.model.RegistryLogin;
import skep.protocol.ImageRequests.ResolveImages;
import skep.protocol.ImageRequests.ResolvedImage;
import skep.protocol.ImageRequests.TaggedImage;
import skep.protocol.RegistryRequests;
import skep.text.ImageName;
import skep.text.JsonText;
import skep.text.Value;

/// Questions to registries, which the node's own Docker Engine asks. {@link RegistryLimits} says
/// how long they may take.
final class ImageEndpoints {
  static final List<String> RESOLVE = List.of("skep", "images", "resolve");

  private static final String IMAGE = "TaskTemplate.ContainerSpec.Image";
  private static final String DIGESTS_BY_CLIENTS = "1.30";

  /// Each takes a thread.
  private static final int IMAGES_OF_USERS_MAX = 200;

  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int REASON_MAX = 200;

  private final EngineDialer dialer;
  private final Executor executor;
  private final PushedNames pushed;
  private final StoredLogins logins;
  private final SwarmApi swarm;

  private final RegistryLimits limits = new RegistryLimits();

  /// @param executor runs calls to the engine, each on its own thread
  ImageEndpoints(EngineDialer dialer, Executor executor, SwarmApi swarm) {
    this.swarm = swarm;
    this.logins = new StoredLogins(swarm);
    this.pushed = new PushedNames(swarm);
    this.dialer = dialer;
    this.executor = executor;
  }

  /// Docker's `GET /distribution/NAME/json`.
  ///
  /// @param path its segments; the name may have several
  CompletableFuture<ApiResponse> distribution(ApiRequest request, List<String> path) {
    var image = String.join("/", path.subList(1, Math.max(1, path.size() - 1)));
    var auth = request.header(ApiClient.REGISTRY_AUTH).orElse("");
    return CompletableFuture.supplyAsync(
        () -> pushed.distribution(request, image).orElseGet(() -> ask(request, image, auth)),
        executor);
  }

  /// `POST /skep/images/resolve`: all images at once. With `registry=1`, pushed images hide no
  /// name.
  CompletableFuture<ApiResponse> resolve(ApiRequest request) {
    List<TaggedImage> images;
    try {
      images = new Call(request, "").body(ResolveImages.class).images();
    } catch (ControlException e) {
      return CompletableFuture.completedFuture(ApiResponse.refused(e));
    }
    if (request.key().isPresent() && images.size() > IMAGES_OF_USERS_MAX) {
      return CompletableFuture.completedFuture(
          ApiResponse.error(
              400, "at most %d images can be resolved at once".formatted(IMAGES_OF_USERS_MAX)));
    }
    Function<TaggedImage, ResolvedImage> lookup =
        request.query("registry").isPresent()
            ? image -> ofRegistry(request, image)
            : image -> resolved(request, "", image);
    var results =
        images.stream()
            .map(image -> CompletableFuture.supplyAsync(() -> lookup.apply(image), executor))
            .toList();
    return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
        .thenApply(
            _ -> ApiResponse.json(200, results.stream().map(CompletableFuture::join).toList()));
  }

  /// Sends a request under `/services` to `next`, with the digest of its image where that is the
  /// daemon's job. Clients of older API versions leave it to the daemon, and Portainer names such a
  /// version when it updates a service. Also, a service that has a digest keeps one, so an update
  /// that names its tag again must learn what the tag means now.
  CompletableFuture<ApiResponse> withDigest(
      ApiRequest request,
      List<String> path,
      Function<ApiRequest, CompletableFuture<ApiResponse>> next) {
    if (!request.method().equals("POST")
        || request.query("rollback").filter(how -> !how.isEmpty()).isPresent()) {
      return next.apply(request);
    }
    Value spec;
    try {
      spec = JsonText.read(request.body());
    } catch (IllegalArgumentException _) {
      return next.apply(request); // which refuses it with the reason
    }
    var image = spec.at(IMAGE).text();
    if (image.isEmpty() || image.contains("@")) {
      return next.apply(request);
    }
    boolean isOldClient =
        ApiVersion.isBefore(request.header("version").orElse(""), DIGESTS_BY_CLIENTS);
    return pinnedImage(request, path, image, next)
        .thenCompose(pinned ->
            isOldClient || pinned.isPresent()
                ? resolving(request, spec, pinned, next)
                : next.apply(request));
  }

  /// The image of the service that `request` updates, if it is `tagged` with a digest.
  private static CompletableFuture<Optional<String>> pinnedImage(
      ApiRequest request,
      List<String> path,
      String tagged,
      Function<ApiRequest, CompletableFuture<ApiResponse>> next) {
    if (path.size() != 3 || !path.getLast().equals("update")) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    var read = request.with("GET", "/services/" + path.get(1), "").withQuery(new TreeMap<>());
    return next.apply(read)
        .thenApply(service ->
            Optional.of(service)
                .filter(found -> found.status() == 200)
                .map(found -> JsonText.read(found.text()).at("Spec." + IMAGE).text())
                .filter(image -> ImageName.isPinned(image, tagged)));
  }

  /// Without a digest from the registry, the request is unchanged and the response warns.
  private CompletableFuture<ApiResponse> resolving(
      ApiRequest request,
      Value spec,
      Optional<String> pinned,
      Function<ApiRequest, CompletableFuture<ApiResponse>> next) {
    var image = spec.at(IMAGE).text();
    var stack = spec.get("Labels").get(ClusterObject.STACK_LABEL).text();
    var auth = request.header(ApiClient.REGISTRY_AUTH).orElse("");
    return CompletableFuture.supplyAsync(
            () -> resolved(request, stack, new TaggedImage(image, auth)), executor)
        .thenCompose(found ->
            found.digest().isEmpty()
                ? next.apply(request).thenApply(response -> warned(response, found, pinned))
                : next.apply(
                    request.with(
                        request.method(),
                        request.path(),
                        JsonText.write(spec.with(IMAGE, image + "@" + found.digest())))));
  }

  private static ApiResponse warned(
      ApiResponse response, ResolvedImage image, Optional<String> pinned) {
    if (response.status() >= 300 || image.error().isEmpty()) {
      return response;
    }
    var document = JsonText.read(response.text());
    var warnings = new ArrayList<>(document.get("Warnings").texts());
    warnings.add(
        pinned
            .map(image::keeps)
            .orElse(
                "no digest for %s, so each node may run another version of it: %s"
                    .formatted(image.image(), image.error())));
    return ApiResponse.rawJson(
        response.status(), JsonText.write(document.with("Warnings", Value.ofTexts(warnings))));
  }

  private ResolvedImage resolved(ApiRequest request, String stack, TaggedImage tagged) {
    var image = tagged.image();
    var own = pushed.find(request, stack, image);
    if (own.isPresent()) {
      return new ResolvedImage(image, own.get().digest(), own.get().platforms(), false, "");
    }
    return ofRegistry(request, tagged);
  }

  private ResolvedImage ofRegistry(ApiRequest request, TaggedImage tagged) {
    var image = tagged.image();
    if (dialer.equals(EngineDialer.NONE)) {
      return new ResolvedImage(image, "", List.of(), false, "");
    }
    var response = ask(request, image, tagged.registryAuth());
    var body = JsonText.read(response.text());
    if (response.status() != 200) {
      boolean isMissing = response.status() == NOT_FOUND;
      return new ResolvedImage(image, "", List.of(), isMissing, body.get("message").text());
    }
    var platforms = body.get("Platforms").items().stream().map(ImageEndpoints::platform).toList();
    return new ResolvedImage(image, body.at("Descriptor.digest").text(), platforms, false, "");
  }

  /// As in Docker's client, any ARM will do: registries and engines name its variants differently.
  private static Platform platform(Value platform) {
    var architecture = platform.get("architecture").text();
    return new Platform(architecture.equals("arm") ? "" : architecture, platform.get("os").text());
  }

  /// The engine's response; never fails. A rate-limited request is repeated while there is time.
  private ApiResponse ask(ApiRequest request, String image, String registryAuth) {
    var refusal = swarm.registryRefusal(request, image);
    if (refusal.isPresent()) {
      return ApiResponse.error(FORBIDDEN, refusal.get());
    }
    var timeout = limits.timeout(image);
    long start = System.nanoTime();
    var response = askOnce(image, registryAuth, timeout, timeout);
    for (var delay : RegistryLimits.RETRY_DELAYS) {
      var left = timeout.minusNanos(System.nanoTime() - start).minus(delay);
      if (!isRateLimit(response) || !left.isPositive()) {
        break;
      }
      try {
        Thread.sleep(delay);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        break;
      }
      var retried = askOnce(image, registryAuth, left, timeout);
      // A retry that runs out of time must not hide the rate limit.
      response =
          System.nanoTime() - start < timeout.toNanos() || retried.status() == 200
              ? retried
              : response;
    }
    if (response.status() == 200) {
      limits.succeeded(image);
    } else if (!isRateLimit(response)) {
      limits.failed(image, Duration.ofNanos(System.nanoTime() - start));
    }
    return response;
  }

  private static boolean isRateLimit(ApiResponse response) {
    return response.status() == TOO_MANY_REQUESTS
        || (response.status() != 200 && RegistryLimits.isRateLimit(response.text()));
  }

  /// Uses the swarm's login if the client has none, or one that fails.
  ///
  /// @param left of `timeout`
  private ApiResponse askOnce(String image, String registryAuth, Duration left, Duration timeout) {
    if (!RegistryLogin.isLogin(registryAuth)) {
      return logins
          .distribution(image, left)
          .orElseGet(() -> askEngine(image, registryAuth, left, timeout));
    }
    var own = askEngine(image, registryAuth, left, timeout);
    if (own.status() == 200 || isRateLimit(own) || !RegistryLimits.triesNextLogin(own.text())) {
      return own;
    }
    boolean isRefused = new RegistryRequests.RegistryResponse(own.status(), own.text()).isRefusal();
    return logins
        .distribution(image, left)
        .filter(stored -> isRefused || stored.status() == 200)
        .orElse(own);
  }

  private ApiResponse askEngine(
      String image, String registryAuth, Duration left, Duration timeout) {
    var path = new ArrayList<>(List.of("distribution"));
    path.addAll(Route.segments(image));
    path.add("json");
    long start = System.nanoTime();
    try {
      var response =
          ApiClient.over("", "", dialer::dial)
              .withTimeout(left)
              .get(ApiPath.of(path.toArray(String[]::new)).toString(), registryAuth);
      return ApiResponse.rawJson(200, response.body());
    } catch (ApiException refusal) {
      var reason = String.valueOf(refusal.getMessage()).lines().findFirst().orElse("");
      return ApiResponse.error(refusal.status(), Limits.shortened(reason, REASON_MAX));
    } catch (UnreachableException _) {
      boolean isLate = System.nanoTime() - start >= left.toNanos();
      return ApiResponse.error(
          503,
          isLate
              ? RegistryLimits.noResponse(image, timeout)
              : "the node's Docker Engine does not respond");
    }
  }
}
