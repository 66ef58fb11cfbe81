package skep.cluster.session;

import io.avaje.jsonb.Jsonb;
import skep.model.EmptyJson;
import skep.model.ModelJson;
import skep.model.SumJson;

/// JSON codec of session messages. Thread-safe.
///
/// A new kind of message is sent only to nodes whose {@link skep.model.Feature} level includes it.
/// If the receiver can ignore it, its name ends with {@link SumJson#OPTIONAL}; then it may be sent
/// to every node.
public final class SessionCodec {
  private static final Jsonb JSONB =
      ModelJson.builder()
          .add(AgentMessage.HeartbeatTaken.class, new EmptyJson<>(AgentMessage.HeartbeatTaken::new))
          .add(AgentMessage.Goodbye.class, new EmptyJson<>(AgentMessage.Goodbye::new))
          .add(AgentMessage.NodeRemoved.class, new EmptyJson<>(AgentMessage.NodeRemoved::new))
          .add(
              SumJson.of(AgentMessage.class)
                  .named("AgentEpoch", AgentMessage.AgentEpoch.class)
                  .named("ManagerEpoch", AgentMessage.ManagerEpoch.class)
                  .named("Hello", AgentMessage.Hello.class)
                  .named("Heartbeat", AgentMessage.Heartbeat.class)
                  .named("Described", AgentMessage.Described.class)
                  .named("Goodbye", AgentMessage.Goodbye.class)
                  .named("Report", AgentMessage.Report.class)
                  .named("IngressServed", AgentMessage.IngressServed.class)
                  .named("IngressTraffic", AgentMessage.IngressTraffic.class)
                  .named("CanariesCounted" + SumJson.OPTIONAL, AgentMessage.CanariesCounted.class)
                  .named("Welcome", AgentMessage.Welcome.class)
                  .named("NotLeader", AgentMessage.NotLeader.class)
                  .named("Managers", AgentMessage.Managers.class)
                  .named("FileData", AgentMessage.FileData.class)
                  .named("Assignments", AgentMessage.Assignments.class)
                  .named("Role", AgentMessage.Role.class)
                  .named("IngressRoutes", AgentMessage.IngressRoutes.class)
                  .named("NodeAddresses" + SumJson.OPTIONAL, AgentMessage.NodeAddresses.class)
                  .named("Certificates" + SumJson.OPTIONAL, AgentMessage.Certificates.class)
                  .named(
                      "CertificatesServed" + SumJson.OPTIONAL,
                      AgentMessage.CertificatesServed.class)
                  .named("OverlayNetworks", AgentMessage.OverlayNetworks.class)
                  .named("OverlayServed", AgentMessage.OverlayServed.class)
                  .named("PathsPinged" + SumJson.OPTIONAL, AgentMessage.PathsPinged.class)
                  .named("Volumes", AgentMessage.Volumes.class)
                  .named("VolumeHomes", AgentMessage.VolumeHomes.class)
                  .named("CopyOrders", AgentMessage.CopyOrders.class)
                  .named("CopyEnded", AgentMessage.CopyEnded.class)
                  .named("ReportTaken", AgentMessage.ReportTaken.class)
                  .named("HeartbeatTaken", AgentMessage.HeartbeatTaken.class)
                  .named("Trust", AgentMessage.Trust.class)
                  .named("Call", AgentMessage.Call.class)
                  .named("HostRefused" + SumJson.OPTIONAL, AgentMessage.HostRefused.class)
                  .named("NodeRemoved", AgentMessage.NodeRemoved.class)
                  .skippingTo(new AgentMessage.Skipped()))
          .build();

  private SessionCodec() {}

  public static String encode(AgentMessage message) {
    return JSONB.type(AgentMessage.class).toJson(message);
  }

  /// @throws IllegalArgumentException when `json` is not a known message
  public static AgentMessage decode(byte[] json) {
    return ModelJson.read(JSONB, AgentMessage.class, json);
  }
}
