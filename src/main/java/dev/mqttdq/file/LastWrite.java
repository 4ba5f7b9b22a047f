package dev.mqttdq.file;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Finds when bridges last wrote to disk, from the modification times of the files in their directories. */
public final class LastWrite {

    /** How many directory levels are searched: a bridge's directory holds partitions, which hold the files. */
    private static final int DEPTH = 2;

    /**
     * The search of a directory is abandoned after this time, so that a hung volume does not keep the other bridges
     * from starting.
     */
    private static final long TIMEOUT_SECONDS = 5;

    private LastWrite() {}

    /** The newest modification time before a limit, in epoch milliseconds; 0 if no readable file has one. */
    public static long before(long limitMillis, List<Path> directories) {
        List<CompletableFuture<Long>> searches = directories.stream()
                .map(Path::toFile)
                .map(directory -> CompletableFuture.supplyAsync(
                                () -> newest(directory, limitMillis, DEPTH), LastWrite::startThread)
                        .completeOnTimeout(0L, TIMEOUT_SECONDS, TimeUnit.SECONDS))
                .toList();
        return searches.stream().mapToLong(CompletableFuture::join).max().orElse(0);
    }

    /**
     * Runs a search on a thread of its own. A hung volume blocks that thread for ever, so it must not come from a
     * shared pool.
     */
    private static void startThread(Runnable search) {
        Thread thread = new Thread(search, "last-write");
        thread.setDaemon(true);
        thread.start();
    }

    private static long newest(File file, long limitMillis, int depth) {
        File[] children = depth == 0 ? null : file.listFiles();
        if (children == null) {
            long modified = file.lastModified();
            return modified < limitMillis ? modified : 0;
        }
        long newest = 0;
        for (File child : children) {
            newest = Math.max(newest, newest(child, limitMillis, depth - 1));
        }
        return newest;
    }
}
