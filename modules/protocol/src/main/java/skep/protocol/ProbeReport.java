package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import skep.model.Fields;

/// The results of one node's probes: a line of `GET /skep/probes`.
///
/// @param error why the node ran none; empty if it did
/// @param firewall empty: neither ufw nor firewalld is active on its host
@Json
public record ProbeReport(
    @Json.Property("NodeID") String nodeId,
    @Json.Property("Error") String error,
    @Json.Property("Firewall") Optional<ActiveFirewall> firewall,
    @Json.Property("Results") List<Probe.Result> results) {

  public ProbeReport {
    error = Fields.text(error);
    firewall = Fields.or(firewall, Optional.empty());
    results = Fields.list(results);
  }

  public static ProbeReport notRun(String nodeId, String why) {
    return new ProbeReport(nodeId, why, Optional.empty(), List.of());
  }

  /// @param name `ufw` or `firewalld`; empty if it could not be read
  /// @param isManaged whether skep keeps its ports open in it
  /// @param error of the last attempt to read or change it
  /// @param trustCommand lets a node in, whose address replaces {@link #ADDRESS}
  @Json
  public record ActiveFirewall(
      @Json.Property("Name") String name,
      @Json.Property("Managed") boolean isManaged,
      @Json.Property("Error") String error,
      @Json.Property("TrustCommand") String trustCommand) {
    public static final String ADDRESS = "ADDRESS";

    public ActiveFirewall {
      name = Fields.text(name);
      error = Fields.text(error);
      trustCommand = Fields.text(trustCommand);
    }
  }
}
