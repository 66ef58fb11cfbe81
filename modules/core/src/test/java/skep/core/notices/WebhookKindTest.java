package skep.core.notices;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WebhookKindTest {
  @ParameterizedTest
  @CsvSource({
    "SLACK, /services/T01/B02/token",
    "DISCORD, /api/webhooks/123456789012345678/a-b_c",
    "DISCORD, /api/v10/webhooks/123456789012345678/a-b_c/?wait=true",
    "DISCORD_AS_SLACK, /api/webhooks/123456789012345678/a-b_c/slack",
    "TEAMS, :443/powerautomate/automations/direct/workflows/1/triggers/manual/paths/invoke?sig=x",
    "MATTERMOST, /chat/hooks/abcdefghijklmnopqrstuvwxy1",
    "ROCKET_CHAT, /hooks/0a0a0a0a0a0a0a0a0a0a0a0a/Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1Ab1",
    "NTFY, /topic?tpl=1&m=%7B%7B.text%7D%7D",
    "GENERIC, ''",
    "GENERIC, /hooks/deploy",
    "GENERIC, /hooks/catch/123/abc",
    "GENERIC, /api/webhooks/7/token",
    "GENERIC, /triggers/T01/2/token",
    "GENERIC, /relay?to=/services/T01/B02/token"
  })
  void a_receiver_is_recognized_on_any_host(WebhookKind kind, String rest) {
    assertThat(WebhookKind.of("https://hooks.test" + rest)).isEqualTo(kind);
  }
}
