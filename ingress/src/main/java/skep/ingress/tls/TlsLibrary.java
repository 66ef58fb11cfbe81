package skep.ingress.tls;

import java.util.List;

/// The server's side of TLS for web clients. Thread-safe.
public interface TlsLibrary {
  /// The cipher suites of TLS 1.2: those with forward secrecy and authenticated encryption. HTTP/2
  /// allows no others (RFC 9113, 9.2.2).
  List<String> CIPHERS_12 =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

  /// Makes a certificate ready for use.
  ///
  /// @param chainPem the certificate, then those of its issuers
  /// @param keyPem its private key, PKCS #8
  /// @throws TlsException when they cannot be read
  TlsCertificate load(String chainPem, String keyPem) throws TlsException;

  /// Begins a connection that a client has opened.
  ///
  /// @param protocols of ALPN, the preferred one first; a client that speaks none of them gets none
  /// @param isVersion13 whether the client speaks TLS 1.3; a library may let it resume its session
  ///   at any node that has the same certificate
  TlsConnection accept(TlsCertificate certificate, List<String> protocols, boolean isVersion13)
      throws TlsException;

  /// Name and version, for people.
  String version();

  /// A certificate and its key as the library keeps them. Any number of connections may use it.
  interface TlsCertificate {}
}
