package skep.cluster.engine.docker;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Info;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.core.DockerClientConfigDelegate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The configuration of docker-java's clients, with one JSON mapper for all of them.
///
/// docker-java's default is a new mapper for each client, which reads every object of a response
/// three times to fill `getRawValues()`. This one reads a response once, and skips the large parts
/// that skep does not use. Their getters return null, and raw values are empty.
final class EngineConfig extends DockerClientConfigDelegate {
  private static final ObjectMapper MAPPER =
      new ObjectMapper()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
          .addMixIn(Info.class, InfoRules.class)
          .addMixIn(InspectContainerResponse.class, ContainerRules.class)
          .addMixIn(InspectImageResponse.class, ImageRules.class);

  EngineConfig(DockerClientConfig given) {
    super(given);
  }

  @Override
  public ObjectMapper getObjectMapper() {
    return MAPPER;
  }

  @JsonDeserialize(as = InfoWithResources.class)
  @JsonIgnoreProperties({"Swarm", "RegistryConfig", "Runtimes"})
  private interface InfoRules {}

  @JsonIgnoreProperties({"Volumes", "VolumesRW", "Node", "GraphDriver"})
  private abstract static class ContainerRules {
    @SuppressWarnings("unused") // Jackson reads only its annotations.
    @JsonProperty("HostConfig")
    @JsonIncludeProperties({"NetworkMode", "PortBindings", "Sysctls"})
    @Nullable HostConfig hostConfig;
  }

  @JsonIgnoreProperties({"Config", "ContainerConfig", "GraphDriver"})
  private interface ImageRules {}

  /// The Engine's description with its `node-generic-resources`, which docker-java does not know.
  @SuppressWarnings("serial") // never serialized by Java
  static final class InfoWithResources extends Info {
    @JsonProperty("GenericResources")
    @Nullable List<Object> genericResources;
  }
}
