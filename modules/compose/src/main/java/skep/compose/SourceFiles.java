package skep.compose;

import static skep.compose.ComposePaths.resolve;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.base.text.TextFile;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeProject.Source;

/// The files of one reading. Each is read and parsed once. Not thread-safe.
final class SourceFiles {
  /// What Docker Compose fetches from a registry or with git.
  private static final Pattern REMOTE =
      Pattern.compile("(oci|https?|git|ssh)://|[\\w.-]+@[\\w.-]+:|github\\.com/");

  private final Source source;
  private final ComposeFaults faults;
  private final SortedMap<String, Optional<byte[]>> contents = new TreeMap<>();
  private final SortedMap<String, Optional<Mapping>> documents = new TreeMap<>();

  /// The references that look remote, by the path that they would have as local files.
  private final SortedMap<String, String> remote = new TreeMap<>();

  final VariableLog log = new VariableLog();

  SourceFiles(Source source, ComposeFaults faults) {
    this.source = source;
    this.faults = faults;
  }

  /// Empty when there is no such file. One that cannot be read is a fault, and has no bytes.
  ///
  /// @param key the one that names the file, for messages
  Optional<byte[]> bytes(String path, ComposeNode.Place place, String key) {
    try {
      return read(path);
    } catch (IllegalArgumentException e) {
      faults.fault(place, key, "%s: %s".formatted(shown(path), e.getMessage()));
      return Optional.of(new byte[0]);
    }
  }

  /// Whether the file has been read, and holds only white space.
  boolean isBlank(String path) {
    return contents
        .getOrDefault(path, Optional.empty())
        .filter(bytes -> TextFile.decode(bytes).isBlank())
        .isPresent();
  }

  private Optional<byte[]> read(String path) {
    return contents.computeIfAbsent(path, source.files()::read);
  }

  /// The files that were found so far, by path.
  SortedMap<String, byte[]> contents() {
    var found = new TreeMap<String, byte[]>();
    contents.forEach((path, bytes) -> bytes.ifPresent(read -> found.put(path, read)));
    return found;
  }

  /// The paths of those that are Compose files.
  Set<String> documents() {
    return documents.keySet();
  }

  /// The path of the Compose file that `reference` names from `directory`.
  String locate(String directory, String reference) {
    var path = resolve(directory, reference);
    if (REMOTE.matcher(reference).lookingAt()) {
      // A URL may hold a token.
      remote.put(path, reference.replaceFirst("://[^/]*@", "://"));
    }
    return path;
  }

  /// A Compose file as it is written; empty after a fault.
  Optional<Mapping> yaml(String path) {
    return documents.computeIfAbsent(path, this::parse);
  }

  private Optional<Mapping> parse(String path) {
    try {
      var bytes = read(path);
      if (bytes.isEmpty()) {
        faults.fault(
            ComposeNode.Place.NOWHERE,
            "",
            remote.containsKey(path)
                ? remote.get(path)
                    + ": remote Compose files are not supported; download or clone it, and name the local file"
                : shown(path) + ": there is no such file");
      }
      return bytes.flatMap(read -> ComposeYaml.read(shown(path), read, faults));
    } catch (IllegalArgumentException e) {
      faults.fault(ComposeNode.Place.NOWHERE, "", "%s: %s".formatted(shown(path), e.getMessage()));
      return Optional.empty();
    }
  }

  /// `outer`, and below them the variables of `DIRECTORY/.env` if that is a file.
  Variables withDotEnv(Variables outer, String directory) {
    var path = directory + "/.env";
    // Python's virtual environments often have this name.
    return source.files().isDirectory(path) || bytes(path, ComposeNode.Place.NOWHERE, "").isEmpty()
        ? outer
        : withEnvFiles(outer, List.of(path));
  }

  /// `outer`, and below them the variables of these files, a later file over an earlier one.
  Variables withEnvFiles(Variables outer, List<String> paths) {
    return withEnvFiles(outer, paths, new TreeMap<>());
  }

  /// @param lowest variables below those of the files
  Variables withEnvFiles(Variables outer, List<String> paths, SortedMap<String, String> lowest) {
    var values = new TreeMap<>(lowest);
    var given = new TreeMap<String, GivenValue>();
    for (var path : paths) {
      var bytes = bytes(path, ComposeNode.Place.NOWHERE, "");
      if (bytes.isEmpty()) {
        faults.fault(ComposeNode.Place.NOWHERE, "", shown(path) + ": there is no such file");
      } else {
        log.definitions(bytes.get());
        var read = EnvFile.read(shown(path), bytes.get(), outer, values, faults);
        given.putAll(VariableLog.withOrigins(read, path, bytes.get()));
        values.putAll(read);
      }
    }
    given.forEach((name, value) -> log.given.putIfAbsent(name, value));
    return outer.over(values);
  }

  /// A path as the caller would write it.
  String shown(String path) {
    var prefix = source.directory() + "/";
    return path.equals("-")
        ? "standard input"
        : path.startsWith(prefix) ? path.substring(prefix.length()) : path;
  }
}
