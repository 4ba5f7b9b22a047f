package dev.mqttdq.config;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.message.Printable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One reading of a password file in mosquitto's format: a line {@code name:hash} for each user, and comments that begin
 * with {@code #}. A user with a bad line has no hash. Warnings quote nothing, because any part of a bad line may be a
 * password.
 */
public final class PasswordFile {

    /** The setting that names the listener's file. */
    public static final String KEY = "listener.password_file";

    private static final String BCRYPT = "{bcrypt}";
    private static final Pattern HASH = Pattern.compile(Listener.MOSQUITTO_HASH + "|\\{bcrypt}" + Listener.BCRYPT_HASH);
    private static final int MAX_LINE_BYTES = 1_024;
    private static final int MAX_LISTED_LINES = 5;
    private static final int BUFFER_BYTES = 64 << 10;

    private final String label;
    private final int maxUsers;
    private final Map<String, String> previous;
    private final Map<String, String> hashes = new HashMap<>();
    private final Set<String> lockedOut = new HashSet<>();
    private final List<String> warnings = new ArrayList<>();
    private long lineNumber;
    private long badLines;
    private boolean tooLarge;
    private boolean hasAnyHash;

    private PasswordFile(String label, Map<String, String> previous, int maxUsers) {
        this.label = label;
        this.previous = previous;
        this.maxUsers = maxUsers;
    }

    /**
     * @param label names the file in warnings
     * @param previous the {@link #hashes} of an earlier reading. A hash that is unchanged is reused, and not validated
     *     again.
     */
    public static PasswordFile read(String label, Path file, Map<String, String> previous, int maxUsers)
            throws IOException {
        try (InputStream in = RegularFile.open(file)) {
            return read(label, in, previous, maxUsers);
        }
    }

    public static PasswordFile read(String label, InputStream in, Map<String, String> previous, int maxUsers)
            throws IOException {
        PasswordFile result = new PasswordFile(label, previous, maxUsers);
        result.readLines(in);
        result.finish();
        return result;
    }

    /** The hash of each user in the notation of {@code listener.users}. The caller may keep and change it. */
    public Map<String, String> hashes() {
        return hashes;
    }

    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** The first few of these user names, for a message. */
    public static String listed(Collection<String> users) {
        String first = users.stream()
                .sorted()
                .limit(MAX_LISTED_LINES)
                .map(Printable::of)
                .collect(Collectors.joining(", "));
        return users.size() > MAX_LISTED_LINES ? first + " and " + (users.size() - MAX_LISTED_LINES) + " more" : first;
    }

    /** Whether the file is too large, or has more bad lines than valid users, so that many users cannot log in. */
    public boolean locksOutMany() {
        return tooLarge || badLines > hashes.size();
    }

    /**
     * Splits the input into lines that end with LF, CRLF or CR. Unlike {@code BufferedReader}, this bounds their
     * length.
     */
    private void readLines(InputStream in) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        byte[] line = new byte[MAX_LINE_BYTES + 1];
        int length = 0;
        long total = 0;
        boolean afterCarriageReturn = false;
        for (int count = in.read(buffer); count >= 0 && !tooLarge; count = in.read(buffer)) {
            for (int i = 0; i < count; i++) {
                byte next = buffer[i];
                if (next == '\r' || (next == '\n' && !afterCarriageReturn)) {
                    readLine(line, length);
                    length = 0;
                } else if (next != '\n' && length < line.length) {
                    line[length++] = next;
                }
                afterCarriageReturn = next == '\r';
            }
            total += count;
            tooLarge |= total > (long) maxUsers * MAX_LINE_BYTES;
        }
        readLine(line, length);
    }

    private void readLine(byte[] bytes, int length) {
        if (tooLarge) {
            return;
        }
        lineNumber++;
        // Concatenated files have a byte order mark on later lines too.
        String line = RegularFile.withoutByteOrderMark(new String(bytes, 0, length, StandardCharsets.UTF_8))
                .strip();
        if (line.isEmpty() || line.startsWith("#")) {
            return;
        }
        // Ignore a third field, as mosquitto and htpasswd do.
        String[] fields = line.split(":", 3);
        if (length > MAX_LINE_BYTES) {
            badLine("is longer than " + MAX_LINE_BYTES + " bytes");
        } else if (line.indexOf('\0') >= 0 || fields[0].indexOf('\uFFFD') >= 0) {
            badLine("is not UTF-8; save the file in that encoding");
        } else if (fields.length < 2 || fields[0].isEmpty()) {
            badLine("must have the form name:hash");
        } else if (hashes.size() + lockedOut.size() >= maxUsers) {
            tooLarge = true;
        } else {
            addUser(fields[0].strip(), fields[1].strip());
        }
    }

    private void addUser(String name, String written) {
        String hash = written.startsWith("$2") ? BCRYPT + written : written;
        hasAnyHash |= written.startsWith("$") || written.startsWith("{");
        String known = previous.get(name);
        if (known != null && known.equals(hash)) {
            hash = known;
        } else if (!HASH.matcher(hash).matches()) {
            lockOut(
                    name,
                    "has no supported hash",
                    "set the password with mosquitto_passwd -H sha512-pbkdf2, or htpasswd -B");
            return;
        }
        String earlier = hashes.put(name, hash);
        if (earlier != null && !earlier.equals(hash)) {
            // Accept neither hash, because either may belong to the password that the operator meant to revoke.
            lockOut(name, "repeats a name with another hash", "keep one of its lines");
        }
    }

    private void lockOut(String name, String cause, String remedy) {
        lockedOut.add(name);
        badLine(cause + ", so that user is locked out; " + remedy);
    }

    private void badLine(String cause) {
        if (++badLines <= MAX_LISTED_LINES) {
            warnings.add(label + ": line " + lineNumber + " " + cause);
        }
    }

    private void finish() {
        lockedOut.forEach(hashes::remove);
        if (badLines > MAX_LISTED_LINES) {
            warnings.add(label + " has " + badLines + " bad lines in all");
        }
        if (tooLarge) {
            warnings.add(label + " is too large for a heap that holds " + maxUsers + " users, so those from line "
                    + lineNumber + " on are locked out; raise -Xmx");
        }
        // Suggest mosquitto_passwd -U only if no line has a hash, because it would hash existing hashes again.
        if (!hasAnyHash && !lockedOut.isEmpty()) {
            warnings.add(label
                    + " has no hashes; if its passwords are plain text, convert it once with mosquitto_passwd -U");
        } else if (hashes.isEmpty()) {
            warnings.add(label + " has no users, so nobody can log in with it; add them with mosquitto_passwd");
        }
    }
}
