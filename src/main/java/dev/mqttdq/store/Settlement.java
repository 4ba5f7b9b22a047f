package dev.mqttdq.store;

/** How a message left its queue: {@link Published} or {@link Dropped}. Either way, it is then <i>settled</i>. */
public sealed interface Settlement {

    /** The remote or a consumer acknowledged it. */
    Settlement PUBLISHED = new Published();

    /** It was dropped or dead-lettered. */
    static Settlement dropped(DropReason reason) {
        return new Dropped(reason);
    }

    record Published() implements Settlement {}

    record Dropped(DropReason reason) implements Settlement {}
}
