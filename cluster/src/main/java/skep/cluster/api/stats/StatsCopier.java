package skep.cluster.api.stats;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.PeerCalls;
import skep.cluster.stats.StatsCalls;
import skep.cluster.stats.StatsCalls.StoredHours;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.StatsStore;
import skep.model.ModelJson;

/// Sends another manager the frames that it lacks. Every manager does so for every other, so all
/// come to have the same. Blocks; one thread at a time may call [#fill].
@SuppressWarnings("ThreadPriorityCheck") // virtual threads are not preempted
final class StatsCopier {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int BATCH_BYTES = 256 << 10;

  private final StatsStore store;
  private final PeerCalls peers;

  /// By address and hour, both digests when the other manager lacked nothing. They differ while it
  /// has frames that this one does not take.
  private final Map<String, Map<Long, List<Long>>> compared = new HashMap<>();

  StatsCopier(StatsStore store, PeerCalls peers) {
    this.store = store;
    this.peers = peers;
  }

  /// Newest hours first, until the other manager has all or wants no more.
  void fill(String address) throws IOException {
    var theirs = hours(address);
    var digests = new HashMap<Long, Long>();
    theirs.hours().forEach(hour -> digests.put(hour.hour(), hour.digest()));
    var hours = store.hours();
    var done = compared.computeIfAbsent(address, _ -> new HashMap<>());
    done.keySet().retainAll(hours);
    for (long hour : hours.reversed()) {
      var both = List.of(store.digest(hour), digests.getOrDefault(hour, 0L));
      Thread.yield();
      if (hour >= theirs.firstWanted()
          && !both.getFirst().equals(both.getLast())
          && !both.equals(done.get(hour))) {
        var request = NodeRequests.get(StatsCalls.HOURS + "/" + hour, new TreeMap<>());
        var known = new HashSet<>(ModelJson.readList(Long.class, call(address, request)));
        var lacked = store.read(hour).stream().filter(one -> !known.contains(one.id())).toList();
        if (lacked.isEmpty()) {
          done.put(hour, both);
        } else {
          send(address, lacked);
          theirs = hours(address);
        }
      }
    }
  }

  private StoredHours hours(String address) throws IOException {
    var request = NodeRequests.get(StatsCalls.HOURS, new TreeMap<>());
    return ModelJson.read(StoredHours.class, call(address, request));
  }

  void send(String address, List<StatsFrame> frames) throws IOException {
    var batch = new ArrayList<StatsFrame>();
    int bytes = 0;
    for (int i = 0; i < frames.size(); i++) {
      batch.add(frames.get(i));
      bytes += frames.get(i).size();
      if (bytes >= BATCH_BYTES || i == frames.size() - 1) {
        var body = batch.stream().map(StatsFrame::text).collect(Collectors.joining("\n"));
        var _ = call(address, NodeRequests.post(StatsCalls.COPIES, new TreeMap<>(), body));
        batch.clear();
        bytes = 0;
      }
    }
  }

  private String call(String address, ApiRequest request) throws IOException {
    try {
      var response = peers.call(address, request, TIMEOUT).join();
      if (response.status() >= 300) {
        throw new IOException(address + " responds with status " + response.status());
      }
      return response.text();
    } catch (CompletionException e) {
      throw new IOException(NodeRequests.reason(e), e);
    }
  }
}
