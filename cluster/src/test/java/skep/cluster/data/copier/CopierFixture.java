package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.CopyRound.Mode;
import skep.model.Volume.Marker;

/// Two nodes, and rounds of the copy `c` from one to the other.
@Timeout(300)
@SuppressWarnings("NullAway.Init") // JUnit sets the fields
abstract class CopierFixture {
  /// No machine is so slow that it matters.
  static final Duration LONG_PAUSE = Duration.ofMinutes(2);

  @TempDir Path directory;
  TestCopier source;
  TestCopier target;

  @BeforeEach
  void startNodes() throws IOException {
    source = new TestCopier("n1", directory.resolve("n1"));
    target = new TestCopier("n2", directory.resolve("n2"));
    source.connect(target);
  }

  @AfterEach
  void stopNodes() {
    if (target != null) {
      source.close();
      target.close();
    }
  }

  static CopyRound request(Mode mode, Duration maxPause, String... volumes) {
    return new CopyRound("c", List.of(volumes), new TreeMap<>(), Optional.of("n2"), mode, maxPause);
  }

  CopyRound.Result round(Mode mode, String... volumes) throws IOException {
    return source.copier().round(request(mode, LONG_PAUSE, volumes), _ -> {});
  }

  WholeCopy copy(String... volumes) throws IOException {
    return round(Mode.FROZEN, volumes).copy().orElseThrow();
  }

  /// A path in the target's whole copy of this name.
  Path stored(String name, String path) throws IOException {
    var copy = target.copier().copies().stream().filter(each -> each.name().equals(name)).findAny();
    return target
        .store()
        .resolve("copies/%s/%s/tree/%s".formatted(name, copy.orElseThrow().id(), path));
  }

  static SortedMap<String, Marker> markers(long generation, String... volumes) {
    var markers = new TreeMap<String, Marker>();
    for (var volume : volumes) {
      markers.put(volume, new Marker("id-" + volume, generation));
    }
    return markers;
  }

  static String sh(Path in, String script) throws IOException {
    var command = List.of("sh", "-ec", script);
    try (var shell = new ChildProcess(command, in, new TreeMap<>(), ChildProcess.Guard.NONE)) {
      shell.stdin().close();
      var output = new String(shell.stdout().readAllBytes(), ISO_8859_1);
      var exit = shell.await();
      assertThat(exit.code()).as(exit.stderr()).isZero();
      return output;
    }
  }

  /// Names, types, modes, owners, times, links and content.
  static String describe(Path tree) throws IOException {
    return sh(
        tree,
        "find . -printf '%p %y %m %U:%G %T@ %n %l\\n' | sort; find . -type f -exec cksum {} + | sort");
  }

  static CopierProgram tar(String... arguments) {
    return new CopierProgram(
        CopierProgram.Tool.TAR,
        List.of(arguments),
        new TreeMap<>(),
        new TreeMap<>(),
        Optional.empty());
  }

  static byte[] output(VolumeCopier.CopyDirectory in, CopierProgram program) throws IOException {
    var out = new ByteArrayOutputStream();
    var exit = in.run(program, InputStream.nullInputStream(), out);
    assertThat(exit.code()).as(exit.stderr()).isZero();
    return out.toByteArray();
  }

  static void write(Path directory, String name, String text) throws IOException {
    Files.writeString(directory.resolve(name), text);
  }
}
