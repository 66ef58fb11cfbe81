package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An operator who has made a swarm names hosts to `bootstrap` again. Nobody listens on their
/// ports, so nothing comes of it but the output.
class SecondSwarmTest {
  private static final String KNOWN =
      """
      cluster: skep
      hosts:
        - {name: m1, address: 127.0.0.1, port: 1, role: manager}
        - {name: m2, address: 127.0.0.1, port: 2, role: manager}
        - {name: m3, address: 127.0.0.1, port: 3, role: manager}
      """;

  @TempDir Path home;

  private Path config;
  private String jar = "";

  @BeforeEach
  void makeTheFirst() throws IOException {
    config = home.resolve(".config/skep");
    Files.createDirectories(config.resolve("contexts"));
    Files.writeString(config.resolve("skep.yaml"), KNOWN);
    Files.writeString(
        config.resolve("contexts/skep.json"),
        "{\"Name\":\"skep\",\"Managers\":[{\"Url\":\"ssh://root@127.0.0.1:1\"}]}");
    Files.writeString(config.resolve("context"), "skep\n");
    var file = home.resolve("skep.jar");
    try (var out = new ZipOutputStream(Files.newOutputStream(file))) {
      out.putNextEntry(new ZipEntry("empty"));
    }
    jar = " --jar " + file;
  }

  private void assertFirstIsAsBefore() {
    assertThat(config.resolve("skep.yaml")).hasContent(KNOWN);
    assertThat(config.resolve("context")).hasContent("skep");
    assertThat(config.resolve("contexts/skep.json")).content().contains("127.0.0.1:1");
  }

  @Test
  void a_new_host_does_not_found_a_second_swarm_by_accident() {
    for (var yes : List.of("", " --yes")) {
      Run.at(home, "bootstrap apply root@n4" + yes)
          .exits(9)
          .complains(
              "error: n4 is not in the swarm skep (m1 m2 m3); nothing was changed\n"
                  + "hint:  to add to it: skep bootstrap add root@n4; to make a second swarm: skep"
                  + " bootstrap apply --swarm NAME root@n4\n");
    }
    Run.at(home, "bootstrap apply root@n4", "n").exits(9);
    assertFirstIsAsBefore();
  }

  @Test
  void on_a_terminal_the_new_host_is_added_on_yes() {
    var run = Run.at(home, "bootstrap plan root@127.0.0.1:4" + jar, "y").exits(4);

    assertThat(run.out()).contains("Preflight  4 hosts", "\nn4 ");
    assertFirstIsAsBefore();
  }

  @Test
  void known_hosts_stand_for_their_whole_swarm() {
    var run = Run.at(home, "bootstrap apply root@127.0.0.1:2" + jar).exits(4);

    assertThat(run.out()).contains("Preflight  3 hosts");
    assertFirstIsAsBefore();
  }

  @Test
  void a_second_swarm_that_is_named_is_one_of_its_own() {
    var run = Run.at(home, "bootstrap apply --swarm two root@127.0.0.1:4" + jar).exits(4);

    assertThat(run.out()).contains("Preflight  1 host ");
    assertFirstIsAsBefore();
  }

  @Test
  void a_file_does_not_write_over_the_swarm_whose_name_it_has() throws IOException {
    var file = Files.writeString(home.resolve("h.yaml"), "hosts: [{address: n4, role: manager}]");

    Run.at(home, "bootstrap apply -f " + file)
        .exits(4)
        .complains(
            """
            error: the swarm skep has other hosts (m1 m2 m3); nothing was changed
            hint:  list them too, or name a second swarm in the file: `swarm: NAME`
            """);
    assertFirstIsAsBefore();
  }

  @Test
  void the_ssh_configuration_is_remembered_without_a_context_and_must_exist() throws IOException {
    Files.delete(config.resolve("contexts/skep.json"));
    Files.writeString(config.resolve("skep.ssh-config"), home + "/moved");

    assertThat(Run.at(home, "bootstrap status" + jar).exits(2).err())
        .contains("cannot read the SSH configuration " + home + "/moved");
    Run.at(home, "bootstrap status --ssh-config ''" + jar).exits(7);
  }

  @Test
  void hosts_are_added_to_and_replaced_in_the_swarm_in_use() {
    assertThat(Run.at(home, "bootstrap add root@127.0.0.1:4" + jar).exits(4).out())
        .contains("Preflight  4 hosts", "\nn4 ");
    Run.at(home, "bootstrap replace m7 root@n4" + jar)
        .exits(3)
        .complains(
"""
error: no host m7 in the swarm skep
hint:  there are: m1 (127.0.0.1), m2 (127.0.0.1), m3 (127.0.0.1); a node that joined by hand needs skep bootstrap add USER@HOST first
""");
    Run.at(home, "bootstrap add --swarm two root@n4")
        .exits(3)
        .complains("error: no inventory of the swarm two is kept here\nhint:  use --swarm skep\n");
  }
}
