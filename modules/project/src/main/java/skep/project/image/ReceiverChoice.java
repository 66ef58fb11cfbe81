package skep.project.image;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import skep.client.ApiException;
import skep.common.Pacer;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.StatusTexts;
import skep.model.TaskCause.CauseKind;
import skep.text.Failures;

/// Finds the node that takes a pushed image. A node without room or with a silent Engine passes its
/// turn to the next one. The push waits for such an Engine only if no other node is left.
record ReceiverChoice(Pacer pacer, Receivers receivers, Consumer<String> warnings) {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  interface Receivers {
    /// The nodes of the image's platform, best first.
    ///
    /// @param isFresh whether to ask the swarm again
    List<Node> list(boolean isFresh);
  }

  interface Upload {
    void to(Node node) throws IOException;
  }

  /// Returns the node that has loaded the image.
  Node deliver(Upload upload) throws IOException {
    var deadline = Optional.<Instant>empty();
    var refused = new TreeSet<String>();
    var refusal = "no node of its platform is Ready";
    for (boolean isFresh = false; ; isFresh = true) {
      var silent = Optional.<Node>empty();
      for (var node : receivers.list(isFresh)) {
        if (refused.contains(node.id())) {
          continue;
        }
        var failure = attempt(node, upload);
        if (failure.isEmpty()) {
          return node;
        } else if (isSilence(failure.get())) {
          silent = silent.or(() -> Optional.of(node));
        } else {
          refused.add(node.id());
          refusal = failure.get();
        }
      }
      if (silent.isEmpty()) {
        throw new IOException(refusal);
      }
      var cause = "node %s: %s".formatted(silent.get().name(), NodeAbility.ENGINE_SILENT.reason());
      if (deadline.isEmpty()) {
        deadline = Optional.of(pacer.now().plus(TIMEOUT));
        warnings.accept("waiting up to %d minutes for %s".formatted(TIMEOUT.toMinutes(), cause));
      } else if (!pacer.now().isBefore(deadline.get())) {
        throw new IOException(cause);
      }
      pause();
    }
  }

  /// Returns why the node has not taken the image, if another node might. Other failures are
  /// thrown.
  private static Optional<String> attempt(Node node, Upload upload) throws IOException {
    var ability = NodeAbility.of(node);
    if (!ability.takesWork()) {
      return Optional.of(ability.reason());
    }
    try {
      upload.to(node);
      return Optional.empty();
    } catch (ApiException e) {
      if (!e.kind().equals(Optional.of("PRECONDITION"))) {
        throw e;
      }
      return Optional.of(ApiException.reason(e));
    } catch (IOException e) {
      var message = Failures.message(e);
      if (!isSilence(message) && StatusTexts.ofEngine(message) != CauseKind.NO_SPACE) {
        throw e;
      }
      return Optional.of(message);
    }
  }

  /// A transfer carries only the text of its failure.
  private static boolean isSilence(String failure) {
    return failure.endsWith(NodeAbility.ENGINE_SILENT.reason());
  }

  private void pause() throws IOException {
    try {
      pacer.pause(PAUSE);
    } catch (InterruptedException _) {
      throw Failures.interrupted("the push was interrupted");
    }
  }
}
