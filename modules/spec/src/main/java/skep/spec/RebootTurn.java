package skep.spec;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeSpec;

/// The turn of a node in `skep bootstrap reboot`. The command begins it, and the leader ends it.
///
/// It is stored in [Node#REBOOT_LABEL] as words: the node's earlier availability, `boot=ID`,
/// `since=TIME`, and the slots in [#unwell]. Version 0.7.0 takes the second and third for slots.
public record RebootTurn(Node node) {
  /// A turn that lasts longer is a problem.
  public static final Duration LIMIT = Duration.ofMinutes(15);

  /// Version 0.7.0 puts the boot id into this label, on all hosts of a run.
  public static final String EARLIER_LABEL = "skep.reboot-due";

  private static final String BOOT = "boot=";
  private static final String SINCE = "since=";

  /// Whether the node has a turn. A drained node keeps its availability in its turn, and any other
  /// node is paused, so another availability means that the operator has ended the turn.
  public boolean isOpen() {
    return node.isRebooting()
        || (was(Availability.DRAIN) && node.spec().availability() == Availability.DRAIN);
  }

  /// Whether the node is paused for its reboot, and that is still within the [#LIMIT].
  public boolean isOnTime(Instant now) {
    // A start far ahead was written with a wrong clock.
    return node.isRebooting() && Duration.between(since(), now).abs().compareTo(LIMIT) < 0;
  }

  /// When the turn reaches its [#LIMIT].
  public Instant deadline() {
    return since().plus(LIMIT);
  }

  /// The id of the boot that is to end.
  public Optional<String> bootId() {
    return value(BOOT).or(() -> Optional.ofNullable(node.spec().labels().get(EARLIER_LABEL)));
  }

  /// Whether the node has reported another boot than the one that is to end.
  public boolean hasRebooted() {
    var current = node.description().bootId();
    return bootId().isPresent() && current.isPresent() && !current.equals(bootId());
  }

  /// The slots that did not serve before the turn, and that nobody waits for.
  public SortedSet<String> unwell() {
    return new TreeSet<>(words().stream().skip(1).filter(word -> !word.contains("=")).toList());
  }

  /// The spec that begins a turn. An open turn begins again, and keeps its [#unwell] slots.
  public NodeSpec begun(String bootId, Instant now, Set<String> unwell) {
    var before = ended();
    var words = new ArrayList<String>();
    words.add(before.availability().wire());
    words.add(BOOT + bootId);
    words.add(SINCE + now.truncatedTo(ChronoUnit.SECONDS));
    words.addAll(isOpen() ? unwell() : unwell);
    var labels = new TreeMap<>(before.labels());
    labels.put(Node.REBOOT_LABEL, String.join(" ", words));
    boolean isDrained = before.availability() == Availability.DRAIN;
    return before
        .withLabels(labels)
        .withAvailability(isDrained ? Availability.DRAIN : Availability.PAUSE);
  }

  /// The spec without a turn. An availability that the operator has set meanwhile stays.
  public NodeSpec ended() {
    var labels = new TreeMap<>(node.spec().labels());
    labels.remove(Node.REBOOT_LABEL);
    labels.remove(EARLIER_LABEL);
    var spec = node.spec().withLabels(labels);
    return node.isRebooting() && was(Availability.ACTIVE)
        ? spec.withAvailability(Availability.ACTIVE)
        : spec;
  }

  /// A turn of version 0.7.0 has no start, and counts from the node's last change.
  private Instant since() {
    try {
      return value(SINCE).map(Instant::parse).orElse(node.updatedAt());
    } catch (DateTimeParseException _) {
      return node.updatedAt();
    }
  }

  private boolean was(Availability availability) {
    return words().getFirst().equals(availability.wire());
  }

  private Optional<String> value(String prefix) {
    return words().stream()
        .filter(word -> word.startsWith(prefix))
        .map(word -> word.substring(prefix.length()))
        .findFirst();
  }

  private List<String> words() {
    return List.of(node.spec().labels().getOrDefault(Node.REBOOT_LABEL, "").split(" ", -1));
  }
}
