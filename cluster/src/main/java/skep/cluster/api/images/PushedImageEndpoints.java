package skep.cluster.api.images;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.api.WorkerRules;
import skep.core.access.ImageNames;
import skep.core.access.Owners;
import skep.core.images.BuiltTags;
import skep.core.images.ImageCopies;
import skep.core.images.NamedImages;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.ImageRules;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyImages;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Node;
import skep.model.PushedImage;
import skep.protocol.PushedImages;
import skep.protocol.PushedImages.ImageSources;
import skep.protocol.PushedImages.ImageUse;
import skep.protocol.model.ImageSync.ImageReport;

/// The swarm's pushed images, under `/skep/`. Docker's `/images` belongs to each node's Engine.
public final class PushedImageEndpoints {
  private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(3);

  private PushedImageEndpoints() {}

  /// The last two are open to every worker, and tell it only what it needs.
  public static List<Route> routes() {
    return List.of(
        Route.read(PushedImages.PATH, PushedImageEndpoints::list),
        Route.write("POST", PushedImages.PATH, PushedImageEndpoints::push),
        Route.write("DELETE", PushedImages.PATH, PushedImageEndpoints::untag),
        Route.of(
            "POST",
            PushedImages.REPORT_PATH,
            WorkerAccess.NONE,
            new Answerer.Leader(PushedImageEndpoints::report)),
        Route.of(
            "GET",
            PushedImages.SOURCES_PATH + "/{id}",
            WorkerAccess.NONE,
            new Answerer.Leader(PushedImageEndpoints::sources)));
  }

  /// Lists the pushed images. With the query parameter `name`, lists only the image to which that
  /// name resolves for the caller and the given `stack`.
  private static ApiResponse list(ClusterReads reads, Call call) {
    var state = reads.state();
    var names = new ImageNames(state, call.request().query("stack").orElse(""));
    var name = call.request().query("name");
    var meant = name.flatMap(it -> names.findShared(it, call.caller().isAdmin()));
    var shown =
        call.caller().limited().map(user -> Owners.images(user, state)).orElse(image -> image);
    return ApiResponse.json(
        200,
        uses(state).stream()
            .filter(use -> name.isEmpty() || meant.equals(Optional.of(use.image())))
            .map(use -> new ImageUse(shown.apply(use.image()), use.services(), use.isNamed()))
            .toList());
  }

  /// The pushed images that have a name or a use.
  public static List<ImageUse> uses(ClusterState state) {
    var images = state.all(PushedImage.KIND).values();
    var named = NamedImages.of(images.isEmpty() ? ClusterState.EMPTY : state);
    return images.stream()
        .filter(image -> !ImageCopies.isGarbage(image, named))
        .map(image -> new ImageUse(image, ImageRules.services(state, image), named.contains(image)))
        .toList();
  }

  private static CompletableFuture<ApiResponse> push(ClusterWrites writes, Call call) {
    var image = call.body(PushedImage.class);
    return writes.submit(
        call,
        call.flag("content")
            ? new ControlRequest.PushImage(image, true, !call.flag("unnamed"))
            : new ControlRequest.PushImage(image),
        _ -> {
          var nodes = new TreeSet<>(ImageCopies.fetchers(writes.manager().state()));
          image.variants().forEach(variant -> nodes.addAll(variant.nodes()));
          askToReport(writes.manager(), nodes);
          return ApiResponse.empty(201);
        });
  }

  private static CompletableFuture<ApiResponse> untag(ClusterWrites writes, Call call) {
    var name = call.request().query("name").orElse("");
    var stack = call.request().query("stack").orElse("");
    var request = new ControlRequest.UntagImage(name, stack, call.flag("force"));
    return writes.submit(call, request, _ -> ApiResponse.empty(204));
  }

  /// A node without images does not report by itself.
  private static void askToReport(ManagerAccess manager, Collection<String> nodeIds) {
    var request = NodeRequests.post(PushedImages.SYNC_PATH, new TreeMap<>(), "");
    for (var id : nodeIds) {
      var _ = manager.nodeCalls().call(id, request, SYNC_TIMEOUT);
    }
  }

  /// Orders are decided after a read barrier: a deposed leader might have a node remove an image
  /// that it does not know.
  private static CompletableFuture<ApiResponse> report(ManagerAccess manager, Call call) {
    var report = call.body(ImageReport.class);
    var node = call.sender(manager);
    var recorded =
        changesNothing(manager.state(), node, report)
            ? CompletableFuture.completedFuture("")
            : manager.submit(
                UUID.randomUUID().toString(),
                new ControlRequest.ReportImages(node.id(), report.pushed()));
    return ClusterWrites.limited(recorded.thenCompose(_ -> manager.readBarrier()))
        .thenApplyAsync(
            state -> {
              var others = ImageCopies.fetchers(state);
              // Only holders ask others, or two nodes that both fail to fetch would ask in turn.
              if (!others.contains(node.id())) {
                askToReport(manager, others);
              }
              return ApiResponse.json(200, ImageCopies.orders(state, node, report));
            },
            Thread::startVirtualThread);
  }

  private static boolean changesNothing(ClusterState state, Node node, ImageReport report) {
    var named = NamedImages.of(state);
    var now = Instant.now();
    return state.all(PushedImage.KIND).values().stream()
        .allMatch(image ->
            !ImageCopies.isGarbage(image, named)
                && BuiltTags.expired(image, named, now).equals(image)
                && ImageCopies.reported(state, image, node, report.pushed()).equals(image));
  }

  private static CompletableFuture<ApiResponse> sources(ManagerAccess manager, Call call) {
    var state = manager.state();
    var node = call.sender(manager);
    var access = WorkerRules.accessOf(call, state);
    if (access == WorkerAccess.NONE
        && !ImageCopies.isNeededOn(state, node.id(), call.id())
        && !CopyImages.isNeededOn(state, node.id(), call.id())) {
      throw WorkerRules.refused(access, state);
    }
    var variant =
        state
            .object(PushedImage.KIND, call.id())
            .flatMap(image -> image.variantFor(node))
            .orElseThrow(() ->
                new ControlException(Kind.NOT_FOUND, "it was not pushed for this node's platform"));
    var holders =
        ImageCopies.sources(state, variant).stream().filter(id -> !id.equals(node.id())).toList();
    return CompletableFuture.completedFuture(
        ApiResponse.json(200, new ImageSources(variant.config(), holders)));
  }
}
