/// A node's images: it receives pushed ones, fetches them from other nodes, and removes those that
/// skep brought and nothing needs. See docs/design/images.md.
@NullMarked
package skep.cluster.delivery;

import org.jspecify.annotations.NullMarked;
