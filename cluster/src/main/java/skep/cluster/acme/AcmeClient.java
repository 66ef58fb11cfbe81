package skep.cluster.acme;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.math.BigInteger;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import skep.base.outgoing.OutgoingHttp;
import skep.base.outgoing.RetryAfter;
import skep.model.ClusterSpec.ExternalAccount;
import skep.text.Hashes;
import skep.text.JsonText;
import skep.text.Value;

/// ACME client for one CA: signed requests, each with the last nonce. Blocks; not thread-safe.
final class AcmeClient implements AutoCloseable {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

  /// CAs forget nonces, and Let's Encrypt's test server refuses some on purpose.
  private static final int NONCE_TRIES = 12;

  private static final int NUMBER_BYTES = 32;

  private static final int PAGES_MAX = 50;
  private static final Pattern NEXT_PAGE = Pattern.compile("<([^>]+)>\\s*;\\s*rel=\"?next\\b");

  private final OutgoingHttp http;
  private final KeyPair key;
  private final Value directory;
  private String account = "";
  private String nonce = "";

  /// A response from the CA.
  ///
  /// @param location of a new object
  /// @param retryAfter how long to wait before asking again
  /// @param nextPage URL of the rest of a list; empty: none
  record Response(String location, String body, Optional<Duration> retryAfter, String nextPage) {
    Value json() throws IOException {
      return parsed(body);
    }
  }

  /// @param directoryUrl of the CA
  /// @param caPem to trust instead of the usual roots; empty: those
  /// @param key of the account
  AcmeClient(String directoryUrl, String caPem, KeyPair key)
      throws IOException, InterruptedException {
    this.key = key;
    this.http = new OutgoingHttp(System.getenv(), REQUEST_TIMEOUT, caPem);
    try {
      this.directory = parsed(get(directoryUrl).body());
      if (!directory.get("newOrder").isTrue()) {
        throw new IOException(directoryUrl + " is not an ACME directory");
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      http.close();
      throw e;
    }
  }

  /// Uses an account that exists.
  void use(String accountUrl) {
    account = accountUrl;
  }

  /// Makes an account for the key, or finds it.
  ///
  /// @param email empty: none
  /// @return its URL
  String register(String email, Optional<ExternalAccount> external)
      throws IOException, InterruptedException {
    account = "";
    var wanted = Value.noFields().with("termsOfServiceAgreed", true);
    if (!email.isEmpty()) {
      wanted = wanted.with("contact", contact(email));
    }
    if (external.isPresent()) {
      wanted = wanted.with("externalAccountBinding", binding(external.get()));
    } else if (directory.at("meta.externalAccountRequired").isTrue()) {
      throw new IOException(
          "this CA requires an external account binding: skep swarm update --acme-eab-kid ID"
              + " --acme-eab-key FILE");
    }
    account = post(url("newAccount"), wanted).location();
    return account;
  }

  /// The account's public key, signed with the CA's HMAC key (RFC 8555, 7.3.4).
  private Value binding(ExternalAccount external) {
    var head =
        Value.noFields()
            .with("alg", "HS256")
            .with("kid", external.keyId())
            .with("url", url("newAccount"));
    return jws(head, JsonText.write(publicKey()), text -> hmac(external.hmacKey(), text));
  }

  private static byte[] hmac(String key, String text) {
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(Base64.getUrlDecoder().decode(key), "HmacSHA256"));
      return mac.doFinal(text.getBytes(UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HMAC-SHA256", e);
    }
  }

  /// Replaces the account's address.
  ///
  /// @param email empty: none
  void changeEmail(String email) throws IOException, InterruptedException {
    post(account, Value.noFields().with("contact", contact(email)));
  }

  private static Value contact(String email) {
    return Value.ofTexts(email.isEmpty() ? List.of() : List.of("mailto:" + email));
  }

  /// URLs of the account's orders (RFC 8555, 7.1.2.1); empty if the CA has no such list.
  List<String> orders() throws IOException, InterruptedException {
    var orders = new ArrayList<String>();
    var page = read(account).json().get("orders").text();
    for (int i = 0; i < PAGES_MAX && !page.isEmpty(); i++) {
      var response = read(page);
      orders.addAll(response.json().get("orders").texts());
      page = response.nextPage();
    }
    return orders;
  }

  /// The address of one of the CA's resources; empty if it has none.
  String url(String resource) {
    return directory.get(resource).text();
  }

  /// URL of the terms that an account accepts.
  String terms() {
    return directory.at("meta.termsOfService").text();
  }

  /// Sends `payload`.
  Response post(String url, Value payload) throws IOException, InterruptedException {
    return signed(url, JsonText.write(payload));
  }

  /// Reads an object of the account.
  Response read(String url) throws IOException, InterruptedException {
    return signed(url, "");
  }

  /// Reads what needs no account.
  Response get(String url) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(uri(url)).build();
    return answer(http.send(request, BodyHandlers.ofString()));
  }

