package skep.project.files;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import skep.base.Failures;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.MountSources;
import skep.client.MountSources.DeclaredVolumes;
import skep.client.TransferRequest;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeMounts.VolumesFrom;
import skep.model.ClusterObject;
import skep.model.ContainerSpec.Mount;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Volume.Storage;
import skep.model.VolumeInfo.CopyRole;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.spec.DataMounts;
import skep.text.ImageName;
import skep.text.JsonText;
import skep.text.Value;
import skep.tree.Utf8Paths;
import skep.view.SafeText;

/// Mounts a named volume at each `VOLUME` of an image that nothing else mounts. The scheduler must
/// know of it before the first task, so an image that no node has is pulled on one.
///
/// The volume of a one-shot or job is scratch, unless another service inherits it. A migration in a
/// database's image never writes there, and a home would stop all deployments when its host dies.
record ImageVolumeMounts(ProjectContext context, SwarmFacts facts, FilePlan plan) {
  private static final int NODES_TRIED = 3;

  /// Between two lines about one download.
  private static final Duration PROGRESS_PERIOD = Duration.ofSeconds(10);

  /// @param mayPull false for a dry run
  /// @return by service, what its image declares, where that is known
  SortedMap<String, DeclaredVolumes> add(
      List<ServiceMounts> services, List<VolumesFrom> volumesFrom, boolean mayPull) {
    var declared = new TreeMap<String, CompletableFuture<DeclaredVolumes>>();
    for (var service : services) {
      var known = reported(image(service));
      if (known.isPresent()) {
        declared.put(image(service), CompletableFuture.completedFuture(known.get()));
      } else if (mayPull && !declared.containsKey(image(service))) {
        declared.put(image(service), pull(service, declared.size()));
      }
    }
    var own = new TreeMap<String, SortedMap<Path, MountJson>>();
    var images = new TreeMap<String, DeclaredVolumes>();
    for (var service : services) {
      var image = Optional.ofNullable(declared.get(image(service))).flatMap(f -> await(service, f));
      image.ifPresent(found -> images.put(service.name(), found));
      var paths = image.map(DeclaredVolumes::paths);
      if (!mayPull && paths.isEmpty()) {
        plan.row(service.name(), "image", "not pulled yet; each VOLUME in it will get a volume");
      }
      own.put(service.name(), add(service, paths.orElseGet(() -> deployed(service)), volumesFrom));
    }
    new InheritedVolumes(facts, plan, services, own).add(volumesFrom);
    for (var service : services) {
      own.getOrDefault(service.name(), new TreeMap<>())
          .forEach((target, mount) -> show(service, target, mount));
    }
    return images;
  }

  private String image(ServiceMounts service) {
    return SwarmFacts.imageOf(service, facts.deployed());
  }

  private Optional<DeclaredVolumes> reported(String image) {
    var found =
        facts.sources().values().stream()
            .flatMap(node -> node.images().stream())
            .filter(each -> each.image().equals(image))
            .toList();
    var paths = new TreeSet<String>();
    found.forEach(each -> paths.addAll(each.paths()));
    var ports = found.stream().flatMap(each -> each.ports().stream()).distinct().sorted().toList();
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(new DeclaredVolumes(image, List.copyOf(paths), ports));
  }

  /// While the image is unknown, the service keeps the volumes that it has.
  private List<String> deployed(ServiceMounts service) {
    return facts.mountsOf(service.name()).stream()
        .filter(mount -> facts.mounts(mount, name(service, mount.target())))
        .map(Mount::target)
        .toList();
  }

  private static String name(ServiceMounts service, String target) {
    return ComposeApp.anonymousVolume(service.name(), target);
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
    context.warn("Reading the volumes of " + ImageName.withoutDigest(image(service)));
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
    for (int attempt = 0; attempt < SwarmFacts.ATTEMPTS && !nodes.isEmpty(); attempt++) {
      if (attempt > 0) {
        SwarmFacts.pause(context, attempt);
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
    sendLogin(node, image(service));
    var request =
        new TransferRequest(node.id(), MountSources.PULL, Map.of(MountSources.WITH_PROGRESS, "1"));
    try (var stream = context.api().transfer(request)) {
      stream.writeText(
          JsonText.write(SpecJson.template(SpecJson.withImage(service.spec(), image(service)))));
      var text = stream.readText();
      var dueAt = Instant.MIN;
      while (!text.startsWith("{")) {
        var now = context.pacer().now();
        if (!now.isBefore(dueAt)) {
          dueAt = now.plus(PROGRESS_PERIOD);
          context.warn(SafeText.line("%s  %s: %s".formatted(service.name(), node.name(), text)));
        }
        text = stream.readText();
      }
      return ModelJson.read(DeclaredVolumes.class, text);
    }
  }

  /// Has the leader give the node the swarm's login for the image, if there is one.
  private void sendLogin(Node node, String image) {
    try {
      context
          .api()
          .post(
              ApiPath.of("skep", "registry-pull").with("node", node.id()).with("image", image), "");
    } catch (ApiException _) {
      // Earlier versions store no logins, and the pull reports any other failure.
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
          "check the image's name and the registry login; nothing was changed");
    } catch (InterruptedException e) {
      throw UserError.interrupted("interrupted", "nothing was changed");
    }
  }

  /// @return the added mounts, by target
  private SortedMap<Path, MountJson> add(
      ServiceMounts service, List<String> paths, List<VolumesFrom> volumesFrom) {
    boolean isShared = volumesFrom.stream().anyMatch(from -> from.source().equals(service.name()));
    var added = new TreeMap<Path, MountJson>();
    for (var path : paths) {
      var target = Path.of("/").resolve(Utf8Paths.of(path)).normalize();
      if (!service.targets().contains(target)) {
        var mount = mount(facts.stack(), service.name(), target);
        if (service.runsToCompletion() && !isShared && !hasData(service, mount)) {
          mount = MountJson.of(DataMounts.asScratch(mount.json()));
        }
        service.put(mount);
        added.put(target, mount);
      }
    }
    return added;
  }

  /// Whether an earlier deployment has treated the volume as data, which it then remains.
  private boolean hasData(ServiceMounts service, MountJson mount) {
    var name = mount.source();
    return facts.mountsOf(service.name()).stream()
            .anyMatch(
                each ->
                    facts.mounts(each, name) && DataMounts.spec(each).storage() != Storage.SCRATCH)
        || facts
            .volume(name.replace("{{.Task.Slot}}", "1"))
            .filter(volume -> !volume.copies(CopyRole.HOME).isEmpty())
            .isPresent();
  }

  /// The mount of a service's own volume for a `VOLUME`.
  static MountJson mount(String stack, String service, Path target) {
    var name = ComposeApp.anonymousVolume(service, Utf8Paths.text(target));
    var labels = Map.of(ClusterObject.STACK_LABEL, Value.of(stack));
    return MountJson.of("volume", name, target, true).withLabels(labels);
  }

  private void show(ServiceMounts service, Path target, MountJson mount) {
    var name = mount.source();
    if (service.mountAt(target).equals(Optional.of(mount))
        && !facts.isMounted(service.name(), name)) {
      plan.row(
          "VOLUME " + Utf8Paths.text(target),
          (ServiceMounts.isScratch(mount) ? "scratch volume " : "volume ")
              + name.replace("{{.Task.Slot}}", "SLOT"),
          "declared by the image of " + service.name());
    }
  }
}
