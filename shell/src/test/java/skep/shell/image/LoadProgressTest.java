package skep.shell.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.node.RealSwarm;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.PushedImages;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.oci.ImageArchive;
import skep.protocol.oci.LayerExchange;

/// A node reports the load of an uploaded image, but only to a client that asks for that.
@ExtendWith(RealSwarm.Shared.class)
final class LoadProgressTest {
  private static final long LAYER_BYTES = 4 << 20;

  private final RealSwarm swarm;

  @TempDir Path directory;

  LoadProgressTest(RealSwarm swarm) {
    this.swarm = swarm;
  }

  /// Returns the bytes of the reports.
  private List<Long> upload(char content, String progress) throws IOException {
    var file = directory.resolve("image.tar");
    SampleImages.write(file, String.valueOf(content).repeat((int) LAYER_BYTES));
    var node = swarm.skep("node inspect -f {{.ID}} node2").exits(0).out().strip();
    try (var archive = ImageArchive.open(file)) {
      var config = archive.images().getFirst().config();
      var variant =
          new ImageVariant(
              config.platform(), config.digest(), config.layers(), LAYER_BYTES, List.of());
      var image = PushedImage.of("followed:1", List.of(variant));
      var parameters =
          Map.of(PushedImages.IMAGE, image.reference(), PushedImages.PROGRESS, progress);
      try (var stream =
          TransferStream.open(
              swarm.client(), new TransferRequest(node, PushedImages.RECEIVE, parameters))) {
        var exchange = new LayerExchange(stream);
        for (var layer : exchange.offer(config, List.of())) {
          exchange.sendLayer(archive.layer(layer), false, _ -> {});
        }
        var reports = new ArrayList<Long>();
        exchange.awaitRead(reports::add);
        exchange.awaitLoaded();
        return reports;
      }
    }
  }

  @Test
  void the_reports_add_up_to_the_layers() throws IOException {
    var reports = upload('a', "1");

    assertThat(reports).hasSizeGreaterThan(1);
    assertThat(reports.stream().mapToLong(Long::longValue).sum())
        .isBetween(LAYER_BYTES - (1 << 20), LAYER_BYTES + (1 << 20));
    assertThat(upload('a', "1")).as("an image that the node has").isEmpty();
  }

  /// A client of 0.6.0 would fail on a report.
  @Test
  void a_client_that_does_not_ask_gets_none() throws IOException {
    assertThat(upload('b', "")).isEmpty();
  }
}
