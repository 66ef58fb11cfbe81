package skep.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;

/// Three systemd hosts, and the operator who bootstraps them.
record DatabaseSwarm(Lab lab, Operator operator) implements AutoCloseable {
  /// New hosts, without skep.
  static DatabaseSwarm up(Path home) {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    return new DatabaseSwarm(Lab.recreate(3, "--systemd"), Operator.at(home));
  }

  /// Installs or upgrades skep.
  ///
  /// @param role of hosts 2 and 3
  void bootstrap(Operator by, String role) {
    var inventory =
        """
        cluster: lab
        ssh: {user: root}
        hosts:
          - {name: h1, address: %s, role: manager}
          - {name: h2, address: %s, role: %s}
          - {name: h3, address: %s, role: %s}
        """
            .formatted(
                lab.host(1).address(), lab.host(2).address(), role, lab.host(3).address(), role);
    by.skep("bootstrap", "apply", "--yes", "-f", by.write("hosts.yaml", inventory).toString()).ok();
  }

  @Override
  public void close() {
    Skep.scrap(lab);
  }
}
