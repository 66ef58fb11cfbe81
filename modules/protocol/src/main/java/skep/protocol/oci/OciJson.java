package skep.protocol.oci;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import skep.model.Fields;

/// The documents in an image archive, as far as skep reads or writes them.
final class OciJson {
  private OciJson() {}

  /// An entry of Docker's `manifest.json`, with paths in the archive.
  @Json
  record DockerManifest(
      @Json.Property("Config") String config,
      @Json.Property("RepoTags") List<String> repoTags,
      @Json.Property("Layers") List<String> layers) {
    DockerManifest {
      config = Fields.text(config);
      repoTags = Fields.list(repoTags);
      layers = Fields.list(layers);
    }
  }

  @Json
  record OciDescriptor(
      String mediaType, String digest, long size, SortedMap<String, String> annotations) {
    OciDescriptor {
      mediaType = Fields.text(mediaType);
      digest = Fields.text(digest);
      annotations = Fields.map(annotations);
    }
  }

  @Json
  record OciIndex(int schemaVersion, String mediaType, List<OciDescriptor> manifests) {
    OciIndex {
      mediaType = Fields.text(mediaType);
      manifests = Fields.list(manifests);
    }
  }

  @Json
  record OciManifest(
      int schemaVersion, String mediaType, OciDescriptor config, List<OciDescriptor> layers) {
    OciManifest {
      mediaType = Fields.text(mediaType);
      config = Fields.need(config, "config");
      layers = Fields.list(layers);
    }
  }

  @Json
  record OciConfig(String architecture, String os, OciRootfs rootfs) {
    OciConfig {
      architecture = Fields.text(architecture);
      os = Fields.text(os);
      rootfs = Fields.or(rootfs, new OciRootfs(List.of()));
    }
  }

  @Json
  record OciRootfs(@Json.Property("diff_ids") List<String> diffIds) {
    OciRootfs {
      diffIds = Fields.list(diffIds);
    }
  }
}
