package dev.mqttdq.testkit;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** An ext4 file system in an image file of its own, mounted through a loop device. Needs Linux and root. */
public final class LoopDevice implements AutoCloseable {

    private static final long IMAGE_BYTES = 512L << 20;
    private static final int SECTOR_BYTES = 512;
    private static final int SECTORS_WRITTEN_FIELD = 6;

    /**
     * EXT4_IOC_SHUTDOWN without flushing the log. It refuses any directory but the root of a loop device, whose major
     * number is 7.
     */
    private static final String SHUT_DOWN = """
            import fcntl, os, struct, sys
            root = os.open(sys.argv[1], os.O_RDONLY)
            if not os.path.ismount(sys.argv[1]) or os.major(os.fstat(root).st_dev) != 7:
                sys.exit("not the mount point of a loop device")
            fcntl.ioctl(root, 0x8004587D, struct.pack("I", 2))
            """;

    private final Path image;
    private final Path root;

    private LoopDevice(Path image, Path root) {
        this.image = image;
        this.root = root;
    }

    /** Skips the test if the machine does not allow it, even where all programs are required: containers rarely do. */
    public static LoopDevice create(Path directory, String name) throws IOException, InterruptedException {
        assumeTrue(Programs.find("mkfs.ext4").isPresent(), "mkfs.ext4 is not installed");
        LoopDevice device =
                new LoopDevice(directory.resolve(name + ".img"), Files.createDirectory(directory.resolve(name)));
        try (RandomAccessFile file = new RandomAccessFile(device.image.toFile(), "rw")) {
            file.setLength(IMAGE_BYTES);
        }
        run("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", device.image.toString());
        assumeTrue(Programs.succeeds(device.mountCommand()), "mounting a loop device needs root and /dev/loop-control");
        return device;
    }

    private String[] mountCommand() {
        return new String[] {"mount", "-o", "loop,noatime", image.toString(), root.toString()};
    }

    public Path root() {
        return root;
    }

    /** Writes back the page cache, and returns all bytes written to the device, including the file system's own. */
    public long writtenBytes() throws IOException {
        run("sync", "-f", root.toString());
        Path device = Path.of(run("findmnt", "-no", "SOURCE", root.toString()).strip());
        String stat =
                Files.readString(Path.of("/sys/block", device.getFileName().toString(), "stat"));
        return Long.parseLong(stat.strip().split("\\s+", -1)[SECTORS_WRITTEN_FIELD]) * SECTOR_BYTES;
    }

    /** Loses the page cache and all uncommitted metadata, as a power failure would. The service never sees an error. */
    public void cutPower(ServiceProcess service) throws IOException {
        service.freeze();
        run("python3", "-c", SHUT_DOWN, root.toString());
        service.kill();
        run("umount", root.toString());
        run(mountCommand());
    }

    @Override
    public void close() throws IOException {
        run("umount", "--lazy", root.toString());
        Files.delete(image);
        Files.delete(root);
    }

    private static String run(String... command) throws IOException {
        command[0] = Programs.require(command[0]).toString();
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + output);
        }
        return output;
    }
}
