package skep.cluster.data.copier;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.model.VolumeRound;
import skep.protocol.TransferStream;

/// What the two ends of a round say. Nodes of different releases exchange these.
///
///     sender                                      receiver
///     RoundOffer                                  TAKES_LISTS
///     RoundStep with a pass, stamps,
///       a ChangeList if it is listed, rsync ...   ... rsync, Exit     (repeated)
///     RoundStep with an instant, records          WholeCopy
///       or an empty RoundStep                     an empty text
final class RoundMessages {
  /// Accepts an offer. A sender of 0.10.0 sends a [ChangeList] only after this text.
  static final String TAKES_LISTS = "lists";

  private RoundMessages() {}

  /// @param firstUserId of the source's `userns-remap`
  /// @param entries files and directories of all volumes
  /// @param known as in [CopyRound]
  @Json
  record RoundOffer(
      @Json.Property("Offered") List<CopiedVolume> volumes,
      @Json.Property("FirstUserID") int firstUserId,
      @Json.Property("Entries") long entries,
      @Json.Property("Known") SortedMap<String, Long> known) {
    RoundOffer {
      known = Fields.map(known);
      volumes = Fields.list(volumes);
    }
  }

  /// @param rounds the source's records, which include this round; sent only with `instant`
  @Json
  record RoundStep(
      @Json.Property("Pass") Optional<VolumePass> pass,
      @Json.Property("Instant") Optional<Instant> instant,
      @Json.Property("Rounds") List<VolumeRound> rounds) {
    RoundStep {
      rounds = Fields.list(rounds);
      pass = Fields.option(pass);
      instant = Fields.option(instant);
    }
  }

  @Json
  record VolumePass(
      @Json.Property("Volume") String volume,
      @Json.Property("Capabilities") String capabilities,
      @Json.Property("Sparse") boolean isSparse,
      @Json.Property("Listed") boolean isListed) {
    VolumePass {
      volume = Fields.text(volume);
      capabilities = Fields.text(capabilities);
    }
  }

  static void write(TransferStream stream, Object message) throws IOException {
    stream.writeText(ModelJson.write(message));
  }

  static <T> T read(TransferStream stream, Class<T> type) throws IOException {
    try {
      return ModelJson.read(type, stream.readText());
    } catch (IllegalArgumentException e) {
      throw new IOException("protocol error: invalid " + type.getSimpleName(), e);
    }
  }
}
