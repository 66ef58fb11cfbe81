package skep.shell.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.cluster.sim.VirtualSwarm;
import skep.ingress.ca.WebKey;
import skep.shell.FakeApi;
import skep.shell.Run;

class CertificateCommandsTest {
  private static final String CERTIFICATES =
      """
      [{"ID":"c1","Name":"shop.example.com","Source":"given","Issuer":"DigiCert Inc",
        "Hosts":["shop.example.com"],"NotAfter":"2099-01-01T00:00:00Z"},
       {"ID":"c2","Name":"new.example.com","Source":"acme",
        "Problem":"DNS does not know new.example.com"}]
      """;

  private @TempDir Path directory;
  private final FakeApi api = new FakeApi();

  private String file(String name, String text) throws Exception {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  @Test
  void a_list_says_what_is_in_the_way() throws Exception {
    api.on("GET /certificates", CERTIFICATES);

    Run.of(api, "certificate ls --format {{.Name}}|{{.Source}}|{{.Issuer}}|{{.Status}}")
        .exits(0)
        .prints(
            """
            new.example.com|acme||DNS does not know new.example.com
            shop.example.com|given|DigiCert Inc|valid
            """);
  }

  @Test
  void an_own_certificate_is_sent_with_its_key() throws Exception {
    api.on("POST /certificates/create", "{\"ID\":\"c1\"}");
    var files = file("chain.pem", "the chain") + " " + file("key.pem", "the key");

    Run.of(api, "certificate add shop.example.com " + files).exits(0).prints("shop.example.com\n");

    assertThat(api.body("POST /certificates/create"))
        .contains("\"Source\":\"given\"", "\"ChainPem\":\"the chain\"", "\"KeyPem\":\"the key\"");
  }

  /// As versions 3 and 1 write them.
  @ParameterizedTest
  @ValueSource(
      strings = {
        """
        {"le":{"Account":{},"Certificates":[{"domain":{"main":"a.example.com"},
          "certificate":"%s","key":"%s","Store":"default"}]}}
        """,
        """
        {"Account":{},"Certificates":[{"Domain":{"Main":"a.example.com","SANs":null},
          "Certificate":"%s","Key":"%s"}],"HTTPChallenges":null}
        """
      })
  void traefiks_certificates_are_taken_over(String form) throws Exception {
    api.on("POST /certificates/create", "{\"ID\":\"c1\"}");
    var encoder = Base64.getEncoder();
    var store =
        form.formatted(
            encoder.encodeToString("the chain".getBytes(UTF_8)),
            encoder.encodeToString("the key".getBytes(UTF_8)));

    Run.of(api, "certificate import " + file("acme.json", store))
        .exits(0)
        .prints("a.example.com\n");

    assertThat(api.body("POST /certificates/create"))
        .contains("\"Source\":\"acme\"", "\"KeyPem\":\"the key\"");
  }

  @Test
  void a_file_without_certificates_is_reported() throws Exception {
    Run.of(api, "certificate import " + file("acme.json", "{\"le\":{\"Certificates\":null}}"))
        .exits(1)
        .complains(
            "error: there is no certificate in %s\n".formatted(directory.resolve("acme.json"))
                + "hint:  it is the file that certificatesResolvers.NAME.acme.storage names in"
                + " Traefik's settings\n");
  }

  @Test
  void one_can_be_inspected() throws Exception {
    api.on("GET /certificates/c1", "{\"ID\":\"c1\",\"Name\":\"shop.example.com\"}");

    Run.of(api, "certificate inspect --format {{.Name}} c1").exits(0).prints("shop.example.com\n");
  }

  @Test
  void a_wildcard_changes_only_its_own_host_and_serves_new_ones() throws Exception {
    try (var swarm = new VirtualSwarm()) {
      swarm
          .skep(
              "service create --name web -l skep.route.www.z.test=80 -l skep.route.www.z.test/x=80 -l skep.route.git.z.test=80 registry.test/web")
          .exits(0);
      Await.await(
          "both hosts have a certificate",
          () -> swarm.skep("certificate ls -q").out().lines().count() == 2);
      var keys = new WebKey(new SecureRandom());
      var made = keys.issue(keys.createCa("cdn", swarm.now()), "*.z.test", swarm.now());
      var add =
          "certificate add www.z.test "
              + file("chain.pem", made.chainPem())
              + " "
              + file("key.pem", made.keyPem());

      swarm
          .skep(add)
          .exits(0)
          .prints("www.z.test\n")
          .complains(
              """
              route www.z.test now has certificate www.z.test
              route www.z.test/x now has certificate www.z.test
              """);
      swarm.skep(add).exits(0).complains("");

      swarm
          .skep("service create --name new -l skep.route.new.z.test=80 registry.test/web")
          .exits(0);
      swarm
          .skep("certificate ls --format {{.UsedBy}}")
          .prints("git.z.test\nnew.z.test, www.z.test\n");
      swarm
          .skep("certificate ls -f source=given --format {{.UsedBy}}")
          .prints("new.z.test, www.z.test\n");
    }
  }

  @Test
  void a_list_needs_no_leader() {
    api.on("GET /certificates", CERTIFICATES).refuse("GET /skep/routes", 503, "no leader");

    Run.of(api, "certificate ls --format {{.UsedBy}}").exits(0).prints("unknown\nunknown\n");
  }
}
