package dev.mqttdq.verify;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.eclipse.paho.mqttv5.client.IMqttToken;
import org.eclipse.paho.mqttv5.client.MqttActionListener;
import org.eclipse.paho.mqttv5.common.MqttException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a Paho client within the broker's Receive Maximum. Paho reports an acknowledgement before its callback thread
 * frees the in-flight slot, so even a publisher that waits for each one can exceed the limit. This class therefore
 * waits for the action listener, which that thread calls only after freeing the slot.
 *
 * <p>Owned by the publishing thread.
 */
final class PublishSlot {

    /** Paho's own publish. */
    interface Publish {
        IMqttToken start(MqttActionListener listener) throws MqttException;
    }

    private CountDownLatch freed = new CountDownLatch(0);

    /** Waits until Paho has finished with the previous message. */
    void awaitFree(Deadline deadline) throws IOException {
        try {
            if (!freed.await(deadline.millisLeft(), TimeUnit.MILLISECONDS)) {
                throw new IOException("the previous message is still in flight");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while the previous message was in flight");
        }
    }

    /**
     * Publishes a message, and marks the slot as taken until Paho calls the listener. If Paho throws, the slot stays
     * free, because no listener is called then.
     */
    IMqttToken publish(Publish publish, @Nullable MqttActionListener next) throws MqttException {
        CountDownLatch done = new CountDownLatch(1);
        IMqttToken token = publish.start(new MqttActionListener() {
            @Override
            public void onSuccess(IMqttToken token) {
                done.countDown();
                if (next != null) {
                    next.onSuccess(token);
                }
            }

            @Override
            public void onFailure(IMqttToken token, Throwable failure) {
                done.countDown();
                if (next != null) {
                    next.onFailure(token, failure);
                }
            }
        });
        freed = done;
        return token;
    }
}
