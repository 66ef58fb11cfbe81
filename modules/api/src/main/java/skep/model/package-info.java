/// The swarm's objects as immutable records, and the first package to read in the module `api`.
///
/// The module is the Java client that `docs/reference/api.md` offers to other programs: these
/// records, and the client in `skep.client`.
///
/// Rules:
///
/// - The module depends on no other module of skep, and has only what `ApiClient` needs.
///   `LayersTest` enforces both.
/// - The names that the manual shows must keep working. All other names may change.
/// - This package has only records, enums and their JSON: no clocks, threads or I/O. The records
///   follow Docker's Engine API and keep its JSON names, with additional fields for skep.
///
/// Begin with [Service], [Task] and [Node], and then read `skep.client.SwarmReads`.
@NullMarked
package skep.model;

import org.jspecify.annotations.NullMarked;
