package skep.shell.image;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.VirtualSwarm;
import skep.protocol.oci.ImageArchive;
import skep.shell.Run;
import skep.text.Sha256;
import skep.text.Value;

/// What is read from the builder's Engine after an edit. A script stands in for `docker`, with a
/// directory as its containerd store. `PushedImagesTest` counts the bytes on real Engines.
final class PartialExportTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      cd "${0%/*}" || exit
      echo "$1" >>calls
      case "$1 $2 $3" in
        "image inspect"*) cat inspected ;;
        context*) cat host ;;
        tag*) echo "$3" >>names ;;
        load*) tar -xmf - && grep -o 'skep.invalid[^"]*' manifest.json >>names ;;
        rmi*) shift 2; printf '%s\\n' "$@" >>removed ;;
        "save skep.invalid"*) tar -cf - manifest.json $(grep -o 'blobs/[^"]*' manifest.json) | tee -a exported ;;
        save*) tee -a exported <built.tar ;;
        *) exit 1 ;;
      esac
      """;

  private static final String BASE = "base".repeat(250_000);

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  @BeforeEach
  void pushTheBase() throws IOException {
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    SampleImages.write(directory.resolve("built.tar"), BASE);
    push("base --input " + directory.resolve("built.tar"));
  }

  @AfterEach
  void temporaryNamesAreRemoved() {
    assertThat(directory.resolve("removed")).hasSameTextualContentAs(directory.resolve("names"));
  }

  private Run push(String arguments) {
    var environment = Map.of("HOME", "/nowhere", "PATH", directory + ":/usr/bin:/bin");
    return swarm.skep(environment, "image push " + arguments).exits(0);
  }

  /// Stores a blob, and returns its descriptor.
  private Value blob(String content) throws IOException {
    var digest = Sha256.digest(content.getBytes(UTF_8));
    Files.writeString(
        Files.createDirectories(directory.resolve("blobs/sha256")).resolve(Sha256.digits(digest)),
        content);
    return Value.noFields().with("digest", digest).with("size", content.length());
  }

  /// @param systems of the manifests in its index; none for the classic store
  private void build(String edit, String... systems) throws IOException {
    SampleImages.write(directory.resolve("built.tar"), BASE, edit);
    try (var archive = ImageArchive.open(directory.resolve("built.tar"))) {
      var config = archive.images().getFirst().config();
      var manifest =
          blob(
              Value.noFields()
                  .with("config", blob(new String(config.bytes(), UTF_8)))
                  .with("layers", new Value.Items(List.of(blob(BASE), blob(edit))))
                  .text());
      var children = Value.list(List.of(systems), system -> manifest.with("platform.os", system));
      var index = blob(Value.noFields().with("manifests", children).text());
      var inspected =
          Value.noFields()
              .with("Id", config.digest())
              .with("Size", 1 << 30)
              .with("RootFS.Layers", Value.ofTexts(config.layers()))
              .with("Descriptor", systems.length == 0 ? Value.nothing() : index);
      Files.writeString(directory.resolve("inspected"), "[" + inspected.text() + "]");
    }
  }

  @Test
  void the_containerd_store_returns_only_the_new_layer() throws IOException {
    build("attested", "linux", "unknown");

    var run = push("app");

    assertThat(run.out()).contains("1 of 2 layers new");
    assertThat(run.err()).isEmpty();
    assertThat(Files.readAllLines(directory.resolve("calls"))).containsOnlyOnce("image");
    assertThat(Files.size(directory.resolve("exported"))).isLessThan(BASE.length() / 10);
  }

  @Test
  void an_image_of_several_platforms_is_saved_whole() throws IOException {
    build("several", "linux", "linux");

    assertThat(push("app").err()).contains("export of app:latest is slow", "several platforms");
  }

  @ParameterizedTest
  @CsvSource({"ssh://builder.invalid, false", "unix:///forwarded.sock, true"})
  void a_classic_store_that_is_elsewhere_never_pushes(String host, boolean isProbed)
      throws IOException {
    build(host);
    Files.writeString(directory.resolve("host"), host);

    var run = push("app");

    assertThat(run.out()).contains("1 of 2 layers new");
    assertThat(run.err()).contains("does not share this machine's loopback interface");
    var calls = Files.readAllLines(directory.resolve("calls"));
    assertThat(calls).contains("save").doesNotContain("push");
    assertThat(calls.contains("pull")).isEqualTo(isProbed);
  }
}
