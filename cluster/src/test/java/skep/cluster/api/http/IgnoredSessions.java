package skep.cluster.api.http;

import skep.cluster.session.AgentMessage;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionHandler;

/// For a server whose test opens no session.
final class IgnoredSessions implements SessionHandler {
  @Override
  public void opened(SessionLink link) {}

  @Override
  public void received(SessionLink link, AgentMessage message) {}

  @Override
  public void closed(SessionLink link) {}
}
