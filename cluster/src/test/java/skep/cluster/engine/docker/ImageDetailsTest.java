package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage.ImageVariant;

class ImageDetailsTest {
  private static Optional<ImageVariant> variant(boolean isContainerdStore, String rest) {
    var json = "{'Id':'id','Os':'linux','Architecture':'arm64','Size':7,'RootFS':{'Layers':['a']}";
    return ModelJson.read(ImageDetails.class, (json + rest + "}").replace('\'', '"'))
        .variant(isContainerdStore);
  }

  @Test
  void the_id_is_the_digest_of_the_config_only_in_the_classic_store() {
    assertThat(variant(false, ""))
        .contains(
            new ImageVariant(new Platform("arm64", "linux"), "id", List.of("a"), 7, List.of()));
    assertThat(variant(true, "")).isEmpty();
    assertThat(variant(true, ",'Descriptor':{'digest':'id'}")).isEmpty();
    assertThat(variant(true, ",'Descriptor':{'annotations':{'config.digest':'config'}}"))
        .map(ImageVariant::config)
        .contains("config");
  }
}
