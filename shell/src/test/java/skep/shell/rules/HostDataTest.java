package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// A copy of a project cannot write what production writes on the hosts, also while that is down.
final class HostDataTest {
  private static final String FILE =
      """
      services:
        web: {<<: *base, volumes: ["/srv/skep-test/uploads%s", "./own:/own"]}
        agent: {<<: *base, volumes: ["/srv/skep-test/spool%1$s"], deploy: {mode: global}}
        db: {<<: *base, volumes: ["export%1$s"]}
      volumes:
        export: {driver_opts: {type: nfs, o: addr=nfs.test, device: ":/shop"}}
      """;

  @TempDir Path directory;

  @Test
  void host_data_has_an_owner_while_its_stack_is_down() throws IOException {
    var shop =
        ComposeDirectory.create(directory, "shop")
            .compose(FILE.formatted(":/data"))
            .write("own/file", "");
    var other = ComposeDirectory.create(directory, "thumbnails").compose(FILE.formatted(":/data"));
    try (var swarm = new VirtualSwarm()) {
      swarm.skep(shop.line("up -d -p live")).exits(0);
      swarm.skep(shop.line("up -d -p live db")).exits(0);
      swarm.skep(shop.line("down -p live")).exits(0);
      swarm.skep(shop.line("up -d -p live db")).exits(0);
      swarm.skep(shop.line("down -p live")).exits(0);

      assertThat(swarm.skep(shop.line("up -d -p trial")).exits(4).err())
          .contains(
              "trial_web would write /srv/skep-test/uploads, which has the data of live",
              "trial_agent would write /srv/skep-test/spool, which has the data of live",
              "trial_db would write nfs.test:/shop, which has the data of live")
          .doesNotContain("/own, which");
      swarm.skep(other.line("up --dry-run")).exits(0);

      shop.compose(FILE.formatted(":/data:ro"));
      swarm.skep(shop.line("up -d -p trial")).exits(0);
      shop.compose(FILE.formatted(":/data"));
      swarm.skep(shop.line("up -d -p trial")).exits(4);
      swarm.skep(shop.line("up -d -p trial --share-data")).exits(0);
      swarm.skep(shop.line("up -d -p live")).exits(0);
    }
  }
}
