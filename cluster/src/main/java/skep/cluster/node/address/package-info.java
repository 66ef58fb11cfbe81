/// The addresses that a node listens on and advertises, and checks of other nodes' addresses and
/// clocks.
@NullMarked
package skep.cluster.node.address;

import org.jspecify.annotations.NullMarked;
