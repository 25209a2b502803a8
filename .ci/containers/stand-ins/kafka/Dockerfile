FROM localhost/stand-in-jre
COPY libs /opt/kafka/libs
COPY --chmod=755 tool /opt/kafka/bin/kafka-configs.sh
COPY --chmod=755 tool /opt/kafka/bin/kafka-console-consumer.sh
COPY --chmod=755 run /etc/kafka/docker/
# Kafka's wrapper expects these files and directories.
RUN useradd --uid 1000 appuser \
 && install -d -o appuser /opt/kafka/config /mnt/shared/config /var/lib/kafka/data \
 && cd /etc/kafka/docker \
 && touch server.properties \
 && echo 'Configuration: {Loggers: {Root: {level: INFO}}}' | tee log4j2.yaml >tools-log4j2.yaml
USER appuser
CMD ["/etc/kafka/docker/run"]
