package skep.common;

import java.util.List;
import skep.model.Certificate;
import skep.text.JsonText;
import skep.text.Value;

/// The routes about the certificates of HTTP routes.
public final class CertificatesApi {
  private CertificatesApi() {}

  public static ApiRead<List<Certificate>> list() {
    return CallPath.of("certificates").list(Certificate.class);
  }

  public static ApiRead<Value> get(String name) {
    return CallPath.of("certificates", name).text().json();
  }

  public static ApiWrite<String> create(Value certificate) {
    return CallPath.of("certificates", "create").post(certificate);
  }

  public static ApiWrite<String> remove(String name) {
    return CallPath.of("certificates", name).delete();
  }

  /// The PEM of the swarm's own web CA, which the first request creates.
  public static ApiWrite<String> webCa() {
    return CallPath.of("skep", "web-authority")
        .post("{}")
        .map(body -> JsonText.read(body).get("CertificatePem").text());
  }
}
