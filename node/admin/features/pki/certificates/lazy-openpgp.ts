/** Loads OpenPGP on first use, which saves ten megabytes until someone works with keys. */
export const loadOpenPgpKeys = () => import('#node/formats/crypto/openpgp/public-key.ts');
export const loadOpenPgpCapabilities = () => import('#node/formats/crypto/openpgp/key-capabilities.ts');
export const loadOpenPgpProvisioning = () => import('#node/pki/ca/openpgp-keys.ts');
export const loadOpenPgpCertification = () => import('#node/formats/crypto/openpgp/certify-key.ts');
export const loadOpenPgpRenewal = () => import('#node/formats/crypto/openpgp/renew-key.ts');
export const loadOpenPgpMerging = () => import('#node/formats/crypto/openpgp/merge-key.ts');
