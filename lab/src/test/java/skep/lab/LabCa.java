package skep.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Let's Encrypt's CA for tests, on host 1 of three. In its DNS all names lead to one node. Each
/// host has the CA's root in `/tmp/root.pem`.
record LabCa(Skep skep) {
  static final int PORT = 14_000;

  /// @param node the host to which names lead
  /// @param validity of certificates
  /// @param names that the hosts resolve, too
  static LabCa start(Skep skep, int node, Duration validity, List<String> names) {
    assumeTrue(Files.exists(Path.of("/usr/bin/pebble")), "apt install pebble");
    var address = skep.host(node).address();
    var config =
        """
        {"pebble": {"listenAddress": "0.0.0.0:%d", "managementListenAddress": "0.0.0.0:15000",
          "certificate": "/tmp/pebble.pem", "privateKey": "/tmp/pebble.key", "httpPort": 80,
          "tlsPort": 443, "ocspResponderURL": "", "externalAccountBindingRequired": false,
          "certificateValidityPeriod": %d}}
        """
            .formatted(PORT, validity.toSeconds());
    skep.shell(
            1,
            """
            [ ! -e /run/pebble.pids ] || xargs kill -9 </run/pebble.pids
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 \
              -subj /CN=acme.test -addext subjectAltName=DNS:acme.test \
              -keyout /tmp/pebble.key -out /tmp/pebble.pem
            echo '%s' >/tmp/pebble.json
            setsid pebble-challtestsrv -defaultIPv4 %s -defaultIPv6 '' -http01 '' -https01 '' \
              -tlsalpn01 '' >/tmp/dns.log 2>&1 </dev/null &
            echo $! >/run/pebble.pids
            PEBBLE_VA_NOSLEEP=1 setsid pebble -config /tmp/pebble.json -dnsserver 127.0.0.1:8053 \
              >/tmp/pebble.log 2>&1 </dev/null &
            echo $! >>/run/pebble.pids
            """
                .formatted(config, address))
        .ok();
    var lines =
        "%s acme.test\n%s %s".formatted(skep.host(1).address(), address, String.join(" ", names));
    for (int host : List.of(1, 2, 3)) {
      skep.shell(host, "echo '%s' >>/etc/hosts".formatted(lines)).ok();
      Await.within(
          Skep.SOON,
          "pebble answers",
          () ->
              skep.shell(host, "curl -sfk https://acme.test:15000/roots/0 >/tmp/root.pem").exit()
                  == 0);
    }
    return new LabCa(skep);
  }

  /// Makes it the swarm's CA.
  ///
  /// @param port {@link #PORT}, or that of a proxy for it
  void useAt(int port) {
    var url = "https://acme.test:%d/dir".formatted(port);
    skep.ok(1, "swarm", "update", "--acme-url", url, "--acme-ca", "/tmp/pebble.pem");
  }

  /// What a client that trusts the CA gets from a node.
  Result https(int host, String name) {
    return skep.shell(
        1,
        "curl -sS -m 3 -w ' by HTTP/%%{http_version}' --cacert /tmp/root.pem --resolve %1$s:443:%2$s https://%1$s/"
            .formatted(name, skep.host(host).address()));
  }

  long orders() {
    var log = skep.shell(1, "cat /tmp/pebble.log").ok();
    return log.lines().filter(line -> line.contains("Added order")).count();
  }
}
