package skep.tui.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ModelJson;
import skep.protocol.model.VolumeInfo;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.model.Popup;

/// A field is checked before its question, and takes what its command takes.
final class FieldChecksTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          5 a h | notes.lan | type notes.lan:80/https or notes.lan:80/http
          5 a h | https://notes.lan/ | type notes.lan:80/https
          5 a h | notes.lan/http | notes.lan:80/http
          3 a h | notes.lan | type notes.lan:PORT/https
          5 a h | notes.lan:80 | needs a scheme
          5 a h | notes.lan:web | is not a route
          5 a h | notes.lan:70000/http | from 1 to 65535
          5 a h | my notes | is not a host name
          5 a h | "" | type what to publish
          5 a l | 70000:80 | from 1 to 65535
          5 a l | 80:80/tpc | is not tcp, udp or sctp
          5 a l | web | is not a port
          5 a w | 8080 | type 80
          5 a w | other.test | type 80
          5 a w | "" | is not a port
          5 a d | 0 | from 1 to 65535
          5 a d | 99999:80 | from 1 to 65535
          5 a i | Nginx:: | not an image
          5 a s | -1 | not a number
          5 a v | =1 | NAME=value
          5 a c | echo 'a | quote
          2 a l | =ssd | key=value
          2 a h | root@ | is not a host
          2 a h | a@x b@y:99999 | from 1 to 65535
          2 a x | a@x b@y | type one
          5 Tab a l | wbe 81:80 | no service is named wbe
          5 Tab a h | web notes.lan | notes.lan:80/https
          : vol Enter a m | nowhere | there is no node nowhere
          : vol Enter a h | "" | type the name of a node
          """)
  void a_mistake_is_explained_in_the_field(String keys, String text, String complaint) {
    var dash = answered(keys, text);

    assertThat(dash.model.popup()).isInstanceOf(Popup.Ask.class);
    assertThat(dash.screen()).contains(complaint);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          5 a h | *.notes.lan/a:80/http
          5 a h | host=notes.lan,target=80,auth=users.txt
          5 a h | 81:80
          5 a l | notes.lan:80/https
          5 a l | 127.0.0.1:8000-8002:80-82/udp
          5 a l | published=81,target=80,mode=host
          5 a w | 8080:80/tcp
          5 a d | 0:80/tcp 9229
          5 a i | registry.test:5000/a/b:V1
          5 a s | 0
          5 a v | NAME
          2 a l | ssd
          2 a l | place=rack 1
          2 a h | ssh://a@[2001:db8::1]:2222/ other
          5 Tab a l | s-web 81:80
          : vol Enter a m | m1
          """)
  void what_the_command_takes_leads_to_the_question(String keys, String text) {
    assertThat(answered(keys, text).model.popup()).isInstanceOf(Popup.Confirm.class);
  }

  private static Typist answered(String keys, String text) {
    var volume =
        ModelJson.read(
            VolumeInfo.class, "{\"Name\":\"pgdata\",\"Type\":\"local\",\"State\":\"ok\"}");
    var data = new SwarmNews.DataRead(new SwarmData(List.of(volume), List.of(), List.of()));
    var dash = new Typist(SampleSwarm.withNews(SampleSwarm.dashboard(new Size(80, 24)), data));
    dash.send(keys.replace("Tab", "\t").replace("Enter", "\r").split(" "));
    return dash.send("\025").paste(text).send("\r");
  }
}
