package dev.mqttdq.kubernetes;

import dev.mqttdq.deployment.Dockerfile;
import dev.mqttdq.testkit.Releases;
import java.nio.file.Path;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Substitutes for container images: an extracted jar as {@code /app}, and the Dockerfile's entry point. */
final class Images {

    /**
     * The release that the upgrade test starts from, and its image tag: the last one with a substantially different
     * chart.
     */
    static final String PREVIOUS = "a2d9aea";

    /** Cheap starts, and a small heap. */
    static final String JVM_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MaxRAM=512m";

    private final Path current = extract(Path.of("target/mqtt-dq.jar"), "current");
    private final Path previous = extract(Releases.jar(PREVIOUS), PREVIOUS);

    /** Creates a CDS archive as the Dockerfile does, which shortens every pod start. */
    Images() {
        Shell.run("cd \"$1\"; java -cp mqtt-dq.jar dev.mqttdq.host.ClassDataArchive", current.toString());
    }

    private static Path extract(Path jar, String name) {
        Path app = Shell.WORK.resolve("image-" + name);
        Shell.run(
                "java -Djarmode=tools -jar \"$1\" extract --destination \"$2\"",
                jar.toAbsolutePath().toString(),
                app.toString());
        return app;
    }

    Path app(String image) {
        return image.endsWith(":" + PREVIOUS) ? previous : current;
    }

    JsonNode entryPoint() {
        Dockerfile dockerfile = Dockerfile.parse(Shell.read(Path.of("Dockerfile")));
        return JsonMapper.shared().valueToTree(dockerfile.last("ENTRYPOINT").array());
    }
}
