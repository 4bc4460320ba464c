/** A hash and its mask function, as the parameters of RSA-PSS and RSA-OAEP name them. */
import pkcs11 from 'pkcs11js';
import type { HashName } from '#node/formats/crypto/key-operations/port.ts';

export const HASH_PARAMETERS: Readonly<Record<HashName, { readonly hashAlg: number; readonly mgf: number }>> =
  {
    sha1: { hashAlg: pkcs11.CKM_SHA_1, mgf: pkcs11.CKG_MGF1_SHA1 },
    sha224: { hashAlg: pkcs11.CKM_SHA224, mgf: pkcs11.CKG_MGF1_SHA224 },
    sha256: { hashAlg: pkcs11.CKM_SHA256, mgf: pkcs11.CKG_MGF1_SHA256 },
    sha384: { hashAlg: pkcs11.CKM_SHA384, mgf: pkcs11.CKG_MGF1_SHA384 },
    sha512: { hashAlg: pkcs11.CKM_SHA512, mgf: pkcs11.CKG_MGF1_SHA512 },
  };
