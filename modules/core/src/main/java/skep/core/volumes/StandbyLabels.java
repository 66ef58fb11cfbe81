package skep.core.volumes;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.model.Service;
import skep.model.StandbyPolicy;
import skep.model.Volume.Home;
import skep.spec.DataMounts;

/// Reads the standby policy from labels. A volume's own label wins over those of its mounts. Among
/// volumes that belong together, the shortest times win.
public record StandbyLabels(CopyFacts facts) {
  /// Empty if no volume of the group asks for a standby copy.
  public Optional<StandbyPolicy> policy(SortedMap<String, Home> group) {
    return shortest(group, StandbyPolicy.INTERVAL_LABEL, StandbyPolicy::parseInterval)
        .map(interval ->
            new StandbyPolicy(
                interval,
                shortest(group, StandbyPolicy.MAX_PAUSE_LABEL, StandbyPolicy::parseMaxPause)
                    .orElse(StandbyPolicy.DEFAULT_MAX_PAUSE)));
  }

  /// Whether the volume's own label turns the standby copy off.
  public boolean isOff(String name) {
    return own(name, StandbyPolicy.INTERVAL_LABEL).equals(Optional.of(StandbyPolicy.OFF));
  }

  private Optional<Duration> shortest(
      SortedMap<String, Home> group, String label, Function<String, Optional<Duration>> parser) {
    return group.entrySet().stream()
        .flatMap(each -> values(each.getKey(), each.getValue(), label))
        .flatMap(value -> parser.apply(value).stream())
        .min(Comparator.naturalOrder());
  }

  private Stream<String> values(String name, Home home, String label) {
    return own(name, label)
        .map(Stream::of)
        .orElseGet(() ->
            facts.services(name, home).stream().flatMap(service -> ofMounts(service, name, label)));
  }

  private Optional<String> own(String name, String label) {
    return facts.volumes().volume(name).map(volume -> volume.labels().get(label));
  }

  /// A name with a template stands for volumes that the service mounts together with `name`.
  private static Stream<String> ofMounts(Service service, String name, String label) {
    return service.spec().taskTemplate().containerSpec().mounts().stream()
        .filter(mount -> mount.source().equals(name) || mount.source().contains("{{"))
        .flatMap(mount -> Stream.ofNullable(DataMounts.spec(mount).labels().get(label)));
  }
}
