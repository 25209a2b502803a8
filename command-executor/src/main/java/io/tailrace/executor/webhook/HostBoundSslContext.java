package io.tailrace.executor.webhook;

import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * An SSL context that verifies the webhook's host name although the HTTP client connects to an IP address. JSSE then
 * checks the certificate and resumes sessions by that name. SNI alone is not enough, because JSSE would also accept a
 * certificate for the address. Immutable.
 */
final class HostBoundSslContext extends SSLContextSpi {

    private final SSLContext delegate;
    private final String host;

    private HostBoundSslContext(SSLContext delegate, String host) {
        this.delegate = delegate;
        this.host = host;
    }

    static SSLContext of(SSLContext delegate, String host) {
        return new SSLContext(
                new HostBoundSslContext(delegate, host), delegate.getProvider(), delegate.getProtocol()) {};
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String address, int port) {
        return delegate.createSSLEngine(host, port);
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
        return delegate.createSSLEngine(host, -1);
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
        throw new UnsupportedOperationException("the webhook's TLS context cannot be initialized a second time");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() { // The superclass reads the default parameters from a socket.
        return delegate.getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
        return delegate.getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
        return delegate.getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
        return delegate.getClientSessionContext();
    }
}
