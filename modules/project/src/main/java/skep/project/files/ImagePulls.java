package skep.project.files;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.ImagesApi;
import skep.common.UserError;
import skep.health.SafeText;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.PushedImage;
import skep.project.stack.SpecJson;
import skep.protocol.MountSources;
import skep.protocol.MountSources.DeclaredVolumes;
import skep.protocol.TransferRequest;
import skep.text.Failures;
import skep.text.ImageName;
import skep.text.JsonText;

/// Reads what images declare, by pulling each on one node.
record ImagePulls(NodeReader reader, SwarmFacts facts) {
  private static final int NODES_TRIED = 3;

  /// Between two lines about one download.
  private static final Duration PROGRESS_PERIOD = Duration.ofSeconds(10);

  /// Pulls all at once.
  ///
  /// @return by image; without one that cannot be pulled, if its service runs it already
  /// @throws UserError if another one cannot be pulled
  SortedMap<String, DeclaredVolumes> declared(List<ServiceMounts> services) {
    var pulls = new TreeMap<String, CompletableFuture<DeclaredVolumes>>();
    for (var service : services) {
      if (!pulls.containsKey(image(service))) {
        pulls.put(image(service), pull(service, pulls.size()));
      }
    }
    var declared = new TreeMap<String, DeclaredVolumes>();
    for (var service : services) {
      await(service, Objects.requireNonNull(pulls.get(image(service))))
          .ifPresent(found -> declared.put(image(service), found));
    }
    return declared;
  }

  private String image(ServiceMounts service) {
    return SwarmFacts.imageOf(service, facts.deployed());
  }

  /// @param turn spreads the pulls over the nodes
  private CompletableFuture<DeclaredVolumes> pull(ServiceMounts service, int turn) {
    var nodes =
        new ArrayList<>(
            facts.nodes().stream().filter(n -> facts.sourcesOn(n).error().isEmpty()).toList());
    Collections.rotate(nodes, turn);
    nodes.sort(
        Comparator.comparing(
            node -> !service.allows(node) || node.spec().availability() != Availability.ACTIVE));
    reader.context().warn("Reading the volumes of " + ImageName.withoutDigest(image(service)));
    return CompletableFuture.supplyAsync(
        () -> pullOnAny(service, nodes), Thread::startVirtualThread);
  }

  /// No node got as far as the pull, so the image is not at fault.
  private static final class NoNode extends IOException {
    private static final long serialVersionUID = 1L;

    NoNode(String why) {
      super(why);
    }
  }

  private DeclaredVolumes pullOnAny(ServiceMounts service, List<Node> nodes) {
    var silent =
        facts.nodes().stream().map(node -> node.name() + ": " + facts.sourcesOn(node).error());
    IOException failure = new NoNode(silent.limit(NODES_TRIED).collect(joining("; ")));
    for (int attempt = 0; attempt < NodeReader.ATTEMPTS && !nodes.isEmpty(); attempt++) {
      if (attempt > 0) {
        reader.pause(attempt);
      }
      for (var node : nodes.stream().limit(NODES_TRIED).toList()) {
        try {
          return pullOn(node, service);
        } catch (ApiException e) {
          failure = failure instanceof NoNode ? new NoNode(ApiException.reason(e)) : failure;
        } catch (IOException e) {
          failure = e;
        }
      }
      if (!(failure instanceof NoNode)) {
        break;
      }
    }
    throw new CompletionException(failure);
  }

  /// @throws ApiException if the node cannot be reached
  private DeclaredVolumes pullOn(Node node, ServiceMounts service) throws IOException {
    if (PushedImage.idIn(image(service)).isEmpty()) {
      sendLogin(node, image(service));
    }
    var request =
        new TransferRequest(node.id(), MountSources.PULL, Map.of(MountSources.WITH_PROGRESS, "1"));
    try (var stream = reader.context().query(request)) {
      stream.writeText(
          JsonText.write(SpecJson.template(SpecJson.withImage(service.spec(), image(service)))));
      var text = stream.readText();
      var dueAt = Instant.MIN;
      while (!text.startsWith("{")) {
        var now = reader.context().now();
        if (!now.isBefore(dueAt)) {
          dueAt = now.plus(PROGRESS_PERIOD);
          reader
              .context()
              .warn(SafeText.line("%s  %s: %s".formatted(service.name(), node.name(), text)));
        }
        text = stream.readText();
      }
      return ModelJson.read(DeclaredVolumes.class, text);
    }
  }

  /// Has the leader give the node the swarm's login for the image, if there is one.
  private void sendLogin(Node node, String image) {
    try {
      var _ = reader.context().get(ImagesApi.sendLogin(node.id(), image));
    } catch (ApiException _) {
      // If the image needs the login, the pull reports that.
    }
  }

  private Optional<DeclaredVolumes> await(
      ServiceMounts service, CompletableFuture<DeclaredVolumes> image) {
    try {
      return Optional.of(image.get());
    } catch (ExecutionException e) {
      if (SwarmFacts.deployedImage(service, facts.deployed()).isPresent()) {
        return Optional.empty();
      }
      if (e.getCause() instanceof UnreachableException silent) {
        throw silent;
      }
      if (e.getCause() instanceof NoNode none) {
        throw new UserError(
            Exit.FAILED,
            "no node responds to read the image of %s: %s"
                .formatted(service.name(), none.getMessage()),
            "the nodes may be busy or down: see `skep node ls`, and try again; nothing was changed");
      }
      // If a task pulled it later, it would keep its data in a volume that ends with the task.
      throw new UserError(
          Exit.FAILED,
          "cannot pull the image of %s: %s"
              .formatted(
                  service.name(), Failures.message(Optional.ofNullable(e.getCause()).orElse(e))),
          "check the image's name; a private one needs `skep registry login`; nothing was changed");
    } catch (InterruptedException e) {
      throw UserError.interrupted("interrupted", "nothing was changed");
    }
  }
}
