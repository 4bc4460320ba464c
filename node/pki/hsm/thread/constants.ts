/** PKCS#11 constants that `pkcs11js` does not define. */
import pkcs11 from 'pkcs11js';
import type { HashName } from '#node/formats/crypto/key-operations/port.ts';

export const CKZ_DATA_SPECIFIED = 1;
export const CKS_RO_PUBLIC_SESSION = 0;
export const CKS_RO_USER_FUNCTIONS = 1;
export const CKS_RW_PUBLIC_SESSION = 2;
export const CKS_RW_USER_FUNCTIONS = 3;
export const CKR_CURVE_NOT_SUPPORTED = 0x140;
/** PKCS#11 3.0. */
export const CKM_EC_EDWARDS_KEY_PAIR_GEN = 0x1055;
export const CKM_EC_MONTGOMERY_KEY_PAIR_GEN = 0x1056;
export const CKM_EDDSA = 0x1057;
export const CKM_AES_KEY_WRAP_PAD = 0x210a;
export const CKM_AES_KEY_WRAP_KWP = 0x210b;
export const CKK_EC_EDWARDS = 0x40;
export const CKK_EC_MONTGOMERY = 0x41;
export const CKR_ACTION_PROHIBITED = 0x1b;

/** Each hash and its mask generation function, for RSA-PSS and RSA-OAEP parameters. */
export const HASH_PARAMETERS: Readonly<Record<HashName, { readonly hashAlg: number; readonly mgf: number }>> =
  {
    sha1: { hashAlg: pkcs11.CKM_SHA_1, mgf: pkcs11.CKG_MGF1_SHA1 },
    sha224: { hashAlg: pkcs11.CKM_SHA224, mgf: pkcs11.CKG_MGF1_SHA224 },
    sha256: { hashAlg: pkcs11.CKM_SHA256, mgf: pkcs11.CKG_MGF1_SHA256 },
    sha384: { hashAlg: pkcs11.CKM_SHA384, mgf: pkcs11.CKG_MGF1_SHA384 },
    sha512: { hashAlg: pkcs11.CKM_SHA512, mgf: pkcs11.CKG_MGF1_SHA512 },
  };
