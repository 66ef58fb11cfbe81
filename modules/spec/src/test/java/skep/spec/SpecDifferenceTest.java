package skep.spec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.model.ServiceSpec;

class SpecDifferenceTest {
  private static ServiceSpec spec(String container) {
    return ModelJson.read(
        ServiceSpec.class,
        """
        {"Name":"web","TaskTemplate":{"Networks":[{"Target":"id1"}],"ContainerSpec":{%s}}}\
        """
            .formatted(container.replace('\'', '"')));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          'Env':['A=1','B=2']               | 'Env':['B=2','A=1']                |
          'Env':['A=1','A=2']               | 'Env':['A=2']                      |
          'Env':['A=1']                     | 'Env':['A=2']                      | Env.A changed
          'Env':['A=1']                     | 'Image':''                         | Env.A removed
          'Env':[]                          | 'Env':['A=']                       | Env.A added
          'Env':['A=']                      | 'Env':[]                           | Env.A removed
          'Env':['A=']                      | 'Env':['A=1']                      | Env.A changed
          'Labels':{'a':'1'}                | 'Labels':{'a':'1','b':''}          | Labels.b: none -> ""
          'Image':''                        | 'StopGracePeriod':0                | StopGracePeriod: none -> 0
          'Image':''                        | 'Args':[],'Labels':{},'User':'','TTY':false,'Privileges':{'NoNewPrivileges':false} |
          'Image':'a:1'                     | 'Image':'a:2'                      | Image: a:1 -> a:2
          'Args':['a','b']                  | 'Args':['b','a']                   | Args: ["a","b"] -> ["b","a"]
          'Mounts':[{'Target':'/a'},{'Target':'/b'}] | 'Mounts':[{'Target':'/b'},{'Target':'/a'}] |
          'PullOptions':{'RegistryAuth':'x'} | 'PullOptions':{'RegistryAuth':'y'} | PullOptions.RegistryAuth changed
          """)
  void fields_that_differ_are_named(String before, String after, String difference) {
    assertThat(SpecDifference.of(spec(before), spec(after), id -> id))
        .isEqualTo(difference == null ? java.util.List.of() : java.util.List.of(difference));
  }

  @Test
  void a_port_is_added_or_removed_by_its_name() {
    var published =
        ModelJson.read(
            ServiceSpec.class,
            """
            {"Name":"web","TaskTemplate":{"Networks":[{"Target":"id1"}],"ContainerSpec":{}},
             "EndpointSpec":{"Ports":[{"Protocol":"tcp","TargetPort":80,"PublishedPort":8080}]}}\
            """);

    assertThat(SpecDifference.of(published, spec(""), id -> id))
        .containsExactly("EndpointSpec.Ports.8080->80/tcp removed");
    assertThat(SpecDifference.of(spec(""), published, id -> id))
        .containsExactly("EndpointSpec.Ports.8080->80/tcp added");
  }
}
