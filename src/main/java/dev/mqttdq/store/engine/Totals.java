package dev.mqttdq.store.engine;

/**
 * The unsettled messages of one or more segments.
 *
 * @param messages their number
 * @param bytes the size of their records
 * @param fileBytes bytes of the files
 * @param diskShare the part of the files' size that is attributed to the unsettled messages
 * @param inUse the number of segments with unsettled messages
 */
public record Totals(long messages, long bytes, long fileBytes, long diskShare, int inUse) {

    public static final Totals NONE = new Totals(0, 0, 0, 0, 0);

    /** How many of the messages make up this many bytes of {@link #diskShare}, assuming that all have the same size. */
    public long messagesIn(long shareBytes) {
        if (shareBytes <= 0) {
            return 0;
        }
        return (long) Math.ceil((double) messages * shareBytes / Math.max(shareBytes, diskShare));
    }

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
