/// The channel for bulk data between clients and nodes, and among nodes. See
/// docs/design/transfers.md.
///
/// What belongs here: grants, their rules, and connecting the two ends. What does not: the stream's
/// framing (`client`), HTTP (`api.http`), and the handlers, which live with their data.
@NullMarked
package skep.cluster.transfer;

import org.jspecify.annotations.NullMarked;
