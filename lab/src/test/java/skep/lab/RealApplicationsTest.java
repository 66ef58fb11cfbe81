package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;
import static skep.lab.ProjectSwarm.curl;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Applications with Compose files like their vendors', and nothing in them for skep. Each is
/// written to through its own interface, and read through every node: at once, after a redeploy
/// that replaces its containers, and after a reboot.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@DeletesHosts
final class RealApplicationsTest {
  private static final String BLOG = "Host: blog.example.test";
  private static final String FORGE = "Host: git.example.test";
  private static final String FORGE_USER = "ann:example-password";

  @AutoClose private ProjectSwarm swarm;

  @BeforeAll
  void bootstrap(@TempDir Path scratch) {
    swarm = ProjectSwarm.bootstrap(scratch, "--containerd-store", "h1,h2,h3");
  }

  @Test
  void wordpress_keeps_a_post_and_an_upload() {
    try (var blog = swarm.project("blog", "wordpress", "mariadb")) {
      blog.type("skep up").ok();
      var form =
          "weblog_title=Lab&user_name=admin&admin_email=admin@example.test"
              + "&admin_password=example&admin_password2=example&pw_weak=1";
      var installer = "http://" + node(1) + ":8080/wp-admin/install.php?step=2";
      assertThat(curl("-H", BLOG, "-d", form, installer).ok()).contains("Success!");
      callWordPress(
          "wp.newPost",
          member("post_title", "A post in the database") + member("post_status", "publish"));
      var bits = "<base64>" + base64("a file in the volume") + "</base64>";
      var upload =
          callWordPress("wp.uploadFile", member("name", "note.txt") + member("bits", bits))
              .replaceFirst("(?s).*(/wp-content/uploads/[^<]*).*", "$1");

      assertKept(
          blog,
          List.of("wordpress", "db"),
          node -> {
            var site = "http://" + node + ":8080";
            assertThat(curl("-H", BLOG, site + "/").ok()).contains("A post in the database");
            assertThat(curl("-H", BLOG, site + upload).ok()).isEqualTo("a file in the volume");
          });
    }
  }

  @Test
  void rabbitmq_keeps_a_user_a_queue_and_a_message() {
    try (var broker = swarm.project("broker", "rabbitmq")) {
      broker.type("skep up").ok();
      var user = "{\"password\": \"example\", \"tags\": \"management\"}";
      eventually(() -> rabbit(node(1), "admin", "PUT", "users/ann", user));
      var everything = "{\"configure\": \".*\", \"write\": \".*\", \"read\": \".*\"}";
      rabbit(node(1), "admin", "PUT", "permissions/%2F/ann", everything);
      rabbit(node(2), "ann", "PUT", "queues/%2F/orders", "{\"durable\": true}");
      var message =
          """
          {"routing_key": "orders", "properties": {"delivery_mode": 2},
           "payload": "two pizzas", "payload_encoding": "string"}
          """;
      assertThat(rabbit(node(3), "ann", "POST", "exchanges/%2F/amq.default/publish", message))
          .contains("\"routed\":true");

      var peek = "{\"count\": 1, \"ackmode\": \"ack_requeue_true\", \"encoding\": \"auto\"}";
      assertKept(
          broker,
          List.of("rabbitmq"),
          node ->
              assertThat(rabbit(node, "ann", "POST", "queues/%2F/orders/get", peek))
                  .contains("two pizzas"));
    }
  }

