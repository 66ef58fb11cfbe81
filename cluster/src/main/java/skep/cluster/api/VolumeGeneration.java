package skep.cluster.api;

import io.avaje.jsonb.Json;

/// A node's own copy of a volume: an item of `GET /skep/member/volumes`.
@Json
public record VolumeGeneration(
    @Json.Property("Name") String name, @Json.Property("Generation") long generation) {}
