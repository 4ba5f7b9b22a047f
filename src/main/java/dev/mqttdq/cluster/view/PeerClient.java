package dev.mqttdq.cluster.view;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.Instances.Response;
import dev.mqttdq.response.MessageView;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpResponse.ResponseInfo;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow.Subscription;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The HTTP client for peers: fetches their views and forwards user requests. Follows no redirects, limits the size of
 * responses, and closes the connections of abandoned requests. Each request completes or fails within its timeout.
 * Thread-safe and non-blocking.
 */
public final class PeerClient implements AutoCloseable {

    private static final int MAX_ANSWER_BYTES = 16 << 20;
    /**
     * The size limit for responses to forwarded requests. It is higher, because they include exports of large messages.
     */
    private static final long MAX_FORWARDED_BYTES =
            Math.max(MAX_ANSWER_BYTES, Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 4));
    // There are several threads, so that one hanging DNS lookup does not delay the other requests.
    private static final int THREADS = 4;
    private static final JsonMapper JSON = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    private final PeerAccess access;
    private final ExecutorService threads =
            Executors.newFixedThreadPool(THREADS, task -> new Thread(task, "cluster-peers"));

    /** Created on first use, because loading TLS delays the start of an instance without peers. */
    private final SingletonSupplier<HttpClient> http = SingletonSupplier.of(this::newHttpClient);

    public PeerClient(PeerAccess access) {
        this.access = access;
    }

    private HttpClient newHttpClient() {
        HttpClient.Builder builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.NEVER)
                .proxy(HttpClient.Builder.NO_PROXY)
                .executor(threads);
        return (access.tls() == null ? builder : builder.sslContext(access.tls())).build();
    }

    public CompletableFuture<NodeView> ask(ServerAddress address, Duration limit) {
        return read(address, NodeCodec.PATH, limit).thenApply(NodeCodec::read);
    }

    /** Fetches the state of a peer's message queues. */
    public CompletableFuture<QueueNode> queues(ServerAddress address, Duration limit) {
        return read(address, QueueNode.PATH, limit).thenApply(body -> JSON.readValue(body, QueueNode.class));
    }

    private CompletableFuture<byte[]> read(ServerAddress address, String path, Duration limit) {
        Request read = new Request("GET", path, null, new byte[0], "instance", List.of());
        return send(address, read, false, limit).thenApply(Response::body);
    }

    /** Forwards a request and returns any response, except a rejection of the cluster secret. */
    public CompletableFuture<Response> pass(ServerAddress address, Request passed, Duration limit) {
        return send(address, passed, true, limit);
    }

    /**
     * @param any whether to return the response regardless of its status
     */
    private CompletableFuture<Response> send(ServerAddress address, Request asked, boolean any, Duration limit) {
        HttpRequest.Builder request;
        try {
            request = HttpRequest.newBuilder(access.uri(address, asked.path()));
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(new PeerException("is not a valid HTTP address: " + e.getMessage()));
        }
        request.method(asked.method(), HttpRequest.BodyPublishers.ofByteArray(asked.body()))
                .header("Authorization", access.authorization())
                .header("Accept", "application/json")
                .header(PeerAccess.USER, URLEncoder.encode(asked.user(), StandardCharsets.UTF_8))
                .header(PeerAccess.ROLES, String.join(",", asked.roles()));
        if (asked.contentType() != null) {
            request.header("Content-Type", asked.contentType());
        }
        CompletableFuture<HttpResponse<byte[]>> exchange;
        try {
            exchange = http.obtain()
                    .sendAsync(
                            request.build(),
                            head -> new LimitedBody(
                                    any && head.statusCode() != 401 ? null : problem(head),
                                    any ? MAX_FORWARDED_BYTES : MAX_ANSWER_BYTES,
                                    any ? "" : ": is it another service?"));
        } catch (RejectedExecutionException e) {
            // Closing a loop does not wait for its current task, so a poll can arrive after close().
            return CompletableFuture.failedFuture(new PeerException("was not queried: this instance is shutting down"));
        }
        return exchange.copy()
                .orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((answer, failure) -> exchange.cancel(true))
                .thenApply(response -> new Response(
                        response.statusCode(),
                        response.headers().firstValue("Content-Type").orElse("application/json"),
                        response.body(),
                        response.headers().firstValue(MessageView.ID_HEADER).orElse(null)));
    }

    private static @Nullable String problem(ResponseInfo head) {
        int status = head.statusCode();
        if (status == 401 || status == 403) {
            return String.format(
                    Locale.ROOT,
                    "refused the secret (HTTP %d): all instances need the same mqtt-dq.cluster.secret",
                    status);
        }
        if (status == 404) {
            return "does not serve " + NodeCodec.PATH + " (HTTP 404): is it another service, or another release?";
        }
        if (status >= 300 && status < 400) {
            return String.format(Locale.ROOT, "returned a redirect (HTTP %d), which is not followed", status);
        }
        if (status != 200) {
            return "returned HTTP " + status;
        }
        String type = head.headers().firstValue("Content-Type").orElse("nothing");
        return type.startsWith("application/json")
                ? null
                : "returned " + type + " instead of JSON: is it another service?";
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    /** Collects a response body up to a limit. Beyond it, cancels the response and closes the connection. */
    private static final class LimitedBody implements BodySubscriber<byte[]> {

        private final BodySubscriber<byte[]> whole = BodySubscribers.ofByteArray();
        private final PeerException refusal;
        private long remainingBytes;
        private @Nullable Subscription subscription;

        /**
         * @param problem the reason to reject the body without reading it; null if there is none
         * @param hint advice for the error message if the body is too large
         */
        LimitedBody(@Nullable String problem, long limit, String hint) {
            remainingBytes = problem == null ? limit : -1;
            refusal = new PeerException(problem == null ? "returned more than " + limit + " bytes" + hint : problem);
        }

        @Override
        public CompletionStage<byte[]> getBody() {
            return whole.getBody();
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            this.subscription = subscription;
            whole.onSubscribe(subscription);
            if (remainingBytes < 0) {
                subscription.cancel();
                whole.onError(refusal);
            }
        }

        @Override
        public void onNext(List<ByteBuffer> parts) {
            remainingBytes -= parts.stream().mapToLong(ByteBuffer::remaining).sum();
            if (remainingBytes >= 0) {
                whole.onNext(parts);
            } else if (subscription != null) {
                subscription.cancel();
                whole.onError(refusal);
            }
        }

        @Override
        public void onError(Throwable failure) {
            whole.onError(failure);
        }

        @Override
        public void onComplete() {
            whole.onComplete();
        }
    }
}
