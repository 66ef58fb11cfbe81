package skep.core.images;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import skep.cluster.api.SampleSwarm;
import skep.cluster.transfer.TransferRules;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec;
import skep.protocol.PushedImages;
import skep.protocol.TransferRequest;
import skep.protocol.model.ImageSync.ImageOrders;
import skep.protocol.model.ImageSync.ImageReport;

class ImageCopiesTest {
  private static final List<String> NODES = List.of("a", "b", "c", "d", "e");

  private final Draft draft = new Draft(ClusterState.EMPTY);

  ImageCopiesTest() {
    NODES.forEach(id -> draft.put(node(id, NodeState.READY)));
  }

  private static Node node(String id, NodeState state) {
    var node = SampleSwarm.node(id, id, "worker", false);
    return node.withDescription(node.description().withLevel(Feature.LEVEL))
        .withStatus(node.status().withState(state));
  }

  private static PushedImage image(List<String> holders) {
    var variant =
        new ImageVariant(
            new Platform("amd64", "linux"), "sha256:" + "1".repeat(64), List.of(), 0, holders);
    return PushedImage.of("app:1", List.of(variant));
  }

  private static TaskSpec running(String image) {
    var spec = SampleSwarm.service("s", "web", 1).spec().taskTemplate();
    return spec.withContainerSpec(spec.containerSpec().withImage(image));
  }

  private ImageOrders orders(String nodeId, List<String> pushed, List<String> pulled) {
    var state = draft.state();
    return ImageCopies.orders(
        state, state.node(nodeId).orElseThrow(), new ImageReport(pushed, pulled));
  }

  @Test
  void a_lost_copy_is_replaced_by_a_node_that_can_run_the_image() {
    var image = image(List.of("a", "b"));
    draft.put(image);
    assertThat(ImageCopies.fetchers(draft.state())).isEmpty();

    draft.put(node("b", NodeState.DOWN));
    var arm = node("c", NodeState.READY);
    draft.put(
        arm.withDescription(arm.description().withPlatform(new Platform("aarch64", "linux"))));
    draft.put(node("d", NodeState.DOWN));

    assertThat(ImageCopies.fetchers(draft.state())).containsExactly("e");
    assertThat(orders("e", List.of(), List.of()).fetch()).containsExactly(image.reference());
  }

  @Test
  void a_worker_may_fetch_only_what_it_needs() {
    var image = image(List.of("a", "b"));
    draft.put(image);
    draft.put(SampleSwarm.task("t", "s", 1, "c").withSpec(running(image.reference())));
    var params = Map.of(PushedImages.IMAGE, image.reference());
    var send = new TransferRequest("a", PushedImages.SEND, params);
    var receive = new TransferRequest("a", PushedImages.RECEIVE, params);

    assertThat(TransferRules.isOwnNeed(draft.state(), "c", send)).isTrue();
    assertThat(TransferRules.isOwnNeed(draft.state(), "d", send)).isFalse();
    assertThat(TransferRules.isOwnNeed(draft.state(), "c", receive)).isFalse();
  }

  @Test
  void the_latest_build_goes_to_the_nodes_that_run_its_predecessor_before_it_is_deployed() {
    var earlier = image(List.of("a", "c", "d"));
    var service = SampleSwarm.service("s", "web", 2);
    draft.put(earlier);
    draft.put(service.withSpec(service.spec().withTaskTemplate(running(earlier.reference()))));
    for (var node : List.of("c", "d")) {
      draft.put(SampleSwarm.task("t" + node, "s", 1, node).withSpec(running(earlier.reference())));
    }
    draft.put(SampleSwarm.task("ended", "s", 1, "e").withDesiredState(TaskState.SHUTDOWN));

    var build = build("2", "a");
    draft.put(build.withName("other:1"));
    assertThat(ImageCopies.fetchers(draft.state())).containsExactly("b");
    draft.put(build);
    assertThat(ImageCopies.fetchers(draft.state())).containsExactly("c", "d");
    assertThat(orders("d", List.of(), List.of()).fetch()).containsExactly(build.reference());

    var copied = build("2", "a", "c", "d");
    draft.put(copied);
    assertThat(orders("d", List.of(build.id()), List.of()).remove()).isEmpty();
    draft.put(build("3", "a", "c", "d"));
    assertThat(orders("d", List.of(build.id()), List.of()).remove())
        .as("the third copy of a build that a later one has replaced")
        .containsExactly(build.id());

    // The deployment ends the hold while the fetch is still under way.
    draft.put(build("2", "a", "c").withHeldUntil(Optional.empty()));
    assertThat(ImageCopies.isNeededOn(draft.state(), "d", build.id())).isFalse();
    draft.put(service.withSpec(service.spec().withTaskTemplate(running(build.reference()))));
    assertThat(ImageCopies.isNeededOn(draft.state(), "d", build.id())).isTrue();
    assertThat(ImageCopies.isNeededOn(draft.state(), "e", build.id())).isFalse();
  }

