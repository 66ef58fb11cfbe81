package skep.cluster.agent;

import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import skep.cluster.loop.EventLoop;
import skep.cluster.overlay.Overlay;
import skep.cluster.session.AgentMessage;
import skep.core.overlay.table.OverlayChange;
import skep.core.overlay.table.OverlayTable;
import skep.model.NodeDescription;

/// Applies the tables of overlay networks that the manager sends, and reports the applied version.
/// Runs on the agent's loop.
final class OverlaySubscriber {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  private final EventLoop loop;
  private final Overlay overlay;
  private final Consumer<AgentMessage.FromAgent> sender;
  private OverlayTable table = OverlayTable.EMPTY;
  private int sessions;

  /// Version that was last acknowledged in this session; 0: none.
  private long served;

  OverlaySubscriber(EventLoop loop, Overlay overlay, Consumer<AgentMessage.FromAgent> sender) {
    this.loop = loop;
    this.overlay = overlay;
    this.sender = sender;
    overlay.onProblems(problems -> loop.execute(() -> changed(problems)));
    overlay.onPings((pings, isFlushed) ->
        loop.execute(() -> send(new AgentMessage.PathsPinged(pings, isFlushed))));
  }

  /// Calls `listener` on the loop when {@link #dataPath} has changed.
  void onDataPath(Runnable listener) {
    overlay.onDataPath(() -> loop.execute(listener));
  }

  /// Part of the node's description.
  Optional<NodeDescription.DataPath> dataPath() {
    return overlay.dataPath();
  }

  /// A session has begun; the manager sends a complete table.
  void connected() {
    sessions++;
    served = 0;
    table = OverlayTable.EMPTY;
  }

  void leaderLost() {
    overlay.leaderLost();
  }

  /// @return false if the change does not continue the previous one
  boolean received(OverlayChange change) {
    try {
      table = change.applyTo(table);
    } catch (IllegalArgumentException outOfStep) {
      LOG.log(Level.WARNING, "overlay table: " + outOfStep.getMessage());
      return false;
    }
    int session = sessions;
    long version = table.version();
    var _ =
        overlay
            .serve(table)
            .whenComplete((problems, failure) -> {
              if (failure == null) {
                loop.execute(() -> {
                  if (session == sessions) {
                    served = version;
                    sender.accept(new AgentMessage.OverlayServed(version, problems));
                  }
                });
              } else {
                // Not acknowledged. Tasks that wait for this node stop when the manager's
                // deadline passes.
                LOG.log(Level.ERROR, "overlay table " + version + " is not served", failure);
              }
            });
    return true;
  }

  private void changed(SortedMap<String, String> problems) {
    send(new AgentMessage.OverlayServed(served, problems));
  }

  private void send(AgentMessage.FromAgent report) {
    if (served > 0) {
      sender.accept(report);
    }
  }

  /// Removes all networks, after the node has left the swarm and its containers are removed.
  void clear(Runnable whenDone) {
    sessions++;
    var _ = overlay.serve(OverlayTable.EMPTY).whenComplete((_, _) -> loop.execute(whenDone));
  }
}
