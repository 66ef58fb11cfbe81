@NullMarked
package skep.ingress.http;

import org.jspecify.annotations.NullMarked;
