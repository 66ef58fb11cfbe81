package skep.cluster.sim;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Every write that a database has acknowledged, and the losses that commands have announced. The
/// content of a volume is the number of its last write, so a copy has that write and its ancestors.
final class WriteLedger {
  static final String VOLUME = "shop_data";

  private final List<Write> writes = new ArrayList<>();
  private final List<Loss> announced = new ArrayList<>();

  /// @param parent the content before it; 0 for an empty volume
  record Write(long number, long parent, String host, Instant at) {}

  /// A command has given up what was written after `since` to the data that ended with `head`.
  private record Loss(Instant since, Write head) {}

  void write(SimCluster.Host host, Instant now) {
    var write = new Write(writes.size() + 1L, content(host), host.name, now);
    writes.add(write);
    host.content.put(VOLUME, write.number());
  }

  static long content(SimCluster.Host host) {
    return host.content.getOrDefault(VOLUME, 0L);
  }

  /// The last write on a host before `time`.
  Optional<Write> lastOn(String host, Instant time) {
    return writes.reversed().stream()
        .filter(write -> write.host().equals(host) && write.at().isBefore(time))
        .findFirst();
  }

  void announce(Instant since, Write head) {
    announced.add(new Loss(since, head));
  }

  /// The writes that a volume with this content lacks, although no command has said so.
  List<Write> lostSilently(long content) {
    var excused = lineage(content);
    for (var loss : announced) {
      // The old home may have gone on writing, if it was only cut off.
      var abandoned = lineage(loss.head().number());
      long last = loss.head().number();
      for (var write : writes) {
        if (write.parent() == last && write.host().equals(loss.head().host())) {
          last = write.number();
          abandoned.add(last);
        }
      }
      abandoned.stream().filter(it -> !get(it).at().isBefore(loss.since())).forEach(excused::add);
    }
    return writes.stream().filter(write -> !excused.contains(write.number())).toList();
  }

  /// The writes that none of these contents has.
  List<Write> missingFrom(Stream<Long> contents) {
    var found = new TreeSet<Long>();
    contents.forEach(content -> found.addAll(lineage(content)));
    return writes.stream().filter(write -> !found.contains(write.number())).toList();
  }

  private Set<Long> lineage(long content) {
    var found = new TreeSet<Long>();
    for (long number = content; number > 0; number = get(number).parent()) {
      found.add(number);
    }
    return found;
  }

  private Write get(long number) {
    return writes.get((int) number - 1);
  }
}
