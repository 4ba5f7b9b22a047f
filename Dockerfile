# docker build -t mqtt-dq:0.18.0 .
# With --build-arg PREBUILT=true, the build uses target/mqtt-dq.jar instead of compiling the sources.
FROM docker.io/library/maven:3.9-eclipse-temurin-17 AS build
ARG PREBUILT=false
WORKDIR /build
COPY . .
RUN if [ "$PREBUILT" != true ]; then rm -rf target && mvn -B -q -Psbom compile jar:jar spring-boot:repackage@repackage; fi \
    && java -Djarmode=tools -jar target/mqtt-dq.jar extract --layers --destination extracted

FROM docker.io/library/eclipse-temurin:17-jre-noble
# A new volume inherits this owner. Platforms that assign an arbitrary user ID put it in group 0.
RUN install -d -o 10001 -g 0 -m 0770 /data
WORKDIR /app
COPY packaging/image/usr/local/bin/mqtt-dq /usr/local/bin/
# The layers that change least come first.
COPY --from=build /build/extracted/dependencies/ ./
COPY --from=build /build/extracted/snapshot-dependencies/ ./
COPY --from=build /build/extracted/application/ ./
# The CDS archive is valid for exactly these jars and this Java. The training run has its own broker and data.
RUN java -cp mqtt-dq.jar dev.mqttdq.host.ClassDataArchive && test -s mqtt-dq.jsa && chmod 0755 /usr/local/bin/mqtt-dq
# Without the two MALLOC settings, glibc keeps the freed buffers of large messages, separately for each thread.
# Java decodes arguments and variables by the locale.
ENV MQTT_DQ_DATA_DIR=/data LC_ALL=C.UTF-8 MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=1048576
USER 10001:10001
VOLUME /data
EXPOSE 8080 8081
# packaging/mqtt-dq has the same compiler options, and explains them.
ENTRYPOINT ["java", "-XX:SharedArchiveFile=mqtt-dq.jsa", "-XX:Tier4InvocationThreshold=50000", "-XX:Tier4CompileThreshold=150000", "-XX:Tier4MinInvocationThreshold=6000", "-XX:Tier4BackEdgeThreshold=400000", "-XX:MaxInlineLevel=6", "-XX:FreqInlineSize=100", "-XX:InlineSmallCode=1000", "-XX:+ExitOnOutOfMemoryError", "-Dimage.data-dir=/data", "-jar", "mqtt-dq.jar"]
