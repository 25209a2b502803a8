package io.tailrace.formats.registry;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** Reads certificates and PKCS#8 keys in PEM, as Kafka's clients do. No message contains any of the text. */
final class Pem {

    private Pem() {}

    static KeyStore trustStore(String pem) throws GeneralSecurityException, IOException {
        KeyStore store = emptyStore();
        for (Certificate certificate : certificates(pem)) {
            store.setCertificateEntry("authority-" + store.size(), certificate);
        }
        return store;
    }

    /** @param password decrypts the key if that is encrypted, and protects it in the result */
    static KeyStore keyStore(String pem, char[] password) throws GeneralSecurityException, IOException {
        List<Certificate> chain = certificates(pem);
        KeyFactory keys = KeyFactory.getInstance(chain.getFirst().getPublicKey().getAlgorithm());
        KeyStore store = emptyStore();
        store.setKeyEntry(
                "client", keys.generatePrivate(key(pem, password)), password, chain.toArray(Certificate[]::new));
        return store;
    }

    private static PKCS8EncodedKeySpec key(String pem, char[] password) throws GeneralSecurityException, IOException {
        List<byte[]> plain = blocks(pem, "PRIVATE KEY");
        if (!plain.isEmpty()) {
            return new PKCS8EncodedKeySpec(plain.getFirst());
        }
        List<byte[]> encrypted = blocks(pem, "ENCRYPTED PRIVATE KEY");
        if (encrypted.isEmpty()) {
            throw new KeyStoreException("it has no private key in PKCS#8; openssl pkcs8 -topk8 converts other keys");
        }
        EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(encrypted.getFirst());
        String algorithm = info.getAlgName();
        Cipher cipher = Cipher.getInstance(algorithm);
        cipher.init(
                Cipher.DECRYPT_MODE,
                SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec(password)),
                info.getAlgParameters());
        return info.getKeySpec(cipher);
    }

    private static List<Certificate> certificates(String pem) throws GeneralSecurityException {
        List<Certificate> certificates = new ArrayList<>();
        for (byte[] block : blocks(pem, "CERTIFICATE")) {
            certificates.add(
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(block)));
        }
        if (certificates.isEmpty()) {
            throw new KeyStoreException("it has no certificate in PEM");
        }
        return certificates;
    }

    private static List<byte[]> blocks(String pem, String label) throws KeyStoreException {
        Matcher block =
                Pattern.compile("-----BEGIN " + label + "-----([^-]*)-----END").matcher(pem);
        try {
            return block.results()
                    .map(each -> Base64.getMimeDecoder().decode(each.group(1)))
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new KeyStoreException("a block " + label + " is not base64", e);
        }
    }

    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }
}
