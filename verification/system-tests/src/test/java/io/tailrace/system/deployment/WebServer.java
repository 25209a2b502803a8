package io.tailrace.system.deployment;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.localservers.LocalPorts;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A web server behind nginx, whose jobs write their start and end into a file. A job whose name ends in {@code .long} works
 * for 6 s, waits for {@link #releaseLongJobs}, and works for another 6 s. Other jobs end at once. Not thread-safe.
 */
final class WebServer implements AutoCloseable {

    enum Program {
        /** At a graceful stop it closes its port, and then finishes its requests. Puma does the same. */
        NODE("node", "jobs.js", "%d"),
        /** At a graceful stop, new connections queue unanswered until the last worker has finished. */
        GUNICORN("gunicorn", "jobs:app", "--bind=127.0.0.1:%d", "--timeout=0", "--graceful-timeout=600");

        private final String command;

        Program(String... words) {
            this.command = String.join(" ", words);
        }
    }

    /** @param what {@code start}, {@code late} after the first 6 s, {@code end}, or {@code killed} for all jobs */
    record Note(String what, String id, String key) {}

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final String JOBS_JS = """
            const fs = require('fs')
            const work = ms => new Promise(done => setTimeout(done, ms))
            const server = require('http').createServer(async ({ headers }, response) => {
              const note = what => fs.appendFileSync('jobs.log', `${what} ${headers['ce-id']} ${headers['ce-partitionkey']}\\n`)
              note('start')
              if (headers['ce-type'].endsWith('.long')) {
                await work(6000)
                note('late')
                while (!fs.existsSync('released')) await work(100)
                await work(6000)
              }
              note('end')
              response.writeHead(204).end()
            }).listen(process.argv[2], '127.0.0.1')
            process.on('SIGTERM', () => server.close())
            """;

    private static final String JOBS_PY = """
            import os, time

            def app(request, respond):
                def note(what):
                    with open("jobs.log", "a") as log:
                        log.write(f"{what} {request['HTTP_CE_ID']} {request['HTTP_CE_PARTITIONKEY']}\\n")
                note("start")
                if request["HTTP_CE_TYPE"].endswith(".long"):
                    time.sleep(6)
                    note("late")
                    while not os.path.exists("released"):
                        time.sleep(0.1)
                    time.sleep(6)
                note("end")
                respond("204 No Content", [])
                return []
            """;

    private static final String NGINX_CONF = """
            daemon off;
            master_process off;
            pid nginx.pid;
            error_log stderr;
            events {}
            http {
                client_body_temp_path body;
                proxy_temp_path proxy;
                fastcgi_temp_path fastcgi;
                scgi_temp_path scgi;
                uwsgi_temp_path uwsgi;
                log_format answers '$status $http_ce_id';
                access_log answers.log answers;
                server {
                    listen 127.0.0.1:%d;
                    location / {
                        proxy_pass http://127.0.0.1:%d;
                        proxy_read_timeout %ds;
                    }
                }
            }
            """;

    private final Path folder;
    private final Program program;
    private final int port = LocalPorts.findFree();
    private final List<Process> processes = new ArrayList<>();

    /** Starts nginx and the web server. */
    WebServer(Path folder, Program program, int proxyPort, Duration proxyTimeout) throws IOException {
        this.folder = folder;
        this.program = program;
        Files.writeString(folder.resolve("jobs.js"), JOBS_JS);
        Files.writeString(folder.resolve("jobs.py"), JOBS_PY);
        Files.writeString(folder.resolve("jobs.log"), "");
        Files.writeString(
                folder.resolve("nginx.conf"), NGINX_CONF.formatted(proxyPort, port, proxyTimeout.toSeconds()));
        launch(proxyPort, "nginx", "-p", folder + "/", "-c", "nginx.conf");
        start();
    }

    /** Skips the calling test unless all programs are on the PATH. */
    static void assumeInstalled() {
        for (String program : List.of("nginx", "node", "gunicorn")) {
            assumeTrue(
                    Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                            .anyMatch(directory -> Files.isExecutable(Path.of(directory, program))),
                    program + " is not installed");
        }
    }

    void start() throws IOException {
        launch(port, program.command.formatted(port).split(" ", -1));
    }

    private void launch(int listensOn, String... command) throws IOException {
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(new File("target/web-server.log")))
                .start();
        processes.add(process);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> destroy(process)));
        await(command[0] + " listens")
                .atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), listensOn).close());
    }

    /** Sends SIGTERM, and does not wait. */
    void beginGracefulStop() {
        server().destroy();
    }

    void kill() throws IOException {
        destroy(server());
        awaitExit();
        Files.writeString(folder.resolve("jobs.log"), "killed - -\n", StandardOpenOption.APPEND);
    }

    void awaitExit() {
        await("the web server has ended").atMost(TIMEOUT).until(() -> !server().isAlive());
    }

    private Process server() {
        return processes.get(processes.size() - 1);
    }

    void releaseLongJobs() throws IOException {
        Files.writeString(folder.resolve("released"), "");
    }

    List<Note> notes() throws IOException {
        return lines("jobs.log")
                .map(line -> line.split(" ", -1))
                .map(words -> new Note(words[0], words[1], words[2]))
                .toList();
    }

    /** Returns the row's id for each request that nginx has answered with this status, oldest first. */
    List<String> answered(int status) throws IOException {
        return lines("answers.log")
                .filter(line -> line.startsWith(status + " "))
                .map(line -> line.substring(4))
                .toList();
    }

    /** Leaves out a line that is still being written. */
    private Stream<String> lines(String file) throws IOException {
        String text = Files.readString(folder.resolve(file));
        return text.substring(0, text.lastIndexOf('\n') + 1).lines();
    }

    private static void destroy(Process process) {
        List<ProcessHandle> workers = process.descendants().toList();
        process.destroyForcibly();
        workers.forEach(ProcessHandle::destroyForcibly);
    }

    @Override
    public void close() {
        processes.forEach(WebServer::destroy);
    }
}
