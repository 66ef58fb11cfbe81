/// Encryption of a node's files: the data key that seals them, the file that holds this key, and
/// the operator's unlock key.
///
/// What belongs here: keys at rest, and files that only their owner can read. What does not:
/// certificates and tokens (`ca`), the log (`raft`), and when to lock (`node`). Loops and adapters
/// may import it; it imports only the model.
@NullMarked
package skep.cluster.seal;

import org.jspecify.annotations.NullMarked;
