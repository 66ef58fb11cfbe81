package skep.client;

import io.avaje.jsonb.Json;

/// A risk to data that has no home, such as a bind mount that a task has left behind: an item of
/// `GET /skep/data-warnings`.
@Json
public record DataWarning(
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("Service") String service,
    @Json.Property("Text") String text) {}
