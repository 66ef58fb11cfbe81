package skep.project.env;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import skep.compose.ComposeApp;
import skep.compose.GivenValue;
import skep.model.StoredFile.SecretReference;
import skep.project.files.GitFiles;
import skep.project.stack.SpecJson;
import skep.protocol.tree.Utf8Paths;
import skep.text.Value;

/// Compares this machine's values with saved ones, for `up` and for `up --restore`. A value in a
/// file that git tracks is part of the code, and never conflicts with a saved one. Git runs at the
/// first question about a file.
public final class ValueComparison {
  private final String directory;
  private Optional<GitFiles> git = Optional.empty();

  /// @param directory of the project, absolute
  public ValueComparison(String directory) {
    this.directory = directory;
  }

  String directory() {
    return directory;
  }

  private GitFiles git() {
    git = git.or(() -> Optional.of(GitFiles.in(Utf8Paths.of(directory))));
    return git.orElseThrow();
  }

  /// @param file empty for the environment
  public boolean isTracked(String file) {
    return !file.isEmpty() && git().tracks(file);
  }

  /// Whether git can tell which files it tracks.
  boolean isInGit() {
    return git().problem().isEmpty();
  }

  /// Whether this machine has another value of its own.
  public boolean differs(@Nullable GivenValue own, GivenValue saved) {
    return own != null && !own.isSameAs(saved) && !isTracked(own.file());
  }

  /// Returns the base64 data and the files of the project's secrets and configs, by keys such as
  /// `secret NAME`.
  public static SortedMap<String, GivenValue> filesOf(ComposeApp app) {
    var files = new TreeMap<String, GivenValue>();
    for (var use : app.mounts().files()) {
      var defined = use.isSecret() ? app.specs().secrets() : app.specs().configs();
      var file = Utf8Paths.of(app.directory()).relativize(Utf8Paths.of(use.source()));
      var spec = app.specs().services().getOrDefault(use.service(), Value.nothing());
      for (var reference : SpecJson.container(spec).files()) {
        var own = defined.get(reference.name());
        if (own != null
            && (reference instanceof SecretReference) == use.isSecret()
            && Utf8Paths.of(reference.path()).normalize().equals(Utf8Paths.of(use.target()))) {
          files.put(
              (use.isSecret() ? "secret " : "config ") + reference.name(),
              new GivenValue(own.get("Data").text(), Utf8Paths.text(file)));
        }
      }
    }
    return files;
  }
}
