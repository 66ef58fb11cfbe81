/// The proxy process: wires the data path to its control socket. See
/// docs/design/ingress-process.md.
@NullMarked
package skep.ingress.proxy;

import org.jspecify.annotations.NullMarked;
