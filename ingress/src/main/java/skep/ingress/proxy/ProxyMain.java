package skep.ingress.proxy;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.NoSuchAlgorithmException;
import java.security.Security;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import javax.crypto.Cipher;
import skep.ingress.boring.BoringTls;
import skep.ingress.control.ProxyFiles;
import skep.ingress.control.ProxyRequest;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.linux.ListenerOffer;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.log.DaemonLog;
import skep.ingress.tls.HostCertificates;
import skep.ingress.tls.TlsLibrary;
import skep.model.ModelJson;
import skep.text.Failures;

/// The proxy process, `skep __proxy DIRECTORY INSTANCE`, which the daemon starts. It opens its
/// files, drops its privileges, and only then accepts clients.
public final class ProxyMain {
  /// How long a replaced proxy keeps its open connections.
  private static final Duration DRAIN_TIMEOUT = Duration.ofMinutes(15);

  private static final System.Logger LOG = System.getLogger(ProxyMain.class.getName());

  private ProxyMain() {}

  /// What a proxy opens while it is privileged.
  ///
  /// @param saved the daemon's last requests
  private record Opened(
      ServerSocketChannel control,
      ListenerOffer offer,
      ListeningSockets sockets,
      HostCertificates certificates,
      List<byte[]> saved) {}

  /// @param environment `SKEP_CACHE` is the directory for the native TLS library
  /// @return the exit code; after any other than 0 the supervisor starts this instance again
  public static int run(String directory, String instance, Map<String, String> environment) {
    DaemonLog.toStandardError();
    var files = new ProxyFiles(Path.of(directory));
    var cache = Path.of(environment.getOrDefault("SKEP_CACHE", directory));
    try {
      if (!files.currentInstance().equals(instance)) {
        return 0;
      }
      Opened opened;
      try (var lock =
          FileChannel.open(files.lock(), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        lock.lock();
        if (!files.currentInstance().equals(instance)) {
          return 0;
        }
        opened = open(files, instance, cache);
      }
      preload();
      Privileges.drop();
      serve(opened, instance);
      return 0;
    } catch (IOException e) {
      LOG.log(Level.ERROR, "the proxy cannot start: " + e);
      return 1;
    } catch (RuntimeException | Error bug) {
      LOG.log(Level.ERROR, "the proxy ends after a bug", bug);
      return 1;
    }
  }

  private static Opened open(ProxyFiles files, String instance, Path cache) throws IOException {
    var tls = tls(cache);
    var sockets = new ListeningSockets();
    files.offersFor(instance).forEach(sockets::inheritFrom);
    var offer = new ListenerOffer(files.listeners(instance));
    Files.deleteIfExists(files.control(instance));
    var control =
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
            .bind(UnixDomainSocketAddress.of(files.control(instance)));
    var saved = new ArrayList<byte[]>();
    for (var file : List.of(files.certificates(), files.table())) {
      try {
        saved.add(Files.readAllBytes(file));
      } catch (NoSuchFileException none) {
        // The daemon sends it.
      }
    }
    return new Opened(control, offer, sockets, new HostCertificates(() -> tls), saved);
  }

  private static void serve(Opened opened, String instance) {
    var server = new ProxyServer(opened.certificates(), opened.sockets());
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(server::close));
    while (!opened.saved().isEmpty()) {
      try {
        server.handle(ModelJson.read(ProxyRequest.class, opened.saved().removeFirst()));
      } catch (IllegalArgumentException damaged) {
        LOG.log(Level.WARNING, "the proxy waits for the daemon: " + damaged.getMessage());
      }
    }
    opened.offer().start(opened.sockets());
    LOG.log(Level.INFO, "proxy " + instance + " has started");
    server.serve(opened.control());
    opened.offer().close();
    server.drain(DRAIN_TIMEOUT);
    LOG.log(Level.INFO, "proxy " + instance + " has drained");
  }

  /// BoringSSL where it runs, else the JDK's TLS.
  private static TlsLibrary tls(Path cache) {
    try {
      return BoringTls.load(Files.createDirectories(cache));
    } catch (IOException e) {
      LOG.log(
          Level.WARNING, "HTTPS uses the JDK's TLS, which costs more CPU: " + Failures.message(e));
      return new JdkTls();
    }
  }

  /// Has the JVM open the files that it would open later: the jar and the JDK may be in a directory
  /// that only root can enter.
  private static void preload() throws IOException {
    try (var _ = ProxyMain.class.getResourceAsStream("ProxyMain.class")) {
      var _ = Security.getProviders();
      var _ = InetAddress.getLoopbackAddress();
      var _ = ZoneId.getAvailableZoneIds();
      var _ = TimeZone.getTimeZone("UTC");
      var _ = Cipher.getMaxAllowedKeyLength("AES"); // reads the crypto policy
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has AES", e);
    }
  }
}
