package dev.mqttdq.mqtt.packet;

/** Lets a decoder read every packet at once. */
final class UnlimitedMemory implements MqttFrameDecoder.Memory {

    @Override
    public boolean reserve(int bytes) {
        return true;
    }

    @Override
    public void completed() {}
}
