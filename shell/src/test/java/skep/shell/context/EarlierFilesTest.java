package skep.shell.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.InventoryReader;
import skep.common.UserDirectories;
import skep.shell.context.Contexts.Context;
import skep.shell.context.Contexts.Way;

/// An operator's files as `context create` and `bootstrap init` of the releases wrote them. The
/// releases from level 0 to 44 all write these same texts. A release that writes another adds it.
final class EarlierFilesTest {
  private static final String CONTEXT =
      """
      {"Name":"prod","Managers":[\
      {"Url":"ssh://ops@m1:2222","Identity":"/keys/ops","Jump":"ann@gate","HostKey":"","SshConfig":""},\
      {"Url":"ssh://root@m2","Identity":"/keys/ops","Jump":"ann@gate","HostKey":"","SshConfig":""}]}
      """;

  private static final String INVENTORY =
      """
      apiVersion: skep/v1
      cluster: prod
      ssh: {hostKeys: accept-new}
      sudo: ask
      docker: {install: if-missing, version: ">=20"}
      raft: {port: 7800}
      hosts:
        - {name: m1, address: m1, role: manager, user: ops, port: 2222}
        - {name: m2, address: m2, role: manager, user: root}
        - {name: m3, address: m3, role: manager, user: root}
        - {name: n4, address: 192.0.2.14, role: worker, user: root}
      """;

  @Test
  void a_context_is_read(@TempDir Path home) throws IOException {
    var directory = Files.createDirectories(home.resolve(".config/skep/contexts"));
    Files.writeString(directory.resolve("prod.json"), CONTEXT);

    var read = new Contexts(UserDirectories.of(Map.of("HOME", home.toString()))).read("prod");

    var first = new Way("ssh://ops@m1:2222", "/keys/ops", "ann@gate", "", "");
    var second = new Way("ssh://root@m2", "/keys/ops", "ann@gate", "", "");
    assertThat(read).contains(new Context("prod", List.of(first, second)));
  }

  @ParameterizedTest
  @CsvSource({
    "ssh://ops@m1:2222, ssh://root@m2 ssh://root@m3 ssh://root@192.0.2.14",
    "ssh://skep-access@m2:22, ssh://skep-access@m1:2222 ssh://skep-access@m3 ssh://skep-access@192.0.2.14",
    "ssh://root@m2, ''",
    "ssh://root@elsewhere:22, ''"
  })
  void only_a_context_of_bootstrap_gains_the_hosts_of_its_inventory(
      String url, String gained, @TempDir Path home) throws IOException {
    var directory = Files.createDirectories(home.resolve(".config/skep/contexts"));
    Files.writeString(
        directory.resolve("prod.json"),
        "{\"Name\":\"prod\",\"Managers\":[{\"Url\":\"%s\",\"SshConfig\":\"/config\"}]}"
            .formatted(url));
    Files.writeString(directory.resolveSibling("prod.yaml"), INVENTORY);
    var contexts = new Contexts(UserDirectories.of(Map.of("HOME", home.toString())));

    var read = contexts.read("prod").orElseThrow();

    assertThat(read.managers()).extracting(Way::url).containsExactly(url);
    assertThat(read.hosts()).extracting(Way::url).containsExactly((url + " " + gained).split(" "));
    assertThat(read.hosts()).extracting(Way::config).containsOnly("/config");
    assertThat(contexts.read("prod")).contains(read);

    var handMade = new Context("prod", read.managers());
    contexts.write(handMade);
    assertThat(contexts.read("prod")).contains(handMade);
  }

  @Test
  void an_inventory_is_read() throws InventoryException {
    var read = InventoryReader.read("prod.yaml", INVENTORY, _ -> "");

    var words = List.of("ops@m1:2222", "root@m2", "root@m3", "root@192.0.2.14");
    assertThat(read)
        .isEqualTo(
            new Inventory(
                "prod",
                Login.BY_CONFIGURATION,
                Inventory.HostKeyPolicy.ACCEPT_NEW,
                Inventory.SudoMode.ASK,
                new Inventory.Docker(true, 20),
                Inventory.Network.DEFAULT,
                HostWords.inventory("prod", words).hosts()));
  }
}
