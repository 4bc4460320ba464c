/**
 * A Sealgate extension that adds two S/MIME content ciphers and a profile for each.
 * Installation: docs/development/developing.md, "Add a cipher or profile". Interface: node/formats/extensions/extension.ts.
 */
import { createCipheriv, createDecipheriv } from 'node:crypto';

const TAG = { authTagLength: 16 };

/** RFC 3657 */
const camellia256 = {
  name: 'Camellia-256-CBC',
  oid: '1.2.392.200011.61.1.1.1.4',
  keyBytes: 32,
  nonceBytes: 16,
  authenticated: false,
  encrypt: (key, iv) => createCipheriv('camellia-256-cbc', key, iv),
  decrypt: (key, iv) => createDecipheriv('camellia-256-cbc', key, iv),
};

/** RFC 8103 */
const chacha20 = {
  name: 'ChaCha20-Poly1305',
  oid: '1.2.840.113549.1.9.16.3.18',
  keyBytes: 32,
  nonceBytes: 12,
  authenticated: true,
  encrypt: (key, nonce) => createCipheriv('chacha20-poly1305', key, nonce, TAG),
  decrypt(key, nonce, additionalData) {
    const cipher = createDecipheriv('chacha20-poly1305', key, nonce, TAG);
    return additionalData === null ? cipher : cipher.setAAD(additionalData);
  },
};

export default {
  version: 1,
  contentCiphers: [camellia256, chacha20],
  profiles: [
    { name: 'own-camellia', algorithms: [camellia256.oid, 'RSA-OAEP with SHA-256', 'RSA-PSS'] },
    { name: 'own-chacha', algorithms: [chacha20.oid, 'RSA-OAEP with SHA-256', 'RSA-PSS'] },
  ],
};
