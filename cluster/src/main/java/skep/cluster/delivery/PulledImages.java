package skep.cluster.delivery;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineImages.EngineImage;

/// The images that skep pulled on this node: the only pulled ones that it may remove. An image that
/// was there before is somebody else's, and so is one that somebody has tagged since. Thread-safe.
final class PulledImages {
  private final EngineImages engine;
  private final Path file;

  /// One line of the file.
  ///
  /// @param tags that the image had after the pull
  record Pull(String reference, String id, List<String> tags) {}

  /// @param names all by which a spec may name the image
  /// @param removable the name or id by which to remove it
  record PulledImage(Pull pull, List<String> names, String removable) {}

  PulledImages(EngineImages engine, Path file) {
    this.engine = engine;
    this.file = file;
  }

  boolean isEmpty() {
    return !Files.exists(file);
  }

  /// Records a pull, unless it has brought nothing or has moved somebody else's tag.
  ///
  /// @param before the id that the name had; empty if the engine had no such image
  synchronized void add(String reference, Optional<String> before) throws IOException {
    var pulls = read();
    var image = engine.find(reference).filter(found -> !before.equals(Optional.of(found.id())));
    if (image.isPresent()
        && (before.isEmpty()
            || pulls.stream().anyMatch(pull -> pull.reference().equals(reference)))) {
      var pull = new Pull(reference, image.get().id(), image.get().tags());
      if (!pulls.contains(pull)) {
        pulls.add(pull);
        write(pulls);
      }
    }
  }

  /// Those that are still skep's, in the order of their pulls; forgets the others.
  synchronized List<PulledImage> current() throws IOException {
    var pulls = read();
    var current = new ArrayList<PulledImage>();
    for (var pull : pulls) {
      var image = engine.find(pull.id()).filter(found -> pull.tags().containsAll(found.tags()));
      if (image.isEmpty()) {
        continue;
      }
      if (engine.find(pull.reference()).map(EngineImage::id).equals(image.map(EngineImage::id))) {
        current.add(new PulledImage(pull, names(image.get(), pull.reference()), pull.reference()));
      } else if (image.get().tags().isEmpty()) {
        // A later pull has moved the tag.
        current.add(new PulledImage(pull, names(image.get(), pull.id()), pull.id()));
      }
    }
    if (current.size() < pulls.size()) {
      write(current.stream().map(PulledImage::pull).toList());
    }
    return current;
  }

  private static List<String> names(EngineImage image, String own) {
    return Stream.of(List.of(own), image.tags(), image.digests()).flatMap(List::stream).toList();
  }

  private List<Pull> read() throws IOException {
    var pulls = new ArrayList<Pull>();
    for (var line : isEmpty() ? List.<String>of() : Files.readAllLines(file)) {
      var words = List.of(line.split(" "));
      if (words.size() >= 2) {
        pulls.add(new Pull(words.get(0), words.get(1), words.subList(2, words.size())));
      }
    }
    return pulls;
  }

  private void write(List<Pull> pulls) throws IOException {
    if (pulls.isEmpty()) {
      Files.deleteIfExists(file);
      return;
    }
    Directories.createPrivate(Objects.requireNonNull(file.getParent()));
    AtomicFile.at(file)
        .write(
            pulls.stream()
                .map(pull ->
                    pull.reference() + " " + pull.id() + " " + String.join(" ", pull.tags()))
                .collect(Collectors.joining("\n", "", "\n")));
  }
}
