package dev.mqttdq.store;

/**
 * What has not ended of a segment, or of several.
 *
 * @param messages how many there are
 * @param bytes what their records take
 * @param fileBytes bytes of the files
 * @param diskShare bytes of the files but for the shares of what has ended
 * @param inUse segments of which something is left
 */
public record Totals(long messages, long bytes, long fileBytes, long diskShare, int inUse) {

    public static final Totals NONE = new Totals(0, 0, 0, 0, 0);

    public Totals plus(Totals more) {
        return new Totals(
                messages + more.messages,
                bytes + more.bytes,
                fileBytes + more.fileBytes,
                diskShare + more.diskShare,
                inUse + more.inUse);
    }

    public Totals minus(Totals less) {
        return plus(new Totals(-less.messages, -less.bytes, -less.fileBytes, -less.diskShare, -less.inUse));
    }
}
