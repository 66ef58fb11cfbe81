/// Forward auth: the requests to auth servers, made with the HTTP client of Jetty.
@NullMarked
package skep.ingress.auth;

import org.jspecify.annotations.NullMarked;
