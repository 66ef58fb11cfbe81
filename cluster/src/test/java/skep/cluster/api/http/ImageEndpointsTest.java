package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.SampleDeployer;
import skep.model.ModelJson;
import skep.protocol.ImageRequests.ResolveImages;
import skep.protocol.ImageRequests.ResolvedImage;
import skep.protocol.ImageRequests.TaggedImage;

/// Tags of images become digests, by the registries that the node's engine asks.
class ImageEndpointsTest {
  private static final String RESPONSE =
      """
      {"Descriptor":{"mediaType":"m","digest":"sha256:ab","size":5},\
      "Platforms":[{"architecture":"amd64","os":"linux"},{"architecture":"arm","os":"linux"}]}\
      """;

  private @TempDir Path directory;
  private FakeDockerEngine engine;
  private ApiOnSocket api;

  @BeforeEach
  void serve() throws IOException {
    engine = new FakeDockerEngine(directory);
    api = new ApiOnSocket(directory, engine.dialer());
  }

  @AfterEach
  void stop() throws IOException {
    api.close();
    engine.close();
  }

  private List<ResolvedImage> resolve(String... images) {
    var questions = List.of(images).stream().map(image -> new TaggedImage(image, "e30=")).toList();
    var body = ModelJson.write(new ResolveImages(questions));
    var response =
        ApiClient.unix(api.socket).withTimeout(Await.LIMIT).post("/skep/images/resolve", body, "r");
    return ModelJson.readList(ResolvedImage.class, response.body());
  }

  @Test
  void a_tag_becomes_a_digest_with_the_logins_of_the_client() {
    engine.on("GET /distribution/reg.local%3A5000/a/web%3A1/json", 200, RESPONSE);

    var image = resolve("reg.local:5000/a/web:1").getFirst();

    assertThat(image.digest()).isEqualTo("sha256:ab");
    assertThat(image.platforms()).extracting(each -> each.architecture()).contains("amd64", "");
    assertThat(engine.heads.getFirst()).contains("X-Registry-Auth: e30=");
  }

  @Test
  void no_such_image_differs_from_no_response() {
    engine
        .on("GET /distribution/web%3A2/json", 404, "{\"message\":\"manifest unknown\"}")
        .on("GET /distribution/own%3A1/json", 401, "{\"message\":\"denied: access\\nmore\"}");

    assertThat(resolve("web:2", "own:1"))
        .extracting(each -> each.isMissing() + " " + each.error())
        .containsExactly("true manifest unknown", "false denied: access");
  }

  private static void respond(OutputStream out, int status, String json) throws IOException {
    out.write(
        "HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(status, json.length(), json)
            .getBytes(UTF_8));
  }

  @Test
  void a_rate_limited_request_is_repeated() {
    engine.on(
        "GET /distribution/busy.local/a%3A1/json",
        (_, out) -> {
          boolean isFirst = engine.heads.size() == 1;
          respond(
              out,
              isFirst ? 500 : 200,
              isFirst ? "{\"message\":\"toomanyrequests: wait\"}" : RESPONSE);
        });

    assertThat(resolve("busy.local/a:1").getFirst().digest()).isEqualTo("sha256:ab");
  }

  @Test
  void an_update_that_names_the_tag_of_a_digest_gets_the_current_one_or_a_warning() {
    var service = api.manager.state().services().values().iterator().next();
    var template = service.spec().taskTemplate();
    api.manager.write(draft ->
        draft.put(
            service.withSpec(
                service.spec().withTaskTemplate(template.withImage("reg.local/a:1@sha256:01")))));
    var body =
        ModelJson.write(service.spec().withTaskTemplate(template.withImage("reg.local/a:1")));
    var update =
        new ApiRequest(
            "POST",
            "/v1.45/services/" + service.id() + "/update",
            new TreeMap<>(Map.of("version", "1")),
            new TreeMap<>(),
            body,
            new ApiRequest.Origin.Local());
    var node = ApiOnSocket.nodeApi(api.node, engine.dialer());

    engine.on("GET /distribution/reg.local/a%3A1/json", 500, "{\"message\":\"no route\"}");
    assertThat(node.handle(update).join().text())
        .contains("tasks keep running reg.local/a:1@sha256:01", "no route");

    engine.on("GET /distribution/reg.local/a%3A1/json", 200, RESPONSE);
    assertThat(node.handle(update).join().status()).isEqualTo(200);
    assertThat(api.manager.submitted.getLast().toString()).contains("reg.local/a:1@sha256:ab");
  }

  @Test
  void no_request_leaves_for_an_image_that_a_deployer_is_not_granted() {
    api.manager.write(draft -> draft.put(SampleDeployer.USER));
    var node = ApiOnSocket.nodeApi(api.node, engine.dialer());
    for (var image : List.of("127.0.0.1:9900/a/b:1", "reg.local/shop/../../other/a:1")) {
      var question = ModelJson.write(new ResolveImages(List.of(new TaggedImage(image, ""))));
      var spec = "{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"%s\"}}}".formatted(image);
      for (var request :
          List.of(
              SampleDeployer.request("POST", "/skep/images/resolve", question),
              SampleDeployer.request("POST", "/skep/images/resolve?registry=1", question),
              SampleDeployer.request("GET", "/distribution/" + image + "/json", ""),
              SampleDeployer.request("POST", "/services/create", spec)
                  .withHeader("version", "1.24"))) {
        assertThat(node.handle(request).join().text()).contains("ci has no grant for the image");
      }
    }
    assertThat(engine.heads).isEmpty();

    engine.on("GET /distribution/reg.local/shop/a%3A1/json", 200, RESPONSE);
    var granted = SampleDeployer.request("GET", "/distribution/reg.local/shop/a:1/json", "");
    assertThat(node.handle(granted).join().text()).contains("sha256:ab");
  }

  @Test
  void a_registry_is_asked_again_after_a_failure() {
    engine.on("GET /distribution/slow.local/a%3A1/json", (_, out) -> out.close());
    assertThat(resolve("slow.local/a:1").getFirst().error()).isNotEmpty();

    engine.on("GET /distribution/slow.local/a%3A1/json", 200, RESPONSE);
    assertThat(resolve("slow.local/a:1").getFirst().digest()).isEqualTo("sha256:ab");
    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() ->
            ApiClient.unix(api.socket)
                .withTimeout(Await.LIMIT)
                .post("/skep/images/resolve", "[]", "r"));
  }
}
