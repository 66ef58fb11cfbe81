package skep.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiClient;
import skep.model.Feature;

class CallAuthorTest {
  @ParameterizedTest
  @CsvSource({
    "0, Zo%C3%AB+B, Zoë B as root@alpha",
    "0, %zz, root@alpha",
    "0, '', root@alpha",
    "1, ann, root@alpha"
  })
  void a_claimed_name_is_taken_once_all_managers_can_store_it(
      int levelsBehind, String header, String author) {
    var manager = new FakeManager(SampleSwarm.ledBy("n1"));
    var node = SampleSwarm.node("n1", "alpha", "manager", true);
    int level = Feature.CLAIMED_NAMES.level() - levelsBehind;
    manager.write(draft -> draft.put(node.withDescription(node.description().withLevel(level))));
    var request =
        SampleSwarm.request("POST", "/secrets/create", "")
            .withHeader(AuthorHeader.NAME, "root:")
            .withHeader(ApiClient.PERSON, header);

    assertThat(new Call(request, "").author(manager).text()).isEqualTo(author);
  }
}
