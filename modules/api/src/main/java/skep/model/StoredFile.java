package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.DataRotation.RotationStage;
import skep.model.TaskSpec.LogDriver;

/// A file that the swarm stores for services: a secret or a config. The API never returns the data
/// of a secret.
public sealed interface StoredFile extends ClusterObject {

  FileSpec spec();

  @Override
  ObjectKind<? extends StoredFile> kind();

  /// The version of the data (skep's field). Data under one version id never changes.
  String versionId();

  /// Present if a command has replaced data that came from a project's file (skep's field).
  Optional<DataRotation> rotation();

  StoredFile withRotation(Optional<DataRotation> rotation);

  /// Whether the current data came from a command, and not from a deployment of its project.
  default boolean isSetByCommand() {
    return rotation().filter(it -> it.stage() != RotationStage.SUPERSEDED).isPresent();
  }

  @Override
  default Feature feature() {
    return rotation().isPresent() ? Feature.ROTATIONS : Feature.NONE;
  }

  /// The same object with a new spec.
  ///
  /// @param versionId of the new spec's data
  StoredFile withSpec(FileSpec spec, String versionId, Instant now);

  /// The same object as events keep it.
  StoredFile withoutData();

  @Override
  default String name() {
    return spec().name();
  }

  @Override
  default SortedMap<String, String> labels() {
    return spec().labels();
  }

  /// The user's settings and data of a secret or config.
  ///
  /// @param data in base64
  /// @param driver external source of the data; not supported
  /// @param templating how the data is expanded for each task
  @Json
  record FileSpec(
      @Json.Property("Name") String name,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("Data") String data,
      @Json.Property("Driver") Optional<LogDriver> driver,
      @Json.Property("Templating") Optional<LogDriver> templating) {

    public FileSpec {
      name = Fields.text(name);
      labels = Fields.map(labels);
      data = Fields.text(data);
      driver = Fields.option(driver);
      templating = Fields.option(templating);
    }

    /// @throws IllegalArgumentException when the data is not base64
    public byte[] bytes() {
      return Base64.getDecoder().decode(data);
    }

    /// @param data in base64
    public FileSpec withData(String data) {
      return new FileSpec(name, labels, data, driver, templating);
    }

    /// Whether containers read the same from both.
    public boolean isSameData(FileSpec other) {
      return data.equals(other.data) && templating.equals(other.templating);
    }

    /// Hides the data, because requests are logged.
    @Override
    public String toString() {
      return "FileSpec[name=" + name + ", data=***]";
    }
  }

  /// A secret or config that a container has as a file.
  sealed interface FileReference {
    /// In a request: the newest version, even if the service used another one so far.
    String NEWEST = "newest";

    FileTarget file();

    String id();

    String name();

    /// The version of the data, chosen by the leader. In a request: empty for the leader's choice,
    /// or {@link #NEWEST}.
    String versionId();

    /// The stored version of the data. References from before there were versions have none, and
    /// mean the first.
    default String dataId() {
      return versionId().isEmpty() ? id() : versionId();
    }

    /// Absolute path in the container.
    String path();
  }

  /// Place and owner of a file in a container.
  ///
  /// @param name absolute, or relative to where Docker puts such files
  /// @param uid number of the owner
  /// @param mode permission bits
  @Json
  record FileTarget(
      @Json.Property("Name") String name,
      @Json.Property("UID") String uid,
      @Json.Property("GID") String gid,
      @Json.Property("Mode") int mode) {
    static final FileTarget NONE = new FileTarget("", "", "", 0);

    public FileTarget {
      name = Fields.text(name);
      uid = Fields.text(uid);
      gid = Fields.text(gid);
    }

    private String under(String directory) {
      return name.startsWith("/") ? name : directory + name;
    }
  }

  /// A service's use of a secret.
  @Json
  record SecretReference(
      @Json.Property("File") FileTarget file,
      @Json.Property("SecretID") String id,
      @Json.Property("SecretName") String name,
      @Json.Property("SkepVersionID") String versionId)
      implements FileReference {
    public SecretReference {
      file = Fields.or(file, FileTarget.NONE);
      id = Fields.text(id);
      name = Fields.text(name);
      versionId = Fields.text(versionId);
    }

    @Override
    public String path() {
      return file.under("/run/secrets/");
    }
  }

  /// A service's use of a config.
  @Json
  record ConfigReference(
      @Json.Property("File") FileTarget file,
      @Json.Property("ConfigID") String id,
      @Json.Property("ConfigName") String name,
      @Json.Property("SkepVersionID") String versionId)
      implements FileReference {
    public ConfigReference {
      file = Fields.or(file, FileTarget.NONE);
      id = Fields.text(id);
      name = Fields.text(name);
      versionId = Fields.text(versionId);
    }

    @Override
    public String path() {
      return file.under("/");
    }
  }

