package skep.core.notices;

import java.util.Arrays;

/// The kind of receiver behind a webhook's URL. Chats are recognized by the form of their paths,
/// because several can run on any host.
public enum WebhookKind {
  SLACK("[^?]*/services/T[A-Z0-9]+/B[A-Z0-9]+/\\w+"),
  DISCORD("[^?]*/api(/v\\d+)?/webhooks/\\d{17,20}/[\\w-]+"),
  /// Discord's endpoint for messages in Slack's format.
  DISCORD_AS_SLACK("[^?]*/api(/v\\d+)?/webhooks/\\d{17,20}/[\\w-]+/slack"),
  TEAMS("[^?]*/powerautomate/automations/direct/[^?]+"),
  MATTERMOST("[^?]*/hooks/[a-z0-9]{26}"),
  ROCKET_CHAT("[^?]*/hooks/\\w{17,24}/\\w{48}"),
  /// Only with a template does ntfy show the text instead of passing on the JSON.
  NTFY(".*[?&](tpl|template)=(1|yes|true)(&.*)?"),
  /// A program, which may depend on every event.
  GENERIC("(?s).*");

  private final String pattern;

  WebhookKind(String pattern) {
    this.pattern = pattern + "/?(\\?.*)?";
  }

  public static WebhookKind of(String url) {
    return Arrays.stream(values())
        .filter(kind -> url.matches(kind.pattern))
        .findFirst()
        .orElseThrow();
  }

  public boolean isChat() {
    return this != GENERIC;
  }
}
