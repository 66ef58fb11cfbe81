package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectVolumeResponse;
import com.github.dockerjava.api.exception.NotFoundException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.cluster.engine.docker.MarkerFiles.StoredMarker;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;

/// Markers where {@link MarkerFiles} are impossible: the labels of an empty companion volume. They
/// also identify the marked volume, so that they do not apply to a later one with its name.
final class MarkerVolumes {
  private static final String VOLUME = "skep.marker.volume";
  static final String MARKER = "skep.marker";
  private static final String ROUNDS = "skep.marker.rounds";
  private static final String CREATED_BY = "skep.marker.created-by";
  private static final String CREATED_AT = "skep.marker.created-at";

  /// Before Engine 23, a volume's creation time changed with its content.
  private static final Pattern UNSTABLE_TIME = Pattern.compile("(1\\d|20)\\..*");

  /// `docker volume prune` skips volumes with options.
  private static final Map<String, String> OPTIONS = Map.of("type", "tmpfs", "device", "tmpfs");

  private final DockerClient client;

  MarkerVolumes(DockerClient client) {
    this.client = client;
  }

  static boolean isCompanion(DockerVolume volume) {
    return volume.labels().containsKey(VOLUME);
  }

  /// Whether a companion's volume is not listed, as while its plugin does not respond.
  static boolean lacksMarked(List<DockerVolume> all) {
    var names = all.stream().map(DockerVolume::name).toList();
    return all.stream()
        .anyMatch(volume -> isCompanion(volume) && !names.contains(volume.labels().get(VOLUME)));
  }

  /// A volume may have several markers; see {@link #write}.
  static Stream<StoredMarker> read(DockerVolume volume, List<DockerVolume> companions) {
    return companions.stream()
        .map(DockerVolume::labels)
        .filter(labels -> volume.name().equals(labels.get(VOLUME)))
        .filter(labels -> createdBy(volume).equals(labels.get(CREATED_BY)))
        .filter(labels ->
            !labels.containsKey(CREATED_AT) || createdAt(volume).equals(labels.get(CREATED_AT)))
        .map(MarkerVolumes::content);
  }

  private static StoredMarker content(Map<String, String> labels) {
    return new StoredMarker(
        ModelJson.read(Marker.class, labels.getOrDefault(MARKER, "")),
        Optional.empty(),
        ModelJson.readList(VolumeRound.class, labels.getOrDefault(ROUNDS, "[]")));
  }

  /// The Engine does not sync a new volume's directory. So a round keeps the previous companion,
  /// and a power cut leaves at least that one.
  void write(
      DockerVolume volume,
      Marker marker,
      List<VolumeRound> rounds,
      Optional<StoredMarker> previous) {
    var labels = new TreeMap<String, String>();
    labels.put(VOLUME, volume.name());
    labels.put(MARKER, ModelJson.write(marker));
    labels.put(ROUNDS, ModelJson.write(rounds));
    labels.put(CREATED_BY, createdBy(volume));
    if (createdBy(volume).isEmpty()
        && !volume.isPlugin()
        && !UNSTABLE_TIME
            .matcher(String.valueOf(client.infoCmd().exec().getServerVersion()))
            .matches()) {
      labels.put(CREATED_AT, createdAt(volume));
    }
    var earlier = companions(volume.name());
    client
        .createVolumeCmd()
        .withName("skep-marker-" + UUID.randomUUID())
        .withDriverOpts(OPTIONS)
        .withLabels(labels)
        .exec();
    var kept = previous.filter(it -> it.marker().equals(marker));
    earlier.stream()
        .filter(it -> !kept.equals(Optional.of(content(it.getLabels()))))
        .forEach(this::delete);
  }

  /// Deletes the marker of a volume.
  void forget(String name) {
    companions(name).forEach(this::delete);
  }

  private List<InspectVolumeResponse> companions(String name) {
    var found =
        client
            .listVolumesCmd()
            .withFilter("label", List.of(VOLUME + "=" + name))
            .exec()
            .getVolumes();
    return Fields.list(found);
  }

  private void delete(InspectVolumeResponse companion) {
    try {
      client.removeVolumeCmd(companion.getName()).exec();
    } catch (NotFoundException alreadyDeleted) {
      return;
    }
  }

  private static String createdBy(DockerVolume volume) {
    return volume.labels().getOrDefault(Labels.CREATED_BY, "");
  }

  /// In UTC, because the host's time zone may change.
  private static String createdAt(DockerVolume volume) {
    return volume.createdAt().isEmpty() ? "" : Instant.parse(volume.createdAt()).toString();
  }
}
