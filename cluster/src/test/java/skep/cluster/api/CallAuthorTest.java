package skep.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiClient;

class CallAuthorTest {
  @ParameterizedTest
  @CsvSource({"Zo%C3%AB+B, Zoë B as root@alpha", "%zz, root@alpha", "'', root@alpha"})
  void a_claimed_name_is_taken_if_it_can_be_decoded(String header, String author) {
    var manager = new FakeManager(SampleSwarm.ledBy("n1"));
    var node = SampleSwarm.node("n1", "alpha", "manager", true);
    manager.write(draft -> draft.put(node));
    var request =
        SampleSwarm.request("POST", "/secrets/create", "")
            .withHeader(AuthorHeader.NAME, "root:")
            .withHeader(ApiClient.PERSON, header);

    assertThat(new Call(request, "").author(manager).text()).isEqualTo(author);
  }
}
