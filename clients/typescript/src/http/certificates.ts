// A client's files for TLS.
import assert from "node:assert";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { createSecureContext } from "node:tls";

export interface CertificateFiles {
    /** A PEM file with the CAs to trust, in place of Node's. */
    caFile?: string;
    /** A PEM file with the client's certificate, for brokers with `--tls-client-ca`. */
    certFile?: string;
    /** A PEM file with the certificate's private key. By default the key is in `certFile`. */
    keyFile?: string;
}

/** The newest usable content of the files. */
export interface Certificates {
    files?: CertificateFiles;
    ca?: string;
    cert?: string;
    key?: string;
}

export function readCertificates({ caFile, certFile, keyFile }: CertificateFiles): Certificates {
    if (keyFile !== undefined && certFile === undefined) throw new TypeError("keyFile needs certFile.");
    const absolute = (file?: string) => (file === undefined ? undefined : resolve(file));
    return load({ caFile: absolute(caFile), certFile: absolute(certFile), keyFile: absolute(keyFile) }, {});
}

/** Reads the files again for a new connection, since they may be renewed. Gives the options of `tls.connect`. */
export function renewed(certificates: Certificates): Omit<Certificates, "files"> {
    try {
        Object.assign(certificates, load(certificates.files ?? {}, certificates));
    } catch {
        // A renewal may have replaced only one file so far, or the files were temporary. The last good ones serve.
    }
    return { ca: certificates.ca, cert: certificates.cert, key: certificates.key };
}

function load(files: CertificateFiles, known: Certificates): Certificates {
    const { caFile, certFile, keyFile = certFile } = files;
    const ca = caFile === undefined ? undefined : readPem("caFile", caFile);
    if (certFile === undefined || keyFile === undefined) return { files, ca };
    const own = { cert: readPem("certFile", certFile), key: readFileSync(keyFile, "utf8") };
    if (own.cert === known.cert && own.key === known.key) return { files, ca, ...own };
    try {
        createSecureContext(own);
        assert(new X509Certificate(own.cert).checkPrivateKey(createPrivateKey(own.key))); // Deno has not checked it
    } catch (cause) {
        const problem = `TLS cannot use the certificate in ${certFile} with a key from ${keyFile}.`;
        throw new TypeError(`${problem} Check keyFile: the key must match, and have no passphrase.`, { cause });
    }
    return { files, ca, ...own };
}

function readPem(option: string, file: string): string {
    const text = readFileSync(file, "utf8");
    if (text.includes("CERTIFICATE-----")) return text;
    throw new TypeError(`${option} ${file} must be a file of PEM certificates.`);
}
