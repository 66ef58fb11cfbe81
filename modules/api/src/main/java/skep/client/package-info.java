/// Client of a daemon's API: a small HTTP/1.1 client over any pair of streams, usually a unix
/// socket, that starts quickly.
///
/// What belongs here: the client, its errors, and the responses that [SwarmReads] returns. What
/// does not: skep's other requests and responses, which are in the module `protocol`.
@NullMarked
package skep.client;

import org.jspecify.annotations.NullMarked;
