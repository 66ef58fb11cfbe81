package skep.cluster.node.process;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.Directories;
import skep.base.testing.Await;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.node.ReleaseData;
import skep.ingress.AccessFiles;
import skep.ingress.pem.CaException;
import skep.model.Certificate;

/// The files with which a worker of each release serves ports and routes while it has no leader,
/// and its access log.
final class ReleasedIngressTest {
  private static final Pattern PORT = Pattern.compile("(?<=\"(Local)?Port\":)[1-9]\\d*");

  @TempDir Path directory;

  static List<ReleaseData> withAccessLog() throws IOException {
    return ReleaseData.since(48);
  }

  /// The name of the file depends on the release and on the ports in its table.
  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void the_saved_table_is_served_and_loses_nothing(ReleaseData release) throws IOException {
    var node = release.copyWorker(directory);
    var file =
        Directories.list(node.path()).stream()
            .filter(each -> String.valueOf(each.getFileName()).startsWith(IngressRuntime.FILE))
            .findFirst()
            .orElseThrow();
    var table = withLocalSockets(Files.readString(file));
    Files.writeString(file, table);
    var expected = Files.writeString(directory.resolve("expected.json"), table);

    var kept = node.path().resolve(IngressRuntime.FILE);
    try (var ingress = IngressRuntime.onThisSystem("worker", Optional.empty(), kept)) {
      ingress.sealWith(node.keys());

      await("the table is served", () -> !ingress.servedTable().isEmpty());
      ReleaseData.assertWhole(expected, ingress.servedTable());
    }
  }

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#withProjects")
  void the_sealed_certificates_open(ReleaseData release) throws IOException, CaException {
    var node = release.copyWorker(directory);
    var swarmId = NodeIdentity.load(node.certificates(), node.keys()).clusterId();
    var read = new ArrayList<Certificate>();

    new CertificateFile(node.path().resolve(CertificateFile.NAME), node.keys())
        .read((id, certificates) -> {
          assertThat(id).isEqualTo(swarmId);
          read.addAll(certificates);
        });

    assertThat(read).hasSize(1);
    assertThat(read.getFirst().hosts()).containsExactly("shop.example.com");
    assertThat(read.getFirst().chainPem()).contains("BEGIN CERTIFICATE");
    assertThat(read.getFirst().keyPem()).contains("PRIVATE KEY");
  }

  @ParameterizedTest
  @MethodSource("withAccessLog")
  void each_line_of_the_access_log_is_read(ReleaseData release) throws IOException {
    var log = release.copy("worker/state/access-log", directory.resolve("access-log"));
    var files = new AccessFiles(log, List::of, Await.LIMIT.toMillis());

    var requests = files.saved().stream().flatMap(block -> block.get().stream()).toList();
    files.close();

    assertThat(requests)
        .hasSameSizeAs(Files.readAllLines(log.resolve("access.log")))
        .extracting(logged -> logged.request().host() + " " + logged.request().status())
        .contains("shop.example.com 200");
  }

  /// Replaces the lab's addresses and ports, so that the test neither binds nor dials them. The
  /// free ports ascend, because a table sorts its routes by port.
  private static String withLocalSockets(String table) {
    var free =
        Stream.generate(ReleasedIngressTest::freePort)
            .distinct()
            .limit(PORT.matcher(table).results().count())
            .sorted()
            .iterator();
    return PORT.matcher(table.replaceAll("\"10\\.[\\d.]+\"", "\"127.0.0.1\""))
        .replaceAll(_ -> free.next().toString());
  }

  private static int freePort() {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
