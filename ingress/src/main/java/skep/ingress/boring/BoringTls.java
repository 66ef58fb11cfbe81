package skep.ingress.boring;

import io.netty.internal.tcnative.Buffer;
import io.netty.internal.tcnative.Library;
import io.netty.internal.tcnative.SSL;
import io.netty.internal.tcnative.SSLContext;
import java.io.IOException;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import skep.base.AtomicFile;
import skep.ingress.tls.TlsConnection;
import skep.ingress.tls.TlsException;
import skep.ingress.tls.TlsLibrary;
import skep.text.Failures;

/// BoringSSL in this process.
public final class BoringTls implements TlsLibrary {
  /// Groups for the key exchange. The library's default lacks the post-quantum one.
  private static final List<String> GROUPS = List.of("X25519MLKEM768", "X25519", "P-256", "P-384");

  private static @Nullable BoringTls loaded;

  /// Frees the native memory of certificates that were replaced, after their last use.
  private final Cleaner cleaner = Cleaner.create();

  /// For clients of TLS 1.2. They resume their sessions at the same daemon only: their tickets hold
  /// the key of all that was sent, so the keys of tickets are random and die with the process.
  private final Contexts contexts12 = new Contexts(Optional.empty());

  private BoringTls() {}

  /// Loads the native library, once in a process: it must not be there twice.
  ///
  /// @param directory gets the library's file; `/tmp` may be mounted `noexec`
  /// @throws IOException when there is none for this platform, or it cannot be loaded
  @SuppressWarnings("restricted") // loads a native library
  public static synchronized BoringTls load(Path directory) throws IOException {
    var before = loaded;
    if (before != null) {
      return before;
    }
    var file = unpacked(directory);
    try {
      System.load(file.toAbsolutePath().toString());
      // "provided": it is loaded already
      Library.initialize("provided", null);
    } catch (Exception | LinkageError e) { // what initialize declares
      throw new IOException(
          "BoringSSL cannot be loaded from " + file + ": " + Failures.message(e), e);
    }
    var library = new BoringTls();
    loaded = library;
    return library;
  }

  private static Path unpacked(Path directory) throws IOException {
    var architecture =
        switch (System.getProperty("os.arch")) {
          case "amd64", "x86_64" -> "x86_64";
          case "aarch64" -> "aarch_64";
          default -> "unknown";
        };
    var name =
        "libnetty_tcnative_%s_%s.so"
            .formatted(System.getProperty("os.name").toLowerCase(Locale.ROOT), architecture);
    try (var packed = BoringTls.class.getResourceAsStream("/META-INF/native/" + name)) {
      if (packed == null) {
        throw new IOException("there is no BoringSSL for this platform (" + name + ")");
      }
      var written = directory.resolve("tcnative.new");
      Files.copy(packed, written, StandardCopyOption.REPLACE_EXISTING);
      var file = directory.resolve(name);
      if (Files.exists(file) && Files.mismatch(file, written) < 0) {
        Files.delete(written);
        return file;
      }
      // In the place of an older one, which another daemon may have loaded.
      return AtomicFile.renameUnsynced(written, file);
    }
  }

  @Override
  public String version() {
    return SSL.versionString();
  }

  @Override
  public TlsCertificate load(String chainPem, String keyPem) throws TlsException {
    long chain = 0;
    long text = 0;
    try {
      text = memory(chainPem);
      chain = SSL.parseX509Chain(text);
      SSL.freeBIO(text);
      text = 0; // The next line may throw.
      text = memory(keyPem);
      var contexts = new Contexts(Optional.of(new TicketKeys(keyPem)));
      var certificate = new Certificate(chain, SSL.parsePrivateKey(text, null), contexts);
      cleaner.register(certificate, new Handles(certificate.chain, certificate.key, contexts));
      chain = 0;
      return certificate;
    } catch (Exception e) { // what the library declares
      throw new TlsException("the certificate cannot be used: " + Failures.message(e), e);
    } finally {
      if (text != 0) {
        SSL.freeBIO(text);
      }
      if (chain != 0) {
        SSL.freeX509Chain(chain);
      }
    }
  }

