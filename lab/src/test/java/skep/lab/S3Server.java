package skep.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// SeaweedFS on a lab host, without telemetry.
record S3Server(Host host, String pid) implements AutoCloseable {
  static final String KEY_ID = "labkeyid";
  static final String KEY = "lab-secret-key-0815";

  /// Returns before it answers.
  static S3Server start(Host host) {
    var program =
        Stream.of(System.getenv("PATH").split(":"))
            .map(directory -> Path.of(directory, "weed"))
            .filter(Files::isExecutable)
            .findFirst();
    assumeTrue(program.isPresent(), "needs weed, of SeaweedFS");
    var path = program.orElseThrow().toString();
    if (host.exec("test", "-x", path).exit() != 0) {
      host.install(program.orElseThrow(), path);
    }
    var script =
        """
        rm -rf /var/tmp/s3; mkdir -p /var/tmp/s3; cd /var/tmp/s3
        echo '{"identities": [{"name": "lab", "actions": ["Admin", "Read", "Write", "List"],
          "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}' >config.json
        "$1" server -dir=. -ip=%s -master.telemetry=false -master.volumeSizeLimitMB=256 \\
          -volume.max=20 -volume.minFreeSpace=0 -s3 -s3.config=config.json >log 2>&1 </dev/null &
        echo $!
        """
            .formatted(KEY_ID, KEY, host.address());
    return new S3Server(host, host.exec("sh", "-c", script, "sh", path).ok());
  }

  void awaitReady() {
    Await.within(
        DataSwarm.TIMEOUT,
        "S3 answers",
        () -> host.exec("curl", "-s", "--noproxy", "*", "-m", "2", url()).exit() == 0);
  }

  String url() {
    return "http://" + host.address() + ":8333";
  }

  @Override
  public void close() {
    host.exec("sh", "-c", "kill -9 %s; rm -rf /var/tmp/s3".formatted(pid));
  }
}
