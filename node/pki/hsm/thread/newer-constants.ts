/** Words of PKCS#11 that `pkcs11js` has no names for. */
export const CKZ_DATA_SPECIFIED = 1;
export const CKS_RO_PUBLIC_SESSION = 0;
export const CKS_RO_USER_FUNCTIONS = 1;
export const CKS_RW_PUBLIC_SESSION = 2;
export const CKS_RW_USER_FUNCTIONS = 3;
export const CKR_CURVE_NOT_SUPPORTED = 0x140;
/** PKCS#11 3.0. */
export const CKM_EC_EDWARDS_KEY_PAIR_GEN = 0x1055;
export const CKM_EDDSA = 0x1057;
