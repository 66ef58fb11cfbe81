package skep.cluster.agent;

import skep.core.images.HostPins;
import skep.model.PushedImage;
import skep.text.ImageName;

/// `skep up` keeps a tag's digest until a pull, and a registry may delete it meanwhile.
final class DroppedDigest {
  private DroppedDigest() {}

  /// The Engine's error, with the way out if it is about such a digest.
  static String explained(EngineOperation operation, String error) {
    if (!(operation instanceof EngineOperation.Pull(var task)) || !task.rules().keepsDigest()) {
      return error;
    }
    var image = task.spec().containerSpec().image();
    boolean isPinnedTag =
        ImageName.digest(image).isPresent()
            && ImageName.tag(image).isPresent()
            && PushedImage.idIn(image).isEmpty();
    if (isPinnedTag && task.rules().usesHostImages()) {
      return HostPins.isOne(image)
          ? error
          : error + "; this host no longer has the image, and `skep up` pulls it with your login";
    }
    return isPinnedTag && (error.contains("manifest unknown") || error.contains("not found"))
        ? error + "; for the tag's current image, run `skep compose pull` and `skep up`"
        : error;
  }
}
