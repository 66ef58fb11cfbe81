package skep.lab;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.SimpleFileServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// A local stand-in for Adoptium: the static mirror that docs/hosts/hosts.md describes, with one
/// JRE.
record TemurinServer(HttpServer server) implements AutoCloseable {

  /// @param architecture `x64` or `aarch64`
  static TemurinServer of(Path directory, Path archive, String architecture) throws IOException {
    var index =
        Files.createDirectories(directory.resolve("v3/assets/latest/25")).resolve("hotspot");
    Files.copy(archive, directory.resolve("jre.tar.gz"));
    var checksum =
        Result.of(Operator.LIMIT, List.of("sha256sum", archive.toString())).ok().substring(0, 64);
    Files.writeString(
        index,
        """
        [{"release_name": "jdk-25.0.2+10",
          "binary": {"architecture": "%s", "os": "linux", "image_type": "jre",
                     "package": {"link": "/jre.tar.gz", "size": %d, "checksum": "%s"}}}]
        """
            .formatted(architecture, Files.size(archive), checksum));
    var server =
        SimpleFileServer.createFileServer(
            new InetSocketAddress("localhost", 0), directory, SimpleFileServer.OutputLevel.NONE);
    server.start();
    return new TemurinServer(server);
  }

  /// The environment variable that points skep here.
  String variable() {
    return "SKEP_RUNTIME_MIRROR=http://localhost:" + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
