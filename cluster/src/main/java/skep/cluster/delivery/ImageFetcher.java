package skep.cluster.delivery;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.cluster.delivery.NodeImages.ImageLeader;
import skep.cluster.transfer.Transfers;
import skep.model.NodeAbility;
import skep.protocol.PushedImages;
import skep.protocol.PushedImages.ImageSources;
import skep.protocol.TransferRequest;
import skep.protocol.oci.LayerExchange;
import skep.text.Failures;

/// Gets a pushed image from other nodes. A holder serves few readers at a time, and each reader
/// becomes a holder, so the number of copies multiplies with each round.
record ImageFetcher(ImageLeader leader, Transfers transfers, ImageStore store) {
  /// The error of a holder that has enough readers.
  static final String BUSY = "the node is busy sending images";

  private static final List<String> TEMPORARY = List.of(BUSY, NodeAbility.ENGINE_SILENT.reason());
  private static final Duration BUSY_PAUSE = Duration.ofMillis(500);
  private static final int BUSY_ROUNDS_MAX = 3_600;

  /// @throws skep.client.ApiException when the leader does not name the holders
  void fetch(String reference, FetchProgress progress) throws IOException {
    var failures = new LinkedHashMap<String, String>();
    for (int round = 0; round < BUSY_ROUNDS_MAX; round++) {
      var sources = leader.sources(ImageStore.id(reference));
      var holders = new ArrayList<>(sources.nodes());
      holders.removeAll(failures.keySet());
      if (holders.isEmpty()) {
        throw new IOException(
            failures.isEmpty()
                ? "no node that is Ready has it; start one that does, or push it again"
                : String.join("; ", failures.values()));
      }
      Collections.shuffle(holders);
      for (var holder : holders) {
        try {
          fetchFrom(holder, reference, sources, progress);
          return;
        } catch (IOException e) {
          if (!TEMPORARY.contains(Failures.message(e))) {
            failures.put(holder, Failures.message(e));
          }
        }
      }
      progress.waiting();
      pause();
    }
    throw new IOException("all nodes that have it are busy, or their Engines do not answer");
  }

  private void fetchFrom(
      String holder, String reference, ImageSources sources, FetchProgress progress)
      throws IOException {
    var request =
        new TransferRequest(holder, PushedImages.SEND, Map.of(PushedImages.IMAGE, reference));
    try (var stream = transfers.open(request)) {
      store.receive(reference, Optional.of(sources.config()), new LayerExchange(stream), progress);
    }
  }

  private static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(BUSY_PAUSE);
    } catch (InterruptedException e) {
      throw Failures.interrupted("the node's daemon is stopping");
    }
  }
}
