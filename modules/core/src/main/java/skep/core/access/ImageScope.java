package skep.core.access;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.core.store.ClusterState;
import skep.model.Limits;
import skep.model.PushedImage;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;

/// The images about which a deployer may make a node ask a registry: those that are granted, and
/// the repositories that the deployer's stacks run. The name of an image is an address that the
/// node would connect to.
///
/// The leader passes the scope to the node, which checks it: a pull names its image only in the
/// stream, and released clients do not send it earlier.
///
/// @param images in the form of `--image`
@Json
public record ImageScope(
    @Json.Property("User") String user, @Json.Property("Images") List<String> images) {
  /// The parameter of a transfer in which the leader gives the scope to a node.
  public static final String PARAMETER = "image-scope";

  public static ImageScope of(User user, ClusterState state) {
    var images = new TreeSet<>(user.grants().images());
    state.services().values().stream()
        .filter(service -> user.has(UserRole.DEPLOY, Owners.stackOf(service.spec())))
        .map(service -> Holdings.imageOf(service.spec()))
        .filter(image -> PushedImage.idIn(image).isEmpty())
        .forEach(image -> images.add(Owners.repository(image)));
    return new ImageScope(user.name(), List.copyOf(images));
  }

  /// Empty if the registry of this image may be asked.
  public Optional<String> refusal(String image) {
    return new UserGrants(List.of(), List.of(), images, List.of(), List.of()).hasImage(image)
        ? Optional.empty()
        : Optional.of(
            "the user %s has no grant for the image %s (--image)"
                .formatted(user, Limits.shortened(image)));
  }
}
