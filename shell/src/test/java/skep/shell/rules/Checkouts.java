package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import skep.base.Subprocess;
import skep.client.ApiClient;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// Clones of one repository `shop`, each in a directory of its own. Git ignores `.env`, `*.env` and
/// `*.key`, except `defaults.env`.
record Checkouts(Path root) {
  /// Creates the repository in the checkout `ann`.
  static Checkouts create(Path root, String compose) throws IOException {
    var checkouts = new Checkouts(root.toRealPath());
    checkouts.of("ann").compose(compose).write(".gitignore", ".env\n*.env\n*.key\n!defaults.env\n");
    checkouts.sh("ann", "git init -q");
    checkouts.commit("ann");
    return checkouts;
  }

  ComposeDirectory of(String person) throws IOException {
    return ComposeDirectory.create(root.resolve(person), "shop");
  }

  ComposeDirectory cloneTo(String person) throws IOException {
    sh(person, "git clone -q ../../ann/shop .");
    return of(person);
  }

  void commit(String person) throws IOException {
    sh(person, "git add -A; git -c user.name=A -c user.email=a@b commit -qm change --allow-empty");
  }

  void sh(String person, String script) throws IOException {
    var result = Subprocess.of("sh", "-ec", script).in(of(person).path()).run();
    assertThat(result.isOk()).as(result.stderr()).isTrue();
  }

  /// Runs a line in a checkout. Words such as `NAME=VALUE` at its beginning set the environment.
  Run skep(VirtualSwarm swarm, ApiClient client, String person, String line, String... typed) {
    var environment =
        new HashMap<>(
            Map.of(
                "HOME", root.toString(), "PWD", root.resolve(person).resolve("shop").toString()));
    var rest = line;
    while (rest.matches("[A-Z_]+=.*")) {
      var words = rest.split(" ", 2);
      environment.put(words[0].split("=", 2)[0], words[0].split("=", 2)[1]);
      rest = words[1];
    }
    return swarm.skep(environment, client, rest, typed);
  }
}
