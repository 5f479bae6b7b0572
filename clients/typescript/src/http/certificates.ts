// A client's files for TLS.
import assert from "node:assert";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";

export interface CertificateFiles {
    /** A PEM file with the CAs to trust, in place of Node's. */
    caFile?: string;
    /** A PEM file with the client's certificate, for brokers with `--tls-client-ca`. */
    certFile?: string;
    /** A PEM file with the certificate's private key. By default the key is in `certFile`. */
    keyFile?: string;
}

/** The options of `tls.connect`. */
export interface Certificates {
    ca?: string;
    cert?: string;
    key?: string;
}

export function readCertificates({ caFile, certFile, keyFile }: CertificateFiles): Certificates {
    const ca = caFile === undefined ? undefined : readPem("caFile", caFile);
    if (certFile === undefined) {
        if (keyFile !== undefined) throw new TypeError("keyFile needs certFile.");
        return { ca };
    }
    const own = { cert: readPem("certFile", certFile), key: readFileSync(keyFile ?? certFile, "utf8") };
    try {
        createSecureContext(own);
        assert(new X509Certificate(own.cert).checkPrivateKey(createPrivateKey(own.key))); // Deno has not checked it
    } catch (cause) {
        const problem = `TLS cannot use the certificate in ${certFile} with a key from ${keyFile ?? certFile}.`;
        throw new TypeError(`${problem} Check keyFile: the key must match, and have no passphrase.`, { cause });
    }
    return { ca, ...own };
}

function readPem(option: string, file: string): string {
    const text = readFileSync(file, "utf8");
    if (text.includes("CERTIFICATE-----")) return text;
    throw new TypeError(`${option} ${file} must be a file of PEM certificates.`);
}
