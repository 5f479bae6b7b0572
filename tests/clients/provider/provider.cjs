// npm's oidc-provider on the loopback: node provider.cjs PORT SECONDS. Its tokens last so long. The secret of each client
// is "secret-of-" and its name.
'use strict'

const crypto = require('node:crypto')
const { Provider } = require('oidc-provider')

const [port, seconds] = process.argv.slice(2).map(Number)
const CLIENTS = {
  billing: {},
  pss: { sign: { alg: 'PS256' } },
  ecdsa: { sign: { alg: 'ES256' } },
  edwards: { sign: { alg: 'EdDSA' } },
  mailer: { audience: 'mail' },
  hmac: { sign: { alg: 'HS256', key: crypto.randomBytes(32) } }
}
const key = (type, options) => crypto.generateKeyPairSync(type, options).privateKey.export({ format: 'jwk' })

new Provider(`http://127.0.0.1:${port}`, {
  jwks: { keys: [key('rsa', { modulusLength: 2048 }), key('ec', { namedCurve: 'P-256' }), key('ed25519')] },
  clients: Object.keys(CLIENTS).map((name) => ({
    client_id: name,
    client_secret: `secret-of-${name}`,
    grant_types: ['client_credentials'],
    redirect_uris: [],
    response_types: []
  })),
  ttl: { ClientCredentials: seconds },
  extraTokenClaims: () => ({ groups: ['readers'] }),
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      defaultResource: () => 'urn:kontiki',
      getResourceServerInfo: (context, resource, { clientId }) => ({
        scope: '',
        audience: CLIENTS[clientId].audience ?? 'kontiki',
        accessTokenFormat: 'jwt',
        jwt: { sign: CLIENTS[clientId].sign ?? { alg: 'RS256' } }
      })
    }
  }
}).listen(port, '127.0.0.1', () => console.log('listening'))
