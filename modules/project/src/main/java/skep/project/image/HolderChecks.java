package skep.project.image;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.client.ApiException;
import skep.common.ProjectContext;
import skep.common.TasksApi;
import skep.model.Node;
import skep.model.PushedImage;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.PushedImages;
import skep.protocol.PushedImages.CopyState;
import skep.protocol.TransferRequest;

/// Before an image is pushed again, has its holders check their copies and remove damaged ones.
record HolderChecks(ProjectContext context, SwarmImages swarm, HeldLines lines) {

  /// The Ready nodes that have the image and know of no damage.
  ///
  /// @param isRoutine for each `up`: a node where the image runs is not asked, and the others read
  ///   it only once after their start, or when a task has failed there
  /// @throws IOException if a damaged copy cannot be removed
  List<Node> intactHolders(PushedImage image, boolean isRoutine) throws IOException {
    var holders =
        swarm.find(image.id()).stream()
            .flatMap(known -> known.variants().stream())
            .flatMap(variant -> swarm.holders(variant).stream())
            .toList();
    var tasks = isRoutine && !holders.isEmpty() ? tasksOf(image) : List.<Task>of();
    var intact = new ArrayList<Node>();
    for (var node : holders) {
      var states =
          tasks.stream()
              .filter(task -> task.nodeId().equals(Optional.of(node.id())))
              .map(task -> task.status().state())
              .toList();
      boolean isAsked = !states.contains(TaskState.RUNNING);
      boolean isForced =
          !isRoutine || states.contains(TaskState.FAILED) || states.contains(TaskState.REJECTED);
      switch (isAsked ? check(node, image, isForced) : CopyState.INTACT) {
        case INTACT -> intact.add(node);
        case MISSING -> {}
        case DISCARDED ->
            lines.print(() ->
                context.line(
                    "replacing the damaged copy of %s on %s".formatted(image.name(), node.name())));
        case DAMAGED ->
            throw new IOException(
                "its copy on %s is damaged, and a running container or another image there uses its layers; stop or remove these, then try again"
                    .formatted(node.name()));
      }
    }
    return intact;
  }

  private List<Task> tasksOf(PushedImage image) {

    var services =
        swarm.images().stream()
            .filter(use -> use.image().id().equals(image.id()))
            .flatMap(use -> use.services().stream())
            .toArray(String[]::new);
    return services.length == 0
        ? List.of()
        : context.get(TasksApi.ofService(services)).stream()
            .filter(task ->
                PushedImage.idIn(task.spec().containerSpec().image())
                    .equals(Optional.of(image.id())))
            .toList();
  }

  private CopyState check(Node node, PushedImage image, boolean isForced) {
    var params =
        Map.of(PushedImages.IMAGE, image.reference(), PushedImages.FORCE, isForced ? "1" : "");
    try (var stream =
        context.api().transfer(new TransferRequest(node.id(), PushedImages.CHECK, params))) {
      return CopyState.valueOf(stream.readText());
    } catch (IOException | ApiException e) {
      lines.print(() ->
          context.warn(
              "warning: %s cannot check its copy of %s: %s"
                  .formatted(node.name(), image.name(), ApiException.reason(e))));
      return CopyState.INTACT;
    }
  }
}
