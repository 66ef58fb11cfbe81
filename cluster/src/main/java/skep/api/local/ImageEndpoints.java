package skep.api.local;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import skep.api.ApiRequest;
import skep.api.ApiResponse;
import skep.api.ApiVersion;
import skep.api.Call;
import skep.api.Route;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.ImageRequests.ResolveImages;
import skep.client.ImageRequests.ResolvedImage;
import skep.client.ImageRequests.TaggedImage;
import skep.client.UnreachableException;
import skep.engine.EngineDialer;
import skep.manager.ControlException;
import skep.model.Limits;
import skep.model.NodeDescription.Platform;
import skep.text.JsonText;
import skep.text.Value;

/// Questions to registries, which the node's own Docker Engine asks. A registry that cannot be
/// reached delays a command by 3 s, and others of the next minute not at all.
final class ImageEndpoints {
  static final List<String> RESOLVE = List.of("skep", "images", "resolve");

  private static final Duration LIMIT = Duration.ofSeconds(3);
  private static final long SILENT_NANOS = Duration.ofMinutes(1).toNanos();
  private static final String IMAGE = "TaskTemplate.ContainerSpec.Image";
  private static final String DIGESTS_BY_CLIENTS = "1.30";
  private static final int NOT_FOUND = 404;
  private static final int REASON_MAX = 200;

  private final EngineDialer dialer;
  private final Executor executor;

  /// When each registry failed to answer, by its name.
  private final Map<String, Long> silentSince = new ConcurrentHashMap<>();

  /// @param executor runs calls to the engine, each on its own thread
  ImageEndpoints(EngineDialer dialer, Executor executor) {
    this.dialer = dialer;
    this.executor = executor;
  }

  /// Docker's `GET /distribution/NAME/json`.
  ///
  /// @param path its segments; the name may have several
  CompletableFuture<ApiResponse> distribution(ApiRequest request, List<String> path) {
    var image = String.join("/", path.subList(1, Math.max(1, path.size() - 1)));
    var auth = request.header(ApiClient.REGISTRY_AUTH).orElse("");
    return CompletableFuture.supplyAsync(() -> ask(image, auth), executor);
  }

  /// `POST /skep/images/resolve`: all images at once.
  CompletableFuture<ApiResponse> resolve(ApiRequest request) {
    List<TaggedImage> images;
    try {
      images = new Call(request, "").body(ResolveImages.class).images();
    } catch (ControlException e) {
      return CompletableFuture.completedFuture(ApiResponse.refused(e));
    }
    var answers =
        images.stream()
            .map(image -> CompletableFuture.supplyAsync(() -> resolved(image), executor))
            .toList();
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenApply(
            _ -> ApiResponse.json(200, answers.stream().map(CompletableFuture::join).toList()));
  }

  /// Whether the daemon is to find the digest of a service's image. Clients of older API versions
  /// leave it to the daemon, and Portainer names such a version when it updates a service.
  static boolean isDigestWanted(ApiRequest request) {
    return request.method().equals("POST")
        && request.query("rollback").isEmpty()
        && ApiVersion.isBefore(request.header("version").orElse(""), DIGESTS_BY_CLIENTS);
  }

  /// Sends the request with the digest of its image to `next`. Without a digest, the tag is used
  /// and the answer has a warning.
  CompletableFuture<ApiResponse> withDigest(
      ApiRequest request, Function<ApiRequest, CompletableFuture<ApiResponse>> next) {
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
    var auth = request.header(ApiClient.REGISTRY_AUTH).orElse("");
    return CompletableFuture.supplyAsync(() -> resolved(new TaggedImage(image, auth)), executor)
        .thenCompose(
            found ->
                found.digest().isEmpty()
                    ? next.apply(request).thenApply(answer -> warned(answer, found))
                    : next.apply(
                        request.with(
                            request.method(),
                            request.path(),
                            JsonText.write(spec.with(IMAGE, image + "@" + found.digest())))));
  }

  private static ApiResponse warned(ApiResponse answer, ResolvedImage image) {
    if (answer.status() >= 300 || image.error().isEmpty()) {
      return answer;
    }
    var document = JsonText.read(answer.text());
    var warnings = new ArrayList<>(document.get("Warnings").texts());
    warnings.add(
        "no digest for %s, so each node may run another version of it: %s"
            .formatted(image.image(), image.error()));
    return ApiResponse.rawJson(
        answer.status(), JsonText.write(document.with("Warnings", Value.ofTexts(warnings))));
  }

  private ResolvedImage resolved(TaggedImage tagged) {
    var image = tagged.image();
    if (dialer.equals(EngineDialer.NONE)) {
      return new ResolvedImage(image, "", List.of(), false, "");
    }
    var response = ask(image, tagged.registryAuth());
    var answer = JsonText.read(response.text());
    if (response.status() != 200) {
      boolean isMissing = response.status() == NOT_FOUND;
      return new ResolvedImage(image, "", List.of(), isMissing, answer.get("message").text());
    }
    var platforms = answer.get("Platforms").items().stream().map(ImageEndpoints::platform).toList();
    return new ResolvedImage(image, answer.at("Descriptor.digest").text(), platforms, false, "");
  }

  /// As in Docker's client, any ARM will do: registries and engines name its variants differently.
  private static Platform platform(Value platform) {
    var architecture = platform.get("architecture").text();
    return new Platform(architecture.equals("arm") ? "" : architecture, platform.get("os").text());
  }

  /// The engine's answer; never fails.
  private ApiResponse ask(String image, String registryAuth) {
    var registry = registry(image);
    var since = silentSince.get(registry);
    if (since != null && System.nanoTime() - since < SILENT_NANOS) {
      return silent(registry);
    }
    var path = new ArrayList<>(List.of("distribution"));
    path.addAll(Route.segments(image));
    path.add("json");
    try {
      var answer =
          ApiClient.over("", "", dialer::dial)
              .withTimeout(LIMIT)
              .get(ApiPath.of(path.toArray(String[]::new)).toString(), registryAuth);
      silentSince.remove(registry);
      return ApiResponse.rawJson(200, answer.body());
    } catch (ApiException refusal) {
      var reason = String.valueOf(refusal.getMessage()).lines().findFirst().orElse("");
      return ApiResponse.error(refusal.status(), Limits.shortened(reason, REASON_MAX));
    } catch (UnreachableException _) {
      silentSince.put(registry, System.nanoTime());
      return silent(registry);
    }
  }

  private static ApiResponse silent(String registry) {
    return ApiResponse.error(
        503, "%s does not answer within %d s".formatted(registry, LIMIT.toSeconds()));
  }

  /// The first part of an image's name if it looks like a host.
  private static String registry(String image) {
    var first = image.substring(0, Math.max(0, image.indexOf('/')));
    boolean isHost = first.contains(".") || first.contains(":") || first.equals("localhost");
    return isHost ? first : "docker.io";
  }
}
