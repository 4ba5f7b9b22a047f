/*
 * The clients of ClientsBench. They are in C so that they leave most of the processor to the bridge.
 *
 *   load pub PORT QOS COUNT FILE BYTES PER_SECOND   publishes the payloads of FILE in turn, on 100 topics
 *   load sub PORT QOS COUNT                         prints "ready", then seconds from the first message to the last,
 *                                                   and the median and 99th percentile of the delay in milliseconds
 *
 * PER_SECOND is 0 for full speed. The publisher writes the time into each payload, at STAMP_AT.
 */
#include <mosquitto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { TOPICS = 100, STAMP_AT = 5, STAMP_DIGITS = 19, MAX_INFLIGHT = 1000, MAX_INFLIGHT_BYTES = 8 << 20 };

static bool accepted;
static int done;
static int count;
static long long first_nanos, last_nanos;
static long long *delays;

static long long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000LL + time.tv_nsec;
}

static void check(int result) {
    if (result != MOSQ_ERR_SUCCESS) {
        fprintf(stderr, "load: %s\n", mosquitto_strerror(result));
        exit(1);
    }
}

static void connected(struct mosquitto *client, void *data, int refusal) {
    check(refusal == 0 ? MOSQ_ERR_SUCCESS : MOSQ_ERR_CONN_REFUSED);
    accepted = true;
}

static void published(struct mosquitto *client, void *data, int id) {
    done++;
}

static void subscribed(struct mosquitto *client, void *data, int id, int filters, const int *qos) {
    puts("ready");
    fflush(stdout);
}

static void received(struct mosquitto *client, void *data, const struct mosquitto_message *message) {
    last_nanos = now();
    if (done == 0) {
        first_nanos = last_nanos;
    }
    if (done < count) {
        delays[done++] = last_nanos - atoll((char *) message->payload + STAMP_AT);
    }
}

static int ascending(const void *one, const void *other) {
    long long difference = *(const long long *) one - *(const long long *) other;
    return (difference > 0) - (difference < 0);
}

static void subscribe(struct mosquitto *client, int qos) {
    delays = calloc(count, sizeof *delays);
    mosquitto_subscribe_callback_set(client, subscribed);
    mosquitto_message_callback_set(client, received);
    check(mosquitto_subscribe(client, NULL, "fwd/#", qos));
    while (done < count) {
        check(mosquitto_loop(client, 1000, 1));
    }
    qsort(delays, count, sizeof *delays, ascending);
    printf("%f %f %f\n", (last_nanos - first_nanos) / 1e9, delays[count / 2] / 1e6, delays[count * 99LL / 100] / 1e6);
}

static void publish(struct mosquitto *client, int qos, const char *path, int bytes, int per_second) {
    FILE *file = fopen(path, "rb");
    check(file == NULL ? MOSQ_ERR_ERRNO : fseek(file, 0, SEEK_END));
    long payloads = ftell(file) / bytes;
    char *all = malloc(payloads * bytes);
    rewind(file);
    check(fread(all, bytes, payloads, file) == (size_t) payloads ? MOSQ_ERR_SUCCESS : MOSQ_ERR_ERRNO);

    int window = MAX_INFLIGHT_BYTES / bytes < MAX_INFLIGHT ? MAX_INFLIGHT_BYTES / bytes : MAX_INFLIGHT;
    mosquitto_publish_callback_set(client, published);
    long long began = now();
    for (int sent = 0; done < count;) {
        long long wait = per_second == 0 ? 0 : began + sent * 1000000000LL / per_second - now();
        if (sent == count || sent - done >= window || wait > 0) {
            check(mosquitto_loop(client, wait > 0 ? (int) (wait / 1000000) + 1 : 1000, 1));
            continue;
        }
        char topic[32], stamp[STAMP_DIGITS + 1];
        char *payload = all + sent % payloads * bytes;
        snprintf(topic, sizeof topic, "devices/%d/data", sent % TOPICS);
        snprintf(stamp, sizeof stamp, "%*lld", STAMP_DIGITS, now());
        memcpy(payload + STAMP_AT, stamp, STAMP_DIGITS);
        check(mosquitto_publish(client, NULL, topic, bytes, payload, qos, false));
        sent++;
    }
}

int main(int argc, char **argv) {
    mosquitto_lib_init();
    struct mosquitto *client = mosquitto_new(NULL, true, NULL);
    mosquitto_max_inflight_messages_set(client, MAX_INFLIGHT);
    mosquitto_connect_callback_set(client, connected);
    check(mosquitto_connect(client, "127.0.0.1", atoi(argv[2]), 600));
    /* Exiting with an unread CONNACK resets the connection, and the broker then discards QoS 0 messages. */
    while (!accepted) {
        check(mosquitto_loop(client, 1000, 1));
    }
    count = atoi(argv[4]);
    if (strcmp(argv[1], "pub") == 0) {
        publish(client, atoi(argv[3]), argv[5], atoi(argv[6]), atoi(argv[7]));
    } else {
        subscribe(client, atoi(argv[3]));
    }
    mosquitto_disconnect(client);
    return 0;
}
