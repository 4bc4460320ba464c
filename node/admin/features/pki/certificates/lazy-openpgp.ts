/** Loads OpenPGP on first use, which saves ten megabytes until someone works with keys. */
export const openPgpKeys = () => import('#node/formats/crypto/openpgp/public-key.ts');
export const openPgpAbilities = () => import('#node/formats/crypto/openpgp/key-capabilities.ts');
export const openPgpProvisioning = () => import('#node/pki/ca/openpgp-keys.ts');
export const openPgpCertification = () => import('#node/formats/crypto/openpgp/certify-key.ts');
export const openPgpRenewal = () => import('#node/formats/crypto/openpgp/renew-key.ts');
export const openPgpMerging = () => import('#node/formats/crypto/openpgp/merge-key.ts');
