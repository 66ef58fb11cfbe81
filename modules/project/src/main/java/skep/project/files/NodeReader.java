package skep.project.files;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.common.PlanContext;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.protocol.MountSources;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.TransferRequest;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.SyncReport;
import skep.protocol.tree.TreeExchange;

/// Asks nodes about their paths, images and volumes, for the plan of a project's files.
public record NodeReader(PlanContext context) {
  /// Keeps a question within the size of a session's message.
  private static final int QUESTION_CHARS = 6_000;

  static final int ATTEMPTS = 4;
  private static final Duration PAUSE = Duration.ofMillis(500);

  /// Asks again while a busy node has not responded in time.
  SortedMap<String, NodeSources> sources(Collection<String> paths, Collection<String> images) {
    var responses = ask(paths, images);
    for (int attempt = 1;
        attempt < ATTEMPTS && responses.values().stream().anyMatch(NodeSources::mayRecover);
        attempt++) {
      pause(attempt);
      ask(paths, images)
          .forEach(
              (id, next) -> responses.merge(id, next, (old, now) -> old.mayRecover() ? now : old));
    }
    return responses;
  }

  /// Gives nodes the time to find a new leader.
  void pause(int attempt) {
    try {
      context.pause(PAUSE.multipliedBy(attempt));
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "nothing was changed");
    }
  }

  private SortedMap<String, NodeSources> ask(Collection<String> paths, Collection<String> images) {
    var responses = new TreeMap<String, NodeSources>();
    var somePaths = batches(paths);
    var someImages = batches(images);
    for (int i = 0; i < Math.max(somePaths.size(), someImages.size()); i++) {
      var question = new MountSources(batch(somePaths, i), batch(someImages, i));
      context
          .get(VolumesApi.mountSources(question))
          .forEach(each -> responses.merge(each.nodeId(), each, NodeReader::merged));
    }
    return responses;
  }

  private static List<List<String>> batches(Collection<String> texts) {
    var batches = new ArrayList<List<String>>();
    int chars = QUESTION_CHARS;
    for (var text : texts) {
      chars += text.length() + 3;
      if (chars > QUESTION_CHARS) {
        batches.add(new ArrayList<>());
        chars = text.length();
      }
      batches.getLast().add(text);
    }
    return batches;
  }

  private static List<String> batch(List<List<String>> batches, int index) {
    return index < batches.size() ? batches.get(index) : List.of();
  }

  private static NodeSources merged(NodeSources first, NodeSources next) {
    return new NodeSources(
        first.nodeId(),
        first.error().isEmpty() ? next.error() : first.error(),
        Stream.concat(first.paths().stream(), next.paths().stream()).toList(),
        Stream.concat(first.images().stream(), next.images().stream()).toList());
  }

  /// What the tree would change in a node's copy of a volume.
  SyncReport compare(String nodeId, String volume, FileTree tree) throws IOException {
    var request =
        new TransferRequest(nodeId, TreeExchange.COMPARE, Map.of(TreeExchange.VOLUME, volume));
    try (var stream = context.query(request)) {
      return new TreeExchange(stream.in(), stream.out()).compare(tree);
    }
  }

  /// The ids of a user in an image that the node has.
  String user(String nodeId, String question) throws IOException {
    try (var stream = context.query(new TransferRequest(nodeId, MountSources.USER, Map.of()))) {
      stream.writeText(question);
      return stream.readText();
    }
  }

  /// The sizes of the blobs that the leader lacks, by hash.
  SortedMap<String, Long> missing(Collection<FileTree> trees) {
    var missing = new TreeMap<String, Long>();
    var request = new TransferRequest(TransferRequest.LEADER, TreeExchange.MISSING, Map.of());
    try (var stream = context.query(request)) {
      var exchange = new TreeExchange(stream.in(), stream.out());
      for (var tree : trees) {
        missing.putAll(exchange.askMissing(tree));
      }
      exchange.end();
      return missing;
    } catch (IOException e) {
      throw TreeUpload.failed(e);
    }
  }

  /// Whether files keep their owners; see [ContainerUsers].
  boolean keepsOwners() {
    return ContainerUsers.keepsOwners(
        context.environment().getOrDefault(ContainerUsers.VARIABLE, ""),
        System.getProperty("os.name", ""));
  }
}
