package skep.cluster.dispatcher;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionHandler;

/// The manager's end of a link whose other end is the test.
final class FakeLink implements SessionLink {
  private final String nodeId;
  private final EventLoop loop;
  private final SessionHandler handler;
  private final List<AgentMessage> sent = new ArrayList<>();
  private final List<AgentMessage.IngressRoutes> tables = new ArrayList<>();
  private final List<List<String>> addresses = new ArrayList<>();
  private boolean isClosed;

  /// Whether whatever the manager wants to say cannot be encoded.
  boolean isPoisoned;

  Duration allowedSilence = Duration.ZERO;

  /// Present if the agent runs on another host than the manager.
  Optional<String> remoteAddress = Optional.empty();

  FakeLink(String nodeId, EventLoop loop, SessionHandler handler) {
    this.nodeId = nodeId;
    this.loop = loop;
    this.handler = handler;
    loop.execute(() -> handler.opened(this));
  }

  /// The agent says `message`.
  void say(AgentMessage message) {
    loop.execute(() -> handler.received(this, message));
  }

  /// The wire breaks, or the agent closes.
  void breakOff() {
    if (!isClosed) {
      isClosed = true;
      loop.execute(() -> handler.closed(this));
    }
  }

  /// What the manager sent since the last call.
  List<AgentMessage> received() {
    var all = List.copyOf(sent);
    sent.clear();
    return all;
  }

  /// What the manager sent about the ingress since the last call.
  List<AgentMessage.IngressRoutes> tables() {
    var all = List.copyOf(tables);
    tables.clear();
    return all;
  }

  /// The other nodes' source addresses in each message from the manager.
  List<List<String>> addresses() {
    return List.copyOf(addresses);
  }

  boolean isClosed() {
    return isClosed;
  }

  @Override
  public String peerNodeId() {
    return nodeId;
  }

  @Override
  public String peerAddress() {
    return remoteAddress.orElse("10.0.0.7");
  }

  @Override
  public boolean isPeerLocal() {
    return remoteAddress.isEmpty();
  }

  @Override
  public void send(AgentMessage message) {
    if (isClosed) {
      return;
    }
    if (isPoisoned) {
      throw new IllegalArgumentException("no form for " + message);
    }
    if (message instanceof AgentMessage.IngressRoutes table) {
      tables.add(table);
    } else if (message instanceof AgentMessage.NodeAddresses(var known)) {
      addresses.add(known);
    } else {
      sent.add(message);
    }
  }

  @Override
  public void close() {
    breakOff();
  }

  @Override
  public void allowSilence(Duration limit) {
    allowedSilence = limit;
  }
}
