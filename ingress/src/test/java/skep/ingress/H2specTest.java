package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.model.RouteLabels;

/// The conformance suite h2spec against a route. The profile `slow` brings the program inside a
/// jar; `-Dskep.h2spec=PATH` names another one.
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
class H2specTest extends DataPathFixture {
  private static final String ARCHIVE = "/h2spec/2.2.0/h2spec_linux_amd64.tar.gz";

  @TempDir private Path directory;

  @Test
  void every_case_passes() throws Exception {
    var task = List.of(TcpTask.backend("web", webServer()));
    var route = SampleRoutes.of(RouteLabels.route("*", "80/http"), "s1", "web", task);
    path.apply(
        new IngressTable(
            1, List.of(), new HttpPorts(port, port + 1), List.of(route), new TreeMap<>()));

    var h2spec =
        Subprocess.of(program(), "-h", "127.0.0.1", "-p", "" + port, "--strict", "-o", "5");
    var report = h2spec.mergeStderr().noTimeout().run().requireExit().stdout().strip();

    var summary = report.substring(report.lastIndexOf('\n') + 1);
    System.out.println("h2spec: " + summary);
    assertThat(summary)
        .as(report.substring(Math.max(0, report.indexOf("Failures:"))))
        .endsWith(" 0 skipped, 0 failed");
  }

  private int webServer() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 500);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(200, 100);
          exchange.getResponseBody().write(new byte[100]);
          exchange.close();
        });
    server.start();
    started(() -> server.stop(0));
    return server.getAddress().getPort();
  }

  private String program() throws Exception {
    var given = System.getProperty("skep.h2spec");
    if (given != null) {
      return given;
    }
    try (var archive = H2specTest.class.getResourceAsStream(ARCHIVE)) {
      assumeTrue(archive != null, "h2spec is missing: use -Pslow or -Dskep.h2spec=PATH");
      Files.copy(archive, directory.resolve("h2spec.tar.gz"));
    }
    var tar = new ProcessBuilder("tar", "xzf", "h2spec.tar.gz").directory(directory.toFile());
    assertThat(tar.start().waitFor()).isZero();
    return directory.resolve("h2spec").toString();
  }
}
