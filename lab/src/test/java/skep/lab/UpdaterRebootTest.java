package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// An updater replaces a container while skep's daemon is stopped, and then the host reboots.
@Tag("slow")
final class UpdaterRebootTest {
  private final Skep skep = Skep.onNewHosts(1, "--systemd");

  @AfterEach
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  void the_image_outlasts_the_reboot_and_is_awaited_when_it_is_missing() {
    var host = skep.host(1);
    host.install(Path.of("src/test/resources/compose-sequences/update"), "/srv/update");
    skep.form();
    var compose = "services: {db: {image: 'IMAGES/nginx:local-shop', stop_grace_period: 1s}}";
    var shop = Project.create(skep.lab(), "shop", compose);
    var set = "export P=shop IMAGE=%s; ".formatted(skep.image("nginx"));
    shop.type(set + "docker pull -q $IMAGE:1; docker tag $IMAGE:1 $IMAGE:local-$P").ok();
    shop.type(set + "docker pull -q $IMAGE:2; skep up --in-place").ok();

    shop.type(set + "systemctl stop skep; /srv/update shop-db-1").ok();
    shop.type(set + "docker tag $IMAGE:1 $IMAGE:local-$P").ok();
    host.shutDown();
    host.start();
    assertRuns(shop, "2");

    shop.type("skep stop db").ok();
    eventually(() -> shop.type(set + "docker rmi $IMAGE:2").ok());
    shop.type("skep start -d db").ok();
    eventually(() -> assertThat(shop.type("skep status").stdout()).contains("waits for the image"));
    shop.type(set + "docker pull -q $IMAGE:2").ok();
    assertRuns(shop, "2");

    assertThat(shop.type("skep up 2>&1").ok()).contains("returns to its deployed image");
    assertRuns(shop, "1");
  }

  private static void assertRuns(Project shop, String version) {
    eventually(() -> assertThat(shop.containers("db")).hasSize(1));
    assertThat(shop.in("db", "echo $VERSION")).isEqualTo(version);
  }
}
