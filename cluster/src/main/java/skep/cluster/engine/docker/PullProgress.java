package skep.cluster.engine.docker;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// What the Engine has reported of one attempt to pull an image. Times are those of
/// [System#nanoTime]. Thread-safe.
final class PullProgress {
  private static final Duration RATE_PERIOD = Duration.ofSeconds(2);
  private static final String DOWNLOADING = "Downloading";
  private static final String EXTRACTING = "Extracting";

  /// One line of the Engine's progress.
  record PullLine(String layer, String status, long current, long total) {}

  private record LayerBytes(long current, long total) {}

  /// The last line of each layer and status. The containerd store repeats its lines ten times a
  /// second, also when nothing arrives.
  private final Map<String, PullLine> lines = new TreeMap<>();

  private final Map<String, LayerBytes> layers = new TreeMap<>();
  private long changedAt;
  private boolean isExtracting;
  private long sampledAt;
  private long sampledBytes;
  private Optional<String> text = Optional.empty();

  PullProgress(long now) {
    changedAt = now;
    sampledAt = now;
  }

  /// @return whether the line shows that data was received or unpacked
  synchronized boolean add(PullLine line, long now) {
    if (line.equals(lines.put(line.layer() + " " + line.status(), line))) {
      return false;
    }
    changedAt = now;
    isExtracting = line.status().equals(EXTRACTING);
    if (line.status().equals(DOWNLOADING)) {
      layers.put(
          line.layer(), new LayerBytes(line.current(), Math.max(line.current(), line.total())));
      return true;
    } else if (line.status().equals("Download complete")) {
      layers.computeIfPresent(line.layer(), (_, was) -> new LayerBytes(was.total(), was.total()));
      return true;
    }
    return isExtracting;
  }

  synchronized Duration silence(long now) {
    return Duration.ofNanos(now - changedAt);
  }

  /// The text for the tasks' status; empty while there is nothing to say. It keeps changing only
  /// while this pull or the queue before it advances, which is what extends the wait of `up`.
  /// Clients show only texts that begin with "downloading".
  synchronized Optional<String> describe(PullPace pace, long now) {
    long bytes = layers.values().stream().mapToLong(LayerBytes::current).sum();
    if (pace != PullPace.MOVING) {
      long minutes = silence(now).toMinutes();
      sample(
          pace == PullPace.QUEUED
              ? "downloading: queued behind other images"
                  + (minutes == 0 ? "" : " for " + minutes + " min")
              : "downloading: waiting for data",
          bytes,
          now);
    } else if (now - sampledAt >= RATE_PERIOD.toNanos()) {
      if (bytes != sampledBytes) {
        long total = layers.values().stream().mapToLong(LayerBytes::total).sum();
        // The count falls when the Engine starts a layer again.
        double rate = Math.max(0, bytes - sampledBytes) * 1e9 / (now - sampledAt);
        sample(
            "downloading %s of %s, %s/s"
                .formatted(size((double) bytes), size((double) total), size(rate)),
            bytes,
            now);
      } else if (isExtracting) {
        sample("downloading: unpacking layers", bytes, now);
      }
    }
    return text;
  }

  private void sample(String said, long bytes, long now) {
    text = Optional.of(said);
    sampledBytes = bytes;
    sampledAt = now;
  }

  private static String size(double bytes) {
    return bytes < 1e6
        ? String.format(Locale.ROOT, "%.0f kB", bytes / 1e3)
        : String.format(Locale.ROOT, bytes < 1e7 ? "%.1f MB" : "%.0f MB", bytes / 1e6);
  }
}
