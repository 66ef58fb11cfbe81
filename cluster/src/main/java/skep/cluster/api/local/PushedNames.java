package skep.cluster.api.local;

import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.server.SwarmApi;
import skep.model.ModelJson;
import skep.model.PushedImage;
import skep.protocol.PushedImages;
import skep.protocol.PushedImages.ImageUse;
import skep.text.JsonText;
import skep.text.Value;

/// Resolves the names of pushed images, which hide a registry's images of the same name. Blocks.
record PushedNames(SwarmApi swarm) {

  /// Empty also outside a swarm.
  ///
  /// @param stack the stack that uses the name; empty if the request names no stack
  Optional<PushedImage> find(ApiRequest request, String stack, String name) {
    var response = swarm.handle(NodeRequests.get(PushedImages.PATH, new TreeMap<>())).join();
    if (response.status() != 200) {
      return Optional.empty();
    }
    var uses = ModelJson.readList(ImageUse.class, response.text());
    return Stream.<Predicate<PushedImage>>of(
            image -> image.isBuildOf(stack, name),
            image -> request.key().isEmpty() && hasStackInName(image, name),
            image -> image.hasTag(name) || PushedImage.idIn(name).equals(Optional.of(image.id())))
        .flatMap(isMeant -> uses.stream().map(ImageUse::image).filter(isMeant))
        .findFirst();
  }

  /// Returns whether `name` is a build of `image` and begins with the name of the build's stack.
  /// Docker's client sends no stack, so an operator can refer to a build only by such a name.
  private static boolean hasStackInName(PushedImage image, String name) {
    return image.builds().stream()
        .anyMatch(build -> build.isNamedAfterStack() && image.isBuildOf(build.stack(), name));
  }

  /// The response to Docker's `GET /distribution/NAME/json`.
  Optional<ApiResponse> distribution(ApiRequest request, String name) {
    return find(request, "", name)
        .map(image ->
            Value.noFields()
                .with("Descriptor.mediaType", "application/vnd.oci.image.index.v1+json")
                .with("Descriptor.digest", image.digest())
                .with(
                    "Platforms",
                    Value.list(
                        image.platforms(),
                        platform ->
                            Value.noFields()
                                .with("architecture", platform.architecture())
                                .with("os", platform.os()))))
        .map(document -> ApiResponse.rawJson(200, JsonText.write(document)));
  }
}
