package skep.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.OperatingSystemMXBean;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import skep.heap.HeapGrowth;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.boring.BoringTls;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.nft.AcceleratedDataPath;
import skep.ingress.portable.PortableDataPath;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.ingress.tls.HostCertificates;
import skep.loop.ThreadLoop;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.RouteLabels;

/// A data path in a process of its own, for `lab/ingress-bench` and for trying things by hand:
///
///     ServePorts linux 8000=10.0.0.1:80,10.0.0.2:80 8001+nft+keep=@172.17.0.2:80
///
/// `@` is a task of this node. `8003+http=...` answers 100 host names there, `h0.test` to `h99.test`,
/// and the same with TLS on 8004, `s0.test` to `s99.test`, if SKEP_CERTIFICATE names a PEM file with a
/// certificate for `*.test` and its key.
/// Says how long 1,000 further ports take, and `ready` when it serves.
/// Each line of its input is another set of ports to serve, answered with the problems and `applied`.
final class ServePorts {
  private static final int MANY = 1000;
  private static final int HOSTS = 100;

  private ServePorts() {}

  public static void main(String... args) throws IOException {
    var settings =
        DataPathSettings.of("bench", Throwable::printStackTrace).withCertificates(certificates());
    var proxy =
        args[0].equals("linux") ? new LinuxDataPath(settings) : new PortableDataPath(settings);
    try (var loop = new ThreadLoop("nft", Throwable::printStackTrace);
        var path = new AcceleratedDataPath(proxy, "bench", loop, _ -> true)) {
      var texts = Arrays.asList(args).subList(1, args.length);
      timeManyPorts(path, table(1, texts).routes());
      path.apply(table(9, texts)).problems().forEach(System.out::println);
      System.out.println("ready");
      var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      String line;
      while ((line = input.readLine()) != null) {
        long began = System.nanoTime();
        var table = table(began, List.of(line.split(" ")));
        path.apply(table).problems().forEach(System.out::println);
        System.out.printf("applied in %.1f ms%n", (System.nanoTime() - began) / 1e6);
        if (line.equals("traffic")) {
          path.traffic().forEach(System.out::println);
        }
      }
      if (args[0].equals("linux")) {
        await();
      }
    }
  }

  private static HostCertificates certificates() throws IOException {
    var file = System.getenv("SKEP_CERTIFICATE");
    if (file == null) {
      return HostCertificates.none();
    }
    var pem = Files.readString(Path.of(file));
    int key = pem.indexOf("-----BEGIN PRIVATE KEY-----");
    var library = BoringTls.load(Files.createTempDirectory("skep-tls"));
    var certificates = new HostCertificates(() -> library);
    var certificate =
        Certificate.of("c1", Instant.EPOCH, "*.test", CertificateSource.GIVEN)
            .withHosts(List.of("*.test"))
            .withChainPem(pem.substring(0, key))
            .withKeyPem(pem.substring(key));
    certificates.replace("bench", List.of(certificate));
    return certificates;
  }

  /// Collects the heap as a daemon does, so that the benchmark counts it.
  private static void await() {
    var heap = new HeapGrowth(2 * 1024 * 1024);
    try {
      while (true) {
        Thread.sleep(Duration.ofSeconds(10));
        heap.limit();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static IngressTable table(long version, List<String> texts) {
    var ports = new ArrayList<PortRoute>();
    var hosts = new ArrayList<HttpRoute>();
    var httpPorts = HttpPorts.DEFAULT;
    for (var text : texts) {
      if (text.contains("+http=")) {
        int port = Integer.parseInt(text.replaceFirst("\\+.*", ""));
        httpPorts = new HttpPorts(port, port + 1);
        for (int i = 0; i < HOSTS; i++) {
          var backends = route(text).backends();
          var plain = RouteLabels.route("h" + i + ".test", "80/http");
          var secure = RouteLabels.route("s" + i + ".test", "80");
          hosts.add(new HttpRoute(plain, "s1", "web", backends));
          hosts.add(new HttpRoute(secure, "s1", "web", backends));
        }
      } else if (text.contains("=")) {
        ports.add(route(text));
      }
    }
    return new IngressTable(version, ports, httpPorts, hosts);
  }

  private static void timeManyPorts(DataPath path, List<PortRoute> routes) {
    var many = new ArrayList<>(routes);
    var backends = routes.getFirst().backends();
    for (int i = 0; i < MANY; i++) {
      many.add(route(PublishedPort.tcp(20_000 + i), RouteOptions.NONE, backends));
    }
    for (int round = 0; round < 5; round++) {
      long began = System.nanoTime();
      long cpu = cpuNanos();
      var applied = path.apply(new IngressTable(2, many));
      long opened = System.nanoTime();
      long openedCpu = cpuNanos();
      path.apply(new IngressTable(3, many));
      System.out.printf(
          "1000 ports x %d tasks: opened in %.1f ms (%.1f ms of CPU), changed in %.1f ms, problems"
              + " %d%n",
          backends.size(),
          (opened - began) / 1e6,
          (openedCpu - cpu) / 1e6,
          (System.nanoTime() - opened) / 1e6,
          applied.problems().size());
      path.apply(new IngressTable(4, routes));
    }
  }

  /// Of all threads.
  private static long cpuNanos() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
  }

  private static PortRoute route(String text) {
    var parts = text.split("=");
    var asked = Arrays.asList(parts[0].split("\\+"));
    var options =
        new RouteOptions(asked.contains("proxy"), asked.contains("keep"), asked.contains("nft"));
    var number = Integer.parseInt(asked.getFirst());
    var published = asked.contains("udp") ? PublishedPort.udp(number) : PublishedPort.tcp(number);
    var backends = new ArrayList<Backend>();
    for (var address : parts[1].split(",")) {
      backends.add(backend(address));
    }
    return route(published, options, backends);
  }

  private static Backend backend(String text) {
    boolean isLocal = text.startsWith("@");
    var address = isLocal ? text.substring(1) : text;
    int colon = address.lastIndexOf(':');
    var ip = address.substring(0, colon);
    int port = Integer.parseInt(address.substring(colon + 1));
    return isLocal
        ? new Backend(text, "bench", "192.0.2.1", 1, ip, port)
        : new Backend(text, "other", ip, port, "", 0);
  }

  private static PortRoute route(
      PublishedPort published, RouteOptions options, List<Backend> backends) {
    return new PortRoute(published, "s1", "web", 80, options, backends);
  }
}
