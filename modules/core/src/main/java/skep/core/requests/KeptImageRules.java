package skep.core.requests;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.images.HostPins;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.KeptImages;
import skep.model.KeptImages.KeptImage;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.PushedImage;
import skep.model.Service;
import skep.text.ImageName;

/// Changes of [KeptImages].
record KeptImageRules(Draft draft, Instant now) {
  private static final int STACKS_MAX = 200;
  private static final int SERVICES_MAX = 200;

  /// Keeps the image of a service that is being removed, or the one that was pulled for it. A
  /// pushed image needs no entry, because its name moves only with a push.
  void removed(Service service) {
    if (service.stack().isEmpty()) {
      return;
    }
    var labels = service.labels();
    var template = service.spec().taskTemplate();
    var image = template.containerSpec().image();
    var pulled = labels.getOrDefault(ComposeLabels.PULLED, "");
    if (ImageName.isPinned(pulled, ImageName.withoutDigest(image))) {
      image = pulled;
    }
    var images = without(service.stack(), List.of(service.name()));
    if (service.rules().keepsDigest()
        && ImageName.digest(image).isPresent()
        && !HostPins.isOne(image)
        && PushedImage.idIn(image).isEmpty()) {
      var kept =
          new KeptImage(
              service.name(),
              image,
              template.placement().platforms(),
              Optional.ofNullable(labels.get(ComposeLabels.REPLACES_IMAGE)));
      if (ModelJson.bytes(kept).length <= Limits.TASK_TEXT_MAX) {
        images.addFirst(kept);
      }
    }
    store(service.stack(), images.stream().limit(SERVICES_MAX).toList());
  }

  /// @param services names; none: all of the stack
  String forget(String stack, List<String> services) {
    store(stack, services.isEmpty() ? List.of() : without(stack, services));
    return stack;
  }

  private List<KeptImage> stored(String stack) {
    return draft.state().object(KeptImages.KIND, stack).map(KeptImages::images).orElse(List.of());
  }

  private List<KeptImage> without(String stack, List<String> services) {
    var images = new ArrayList<>(stored(stack));
    images.removeIf(kept -> services.contains(kept.service()));
    return images;
  }

  private void store(String stack, List<KeptImage> images) {
    if (images.equals(stored(stack))) {
      return;
    }
    if (images.isEmpty()) {
      draft.remove(KeptImages.KIND, stack);
      return;
    }
    draft.put(new KeptImages(stack, Version.NONE, now, images));
    draft.state().all(KeptImages.KIND).values().stream()
        .filter(other -> !other.id().equals(stack))
        .sorted(Comparator.comparing(KeptImages::updatedAt).reversed())
        .skip(STACKS_MAX - 1)
        .forEach(oldest -> draft.remove(KeptImages.KIND, oldest.id()));
  }
}
