package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// New addresses for the node that is asked (`POST /skep/readdress`). What is empty stays as it is.
///
/// @param advertiseAddr what other nodes dial: IP address or interface, with or without port
/// @param dataPathAddr IP address or interface that overlay networks use
/// @param managers `host:port` of managers that have moved
/// @param isForced whether a manager advertises an address at which it cannot reach itself
@Json
public record ReaddressRequest(
    @Json.Property("AdvertiseAddr") String advertiseAddr,
    @Json.Property("DataPathAddr") String dataPathAddr,
    @Json.Property("Managers") List<String> managers,
    @Json.Property("Force") boolean isForced) {

  public ReaddressRequest {
    advertiseAddr = Fields.text(advertiseAddr);
    dataPathAddr = Fields.text(dataPathAddr);
    managers = Fields.list(managers);
  }
}
