package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.Project.eventually;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// WordPress goes from Docker Compose to skep by the printed advice, and back by the manual. Its
/// uploads are in the `VOLUME` of its image, and its database in an anonymous volume of the file.
@Tag("slow")
final class ComposeTakeoverTest {
  /// As in "Returning to Docker Compose" of `docs/deploy/in-place.md`.
  private static final String RETURN =
      """
      skep down
      skep compose uninstall
      cat >compose.override.yaml <<END
      services:
        wordpress: {volumes: ["html:/var/www/html"]}
        db: {volumes: ["mysql:/var/lib/mysql"]}
      volumes:
        html: {external: true, name: $(docker volume ls -qf name=blog_wordpress-html-)}
        mysql: {external: true, name: $(docker volume ls -qf name=blog_db-mysql-)}
      END
      docker compose up -d
      """;

  /// Gives the image a health check that the file does not know.
  private static final String CHECKED =
      """
      . ./.env; image=$REGISTRY/apps/wordpress; old=$(docker create $image)
      docker commit -c 'HEALTHCHECK --interval=3s CMD true' $old $image; docker rm -v $old
      """;

  /// Without the port and the network, which skep has.
  private static final String TAKE_OVER =
      """
      skep compose uninstall
      echo 'services: {wordpress: {image: "${REGISTRY}/apps/wordpress", network_mode: none}}' >other.yaml
      docker compose -f other.yaml up -d
      docker exec blog-wordpress-1 touch by-compose
      skep compose install
      """;

  private final ApplicationClient client = new ApplicationClient.WordPress();

  @Test
  void wordpress_comes_and_leaves_with_its_uploads() throws IOException {
    assumeTrue(images("missing").isEmpty(), "needs `lab/application-images fetch`");
    var skep = Skep.onNewHosts(1);
    try {
      DockerCompose.installOn(skep.host(1));
      images("push " + skep.lab().registry());
      skep.form();
      comeAndLeave(Project.copy(skep.lab(), Path.of("src/test/resources/projects/blog")));
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  private void comeAndLeave(Project blog) {
    var node = blog.lab().host(1).address();
    blog.type(CHECKED + "sed -i '/data:/d; s|./db:||' compose.yaml; docker compose up -d").ok();
    client.write(blog, node);

    var refusal = blog.type("skep up --in-place").stderr();
    assertThat(refusal).contains("blog-db-1:/var/lib/mysql", "blog-wordpress-1:/var/www/html");
    blog.type(refusal.split("`")[1]).ok();
    assertThat(blog.type("skep compose install; skep up --in-place").ok()).doesNotContain("empty");
    eventually(() -> client.read(node));
    assertThat(blog.type("skep compose ps --format '{{.Service}}={{.Health}}'").ok().lines())
        .containsExactly("db=", "wordpress=healthy");
    blog.in("wordpress", "www-data", "echo under skep >wp-content/uploads/later");

    chooseBetweenTwoVersions(blog);

    blog.type(RETURN).ok();
    assertThat(blog.containers("wordpress")).isEmpty();
    eventually(() -> client.read(node));
    assertThat(blog.type("docker exec blog-wordpress-1 cat wp-content/uploads/later").ok())
        .isEqualTo("under skep");
  }

  /// Docker Compose takes WordPress over twice, each time with a new anonymous volume.
  private static void chooseBetweenTwoVersions(Project blog) {
    var later = "wp-content/uploads/later";
    blog.type(choicesAfterTakeover(blog)[1] + "; skep up").ok();
    assertThat(blog.in("wordpress", "test ! -e by-compose && cat " + later))
        .isEqualTo("under skep");

    var choice = choicesAfterTakeover(blog)[3];
    // A copy that fails, as on a full disk, leaves skep's data where it is.
    assertThat(blog.type(choice.replace("&& rmdir", "&& false && rmdir")).exit()).isNotZero();
    blog.type(choices(blog)[3] + "; skep up").ok();
    blog.in("wordpress", "test -e by-compose && test ! -e _data && test ! -e " + later);

    // The rest of the test finds the uploads that were set aside.
    blog.type(
            """
            aside=$(docker volume inspect -f '{{.Mountpoint}}' $(docker volume ls -qf name=aside-2))
            cp -a $aside/. ${aside%-aside-2/_data}/_data
            docker volume rm $(docker volume ls -qf name=aside)
            """)
        .ok();
  }

  private static String[] choicesAfterTakeover(Project blog) {
    blog.type("docker rm -f " + blog.containers("wordpress").getFirst()).ok();
    blog.type(TAKE_OVER).ok();
    assertThat(blog.type("skep start wordpress").stderr())
        .contains("anonymous volumes", "`skep up`");
    return choices(blog);
  }

  /// The refusal of `skep up`, split at the quotes around its commands.
  private static String[] choices(Project blog) {
    var refusal = blog.type("skep up").stderr();
    assertThat(refusal).contains("two versions", "skep's volume blog_wordpress-html-");
    return refusal.substring(refusal.indexOf("two versions")).split("`", -1);
  }

  private static String images(String words) {
    var line = "./application-images " + words + " wordpress mariadb";
    return Result.of(Operator.LIMIT, List.of(line.split(" "))).ok();
  }
}
