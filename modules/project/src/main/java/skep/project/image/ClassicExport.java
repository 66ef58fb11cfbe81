package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.stream.IntStream;
import skep.protocol.oci.ImageConfig;
import skep.text.JsonText;

/// Reads single layers from the classic store, by a push to a [LoopbackRegistry] that claims to
/// have the others. The Engine asks only about layers that it has pulled or pushed before, at any
/// registry. So it sends each layer that was built on this machine once, wanted or not.
record ClassicExport(DockerCli docker, InspectedImage image, ImageProgress progress) {
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
  private static final long BYTES_PER_SECOND_MIN = 2 << 20;

  LocalLayers read(List<String> wanted) throws IOException {
    var host = docker.output("context", "inspect", "--format", "{{.Endpoints.docker.Host}}");
    if (!host.startsWith("unix://")) {
      throw apart();
    }
    var uploads = new UploadedBlobs(image, () -> progress.watch(docker.newFile()));
    try (var registry = LoopbackRegistry.open(uploads)) {
      // A socket may lead to another machine, whose loopback port must not get the image.
      var _ = docker.runWithin(PROBE_TIMEOUT, "pull", registry.probeReference());
      if (!registry.wasProbed()) {
        throw apart();
      }
      var name = docker.temporaryName(registry.repository());
      var _ = docker.output("tag", image.id(), name);
      registry.claim(digest -> !digest.equals(image.id()));
      push(name);
      var config = uploads.config();
      if (!uploads.layers().keySet().containsAll(wanted)) {
        // The first push's manifest has told the digests by which the Engine asks.
        var digests = registry.manifestLayers();
        var others = new HashSet<String>();
        for (int i = 0; i < Math.min(digests.size(), image.layers().size()); i++) {
          var layer = image.layers().get(i);
          if (!wanted.contains(layer) || uploads.layers().containsKey(layer)) {
            others.add(digests.get(i));
          }
        }
        registry.claim(others::contains);
        push(name);
      }
      return new LocalLayers(config, sizes(config), uploads.layers());
    }
  }

  private static IOException apart() {
    return new IOException(
        "the Docker Engine has the classic image store, and does not share this machine's loopback interface");
  }

  private void push(String name) throws IOException {
    var timeout = Duration.ofMinutes(1).plusSeconds(image.bytes() / BYTES_PER_SECOND_MIN);
    var result = docker.runWithin(timeout, "push", name);
    if (!result.isOk()) {
      throw new IOException("docker push: " + result.why());
    }
  }

  /// `docker history` lists the steps of the config in reverse, also those without a layer.
  private List<Long> sizes(ImageConfig config) throws IOException {
    var steps = JsonText.read(new String(config.bytes(), UTF_8)).get("history").items();
    var history = docker.output("history", "--human=false", "--format", "{{.Size}}", image.id());
    var lines = history.lines().toList().reversed();
    var sizes =
        IntStream.range(0, Math.min(steps.size(), lines.size()))
            .filter(i -> !steps.get(i).get("empty_layer").isTrue())
            .mapToObj(i -> Long.valueOf(lines.get(i)))
            .toList();
    if (sizes.size() != config.layers().size()) {
      throw new IOException("its history does not list its layers");
    }
    return sizes;
  }
}
