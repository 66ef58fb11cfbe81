package skep.api.http;

import skep.session.AgentMessage;
import skep.session.SessionLink;
import skep.session.SessionLink.SessionHandler;

/// For a server whose test opens no session.
final class IgnoredSessions implements SessionHandler {
  @Override
  public void opened(SessionLink link) {}

  @Override
  public void received(SessionLink link, AgentMessage message) {}

  @Override
  public void closed(SessionLink link) {}
}
