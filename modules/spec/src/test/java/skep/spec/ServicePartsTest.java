package skep.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.text.ShellWords;
import skep.text.ByteSize;
import skep.text.GoDuration;
import skep.text.JsonText;
import skep.text.Value;

/// Each syntax as a table: what is written, what it means, what is refused with which words.
class ServicePartsTest {

  @ParameterizedTest
  @CsvSource({
    "0, 0, 0s",
    "90s, 90000000000, 1m30s",
    "1h2m3s, 3723000000000, 1h2m3s",
    "1.5s, 1500000000, 1.5s",
    "200ms, 200000000, 200ms",
    "250us, 250000, 250µs",
    "2160h, 7776000000000000, 2160h0m0s",
    "-5s, -5000000000, -5s"
  })
  void durations(String text, long nanos, String shown) {
    var duration = GoDuration.parse(text);

    assertThat(duration).isEqualTo(Duration.ofNanos(nanos));
    assertThat(GoDuration.format(duration)).isEqualTo(shown);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "s", "5 s", "1d", "1h2", "9999999999h"})
  void durations_refused(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> GoDuration.parse(text))
        .withMessageStartingWith("time: ");
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0, 0B",
    "512, 512, 512B",
    "64m, 67108864, 64MiB",
    "1.5g, 1610612736, 1.5GiB",
    "2GiB, 2147483648, 2GiB",
    "4 kb, 4096, 4KiB",
    "3958075392, 3958075392, 3.686GiB"
  })
  void sizes(String text, long bytes, String shown) {
    assertThat(ByteSize.parse(text)).isEqualTo(bytes);
    assertThat(ByteSize.format(bytes)).isEqualTo(shown);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "m", "-1m", "1x", "99999999p"})
  void sizes_refused(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ByteSize.parse(text))
        .withMessageStartingWith("invalid size: '" + text + "'");
  }

  @ParameterizedTest
  @CsvSource({"1, 1000000000", "0.5, 500000000", ".25, 250000000", "1.5, 1500000000"})
  void cpus(String text, long nanos) {
    assertThat(Cpus.parseNanos(text)).isEqualTo(nanos);
  }

  @ParameterizedTest
  @CsvSource({
    "x, failed to parse x as a rational number",
    "0.0000000001, value is too precise",
    "-1, invalid cpu value -1"
  })
  void cpus_refused(String text, String complaint) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Cpus.parseNanos(text))
        .withMessage(complaint);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "mount|type=bind,source=/a,target=/b|{Type:bind,Source:/a,Target:/b}",
        "mount|src=v,dst=/b,ro|{Type:volume,Source:v,Target:/b,ReadOnly:true}",
        "mount|type=tmpfs,destination=/t,readonly=0|{Type:tmpfs,Target:/t}",
        "mount|\"source=a,b\",target=/b|{Type:volume,Source:a,b,Target:/b}",
        "mount|src=nfs,dst=/b,volume-driver=local,volume-opt=type=nfs,\"volume-opt=o=addr=1.2.3.4,rw\"|"
            + "{Type:volume,Source:nfs,Target:/b,VolumeOptions:{DriverConfig:{Name:local,"
            + "Options:{type:nfs,o:addr=1.2.3.4,rw}}}}",
        "mount|type=tmpfs,dst=/t,tmpfs-size=1k,tmpfs-mode=1777|"
            + "{Type:tmpfs,Target:/t,TmpfsOptions:{SizeBytes:1024,Mode:1023}}",
        "mount|type=bind,src=/a,dst=/b,bind-recursive=disabled,bind-propagation=rslave|"
            + "{Type:bind,Source:/a,Target:/b,BindOptions:{NonRecursive:true,Propagation:rslave}}",
        "network|app|{Target:app}",
        "network|name=app,alias=www,alias=web,driver-opt=a.b=c|"
            + "{Target:app,Aliases:[www,web],DriverOpts:{a.b:c}}",
        "secret|key|{File:{Name:key,UID:0,GID:0,Mode:292},SecretName:key}",
        "secret|source=key,target=/k,uid=9,mode=0400|"
            + "{File:{Name:/k,UID:9,GID:0,Mode:256},SecretName:key}",
        "host|db:::1|::1 db",
        "ulimit|nofile=1024|{Name:nofile,Hard:1024,Soft:1024}",
        "ulimit|nofile=1024:-1|{Name:nofile,Hard:-1,Soft:1024}",
        "preference|spread=node.labels.zone|{Spread:{SpreadDescriptor:node.labels.zone}}",
        "memory|64m|67108864",
        "healthTime|0|0",
      })
  void parts(String part, String text, String json) {
    assertThat(JsonText.write(part(part, text)).replace("\"", "")).isEqualTo(json);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "mount|type=bind,source=/a|target is required",
        "mount|type=bind,target=/a|source is required when specifying mount type bind",
        "mount|type=tmpfs,source=/a,target=/b|cannot specify source for mount type tmpfs",
        "mount|type=npipe,target=/b|not supported by skep yet",
        "mount|type=bind,source=/a,target=/b,volume-nocopy|cannot mix 'volume-*' options",
        "mount|type=tmpfs,target=/b,tmpfs-mode=9|invalid value for tmpfs-mode: 9",
        "mount|target=/b,colour=red|unexpected key 'colour'",
        "mount|target|must be a key=value pair",
        "network|alias=a|network name/id is not specified",
        "network|name=a,color=b|invalid field key color",
        "secret|target=a|source is required",
        "secret|source=a,mode=x|invalid mode specified: x",
        "secret|source=a,x=y|invalid field in secret request: x",
        "host|db|bad format for add-host",
        "ulimit|nofile|invalid ulimit argument: nofile",
        "ulimit|nofile=2:1|ulimit soft limit must be less than or equal to hard limit: 2 > 1",
        "preference|zone|must be of the format",
        "memory|1m|invalid memory value 1048576: Must be at least 4MiB",
        "healthTime|1us|cannot be less than 1ms",
      })
  void parts_refused(String part, String text, String complaint) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> part(part, text))
        .withMessageContaining(complaint);
  }

  private static Value part(String part, String text) {
    return switch (part) {
      case "mount" -> ServiceParts.mount(text);
      case "network" -> ServiceParts.network(text);
      case "secret" -> ServiceParts.file("Secret", text);
      case "host" -> ServiceParts.host(text);
      case "ulimit" -> ServiceParts.ulimit(text);
      case "preference" -> ServiceParts.preference(text);
      case "memory" -> ServiceParts.memory(text);
      case "healthTime" -> ServiceParts.healthTime(text);
      default -> throw new AssertionError(part);
    };
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "80|0:80/tcp ingress",
        "8080:80/UDP|8080:80/udp ingress",
        "0.0.0.0:8080:80|8080:80/tcp ingress",
        "8000-8001:80-81|8000:80/tcp ingress, 8001:81/tcp ingress",
        "8000-8001:80|8000:80/tcp ingress, 8001:80/tcp ingress",
        "published=8080,target=80,mode=host|8080:80/tcp host"
      })
  void ports(String text, String ports) {
    assertThat(PortSpec.parse(text))
        .extracting(port ->
            "%d:%d/%s %s".formatted(port.published(), port.target(), port.protocol(), port.mode()))
        .containsExactly(ports.split(", "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "published=80|missing mandatory field 'target'",
        "1.2.3.4:80:80|not on 1.2.3.4 only",
        "target=80,mode=x|invalid publish mode value (x): must be either 'ingress' or 'host'",
        "80/icmp|'icmp' is not tcp, udp or sctp",
        "target=70000|'70000' is not a port from 1 to 65535",
        "80:0|'0' is not a port from 1 to 65535",
        "http|'http' is not a port; write [PUBLISHED:]TARGET[/PROTOCOL]",
        "90-80|the range 90-80 ends before it begins",
        "80-90:80-81|'80-90:80-81' has 11 published ports for 2 targets"
      })
  void ports_refused(String text, String complaint) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PortSpec.parse(text))
        .withMessageContaining(complaint);
  }

  @Test
  void words_of_a_command_line() {
    assertThat(ShellWords.split("sh -c 'echo \"a b\"' x\\ y \"\"")) //
        .containsExactly("sh", "-c", "echo \"a b\"", "x y", "");
  }
}
