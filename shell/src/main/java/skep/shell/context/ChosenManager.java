package skep.shell.context;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.shell.context.Contexts.Way;
import skep.shell.context.DaemonChannel.Fitness;

/// The host that a context's last search for a manager has chosen. It is stored beside the context,
/// so that no command overwrites a change that bootstrap makes to the context meanwhile.
///
/// @param swarmId empty until a manager has reported it
record ChosenManager(String url, Fitness fitness, String swarmId, Instant at) {
  static final ChosenManager NONE = new ChosenManager("", Fitness.MANAGER, "", Instant.EPOCH);

  /// A search that found nothing better is not repeated sooner, because firewalls limit logins.
  private static final Duration SEARCH_PAUSE = Duration.ofSeconds(30);

  static ChosenManager read(Path file) {
    try {
      var lines = Files.readAllLines(file);
      return lines.size() < 3
          ? NONE
          : new ChosenManager(
              lines.get(0),
              Fitness.valueOf(lines.get(1)),
              lines.get(2),
              Files.getLastModifiedTime(file).toInstant());
    } catch (IOException | IllegalArgumentException _) {
      return NONE;
    }
  }

  void write(Path file) {
    try {
      AtomicFile.at(file)
          .concurrent()
          .unsynced()
          .write(url + "\n" + fitness + "\n" + swarmId + "\n");
    } catch (IOException _) {
      // The next command searches again.
    }
  }

  /// Whether a recent search has had the same result.
  boolean isRepeatedBy(Way way, Fitness found) {
    return url.equals(way.url())
        && fitness == found
        && Duration.between(at, Instant.now()).abs().compareTo(SEARCH_PAUSE) < 0;
  }

  /// The context's managers. If the chosen host is one of the context's other hosts, it has been
  /// promoted since, and comes first.
  List<Way> knownManagers(Contexts.Context context) {
    var promoted = context.others().orElse(List.of()).stream().filter(way -> way.url().equals(url));
    return Stream.concat(promoted, context.managers().stream()).toList();
  }
}
