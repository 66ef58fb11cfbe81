package skep.cluster.delivery;

import java.util.Optional;
import java.util.function.LongSupplier;
import skep.text.ByteSize;

/// Describes the fetch of a pushed image in the status of the tasks that wait for it. Clients show
/// only texts that begin with "downloading". The text changes only when the fetch advances, because
/// each change extends the wait of `up`. Thread-safe.
final class FetchProgress implements ReceiveListener {
  private final LongSupplier nanoTime;
  private Optional<ReceiveStep> step = Optional.empty();
  private Optional<String> text = Optional.empty();
  private long stepNanos;
  private long lastNanos;
  private long stepBytes;

  FetchProgress(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    lastNanos = nanoTime.getAsLong();
  }

  /// All nodes that have the image are busy.
  synchronized void waiting() {
    step = Optional.empty();
    lastNanos = nanoTime.getAsLong();
    text = Optional.of("downloading: waiting for a node that has the image");
  }

  @Override
  public synchronized void advanced(ReceiveStep next, int bytes) {
    if (!step.equals(Optional.of(next))) {
      step = Optional.of(next);
      stepNanos = lastNanos;
      stepBytes = 0;
    }
    lastNanos = nanoTime.getAsLong();
    stepBytes += bytes;
    var size = ByteSize.format(stepBytes);
    var rate = ByteSize.format(stepBytes * 1000 / Math.max(1, (lastNanos - stepNanos) / 1_000_000));
    text =
        Optional.of(
            switch (next) {
              case COPY -> "downloading from another node: %s at %s/s".formatted(size, rate);
              case LOAD -> "downloading: %s loaded at %s/s".formatted(size, rate);
              case UNPACK -> "downloading: unpacking layers";
            });
  }

  synchronized Optional<String> text() {
    return text;
  }
}
