package dev.mqttdq.bridge;

/** No enabled bridge or orphaned queue has this name. */
public class UnknownBridgeException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final String bridge;

    public UnknownBridgeException(String bridge) {
        super("no such bridge: " + bridge);
        this.bridge = bridge;
    }

    public String bridge() {
        return bridge;
    }
}
