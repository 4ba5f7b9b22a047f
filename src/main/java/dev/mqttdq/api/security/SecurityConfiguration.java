package dev.mqttdq.api.security;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.cluster.view.NodeCodec;
import dev.mqttdq.cluster.view.PeerAccess;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.config.source.ServiceProperties;
import dev.mqttdq.config.validation.AccountFiles;
import dev.mqttdq.file.GeneratedPassword;
import dev.mqttdq.login.PasswordAuthenticator;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.store.catalog.Catalog;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.security.autoconfigure.SecurityProperties;
import org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.CsrfConfigurer;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.core.authority.SimpleGrantedAuthority;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.security.crypto.factory.PasswordEncoderFactories;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.access.intercept.AuthorizationFilter;
import org.springframework.security.web.authentication.www.BasicAuthenticationFilter;

/**
 * Requires HTTP Basic authentication on both ports, except for health and Prometheus metrics on the management port,
 * and for peer requests with the cluster secret. The operator is {@code spring.security.user}; without a configured
 * password, it has a {@link GeneratedPassword}. {@code mqtt-dq.viewer} has read-only access.
 * {@link PersonalAccounts} adds further accounts of both roles.
 */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties({ServiceProperties.class, SecurityProperties.class})
public class SecurityConfiguration {

    private static final Logger log = LoggerFactory.getLogger(SecurityConfiguration.class);

    /** The role of a viewer that may see message payloads. */
    public static final String PAYLOADS = "PAYLOADS";

    public static final String VIEWER = "VIEWER";

    /** The only role that may change anything. */
    static final String OPERATOR = "OPERATOR";

    /** The role of a peer that forwards a user's request, in addition to that user's roles. */
    public static final String INSTANCE = "INSTANCE";

    private static final Set<String> READS = Set.of("GET", "HEAD", "OPTIONS");

    /** The content security policy: the web UI loads nothing from other origins. */
    private static final String PAGE_POLICY =
            "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

    /**
     * Drops the meters of security filters that are lambdas. Spring Security names two meters after the class of each
     * filter, and a lambda's class name contains a memory address, so each start would create new series.
     */
    @Bean
    static MeterFilter withoutMetersOfLambdas() {
        return MeterFilter.deny(meter -> meter.getName().startsWith("spring.security.filterchains.")
                && meter.getName().contains("$$Lambda"));
    }

    /**
     * Removes the same memory address from a label of the filter chain's timer, which holds the class name of the last
     * filter.
     */
    @Bean
    static MeterFilter withoutAddressesOfLambdas() {
        return MeterFilter.replaceTagValues(
                "spring.security.reached.filter.name", name -> name.replaceFirst("[$][$]Lambda.*", ""));
    }

    /** The built-in operator. It replaces Spring Boot's, which would log a generated password. */
    @Bean
    UserDetailsService operator(SecurityProperties security, ServiceProperties properties) {
        SecurityProperties.User user = security.getUser();
        String password = user.isPasswordGenerated() ? generatedPassword(user, properties) : user.getPassword();
        return new InMemoryUserDetailsManager(User.withUsername(user.getName())
                .password(password.matches("(?s)\\{.+}.*") ? password : "{noop}" + password)
                .roles(OPERATOR)
                .build());
    }

    /**
     * Reads the generated password from its file, or creates it. If the file cannot be used, this returns a random
     * password that nobody knows. The service still starts, so that messages keep flowing.
     */
    private static String generatedPassword(SecurityProperties.User user, ServiceProperties properties) {
        GeneratedPassword generated = new GeneratedPassword(Path.of(properties.dataDir()));
        try {
            String password = generated.readOrCreate();
            log.info("The password of the user '{}' is in {}", user.getName(), generated.file());
            return password;
        } catch (IOException e) {
            log.warn(
                    "Cannot use {} ({}), so the user '{}' cannot log in; set SPRING_SECURITY_USER_PASSWORD",
                    generated.file(),
                    e.toString(),
                    user.getName());
            return user.getPassword();
        }
    }

