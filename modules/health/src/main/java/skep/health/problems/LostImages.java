package skep.health.problems;

import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import skep.base.text.ShellWords;
import skep.health.Advice;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy;
import skep.health.Remedy.Consent;
import skep.health.Tone;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.PushedImages.ImageUse;

/// The problems of pushed images that are needed, but that no node can supply.
final class LostImages {
  private LostImages() {}

  /// @param sink receives each problem with the nodes that have the image, which are all down
  static void find(List<ImageUse> images, List<Node> nodes, BiConsumer<Problem, List<Node>> sink) {
    for (var use : images) {
      if (use.isNamed()) {
        lost(use, nodes)
            .ifPresent(
                variant -> sink.accept(problem(use, variant, nodes), holders(variant, nodes)));
      }
    }
  }

  /// A holder whose state is not known yet, as after a change of leader, still counts.
  private static Optional<ImageVariant> lost(ImageUse use, List<Node> nodes) {
    return use.image().variants().stream()
        .filter(variant -> nodes.stream().anyMatch(node -> !isDown(node) && variant.runsOn(node)))
        .filter(variant -> holders(variant, nodes).stream().allMatch(LostImages::isDown))
        .findFirst();
  }

  private static boolean isDown(Node node) {
    return node.status().state() == NodeState.DOWN;
  }

  private static List<Node> holders(ImageVariant variant, List<Node> nodes) {
    return nodes.stream().filter(node -> variant.nodes().contains(node.id())).toList();
  }

  private static Problem problem(ImageUse use, ImageVariant variant, List<Node> nodes) {
    var image = use.image();
    var down =
        String.join(", ", holders(variant, nodes).stream().map(Node::name).sorted().toList());
    boolean isRun = !use.services().isEmpty();
    var cause =
        (down.isEmpty()
                ? "is on no node any more"
                : "is only on nodes that are down (" + down + ")")
            + (image.variants().size() > 1 ? " for " + variant.platformName() : "")
            + (isRun
                ? "; new tasks of %s cannot start".formatted(String.join(", ", use.services()))
                : "; a rollback to it would fail");
    var push =
        isRun
            ? "run `skep up` in its project, or `skep image push %s`".formatted(image.name())
            : "push that build again with `skep image push`; the problem also ends with its revision";
    return new Problem(
        ProblemKind.IMAGE_LOST,
        image.reference(),
        image.name(),
        isRun ? Tone.BAD : Tone.WARNING,
        cause,
        "%s (%s) %s".formatted(image.name(), image.id(), cause),
        use.services(),
        Advice.of(
            Remedy.byHand("", down.isEmpty() ? push : "start %s, or %s".formatted(down, push)),
            Remedy.of(
                    StepKind.PUSH_IMAGE.of(image.name()),
                    "push %s from this machine".formatted(image.name()),
                    "skep image push " + ShellWords.quoted(image.name()),
                    Consent.CONFIRM)
                .withNote("That helps if Docker here still has the same build.")));
  }
}
