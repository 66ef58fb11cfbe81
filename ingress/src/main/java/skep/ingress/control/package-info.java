/// What the daemon and the proxy process share: their messages and their files.
@NullMarked
package skep.ingress.control;

import org.jspecify.annotations.NullMarked;
