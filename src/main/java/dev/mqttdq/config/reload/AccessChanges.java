package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.PasswordFile;
import dev.mqttdq.config.advice.PermissionChanges;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.validation.CredentialFiles;
import dev.mqttdq.config.value.ClientPlaceholders;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/**
 * How a new configuration changes access to the listener. This matters also when an earlier version of the file is
 * restored, because that brings back the users and passwords that were revoked since.
 *
 * @param usersAdded the users who get an account
 * @param passwordsChanged the users whose password hash is replaced
 * @param permissionsWidened the users who are named in a new allow rule, or in a deny rule that no longer decides
 * @param notices the changes that concern no single user
 * @param gained what the rules newly allow, in sentences
 * @param lost who can no longer log in, publish or consume, in sentences
 */
public record AccessChanges(
        List<String> usersAdded,
        List<String> passwordsChanged,
        List<String> permissionsWidened,
        List<String> notices,
        List<String> gained,
        List<String> lost) {

    public static AccessChanges between(Listener before, Listener after) {
        List<String> added = new ArrayList<>();
        List<String> changed = new ArrayList<>();
        after.users().forEach((user, hash) -> {
            if (!before.users().containsKey(user)) {
                added.add(user);
            } else if (!hash.equals(before.users().get(user))) {
                changed.add(user);
            }
        });
        List<String> notices = new ArrayList<>();
        if (after.allowAnonymous() && !before.allowAnonymous()) {
            notices.add("The listener will accept anonymous clients");
        }
        if (after.passwordFile() != null && !after.passwordFile().equals(before.passwordFile())) {
            notices.add("The listener will accept the users of a new password_file");
        }
        if (before.ssl().crlfile() != null
                && after.ssl().requiresClientCertificate()
                && !before.ssl().crlfile().equals(after.ssl().crlfile())) {
            notices.add("The listener's ssl.crlfile is removed or replaced, so revoked devices may regain access");
        }
        if (before.ssl().requiresClientCertificate() && !after.ssl().requiresClientCertificate()) {
            notices.add("The listener will no longer require client certificates");
        }
        PermissionChanges permissions = PermissionChanges.between(before, after);
        return new AccessChanges(
                added, changed, widened(before, after), notices, permissions.gained(), permissions.lost());
    }

    /**
     * Warns of users who are removed from {@code listener.users}, but can still log in through the password file.
     *
     * @param requested the users whom a patch removes, whether {@code listener.users} has them or not
     */
    public static Optional<Notice> remainingLogins(Configuration before, Configuration after, List<String> requested) {
        Listener former = before.queues().listener();
        Listener next = after.queues().listener();
        List<String> removed = Stream.concat(former.users().keySet().stream(), requested.stream())
                .distinct()
                .filter(user -> !next.users().containsKey(user))
                .toList();
        List<String> inFile = removed.isEmpty() ? List.of() : CredentialFiles.inPasswordFile(after, removed);
        if (inFile.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Notice(
                Level.WARN,
                "a removal applies to listener.users, but " + PasswordFile.listed(inFile) + " can still log in through "
                        + PasswordFile.KEY + "; to revoke the login, remove it from that file"));
    }

    /** The names that a JSON Merge Patch sets to null in {@code listener.users}. */
    public static List<String> usersRemovedBy(Map<?, ?> patch) {
        return usersRemovedBy("", patch).toList();
    }

    private static Stream<String> usersRemovedBy(String path, Map<?, ?> section) {
        boolean isUsers = path.equals("listener.users") || path.equals("queues.listener.users");
        return section.entrySet().stream().flatMap(member -> {
            String name = String.valueOf(member.getKey());
            if (member.getValue() instanceof Map<?, ?> below) {
                return usersRemovedBy(SettingsTree.dotted(path, name), below);
            }
            return isUsers && member.getValue() == null ? Stream.of(name) : Stream.empty();
        });
    }

    /** Warns that a change through the API revokes nothing at the other instances of a cluster. */
    public static Optional<Notice> remainingAtPeers(Configuration before, Configuration after) {
        Listener former = before.queues().listener();
        Listener next = after.queues().listener();
        List<String> revoked = former.users().entrySet().stream()
                .filter(user -> !user.getValue().equals(next.users().get(user.getKey())))
                .map(Map.Entry::getKey)
                .toList();
        if (!after.cluster().enabled() || former.equals(next)) {
            return Optional.empty();
        }
        String effect = revoked.isEmpty()
                ? "the other instances keep their users and rules"
                : PasswordFile.listed(revoked) + " can still log in at the other instances with the old password";
        return Optional.of(new Notice(
                Level.WARN,
                "listener changes only in this instance's file, so " + effect + "; apply the change to each instance"));
    }

    private static List<String> widened(Listener before, Listener after) {
        Set<Rule> formerRules = new HashSet<>(before.rules());
        Stream<Rule> granted = after.rules().stream().filter(rule -> rule.allow() && !formerRules.contains(rule));
        Set<Rule> lifted = new HashSet<>(PermissionChanges.effectiveDenyRules(before.rules()));
        PermissionChanges.effectiveDenyRules(after.rules()).forEach(lifted::remove);
        Stream<Rule> deleted = before.rules().stream()
                .filter(rule -> !rule.allow() && !after.rules().contains(rule));
        boolean hasOtherUsers = after.ssl().requiresClientCertificate() || after.passwordFile() != null;
        return Stream.of(granted, lifted.stream(), deleted)
                .flatMap(rules -> rules)
                .filter(rule -> !rule.selectsNobody())
                .map(Rule::username)
                .filter(Objects::nonNull)
                .filter(user -> after.users().containsKey(user) || (hasOtherUsers && !ClientPlaceholders.occurIn(user)))
                .distinct()
                .sorted()
                .toList();
    }
}
