package skep.health.problems;

import java.util.Locale;
import skep.health.ProjectStatus.StatusTopic;

/// One of the lists in a [SwarmView] that a daemon may refuse to send while it still sends the
/// services, tasks and nodes. Later versions may add parts.
public enum ViewPart {
  CERTIFICATES(StatusTopic.CERTIFICATE),
  NETWORKS(StatusTopic.HEALTH),
  PORTS(StatusTopic.URL),
  ROUTES(StatusTopic.URL),
  NETWORK_PROBLEMS(StatusTopic.HEALTH),
  VOLUMES(StatusTopic.DATA),
  DATA_WARNINGS(StatusTopic.DATA),
  IMAGES(StatusTopic.HEALTH);

  private final StatusTopic topic;

  ViewPart(StatusTopic topic) {
    this.topic = topic;
  }

  StatusTopic topic() {
    return topic;
  }

  /// Returns the part's name in messages, such as `data warnings`.
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
