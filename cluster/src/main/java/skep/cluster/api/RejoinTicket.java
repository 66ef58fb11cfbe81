package skep.cluster.api;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;
import skep.protocol.model.Epoch;

/// What a node needs to take part again under its old id. A manager issues it, and an operator
/// carries it to the node. It contains a private key, which `toString` hides.
///
/// @param managers `host:port` of each
@Json
public record RejoinTicket(
    @Json.Property("Epoch") Epoch epoch,
    @Json.Property("Managers") List<String> managers,
    @Json.Property("Key") String keyPem,
    @Json.Property("Chain") String chainPem,
    @Json.Property("Roots") String rootsPem) {
  public RejoinTicket {
    epoch = Fields.need(epoch, "Epoch");
    managers = Fields.list(managers);
    keyPem = Fields.text(keyPem);
    chainPem = Fields.text(chainPem);
    rootsPem = Fields.text(rootsPem);
  }

  @Override
  public String toString() {
    return "RejoinTicket[epoch %s, managers %s]".formatted(epoch, managers);
  }
}
