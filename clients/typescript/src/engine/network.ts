// Node keeps its defaults for TLS, DNS and sockets for each thread. The library's thread takes the application's.
import dns from "node:dns";
import net from "node:net";
import tls from "node:tls";

import type { Settings } from "../transport.js";

export type Network = ReturnType<typeof networkFor>;

/** The values show the effect of flags, of NODE_OPTIONS, and of the application's own calls. */
export function networkFor({ urls, certificates }: Settings) {
    const usesDefaultTrust = !certificates.ca && urls.some((url) => /^https:/i.test(url));
    return {
        trusted: usesDefaultTrust ? tls.getCACertificates() : undefined,
        tlsDefaults: {
            DEFAULT_MIN_VERSION: tls.DEFAULT_MIN_VERSION,
            DEFAULT_MAX_VERSION: tls.DEFAULT_MAX_VERSION,
            DEFAULT_CIPHERS: tls.DEFAULT_CIPHERS,
            DEFAULT_ECDH_CURVE: tls.DEFAULT_ECDH_CURVE,
        },
        resultOrder: dns.getDefaultResultOrder(),
        selectsFamily: net.getDefaultAutoSelectFamily(),
        familyAttemptMs: net.getDefaultAutoSelectFamilyAttemptTimeout(),
    };
}

export function adoptNetwork({ trusted, tlsDefaults, resultOrder, selectsFamily, familyAttemptMs }: Network): void {
    // With --use-openssl-ca, the lists are equal but incomplete. Setting one would drop OpenSSL's certificates.
    if (trusted && trusted.join() !== tls.getCACertificates().join()) tls.setDefaultCACertificates(trusted);
    for (const [name, value] of Object.entries(tlsDefaults)) Reflect.set(tls, name, value);
    dns.setDefaultResultOrder(resultOrder);
    net.setDefaultAutoSelectFamily(selectsFamily);
    net.setDefaultAutoSelectFamilyAttemptTimeout(familyAttemptMs);
}
