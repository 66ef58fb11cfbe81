package skep.common;

import java.util.List;
import skep.model.ModelJson;
import skep.model.PushedImage;
import skep.model.RegistryLogin;
import skep.protocol.ImageRequests.ResolveImages;
import skep.protocol.ImageRequests.ResolvedImage;
import skep.protocol.ImageRequests.TaggedImage;
import skep.protocol.PushedImages.ImageUse;
import skep.protocol.RegistryRequests.CheckedLogins;
import skep.text.JsonText;
import skep.text.Value;

/// The routes about pushed images and registries.
public final class ImagesApi {
  private ImagesApi() {}

  public static ApiRead<List<ImageUse>> list() {
    return CallPath.of("skep", "images").list(ImageUse.class);
  }

  /// Finds the image that another stack has built under this name, if `stack` may use it.
  public static ApiRead<List<ImageUse>> lentTo(String stack, String name) {
    return CallPath.of("skep", "images")
        .with("stack", stack)
        .with("name", name)
        .list(ImageUse.class);
  }

  public static ApiWrite<String> store(PushedImage image, boolean isUnnamed) {
    return CallPath.of("skep", "images")
        .flag("content", true)
        .flag("unnamed", isUnnamed)
        .post(image);
  }

  public static ApiWrite<String> remove(String name, boolean force) {
    return CallPath.of("skep", "images").with("name", name).flag("force", force).delete();
  }

  public static ApiWrite<String> removeBuild(String name, String stack) {
    return CallPath.of("skep", "images").with("name", name).with("stack", stack).delete();
  }

  public static ApiRead<List<ResolvedImage>> resolve(
      List<TaggedImage> images, boolean ignoresPushed) {
    return CallPath.of("skep", "images", "resolve")
        .flag("registry", ignoresPushed)
        .query(new ResolveImages(images))
        .map(body -> ModelJson.readList(ResolvedImage.class, body));
  }

  /// Asks the leader to send the node the swarm's registry login for the image, if there is one.
  public static ApiRead<String> sendLogin(String nodeId, String image) {
    return CallPath.of("skep", "registry-pull").with("node", nodeId).with("image", image).query("");
  }

  public static ApiRead<List<RegistryLogin>> logins() {
    return CallPath.of("skep", "registries").list(RegistryLogin.class);
  }

  public static ApiWrite<Value> login(Value login) {
    return CallPath.of("skep", "registries").post(login).map(JsonText::read);
  }

  public static ApiWrite<String> logout(String registry) {
    return CallPath.of("skep", "registries", registry).delete();
  }

  public static ApiWrite<CheckedLogins> checkLogins() {
    return CallPath.of("skep", "registry-check").post("{}", CheckedLogins.class);
  }
}
