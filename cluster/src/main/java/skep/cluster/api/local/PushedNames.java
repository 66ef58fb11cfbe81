package skep.cluster.api.local;

import java.util.Optional;
import java.util.TreeMap;
import skep.client.PushedImages;
import skep.client.PushedImages.ImageUse;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.server.SwarmApi;
import skep.model.ModelJson;
import skep.model.PushedImage;
import skep.text.JsonText;
import skep.text.Value;

/// Resolves the names of pushed images, which hide a registry's images of the same name. Blocks.
record PushedNames(SwarmApi swarm) {

  /// Empty also outside a swarm, and while its managers are too old for pushed images.
  Optional<PushedImage> find(String name) {
    var response = swarm.handle(NodeRequests.get(PushedImages.PATH, new TreeMap<>())).join();
    if (response.status() != 200) {
      return Optional.empty();
    }
    return ModelJson.readList(ImageUse.class, response.text()).stream()
        .map(ImageUse::image)
        .filter(
            image -> image.hasTag(name) || PushedImage.idIn(name).equals(Optional.of(image.id())))
        .findFirst();
  }

  /// The response to Docker's `GET /distribution/NAME/json`.
  Optional<ApiResponse> distribution(String name) {
    return find(name)
        .map(
            image ->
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
