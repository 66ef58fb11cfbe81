package skep.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.text.Hashes;
import skep.text.JsonText;

/// Stack files that people have published, as listed in `public-stacks.txt`. Each line is a
/// repository, a commit, a path and the expected result: the digest of the stack's documents and in
/// which fields Docker's own program asked for something else (`=`: in none), or `refused`, which
/// is what both do.
///
/// `-Dskep.stacks=DIRECTORY` has the files of those commits, as `OWNER/NAME/PATH`;
/// `-Dskep.rewrite=true` asks Docker's program again and writes the results.
@Tag("slow")
@Tag("long")
class PublicStacksTest {
  private static final Path LIST = Path.of("src/test/resources/compose/public-stacks.txt");

  /// Fields in which skep does better than Docker's client: `container_name` is found by DNS, and
  /// containers have the options that Docker's services lack, `tmpfs` and SELinux labels. Networks
  /// with the driver `bridge` become overlay networks. `docker-refuses`: a file of today's Compose.
  /// `skep-refuses`: services that wait for each other, which Docker's swarms start in any order.
  private static final List<String> IMPROVED =
      List.of(
          "=",
          "Aliases",
          "Driver",
          "SkepOptions",
          "tmpfs",
          "selinux",
          "docker-refuses",
          "skep-refuses");

  private static final Pattern WITHOUT_DEFAULT =
      Pattern.compile("(?<!\\$)\\$(?:([A-Z][A-Z_0-9]*)|\\{([A-Z][A-Z_0-9]*)(?:}|:?\\?))");

  private @TempDir Path directory;

  /// A published file in a directory of its own. What it needs besides is made up when it is read.
  private record Published(Path directory, String file, TreeMap<String, String> environment) {
    Optional<byte[]> read(String path) {
      var file = Path.of(path);
      try {
        if (!Files.exists(file)
            && file.startsWith(directory)
            && !path.equals(directory.resolve(this.file).resolveSibling(".env").toString())) {
          Files.createDirectories(Optional.ofNullable(file.getParent()).orElse(directory));
          Files.writeString(file, "A=made up\n");
        }
        return Files.exists(file) ? Optional.of(Files.readAllBytes(file)) : Optional.empty();
      } catch (IOException e) {
        throw new IllegalArgumentException(e.toString(), e);
      }
    }

    Optional<StackSpecs> specs() {
      try {
        var source =
            new Source(List.of(file), directory.toString(), environment, List.of(), this::read);
        return Optional.of(StackSpecs.read("demo", ProjectOptions.of(source)));
      } catch (ComposeException _) {
        return Optional.empty();
      }
    }

    /// The digest of the stack's documents, wherever its directory is.
    String digest() throws Exception {
      var specs = specs();
      if (specs.isEmpty()) {
        return "refused";
      }
      var text =
          JsonText.write(StackComparison.sorted(specs.get().toValue()))
              .replace(directory.toString(), "");
      return Hashes.sha256Hex(text).substring(0, 16);
    }

    /// The names of the fields in which Docker's program asks for something else.
    String differences() throws IOException, InterruptedException {
      var specs = specs();
      var deployed = DockerStackClient.deploy(directory, List.of(file), environment);
      if (deployed.exitCode() != 0) {
        return specs.isEmpty() ? "" : "docker-refuses";
      }
      if (specs.isEmpty()) {
        return "skep-refuses";
      }
      var fields = new TreeSet<String>();
      StackComparison.differences(deployed.document(), specs.get().toValue())
          .forEach(line ->
              fields.add(
                  line.replaceAll(": .*|\\.\\d+(?=:)|(?<=\\.selinux)\\./.*", "")
                      .replaceAll(".*\\.", "")));
      if (Files.readString(directory.resolve(file)).contains(" tmpfs:")
          && fields.remove("Mounts")) {
        fields.add("tmpfs");
      }
      return fields.isEmpty() ? "=" : String.join(",", fields);
    }
  }

  private Published publish(String repository, String path) throws IOException {
    var home = Files.createDirectories(directory.resolve(repository));
    // Deep enough for paths that begin with ../..
    var file = home.resolve("a/b/c/d").resolve(path);
    Files.createDirectories(Optional.ofNullable(file.getParent()).orElse(home));
    Files.write(file, read(repository, path));
    var environment = new TreeMap<String, String>();
    environment.put("HOME", "/root");
    var variables = WITHOUT_DEFAULT.matcher(Files.readString(file));
    while (variables.find()) {
      // A number is also a valid name, image, address or path.
      var name = variables.group(variables.start(1) < 0 ? 2 : 1);
      environment.putIfAbsent(name, Integer.toString(2000 + environment.size()));
    }
    return new Published(home, home.relativize(file).toString(), environment);
  }

  private static byte[] read(String repository, String path) throws IOException {
    var checkouts = System.getProperty("skep.stacks", "");
    assumeFalse(checkouts.isEmpty(), "needs -Dskep.stacks=DIRECTORY with the public files");
    return Files.readAllBytes(Path.of(checkouts, repository, path));
  }

  @Test
  void published_files_become_what_docker_makes_of_them() throws Exception {
    boolean rewrites = Boolean.getBoolean("skep.rewrite");
    boolean asksDocker = DockerStackClient.isInstalled();
    var expected = Files.readAllLines(LIST);
    var results = new ArrayList<String>();
    var others = new TreeSet<String>();
    for (var line : expected) {
      var words = line.split(" ", -1);
      var published = publish(words[0], words[2]);
      var digest = published.digest();
      var differences =
          rewrites || asksDocker ? published.differences() : words.length > 4 ? words[4] : "";
      if (!differences.isEmpty()) {
        others.addAll(List.of(differences.split(",")));
      }
      results.add(
          "%s %s %s %s %s".formatted(words[0], words[1], words[2], digest, differences).strip());
    }
    if (rewrites) {
      Files.write(LIST, results);
    }

    assertThat(IMPROVED).containsAll(others);
    assertThat(results).isEqualTo(rewrites ? results : expected).hasSizeGreaterThanOrEqualTo(60);
  }
}
