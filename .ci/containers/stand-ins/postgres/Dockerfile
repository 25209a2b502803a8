FROM localhost/stand-in-system
ENV PGDATA=/var/lib/postgresql/18/docker PATH=$PATH:/opt/postgresql/bin
COPY conda /opt/postgresql
COPY --chmod=755 entrypoint /usr/local/bin/
RUN useradd --system --uid 999 --create-home --home-dir /var/lib/postgresql postgres
STOPSIGNAL SIGINT
ENTRYPOINT ["entrypoint"]
CMD ["postgres"]
