/** How the `hsm` commands describe a token. */
import type { HsmCheck, HsmState, HsmStatus } from '#node/pki/hsm/port.ts';
import { readPin } from '#node/pki/hsm/process/pin.ts';
import { flatten, indent, type Lines } from '../core/output.ts';
import type { HsmSettings } from './hsm-access.ts';

const STATES: Readonly<Record<HsmState, string>> = {
  ready: 'ready',
  'not-installed': 'a component must be installed',
  absent: 'token not found: check the module, the device and the name of the token',
  'no-pin': 'waiting for its PIN: sealgate hsm unlock',
  'wrong-pin': 'it rejected the PIN, which is not tried again: sealgate hsm unlock',
  'pin-locked': 'its PIN is locked: the security officer must set another',
  slow: 'it does not respond in time',
  failing: "its module fails: see the error (CKR_…) in the gateway's log",
};

export const OPERATIONS: Readonly<Record<HsmCheck['use'], { name: string; ifMissing: string }>> = {
  seal: { name: 'seal secrets', ifMissing: 'the cluster key cannot be stored in this token' },
  guard: {
    name: 'guard the sealing key',
    ifMissing: 'anyone with the PIN can extract the cluster key from this token',
  },
  'move-sealing-key': {
    name: 'share a sealing key',
    ifMissing: 'it cannot share the cluster key with other tokens',
  },
  'rsa-sign': { name: 'sign with RSA', ifMissing: 'no RSA keys for users or CAs' },
  'rsa-pss-sign': { name: 'sign with RSA-PSS', ifMissing: 'signatures by RSA keys use PKCS#1 v1.5' },
  'rsa-decrypt': {
    name: 'decrypt with RSA',
    ifMissing: 'mail to RSA keys in this token cannot be decrypted',
  },
  'ecdsa-sign': { name: 'sign with ECDSA', ifMissing: 'no signing keys on NIST curves' },
  ecdh: {
    name: 'decrypt by ECDH',
    ifMissing: 'mail to keys on NIST curves in this token cannot be decrypted',
  },
  'ed25519-sign': { name: 'sign with Ed25519', ifMissing: 'no Ed25519 keys' },
  'import-key': { name: 'import a private key', ifMissing: 'existing keys cannot be moved into this token' },
  'wrap-key': {
    name: 'replicate a private key',
    ifMissing: 'its keys cannot be copied to other tokens with --replicate',
  },
};

export const describeMissingMechanisms = (missing: HsmStatus['lacks']): Lines =>
  missing.map(({ use, mechanism }) => `!  it lacks ${mechanism}: ${OPERATIONS[use].ifMissing}`);

export const formatWrappingKey = (sha256: string): string => `SHA-256 of its wrapping key: ${sha256}`;

export const formatHsmStatus = (
  { state, missing, token, lacks: missingMechanisms, sessions }: HsmStatus,
  settings: Pick<HsmSettings, 'token' | 'pin'>,
): string[] =>
  flatten([
    `${token ? `${token.label} (serial number ${token.serial})` : settings.token}: ${STATES[state]}`,
    indent('!  ', [pinAdvice(state, settings.pin), missing]),
    token && `${token.manufacturer} ${token.model}, firmware ${token.firmware}`,
    `sessions in use: ${sessions.inUse} of ${sessions.max}`,
    describeMissingMechanisms(missingMechanisms),
  ]);

/** A PIN entered at the prompt lasts only until the next start, so the configured one must be fixed too. */
function pinAdvice(state: HsmState, pin: HsmSettings['pin']): Lines {
  if (!pin) return null;
  const source = pin.file ?? `the credential ${pin.credential}`;
  if (state === 'wrong-pin') return `correct the PIN in ${source}`;
  if (state !== 'no-pin') return null;
  // Only the service can read its credentials.
  if (pin.file === undefined)
    return `the gateway has no PIN from ${source}: see LoadCredentialEncrypted in its unit`;
  const result = readPin(pin);
  return result.pin === null ? result.problem : `the user of the gateway must be able to read ${source}`;
}