  @Test
  void postfix_keeps_its_mail_and_relays_for_no_outside_client() throws IOException {
    var letter = swarm.scratch().resolve("letter");
    Files.writeString(letter, "Subject: greetings\r\n\r\nA letter from outside\r\n");
    try (var mail = swarm.project("mail", "postfix", "dovecot")) {
      mail.type("skep up").ok();
      eventually(() -> send(letter, node(1), "ann@example.test").ok());
      // Postfix does relay for its own subnet, so a refusal shows that a client is outside it.
      var dialogue = "HELO dovecot\\nMAIL FROM:<>\\nRCPT TO:<bob@elsewhere.test>\\nQUIT\\n";
      var client = "exec 3<>/dev/tcp/postfix/25; read <&3; printf '" + dialogue + "' >&3; cat <&3";
      assertThat(mail.type("skep exec mail_dovecot bash -c \"" + client + "\"").ok())
          .contains("250 2.1.5 Ok");

      assertKept(
          mail,
          List.of("postfix", "dovecot"),
          node -> {
            assertThat(curl("-u", "ann:example", "imap://" + node + "/INBOX;UID=1").ok())
                .contains("A letter from outside");
            assertThat(send(letter, node, "bob@elsewhere.test").stderr())
                .as("relaying through " + node)
                .contains("554 5.7.1 <bob@elsewhere.test>: Relay access denied");
          });
    }
  }

  @Test
  void traefik_finds_gitea_which_keeps_a_commit() {
    try (var forge = swarm.project("forge", "traefik", "gitea", "postgres")) {
      forge.type("skep up").ok();
      eventually(() -> curl("-H", FORGE, "http://" + node(1) + "/api/v1/version").ok());
      forge
          .type(
              "skep exec forge_gitea gitea admin user create --username ann"
                  + " --password example-password --email ann@example.test"
                  + " --must-change-password=false")
          .ok();
      postToGitea("user/repos", "{\"name\": \"notes\", \"private\": true, \"auto_init\": true}");
      postToGitea(
          "repos/ann/notes/contents/a.txt", "{\"content\": \"" + base64("a commit") + "\"}");

      assertKept(
          forge,
          List.of("gitea"),
          node -> {
            var file = "http://" + node + "/api/v1/repos/ann/notes/raw/a.txt";
            assertThat(curl("-H", FORGE, "-u", FORGE_USER, file).ok()).isEqualTo("a commit");
          });
    }
  }

  /// @param replaced the services that a redeploy changes
  /// @param read asserts what the node at an address answers
  private void assertKept(Project project, List<String> replaced, Consumer<String> read) {
    Runnable readEverywhere = () -> swarm.lab().hosts().stream().map(Host::address).forEach(read);
    eventually(readEverywhere);
    project.redeploy(replaced.toArray(String[]::new));
    eventually(readEverywhere);
    project.reboot();
    eventually(readEverywhere);
  }

  private String callWordPress(String method, String members) {
    var call = new StringBuilder("<methodCall><methodName>" + method + "</methodName><params>");
    for (var value : List.of("1", "admin", "example", "<struct>" + members + "</struct>")) {
      call.append("<param><value>").append(value).append("</value></param>");
    }
    call.append("</params></methodCall>");
    var url = "http://" + node(2) + ":8080/xmlrpc.php";
    var response = curl("-H", BLOG, "-d", call.toString(), url).ok();
    assertThat(response).contains("<methodResponse>").doesNotContain("<fault>");
    return response;
  }

  private static String member(String name, String value) {
    return "<member><name>" + name + "</name><value>" + value + "</value></member>";
  }

  private static String rabbit(String node, String user, String method, String path, String json) {
    var url = "http://" + node + ":15672/api/" + path;
    return curl("-u", user + ":example", "-X", method, "--json", json, url).ok();
  }

  /// Its standard error has the server's replies.
  private static Result send(Path letter, String node, String recipient) {
    return curl(
        "-v",
        "--mail-from",
        "eve@client.test",
        "--mail-rcpt",
        recipient,
        "-T",
        letter.toString(),
        "smtp://" + node);
  }

  private void postToGitea(String path, String json) {
    var url = "http://" + node(2) + "/api/v1/" + path;
    curl("-H", FORGE, "-u", FORGE_USER, "--json", json, url).ok();
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private String node(int number) {
    return swarm.lab().host(number).address();
  }
}
