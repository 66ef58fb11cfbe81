package skep.shell.image;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// A second copy of a project, and releases from it. A script stands in for `docker`.
@Tag("slow")
final class StagingTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      here=${0%/*}
      echo "$*" >>"$here/calls"
      case "$1 $2" in
        "image inspect") echo sha256:unknown ;;
        save*) cat "$here/built.tar" ;;
      esac
      """;

  @TempDir static Path tools;
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    assertThat(Files.writeString(tools.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    SampleImages.write(tools.resolve("built.tar"), "first");
  }

  private static Run skep(String line) {
    return swarm.skep(Map.of("HOME", "/nowhere", "PATH", tools + ":/usr/bin:/bin"), line);
  }

  private Run up(String flags) {
    return skep("up --timeout 60s --project-directory " + directory + " " + flags);
  }

  private void write(String text) throws IOException {
    Files.writeString(directory.resolve("compose.yaml"), text);
  }

  private static String inspect(String service, String field) {
    return skep("service inspect --format '{{json .Spec%s}}' %s".formatted(field, service))
        .exits(0)
        .out()
        .strip();
  }

  private static String digest(String service) {
    return inspect(service, ".TaskTemplate.ContainerSpec.Image").replaceFirst(".*@", "@");
  }

  @Test
  void all_clashes_come_at_once_and_their_way_out_works() throws IOException {
    skep("network create -d overlay edge").exits(0);
    write(
        """
        name: shop
        x-skep-backup: {repo: /mnt/backups, password-secret: key, schedule: "0 3 * * *"}
        services:
          web.1:
            image: shop/web
            build: {dockerfile_inline: FROM scratch}
            container_name: storefront
            ports: ["8080:80", "127.0.0.1:8081:81", "53:53/udp", "90"]
            labels: [skep.route.shop.test=80]
            networks: [back, edge]
            secrets: [key]
            volumes: ["/srv/uploads:/up", "/srv/fonts:/fonts:ro", /etc/localtime:/etc/localtime]
          admin:
            image: registry.test/admin
            deploy:
              labels:
                traefik.http.routers.admin.rule: Host(`admin.test`)
                traefik.http.routers.admin.service: panel
                traefik.http.services.panel.loadbalancer.server.port: 80
          db:
            image: registry.test/db
            volumes: [data:/data, nfs:/nfs, own:/own]
        networks: {back: {name: backend}, edge: {external: true}}
        secrets: {key: {name: the-key, file: compose.yaml}}
        volumes:
          data: {name: pgdata}
          nfs: {driver_opts: {type: nfs, o: "addr=10.0.0.9,rw", device: ":/shop"}}
          own:
        """);
    up("--no-wait").exits(0);
    var production = inspect("shop_web-1", "");
    Files.delete(tools.resolve("calls"));

    var refused = up("-p shop-staging").exits(1).err();

    assertThat(refused)
        .contains(
            "port 8080/tcp is already in use by service shop_web-1",
            "port 8081/tcp",
            "port 53/udp",
            "shop.test is already a route of service shop_web-1",
            "admin.test is already a route of service shop_admin",
            "network backend belongs to shop",
            "secret the-key belongs to shop",
            "in network edge, the name storefront leads to shop_web-1",
            "shop-staging_db would write volume pgdata, which has the data of shop_db",
            "would write 10.0.0.9:/shop",
            "would write /srv/uploads",
            "backs up into the repository of shop")
        .doesNotContain("fonts", "localtime", "shop_own", "shop/web", "image:");
    assertThat(tools.resolve("calls")).doesNotExist();
    assertThat(skep("stack ls").out()).doesNotContain("shop-staging");

    Files.writeString(
        directory.resolve("compose.shop-staging.yaml"),
        refused.lines().filter(line -> line.startsWith("    ")).collect(joining("\n")));
    var command = refused.replaceFirst("(?s).*run `skep ([^`]*)`.*", "$1") + " --no-wait";
    assertThat(skep(command).exits(0).err()).doesNotContain("both copies", "backs up");
    assertThat(skep("route ls").out()).contains("staging.shop.test", "staging.admin.test");
    assertThat(inspect("shop-staging_web-1", ".EndpointSpec")).contains("8082", "127.0.0.1");
    assertThat(inspect("shop-staging_db", "")).doesNotContain("pgdata", "10.0.0.9", "backups");
    assertThat(inspect("shop_web-1", "")).isEqualTo(production);
    assertThat(skep(command).exits(0).out()).contains("shop-staging is up to date");
    assertThat(up("--no-wait").exits(0).out()).contains("shop is up to date");
  }

  @Test
  void data_is_shared_only_on_purpose() throws IOException {
    var text =
        "name: %s\nservices:\n  %s: {image: registry.test/a, volumes: [\"v:/v%s\"]}\nvolumes: {v: {name: media}}";
    write(text.formatted("photos", "app", ""));
    up("--no-wait").exits(0);

    assertThat(up("--no-wait -p other").exits(4).err()).contains("volume media", "--share-data");
    up("--no-wait -p other --share-data").exits(0);
    up("--no-wait -p other").exits(0);
    up("--no-wait").exits(0);

    write(text.formatted("photos", "app", ":ro"));
    up("--no-wait -p reader").exits(0);
    write(text.formatted("thumbnails", "scaler", ""));
    up("--no-wait").exits(0);
  }

  @Test
  void a_release_has_the_tested_images_and_builds_nothing() throws IOException {
    var text =
        """
        name: blog
        services:
          web: {build: {dockerfile_inline: FROM scratch}}
          db: {image: "%s", restart: "no"}
        """;
    write(text.formatted("registry.test/db:1"));
    up("--no-wait").exits(0);
    var first = digest("blog_web");
    assertThat(up("--images-from blog-staging").exits(3).err()).contains("is not deployed");
    up("--images-from blog").exits(2);
    up("--images-from blog-staging --build").exits(2);

    SampleImages.write(tools.resolve("built.tar"), "second");
    up("-p blog-staging web --no-wait").exits(0);
    assertThat(up("--images-from blog-staging").exits(4).err())
        .contains("there is no service blog-staging_db");
    write(text.formatted("crash"));
    up("-p blog-staging").exits(1);
    assertThat(up("--images-from blog-staging").exits(4).err()).contains("blog-staging_db ");
    var tested = "registry.test/db:1@sha256:" + "a".repeat(64);
    write(text.formatted(tested));
    up("-p blog-staging").exits(0);

    write(text.formatted("registry.test/db:1"));
    Files.delete(tools.resolve("calls"));
    assertThat(up("--images-from blog-staging --dry-run").exits(0).out()).contains("blog_web");
    assertThat(up("--no-build --dry-run").exits(0).out()).contains("blog is up to date");
    assertThat(digest("blog_web")).isEqualTo(first);

    up("--images-from blog-staging --no-wait").exits(0);
    assertThat(tools.resolve("calls")).doesNotExist();
    assertThat(digest("blog_web")).isEqualTo(digest("blog-staging_web")).isNotEqualTo(first);
    assertThat(inspect("blog_db", "")).contains(tested);

    skep("stack rm blog-staging").exits(0);
    assertThat(up("--no-build --no-wait").exits(0).out()).contains("blog is up to date");
  }
}