    @Bean(initMethod = "startPolling")
    PersonalAccounts personalAccounts(
            ConfigurableEnvironment environment, ServiceProperties properties, LongSupplier nanoTime) {
        return new PersonalAccounts(AccountFiles.of(environment), roles(properties.viewer()), nanoTime);
    }

    @Bean
    SecurityFilterChain securityFilterChain(
            HttpSecurity http,
            UserDetailsService operators,
            PersonalAccounts accounts,
            Environment environment,
            ServiceProperties properties,
            AuditLog audit,
            PeerAccess peers,
            Catalog catalog,
            MeterRegistry meters,
            LongSupplier nanoTime) {
        String forwarded = PluginApi.ROOT + "/(queue|queues|message_queues|clients)(/.*)?"
                + (catalog.isShared()
                        ? "|" + PluginApi.BASE + "/(bridges|orphans)/.+"
                        : "|" + PluginApi.BASE + "/bridges/[^/]+/(top|tail)");
        PasswordAuthenticator logins = new PasswordAuthenticator(
                "api-login",
                PasswordEncoderFactories.createDelegatingPasswordEncoder(),
                nanoTime,
                PasswordAuthenticator.DELAY);
        // Fail if the viewer's password has a placeholder that cannot be resolved. The binder would keep the
        // placeholder's text, which must not become the password.
        environment.resolveRequiredPlaceholders("${mqtt-dq.viewer.password:}");
        UserDetailsService users = allAccounts(operators, properties.viewer(), accounts);
        Counter refused = Counter.builder("mqtt_dq_api_refused_logins")
                .description("HTTP authentication failures")
                .register(meters);
        return http.authorizeHttpRequests(
                        requests -> requests.requestMatchers(SecurityConfiguration::isWriteFromElsewhere)
                                .denyAll()
                                .requestMatchers(EndpointRequest.to("health", "prometheus"))
                                .permitAll()
                                .requestMatchers(request -> isPeer(request, peers))
                                .permitAll()
                                .requestMatchers(QueueNode.PATH + "/**")
                                .hasRole(INSTANCE)
                                .requestMatchers(SecurityConfiguration::isRead)
                                .hasAnyRole(OPERATOR, VIEWER)
                                .anyRequest()
                                .hasRole(OPERATOR))
                .addFilterBefore(
                        (request, response, chain) -> {
                            authenticatePeer((HttpServletRequest) request, peers, forwarded);
                            chain.doFilter(request, response);
                        },
                        AuthorizationFilter.class)
                .addFilterAfter(
                        (request, response, chain) -> {
                            chain.doFilter(request, response);
                            // If the instances share the audit log, skip a forwarded request. The instance that the
                            // user asked records it.
                            if (!catalog.isShared() || !((HttpServletRequest) request).isUserInRole(INSTANCE)) {
                                note((HttpServletRequest) request, (HttpServletResponse) response, audit);
                            }
                        },
                        AuthorizationFilter.class)
                .addFilterAt(
                        new BasicLoginFilter(users, logins, refused, new RepeatedWarning(nanoTime)),
                        BasicAuthenticationFilter.class)
                .exceptionHandling(handling -> handling.authenticationEntryPoint((request, response, failure) ->
                                BasicLoginFilter.refuse(response, HttpStatus.UNAUTHORIZED))
                        .accessDeniedHandler((request, response, failure) ->
                                BasicLoginFilter.refuse(response, HttpStatus.FORBIDDEN)))
                .sessionManagement(session -> session.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
                .csrf(CsrfConfigurer::disable)
                .headers(headers -> headers.contentSecurityPolicy(policy -> policy.policyDirectives(PAGE_POLICY)))
                .build();
    }

    private static void note(HttpServletRequest request, HttpServletResponse response, AuditLog audit) {
        if (!isRead(request) && !isTrial(request) && response.getStatus() < HttpStatus.BAD_REQUEST.value()) {
            audit.note(request);
        }
    }

    /**
     * Whether a request is a dry run, a connection test or a transfer between peers. Matches by position, because the
     * name of a bridge or queue may contain the same words.
     */
    private static boolean isTrial(HttpServletRequest request) {
        String path = request.getServletPath();
        boolean editsQueue = (request.getMethod() + " " + path)
                .matches("(PUT|PATCH) " + PluginApi.ROOT + "/(queue(/[^/]+)?|message_queues/queues/[^/]+)");
        boolean hasDryRun =
                editsQueue || path.startsWith(PluginApi.BASE + "/config") || path.endsWith(PluginApi.IMPORT);
        return hasDryRun && "true".equals(request.getParameter("dry_run"))
                || path.matches(PluginApi.BASE + "/remotes/[^/]+/test")
                || path.startsWith(QueueNode.PATH);
    }

    /** The built-in operator takes precedence over the built-in viewer, and both over the password files. */
    private static UserDetailsService allAccounts(
            UserDetailsService operators, ServiceProperties.Viewer viewer, PersonalAccounts accounts) {
        String password = viewer.password();
        return name -> {
            try {
                return operators.loadUserByUsername(name);
            } catch (UsernameNotFoundException e) {
                if (password.isEmpty() || !viewer.username().equals(name)) {
                    return accounts.find(name).orElseThrow(() -> e);
                }
                return User.withUsername(name)
                        .password(password.startsWith("{") ? password : "{noop}" + password)
                        .roles(roles(viewer).toArray(String[]::new))
                        .build();
            }
        };
    }

    private static List<String> roles(ServiceProperties.Viewer viewer) {
        return viewer.payloads() ? List.of(VIEWER, PAYLOADS) : List.of(VIEWER);
    }

    private static boolean isRead(HttpServletRequest request) {
        return READS.contains(request.getMethod());
    }

    /** True for every account that is not an operator. */
    public static boolean isViewer(HttpServletRequest request) {
        return !request.isUserInRole(OPERATOR);
    }

    /** Whether the request is a peer's read of this node's view. This grants no other access. */
    private static boolean isPeer(HttpServletRequest request, PeerAccess peers) {
        return request.getMethod().equals("GET")
                && request.getServletPath().equals(NodeCodec.PATH)
                && peers.admits(request.getHeader(HttpHeaders.AUTHORIZATION));
    }

    /** Authenticates a request that a peer forwarded to one of these paths as its original user. */
    private static void authenticatePeer(HttpServletRequest request, PeerAccess peers, String paths) {
        String user = request.getHeader(PeerAccess.USER);
        if (user == null
                || !request.getServletPath().matches(paths)
                || !peers.admits(request.getHeader(HttpHeaders.AUTHORIZATION))) {
            return;
        }
        // The peer has authenticated the user. It lists roles only for a viewer, so no roles means an operator.
        String roles = Objects.requireNonNullElse(request.getHeader(PeerAccess.ROLES), "");
        if (roles.isEmpty()) {
            roles = OPERATOR;
        }
        List<SimpleGrantedAuthority> authorities = Stream.concat(Stream.of(INSTANCE), Stream.of(roles.split(",")))
                .map(role -> new SimpleGrantedAuthority("ROLE_" + role))
                .toList();
        SecurityContextHolder.setContext(new SecurityContextImpl(UsernamePasswordAuthenticationToken.authenticated(
                URLDecoder.decode(user, StandardCharsets.UTF_8), null, authorities)));
    }

    /**
     * Detects cross-site request forgery: a browser sends its cached credentials with every request, even one made by
     * another site's page. Only the host is compared, because a reverse proxy may use another scheme.
     */
    private static boolean isWriteFromElsewhere(HttpServletRequest request) {
        String origin = request.getHeader(HttpHeaders.ORIGIN);
        if (origin == null || isRead(request)) {
            return false;
        }
        String host = request.getHeader(HttpHeaders.HOST);
        return !origin.substring(origin.indexOf("//") + 2).equalsIgnoreCase(host);
    }
}
