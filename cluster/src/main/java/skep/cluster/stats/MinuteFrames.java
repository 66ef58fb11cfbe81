package skep.cluster.stats;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.cluster.stats.StatsFrame.FrameSource;

/// The frames of one minute.
///
/// @param swarm the best of those about the swarm; every manager chooses the same
record MinuteFrames(long minute, List<StatsFrame> nodes, Optional<StatsFrame> swarm) {

  /// The minutes of an hour that have frames, from `first` to before `end`, oldest first.
  static List<MinuteFrames> read(StatsStore store, long hour, long first, long end)
      throws IOException {
    if (hour * 60 >= end || (hour + 1) * 60 <= first) {
      return List.of();
    }
    return store.read(hour).stream()
        .filter(frame -> frame.minute() >= first && frame.minute() < end)
        .collect(Collectors.groupingBy(StatsFrame::minute, TreeMap::new, Collectors.toList()))
        .values()
        .stream()
        .map(MinuteFrames::of)
        .toList();
  }

  private static MinuteFrames of(List<StatsFrame> frames) {
    return new MinuteFrames(
        frames.getFirst().minute(),
        frames.stream().filter(frame -> frame.source() == FrameSource.NODE).toList(),
        frames.stream()
            .filter(frame -> frame.source() != FrameSource.NODE)
            .max(Comparator.comparing(StatsFrame::source).thenComparing(StatsFrame::nodeId)));
  }
}
