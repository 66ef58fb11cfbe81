package skep.protocol.model;

import io.avaje.jsonb.Json;

/// A part of a volume that a service mounts by itself, and writes. It may be a file.
///
/// @param subpath relative to the volume
/// @param shown the path for people
/// @param isAlone whether the backup lacks the directory that it is in inside the container
@Json
public record MountedPart(
    @Json.Property("Volume") String volume,
    @Json.Property("Subpath") String subpath,
    @Json.Property("Shown") String shown,
    @Json.Property("Alone") boolean isAlone) {}
