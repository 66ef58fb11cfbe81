package skep.cluster.webhook;

import java.util.List;
import skep.core.notices.WebhookKind;
import skep.model.ModelJson;
import skep.model.Webhook.Notice;
import skep.text.JsonText;
import skep.text.Value;

/// The JSON body that each kind of receiver needs to show a notice.
final class NoticePayload {
  private NoticePayload() {}

  static String of(WebhookKind kind, Notice notice) {
    return switch (kind) {
      case SLACK -> JsonText.write(slack(notice));
      case DISCORD -> JsonText.write(discord(notice));
      case TEAMS -> JsonText.write(teams(notice));
      default -> ModelJson.write(notice);
    };
  }

  /// Slack takes `<` and `>` for a link or a mention, and `&` for the start of an escape.
  private static Value slack(Notice notice) {
    var text = notice.text().replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    return JsonText.read(ModelJson.write(notice)).with("text", text);
  }

  /// Mentions are off, because a notice may quote a container's output.
  private static Value discord(Notice notice) {
    return Value.noFields().with("content", notice.text()).with("allowed_mentions.parse", list());
  }

  /// Teams shows only Adaptive Cards. The notice's fields stay for flows that read them.
  private static Value teams(Notice notice) {
    var text = Value.noFields().with("type", "TextBlock").with("text", notice.text());
    var card =
        Value.noFields()
            .with("contentType", "application/vnd.microsoft.card.adaptive")
            .with("content.type", "AdaptiveCard")
            .with("content.version", "1.2")
            .with("content.body", list(text.with("wrap", true)));
    var fields = JsonText.read(ModelJson.write(notice));
    return fields.with("type", "message").with("attachments", list(card));
  }

  private static Value list(Value... items) {
    return new Value.Items(List.of(items));
  }
}