  private Response signed(String url, String payload) throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        var request =
            HttpRequest.newBuilder(uri(url))
                .header("Content-Type", "application/jose+json")
                .POST(HttpRequest.BodyPublishers.ofString(envelope(url, payload)))
                .build();
        return answer(http.send(request, BodyHandlers.ofString()));
      } catch (AcmeException refused) {
        if (!refused.is("badNonce") || attempt == NONCE_TRIES) {
          throw refused;
        }
      }
    }
  }

  private Response answer(HttpResponse<String> response) throws IOException {
    nonce = response.headers().firstValue("Replay-Nonce").orElse("");
    var retryAfter = RetryAfter.of(response.headers());
    if (response.statusCode() >= 400) {
      var problem = problem(response.body());
      var detail = problem.get("detail").text();
      throw new AcmeException(
          problem.get("type").text(),
          detail.isEmpty()
              ? "%s answered %d".formatted(response.uri(), response.statusCode())
              : detail,
          retryAfter);
    }
    var location = response.headers().firstValue("Location").orElse("");
    var next = NEXT_PAGE.matcher(String.join(",", response.headers().allValues("Link")));
    return new Response(location, response.body(), retryAfter, next.find() ? next.group(1) : "");
  }

  private static Value problem(String body) {
    try {
      return JsonText.read(body);
    } catch (IllegalArgumentException _) {
      return Value.nothing(); // a page of a proxy
    }
  }

  private static Value parsed(String json) throws IOException {
    try {
      return JsonText.read(json);
    } catch (IllegalArgumentException e) {
      throw new IOException("the CA's response is not JSON", e);
    }
  }

  private static URI uri(String url) throws IOException {
    try {
      return URI.create(url);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid URL \"" + url + "\"", e);
    }
  }

  private String envelope(String url, String payload) throws IOException, InterruptedException {
    if (nonce.isEmpty()) {
      var ask = HttpRequest.newBuilder(uri(url("newNonce"))).HEAD().build();
      nonce =
          http.send(ask, BodyHandlers.discarding()).headers().firstValue("Replay-Nonce").orElse("");
    }
    var head = Value.noFields().with("alg", "ES256").with("nonce", nonce).with("url", url);
    nonce = "";
    head = account.isEmpty() ? head.with("jwk", publicKey()) : head.with("kid", account);
    return JsonText.write(jws(head, payload, this::sign));
  }

  private static Value jws(Value head, String payload, Function<String, byte[]> signer) {
    var protectedHead = base64(JsonText.write(head).getBytes(UTF_8));
    var body = base64(payload.getBytes(UTF_8));
    return Value.noFields()
        .with("protected", protectedHead)
        .with("payload", body)
        .with("signature", base64(signer.apply(protectedHead + "." + body)));
  }

  private byte[] sign(String text) {
    try {
      var signature = Signature.getInstance("SHA256withECDSAinP1363Format");
      signature.initSign(key.getPrivate());
      signature.update(text.getBytes(UTF_8));
      return signature.sign();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK signs with ECDSA", e);
    }
  }

  /// The key authorization for a challenge's `token`, which proves control of the account.
  String keyAuthorization(String token) {
    return token + "." + base64(Hashes.sha256(JsonText.write(publicKey())));
  }

  /// The fields in the order that RFC 7638 hashes.
  private Value publicKey() {
    var point = ((ECPublicKey) key.getPublic()).getW();
    return Value.noFields()
        .with("crv", "P-256")
        .with("kty", "EC")
        .with("x", base64(fixed(point.getAffineX())))
        .with("y", base64(fixed(point.getAffineY())));
  }

  private static byte[] fixed(BigInteger number) {
    var bytes = number.toByteArray();
    var fixed = new byte[NUMBER_BYTES];
    int length = Math.min(bytes.length, NUMBER_BYTES);
    System.arraycopy(bytes, bytes.length - length, fixed, NUMBER_BYTES - length, length);
    return fixed;
  }

  static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  @Override
  public void close() {
    http.close();
  }
}
