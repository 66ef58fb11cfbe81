package skep.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;
import static skep.lab.ProjectSwarm.curl;

import java.util.Base64;
import java.util.List;

/// Uses a real application of `src/test/resources/projects` through its own interface, from outside
/// the swarm. A node is given by its address.
interface ApplicationClient {
  /// Waits until the new application answers, and gives it some data.
  void write(Project project, String node);

  /// Asserts that the node answers with that data.
  void read(String node);

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /// A post in the database, and an upload among the files.
  final class WordPress implements ApplicationClient {
    private static final String HOST = "Host: blog.example.test";

    private volatile String upload = "";

    @Override
    public void write(Project project, String node) {
      var installer = "http://" + node + ":8080/wp-admin/install.php";
      eventually(() -> curl("-H", HOST, installer).ok());
      var form =
          "weblog_title=Lab&user_name=admin&admin_email=admin@example.test"
              + "&admin_password=example&admin_password2=example&pw_weak=1";
      assertThat(curl("-H", HOST, "-d", form, installer + "?step=2").ok()).contains("Success!");
      var post = member("post_title", "A post in the database") + member("post_status", "publish");
      call(node, "wp.newPost", post);
      var bits = "<base64>" + base64("an uploaded file") + "</base64>";
      upload =
          call(node, "wp.uploadFile", member("name", "note.txt") + member("bits", bits))
              .replaceFirst("(?s).*(/wp-content/uploads/[^<]*).*", "$1");
    }

    @Override
    public void read(String node) {
      var site = "http://" + node + ":8080";
      assertThat(curl("-H", HOST, site + "/").ok()).contains("A post in the database");
      assertThat(curl("-H", HOST, site + upload).ok()).isEqualTo("an uploaded file");
    }

    private static String call(String node, String method, String members) {
      var call = new StringBuilder("<methodCall><methodName>" + method + "</methodName><params>");
      for (var value : List.of("1", "admin", "example", "<struct>" + members + "</struct>")) {
        call.append("<param><value>").append(value).append("</value></param>");
      }
      call.append("</params></methodCall>");
      var url = "http://" + node + ":8080/xmlrpc.php";
      var response = curl("-H", HOST, "-d", call.toString(), url).ok();
      assertThat(response).contains("<methodResponse>").doesNotContain("<fault>");
      return response;
    }

    private static String member(String name, String value) {
      return "<member><name>" + name + "</name><value>" + value + "</value></member>";
    }
  }

  /// A user, a durable queue and a persistent message.
  final class RabbitMq implements ApplicationClient {
    @Override
    public void write(Project project, String node) {
      var user = "{\"password\": \"example\", \"tags\": \"management\"}";
      eventually(() -> call(node, "admin", "PUT", "users/ann", user));
      var everything = "{\"configure\": \".*\", \"write\": \".*\", \"read\": \".*\"}";
      call(node, "admin", "PUT", "permissions/%2F/ann", everything);
      call(node, "ann", "PUT", "queues/%2F/orders", "{\"durable\": true}");
      var message =
          """
          {"routing_key": "orders", "properties": {"delivery_mode": 2},
           "payload": "two pizzas", "payload_encoding": "string"}
          """;
      assertThat(call(node, "ann", "POST", "exchanges/%2F/amq.default/publish", message))
          .contains("\"routed\":true");
      // A helper container of a manual finds it in the project's network.
      assertThat(
              project
                  .type(
                      "docker run --rm --network broker_default %s wget -qO- http://admin:example@rabbitmq:15672/api/users"
                          .formatted(project.lab().image("nginx")))
                  .ok())
          .contains("ann");
    }

    @Override
    public void read(String node) {
      var peek = "{\"count\": 1, \"ackmode\": \"ack_requeue_true\", \"encoding\": \"auto\"}";
      assertThat(call(node, "ann", "POST", "queues/%2F/orders/get", peek)).contains("two pizzas");
    }

    private static String call(String node, String user, String method, String path, String json) {
      var url = "http://" + node + ":15672/api/" + path;
      return curl("-u", user + ":example", "-X", method, "--json", json, url).ok();
    }
  }

  /// A user, a repository and a commit, through Traefik.
  final class Gitea implements ApplicationClient {
    private static final String HOST = "Host: git.example.test";
    private static final String USER = "ann:example-password";

    @Override
    public void write(Project project, String node) {
      var api = "http://" + node + "/api/v1/";
      eventually(() -> curl("-H", HOST, api + "version").ok());
      project
          .type(
              "docker compose exec -T gitea gitea admin user create --username ann"
                  + " --password example-password --email ann@example.test"
                  + " --must-change-password=false")
          .ok();
      post(api + "user/repos", "{\"name\": \"notes\", \"private\": true, \"auto_init\": true}");
      post(api + "repos/ann/notes/contents/a.txt", "{\"content\": \"" + base64("a commit") + "\"}");
    }

    @Override
    public void read(String node) {
      var file = "http://" + node + "/api/v1/repos/ann/notes/raw/a.txt";
      assertThat(curl("-H", HOST, "-u", USER, file).ok()).isEqualTo("a commit");
    }

    private static void post(String url, String json) {
      curl("-H", HOST, "-u", USER, "--json", json, url).ok();
    }
  }

  /// A mail, by SMTP and IMAP. No node relays for this client.
  final class Postfix implements ApplicationClient {
    @Override
    public void write(Project project, String node) {
      eventually(() -> send(node, "ann@example.test").ok());
      // Postfix does relay for its own subnet, so a refusal shows that a client is outside it.
      var dialogue = "HELO dovecot\\nMAIL FROM:<>\\nRCPT TO:<bob@elsewhere.test>\\nQUIT\\n";
      var client = "exec 3<>/dev/tcp/postfix/25; read <&3; printf '" + dialogue + "' >&3; cat <&3";
      assertThat(project.type("skep exec mail_dovecot bash -c \"" + client + "\"").ok())
          .contains("250 2.1.5 Ok");
    }

    @Override
    public void read(String node) {
      assertThat(curl("-u", "ann:example", "imap://" + node + "/INBOX;UID=1").ok())
          .contains("A letter from outside");
      assertThat(send(node, "bob@elsewhere.test").stderr())
          .as("relaying through " + node)
          .contains("554 5.7.1 <bob@elsewhere.test>: Relay access denied");
    }

    /// Its standard error has the server's replies.
    private static Result send(String node, String recipient) {
      var letter = "=A letter from outside";
      return curl(
          "-v",
          "--mail-from",
          "eve@client.test",
          "--mail-rcpt",
          recipient,
          "-F",
          letter,
          "smtp://" + node);
    }
  }
}
