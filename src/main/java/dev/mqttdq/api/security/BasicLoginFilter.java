package dev.mqttdq.api.security;

import dev.mqttdq.api.ApiErrors;
import dev.mqttdq.login.PasswordAuthenticator;
import dev.mqttdq.login.PasswordAuthenticator.Attempt;
import dev.mqttdq.login.PasswordAuthenticator.Outcome;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import io.micrometer.core.instrument.Counter;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.security.authentication.BadCredentialsException;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.security.web.authentication.www.BasicAuthenticationConverter;
import org.springframework.security.web.context.RequestAttributeSecurityContextRepository;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * HTTP Basic authentication (RFC 7617) with {@link PasswordAuthenticator}. A request that waits for the slow hash, or
 * for a delayed rejection, holds no thread.
 */
final class BasicLoginFilter extends OncePerRequestFilter {

    /** The challenge that makes a browser prompt for credentials. */
    private static final String CHALLENGE = "Basic realm=\"mqtt-dq\", charset=\"UTF-8\"";

    private static final Logger log = LoggerFactory.getLogger(BasicLoginFilter.class);
    private static final long PATIENCE_SECONDS = 10;

    private final UserDetailsService users;
    private final PasswordAuthenticator logins;
    private final Counter refused;
    private final RepeatedWarning warning;
    private final BasicAuthenticationConverter basic = new BasicAuthenticationConverter();
    private final RequestAttributeSecurityContextRepository contexts = new RequestAttributeSecurityContextRepository();

    BasicLoginFilter(UserDetailsService users, PasswordAuthenticator logins, Counter refused, RepeatedWarning warning) {
        this.users = users;
        this.logins = logins;
        this.refused = refused;
        this.warning = warning;
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws ServletException, IOException {
        UsernamePasswordAuthenticationToken login;
        try {
            login = basic.convert(request);
        } catch (BadCredentialsException e) {
            refuse(response, HttpStatus.UNAUTHORIZED);
            return;
        }
        if (login == null) {
            chain.doFilter(request, response);
            return;
        }
        UserDetails user = user(login.getName());
        Attempt attempt = new Attempt(
                user == null ? login.getName() : user.getUsername(),
                String.valueOf(login.getCredentials()),
                request.getRemoteAddr());
        CompletableFuture<Outcome> check = logins.check(attempt, user == null ? null : user.getPassword());
        if (user != null && check.getNow(Outcome.WRONG) == Outcome.ADMITTED) {
            SecurityContextHolder.setContext(admit(user, request, response));
            chain.doFilter(request, response);
            return;
        }
        AsyncContext later = request.startAsync();
        // This timeout expires before the server's own timeout for asynchronous requests.
        var unused = check.completeOnTimeout(Outcome.BUSY, PATIENCE_SECONDS, TimeUnit.SECONDS)
                .thenAccept(outcome -> {
                    if (user != null && outcome == Outcome.ADMITTED) {
                        admit(user, request, response);
                        later.dispatch();
                    } else {
                        report(attempt, outcome);
                        try {
                            refuse(response, status(outcome));
                        } finally {
                            later.complete();
                        }
                    }
                });
    }

    private @Nullable UserDetails user(String name) {
        try {
            return users.loadUserByUsername(name);
        } catch (UsernameNotFoundException e) {
            return null;
        }
    }

    /** Authenticates this request, also for its asynchronous dispatch. */
    private SecurityContext admit(UserDetails user, HttpServletRequest request, HttpServletResponse response) {
        SecurityContext context = SecurityContextHolder.createEmptyContext();
        context.setAuthentication(UsernamePasswordAuthenticationToken.authenticated(user, null, user.getAuthorities()));
        contexts.saveContext(context, request, response);
        return context;
    }

    private void report(Attempt attempt, Outcome outcome) {
        refused.increment();
        warning.warn(log, "API: authentication failed for {}: {}", Printable.of(attempt.toString()), outcome);
    }

    private static HttpStatus status(Outcome outcome) {
        return switch (outcome) {
            case TOO_MANY_FAILURES -> HttpStatus.TOO_MANY_REQUESTS;
            case BUSY -> HttpStatus.SERVICE_UNAVAILABLE;
            default -> HttpStatus.UNAUTHORIZED;
        };
    }

    static void refuse(HttpServletResponse response, HttpStatus status) {
        if (status == HttpStatus.UNAUTHORIZED) {
            response.setHeader(HttpHeaders.WWW_AUTHENTICATE, CHALLENGE);
        }
        ApiErrors.write(
                response,
                status,
                switch (status) {
                    case UNAUTHORIZED -> "Authentication required: send a valid user name and password with HTTP Basic";
                    case FORBIDDEN ->
                        "Forbidden: the account lacks permission, or the request came from another origin";
                    case TOO_MANY_REQUESTS -> "Too many failed login attempts; retry in a minute";
                    default -> "Too many concurrent login attempts; retry shortly";
                });
    }
}