  /// A secret.
  @Json
  record Secret(
      @Json.Property("ID") String id,
      @Json.Property("Version") Version version,
      @Json.Property("CreatedAt") Instant createdAt,
      @Json.Property("UpdatedAt") Instant updatedAt,
      @Json.Property("Spec") FileSpec spec,
      @Json.Property("SkepVersionID") String versionId,
      @Json.Property("SkepRotation") Optional<DataRotation> rotation)
      implements StoredFile {
    public static final ObjectKind<Secret> KIND =
        new ObjectKind<>("Secret", "SECRET", Secret.class, Access.FULL)
            .filteredBy("names", Secret::name);

    @Json.Creator
    public Secret {
      id = Fields.need(id, "ID");
      version = Fields.or(version, Version.NONE);
      spec = Fields.need(spec, "Spec");
      versionId = Fields.text(versionId).isEmpty() ? id : versionId;
      rotation = Fields.option(rotation);
    }

    /// A new secret.
    public Secret(String id, Instant now, FileSpec spec) {
      this(id, Version.NONE, now, now, spec, id, Optional.empty());
    }

    @Override
    public ObjectKind<Secret> kind() {
      return KIND;
    }

    @Override
    public Secret redacted() {
      return withoutData();
    }

    @Override
    public Secret withVersion(Version version) {
      return new Secret(id, version, createdAt, updatedAt, spec, versionId, rotation);
    }

    @Override
    public Secret withSpec(FileSpec spec, String versionId, Instant now) {
      return new Secret(id, version, createdAt, now, spec, versionId, rotation);
    }

    @Override
    public Secret withRotation(Optional<DataRotation> rotation) {
      return new Secret(id, version, createdAt, updatedAt, spec, versionId, rotation);
    }

    @Override
    public Secret withoutData() {
      return new Secret(
          id,
          version,
          createdAt,
          updatedAt,
          spec.withData(""),
          versionId,
          rotation.map(DataRotation::redacted));
    }
  }

  /// A config.
  @Json
  record Config(
      @Json.Property("ID") String id,
      @Json.Property("Version") Version version,
      @Json.Property("CreatedAt") Instant createdAt,
      @Json.Property("UpdatedAt") Instant updatedAt,
      @Json.Property("Spec") FileSpec spec,
      @Json.Property("SkepVersionID") String versionId,
      @Json.Property("SkepRotation") Optional<DataRotation> rotation)
      implements StoredFile {
    public static final ObjectKind<Config> KIND =
        new ObjectKind<>("Config", "CONFIG", Config.class, Access.FULL);

    @Json.Creator
    public Config {
      id = Fields.need(id, "ID");
      version = Fields.or(version, Version.NONE);
      spec = Fields.need(spec, "Spec");
      versionId = Fields.text(versionId).isEmpty() ? id : versionId;
      rotation = Fields.option(rotation);
    }

    /// A new config.
    public Config(String id, Instant now, FileSpec spec) {
      this(id, Version.NONE, now, now, spec, id, Optional.empty());
    }

    @Override
    public ObjectKind<Config> kind() {
      return KIND;
    }

    @Override
    public Config redacted() {
      return withRotation(rotation.map(DataRotation::redacted));
    }

    @Override
    public Config withVersion(Version version) {
      return new Config(id, version, createdAt, updatedAt, spec, versionId, rotation);
    }

    @Override
    public Config withSpec(FileSpec spec, String versionId, Instant now) {
      return new Config(id, version, createdAt, now, spec, versionId, rotation);
    }

    @Override
    public Config withRotation(Optional<DataRotation> rotation) {
      return new Config(id, version, createdAt, updatedAt, spec, versionId, rotation);
    }

    @Override
    public Config withoutData() {
      return new Config(
          id,
          version,
          createdAt,
          updatedAt,
          spec.withData(""),
          versionId,
          rotation.map(DataRotation::redacted));
    }
  }

  /// Earlier data of a secret or config. It is kept while a service or a task may need it.
  ///
  /// @param id that references have as their version
  /// @param fileId of the secret or config
  @Json
  record FileVersion(
      @Json.Property("ID") String id,
      @Json.Property("Version") Version version,
      @Json.Property("UpdatedAt") Instant updatedAt,
      @Json.Property("FileID") String fileId,
      @Json.Property("Spec") FileSpec spec)
      implements ClusterObject {
    public static final ObjectKind<FileVersion> KIND =
        new ObjectKind<>("FileVersion", "FILE_VERSION", FileVersion.class, Access.HIDDEN);

    public FileVersion {
      id = Fields.need(id, "ID");
      version = Fields.or(version, Version.NONE);
      fileId = Fields.need(fileId, "FileID");
      spec = Fields.need(spec, "Spec");
    }

    @Override
    public ObjectKind<FileVersion> kind() {
      return KIND;
    }

    @Override
    public String name() {
      return spec.name();
    }

    @Override
    public FileVersion redacted() {
      return new FileVersion(id, version, updatedAt, fileId, spec.withData(""));
    }

    @Override
    public FileVersion withVersion(Version version) {
      return new FileVersion(id, version, updatedAt, fileId, spec);
    }
  }
}