  private static long memory(String pem) throws Exception {
    var bytes = pem.getBytes(StandardCharsets.US_ASCII);
    var direct = ByteBuffer.allocateDirect(bytes.length).put(0, bytes);
    long bio = SSL.newMemBIO();
    try {
      if (SSL.bioWrite(bio, Buffer.address(direct), bytes.length) != bytes.length) {
        SSL.freeBIO(bio);
        throw new TlsException("no memory for a certificate");
      }
      return bio;
    } finally {
      Reference.reachabilityFence(direct);
    }
  }

  @Override
  public TlsConnection accept(
      TlsCertificate certificate, List<String> protocols, boolean isVersion13) throws TlsException {
    if (!(certificate instanceof Certificate own)) {
      throw new IllegalArgumentException("a certificate of another library");
    }
    long ssl = 0;
    try {
      ssl = SSL.newSSL((isVersion13 ? own.contexts : contexts12).of(protocols), true);
      SSL.setKeyMaterial(ssl, own.chain, own.key);
      return new BoringConnection(ssl, own);
    } catch (Exception e) { // what the library declares
      if (ssl != 0) {
        SSL.freeSSL(ssl);
      }
      throw new TlsException("a connection cannot begin: " + Failures.message(e), e);
    } finally {
      Reference.reachabilityFence(own);
    }
  }

  /// Contexts of connections by ALPN's protocols, made when they are first needed.
  private static final class Contexts {
    private static final long SESSION_SECONDS = TicketKeys.PERIOD.toSeconds();

    private final Optional<TicketKeys> tickets;
    private final TreeMap<String, Long> byProtocols = new TreeMap<>();
    private long period;

    /// @param tickets empty: the library's own keys
    Contexts(Optional<TicketKeys> tickets) {
      this.tickets = tickets;
    }

    synchronized long of(List<String> protocols) throws Exception {
      var name = String.join(",", protocols);
      var known = byProtocols.get(name);
      long context = known == null ? made(name, protocols) : known;
      byProtocols.put(name, context);
      if (tickets.isPresent()) {
        long now = TicketKeys.period(Instant.now());
        if (known == null || now != period) {
          period = now;
          var keys = tickets.get().around(now);
          byProtocols.values().forEach(each -> SSLContext.setSessionTicketKeys(each, keys));
        }
      }
      return context;
    }

    private static long made(String name, List<String> protocols) throws Exception {
      long context =
          SSLContext.make(SSL.SSL_PROTOCOL_TLSV1_2 | SSL.SSL_PROTOCOL_TLSV1_3, SSL.SSL_MODE_SERVER);
      SSLContext.setCipherSuite(context, String.join(":", CIPHERS_12), false);
      if (!SSLContext.setCurvesList(context, GROUPS.toArray(String[]::new))) {
        SSLContext.free(context);
        throw new TlsException("BoringSSL lacks one of the groups " + GROUPS);
      }
      SSLContext.setMode(
          context,
          SSLContext.getMode(context)
              | SSL.SSL_MODE_RELEASE_BUFFERS
              | SSL.SSL_MODE_ENABLE_PARTIAL_WRITE
              | SSL.SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
      // Clients keep their sessions in tickets; the server's cache would only cost memory.
      SSLContext.setSessionCacheMode(context, SSL.SSL_SESS_CACHE_OFF);
      SSLContext.setSessionCacheTimeout(context, SESSION_SECONDS);
      SSLContext.setSessionIdContext(context, name.getBytes(StandardCharsets.US_ASCII));
      if (!protocols.isEmpty()) {
        SSLContext.setAlpnProtos(
            context,
            new ArrayList<>(protocols).toArray(String[]::new),
            SSL.SSL_SELECTOR_FAILURE_NO_ADVERTISE);
      }
      return context;
    }

    synchronized void free() {
      byProtocols.values().forEach(SSLContext::free);
      byProtocols.clear();
    }
  }

  private record Certificate(long chain, long key, Contexts contexts) implements TlsCertificate {}

  /// Native memory of a certificate. It is freed after the last connection that refers to it.
  private record Handles(long chain, long key, Contexts contexts) implements Runnable {
    @Override
    public void run() {
      contexts.free();
      SSL.freeX509Chain(chain);
      SSL.freePrivateKey(key);
    }
  }
}
