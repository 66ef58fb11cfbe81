/// Converts or interprets objects that earlier releases of skep have stored, so that an upgrade
/// changes nothing for running applications. Pure.
///
/// A class belongs here if it would be unnecessary in a swarm that this release has created. Its
/// rules look at the stored object, never at a node's version, and stay in all later releases. They
/// run in passes and requests, and not when the state is loaded, because some of them wait for a
/// node's report or for a service's next change.
///
/// The defaults of missing fields are in the records' constructors, and the old forms of the log
/// are in [skep.core.store.StoreCodec].
@NullMarked
package skep.core.upgrade;

import org.jspecify.annotations.NullMarked;
