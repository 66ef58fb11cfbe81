package skep.shell.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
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
}
