package io.tailrace.executor.webhook;

import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.UnknownHostException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;

/** Names the cause of a request without an answer. The texts are fixed, because an exception may quote the URL. */
final class NetworkFailure {

    /** A chain of causes may be a circle. */
    private static final int MAX_CAUSES = 20;

    private record Cause(Predicate<Throwable> test, String text) {}

    /** The handshake has failed, although the JDK does not throw the exception for that. */
    private static final Cause NO_TLS =
            cause(SSLException.class, "plaintext connection", "its port does not speak TLS");

    /** Django gives that, and RFC 9112, 6.3, ends such a response after its headers. */
    private static final Cause NO_CONTENT_WITH_BODY =
            cause(IOException.class, "with 204 response", "HTTP 204 announces a body");

    private static final String UNTRUSTED =
            "its certificate is not trusted; add its issuer to the trust store of -Djavax.net.ssl.trustStore";

    /** The most particular come first. */
    private static final List<Cause> CAUSES = List.of(
            cause(UnknownHostException.class, "DNS has no address for it"),
            cause(HttpConnectTimeoutException.class, "connecting timed out"),
            cause(HttpTimeoutException.class, "timed out"),
            cause(CertificateExpiredException.class, "its certificate has expired"),
            cause(CertificateNotYetValidException.class, "its certificate is not valid yet"),
            cause(CertPathBuilderException.class, UNTRUSTED),
            cause(CertPathValidatorException.class, UNTRUSTED),
            cause(CertificateException.class, "No subject alternative", "its certificate is for another host"),
            cause(CertificateException.class, "No name matching", "its certificate is for another host"),
            cause(CertificateException.class, UNTRUSTED),
            NO_TLS,
            cause(SSLException.class, "bad_certificate", "it requires another client certificate"),
            cause(SSLException.class, "certificate_required", "it requires another client certificate"),
            cause(SSLException.class, "TLS failed"),
            cause(IOException.class, "Too many open files", "the executor has too many open files"),
            // The JDK's client connects twice, and may report only that its channel was closed.
            cause(ConnectException.class, "connection refused or no route"));

    /** The receiver has answered, so it has got the request. */
    private static final List<Cause> INVALID_ANSWERS = List.of(
            cause(ProtocolException.class, "not HTTP, or too many headers"),
            // The client throws this for a Content-Length that is no number.
            cause(NumberFormatException.class, "not HTTP, or too many headers"));

    private NetworkFailure() {}

    static String describe(IOException failure) {
        return find(CAUSES, failure).or(() -> find(INVALID_ANSWERS, failure)).orElse("connection closed");
    }

    static boolean isInvalidAnswer(IOException failure) {
        return find(INVALID_ANSWERS, failure).isPresent();
    }

    static boolean isNoContentWithBody(IOException failure) {
        return find(List.of(NO_CONTENT_WITH_BODY), failure).isPresent();
    }

    static boolean isPortWithoutTls(IOException failure) {
        return find(List.of(NO_TLS), failure).isPresent();
    }

    private static Optional<String> find(List<Cause> causes, IOException failure) {
        List<Throwable> chain = new ArrayList<>();
        for (Throwable next = failure; next != null && chain.size() < MAX_CAUSES; next = next.getCause()) {
            chain.add(next);
        }
        return causes.stream()
                .filter(cause -> chain.stream().anyMatch(cause.test()))
                .map(Cause::text)
                .findFirst();
    }

    private static Cause cause(Class<? extends Exception> type, String text) {
        return new Cause(type::isInstance, text);
    }

    private static Cause cause(Class<? extends Exception> type, String inMessage, String text) {
        return new Cause(
                error -> type.isInstance(error)
                        && String.valueOf(error.getMessage()).contains(inMessage),
                text);
    }
}
