/// The swarm's objects as immutable records, and the first package to read in the module `api`.
///
/// The module has what a client needs: these records, the API client (`skep.client`), Compose files
/// (`skep.compose`), shared wording (`skep.view`) and a live view of a swarm (`skep.watch`).
///
/// Rules:
///
/// - The module depends only on `base`, and knows nothing of the daemon's code.
/// - Its public classes are offered to other programs and must stay compatible. Those marked
///   `@Internal` are meant only for skep's own modules. New code that only skep's own clients need
///   goes into the module `common`.
/// - This package has only records, enums and their JSON: no clocks, threads or I/O. The records
///   follow Docker's Engine API and keep its JSON names, with additional fields for skep.
///
/// Begin with [Service], [Task] and [Node], and then read `skep.client.SwarmReads`.
@NullMarked
package skep.model;

import org.jspecify.annotations.NullMarked;
