/** The PKCS#11 mechanisms that each of Sealgate's uses requires. */
import pkcs11 from 'pkcs11js';
import type { HsmCapability, HsmStatus } from '#node/pki/hsm/port.ts';
import { CKM_EDDSA } from './constants.ts';
import { pkcs11ErrorCode } from './pkcs11-errors.ts';
import type { TokenSession } from './token-session.ts';

interface Requirement {
  readonly name: string;
  readonly mechanism: number;
  /** CKF_… of C_GetMechanismInfo. */
  readonly flag: number;
}

const requirement = (name: string, mechanism: number, flag: number): Requirement => ({
  name,
  mechanism,
  flag,
});

/** For each use, a list of alternatives, each listing all the mechanisms it needs. */
const USES: Readonly<Record<HsmCapability, readonly (readonly Requirement[])[]>> = {
  seal: [
    [
      requirement('CKM_AES_KEY_GEN', pkcs11.CKM_AES_KEY_GEN, pkcs11.CKF_GENERATE),
      requirement('CKM_AES_CBC', pkcs11.CKM_AES_CBC, pkcs11.CKF_ENCRYPT),
    ],
  ],
  'move-sealing-key': [
    [
      requirement('CKM_RSA_PKCS_OAEP (wrap)', pkcs11.CKM_RSA_PKCS_OAEP, pkcs11.CKF_WRAP),
      requirement('CKM_RSA_PKCS_OAEP (unwrap)', pkcs11.CKM_RSA_PKCS_OAEP, pkcs11.CKF_UNWRAP),
    ],
  ],
  'rsa-sign': [[requirement('CKM_RSA_PKCS (sign)', pkcs11.CKM_RSA_PKCS, pkcs11.CKF_SIGN)]],
  'rsa-pss-sign': [[requirement('CKM_RSA_PKCS_PSS', pkcs11.CKM_RSA_PKCS_PSS, pkcs11.CKF_SIGN)]],
  'rsa-decrypt': [
    [requirement('CKM_RSA_X_509 (decrypt)', pkcs11.CKM_RSA_X_509, pkcs11.CKF_DECRYPT)],
    [
      requirement('CKM_RSA_PKCS (decrypt)', pkcs11.CKM_RSA_PKCS, pkcs11.CKF_DECRYPT),
      requirement('CKM_RSA_PKCS_OAEP (decrypt)', pkcs11.CKM_RSA_PKCS_OAEP, pkcs11.CKF_DECRYPT),
    ],
  ],
  'ecdsa-sign': [[requirement('CKM_ECDSA', pkcs11.CKM_ECDSA, pkcs11.CKF_SIGN)]],
  ecdh: [[requirement('CKM_ECDH1_DERIVE', pkcs11.CKM_ECDH1_DERIVE, pkcs11.CKF_DERIVE)]],
  'ed25519-sign': [[requirement('CKM_EDDSA', CKM_EDDSA, pkcs11.CKF_SIGN)]],
};

export function listMissingMechanisms(session: TokenSession): HsmStatus['lacks'] {
  return (Object.keys(USES) as HsmCapability[]).flatMap((use) => {
    const missing = USES[use].map((variant) => variant.find((item) => !supportsMechanism(session, item)));
    const [first] = missing;
    return first && missing.every(Boolean) ? [{ use, mechanism: first.name }] : [];
  });
}

export function supportsMechanism(
  session: TokenSession,
  { mechanism, flag }: Omit<Requirement, 'name'>,
): boolean {
  const flags = session.mechanisms.get(mechanism) ?? readMechanismFlags(session, mechanism);
  session.mechanisms.set(mechanism, flags);
  return (flags & flag) !== 0;
}

function readMechanismFlags({ p11, slot }: TokenSession, mechanism: number): number {
  try {
    return p11.C_GetMechanismInfo(slot, mechanism).flags;
  } catch (error) {
    if (pkcs11ErrorCode(error) === pkcs11.CKR_MECHANISM_INVALID) return 0;
    throw error;
  }
}
