package skep.ingress.control;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import skep.ingress.table.IngressTable;
import skep.model.Certificate;
import skep.model.Fields;

/// What the daemon asks of a proxy. A proxy gets tables only from a daemon of its own build; the
/// one request that every release must understand is {@link #DRAIN}. Unknown fields are ignored.
///
/// @param isDrain close all ports, and exit when the open connections have ended
@Json
public record ProxyRequest(
    @Json.Property("Table") Optional<ServedTable> table,
    @Json.Property("Certificates") Optional<WebCertificates> certificates,
    @Json.Property("Log") Optional<RequestLogQuery> log,
    @Json.Property("Drain") boolean isDrain) {

  /// Asks only for the counters.
  public static final ProxyRequest STATUS =
      new ProxyRequest(Optional.empty(), Optional.empty(), Optional.empty(), false);

  public static final ProxyRequest DRAIN =
      new ProxyRequest(Optional.empty(), Optional.empty(), Optional.empty(), true);

  public ProxyRequest {
    table = Fields.option(table);
    certificates = Fields.option(certificates);
    log = Fields.option(log);
  }

  public static ProxyRequest of(ServedTable table) {
    return new ProxyRequest(Optional.of(table), Optional.empty(), Optional.empty(), false);
  }

  public static ProxyRequest of(WebCertificates certificates) {
    return new ProxyRequest(Optional.empty(), Optional.of(certificates), Optional.empty(), false);
  }

  public static ProxyRequest of(RequestLogQuery log) {
    return new ProxyRequest(Optional.empty(), Optional.empty(), Optional.of(log), false);
  }

  /// The table, and the node that serves it.
  @Json
  public record ServedTable(
      @Json.Property("NodeID") String nodeId, @Json.Property("Table") IngressTable table) {}

  /// All certificates for HTTPS with their keys, and open ACME challenges.
  @Json
  public record WebCertificates(
      @Json.Property("SwarmID") String swarmId,
      @Json.Property("Certificates") List<Certificate> certificates) {
    public WebCertificates {
      certificates = Fields.list(certificates);
    }
  }

  /// Logged requests from number `from` on; waits up to `millis` for the first.
  ///
  /// @param isTaking asks for the waiting lines of the access log instead
  @Json
  public record RequestLogQuery(
      @Json.Property("From") long from,
      @Json.Property("Millis") long millis,
      @Json.Property("Take") boolean isTaking) {}
}