  @Test
  void a_shared_build_also_goes_to_the_nodes_that_run_its_predecessor_under_another_name() {
    var earlier = image(List.of("a", "c", "d"));
    draft.put(earlier);
    Map.of("c", earlier, "d", earlier.withName("worker:1"))
        .forEach((node, image) -> {
          var service = SampleSwarm.service(node, node, 1);
          var spec = running(image.reference());
          draft.put(service.withSpec(service.spec().withTaskTemplate(spec)));
          draft.put(SampleSwarm.task("t" + node, node, 1, node).withSpec(spec));
        });

    draft.put(build("2", "a"));

    assertThat(ImageCopies.fetchers(draft.state())).containsExactly("c", "d");
  }

  /// A build that waits for its deployment; a higher digit is a later one.
  private static PushedImage build(String digit, String... holders) {
    var variant = image(List.of(holders)).variants().getFirst();
    var pushed = Instant.EPOCH.plusSeconds(Integer.parseInt(digit));
    var own =
        new ImageVariant(
            variant.platform(), "sha256:" + digit.repeat(64), List.of(), 0, variant.nodes());
    return PushedImage.of("app:1", List.of(own))
        .withTags(List.of())
        .withUpdatedAt(pushed)
        .withHeldUntil(Optional.of(pushed.plusSeconds(60)));
  }

  @Test
  void pulled_images_are_named_by_specs_earlier_specs_and_tasks_in_any_spelling() {
    var digest = "@sha256:" + "2".repeat(64);
    var service = SampleSwarm.service("s", "web", 1);
    var earlier = service.spec().withTaskTemplate(running("redis:7" + digest));
    draft.put(service.withPreviousSpec(Optional.of(earlier)));
    draft.put(SampleSwarm.task("t", "s", 1, "c").withSpec(running("docker.io/library/alpine")));
    var pulled = List.of("nginx:1.27", "redis" + digest, "alpine:latest", "nginx:1.26", "redis:7");

    assertThat(orders("a", List.of(), pulled).unnamed()).containsExactly("nginx:1.26", "redis:7");
  }

  @Test
  void the_image_of_an_ended_task_is_merely_retained() {
    draft.put(SampleSwarm.service("s", "web", 1));
    for (var state : List.of(TaskState.READY, TaskState.RUNNING, TaskState.FAILED)) {
      var task = SampleSwarm.task(state.wire(), "s", 1, "c").withSpec(running(state.wire()));
      draft.put(task.withStatus(TaskStatus.of(Instant.EPOCH, state, "")));
    }
    var pulled = List.of("nginx:1.27", "ready", "running", "failed", "other");

    assertThat(orders("a", List.of(), pulled).retained()).containsExactly("failed");
  }

  /// Each node acts on the orders of a different moment, at which other nodes were Down.
  @Test
  void nodes_never_remove_a_named_image_or_the_last_copies_of_a_tagged_one() {
    for (int seed = 0; seed < 1_000; seed++) {
      var random = new Random(seed);
      var holders = NODES.stream().filter(_ -> random.nextBoolean()).toList();
      boolean isTagged = random.nextBoolean();
      boolean isNamed = random.nextInt(3) == 0;
      var image = image(holders).withTags(isTagged ? List.of("app:1") : List.of());
      draft.put(image);
      draft.put(
          SampleSwarm.task("t", "s", 1, "a").withSpec(running(isNamed ? image.reference() : "x")));

      var left = new ArrayList<>(holders);
      for (var holder : holders) {
        NODES.forEach(
            id -> draft.put(node(id, random.nextInt(4) == 0 ? NodeState.DOWN : NodeState.READY)));
        if (!orders(holder, List.of(image.id()), List.of()).remove().isEmpty()) {
          left.remove(holder);
        }
      }

      var described = assertThat(left).as("seed %d", seed);
      if (isNamed) {
        described.isEqualTo(holders);
      } else if (isTagged) {
        described.hasSizeGreaterThanOrEqualTo(Math.min(2, holders.size()));
      } else {
        described.isEmpty();
      }
    }
  }
}
