/**
 * `sealgate hsm`: this machine's hardware security module. Most commands talk to the HSM process directly, not to the admin API. A
 * sealing key is the key in a token that encrypts stored secrets.
 */

import { createPublicKey } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { CommandFailed, nullIfFailed } from '#node/admin/client/admin-client.ts';
import { AddonError, buildAddon, ensureAddon } from '#node/pki/hsm/addon.ts';
import { createHsmConsoleClient } from '#node/pki/hsm/client.ts';
import { keyFingerprint, parseFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
import {
  type HsmCheck,
  type HsmConsolePort,
  HsmError,
  type HsmState,
  type HsmStatus,
} from '#node/pki/hsm/port.ts';
import { readPin } from '#node/pki/hsm/process/pin.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { IpcError } from '#node/platform/ipc/client.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  UsageError,
  variadicArg,
} from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import { assertRootOwnedProgram } from '../core/guard-root.ts';
import { flatten, indent, type Lines, table } from '../core/output.ts';
import { promptSecret } from '../core/prompt.ts';
import { out } from '../core/values.ts';
import { eraseCopiesCommand, importCommand } from './hsm-import.ts';
import { findKeysCommand, keysCommand } from './hsm-keys.ts';
import { newKeysCommand } from './hsm-new-keys.ts';
import { fetchMasterKey, moveMasterKeyCommand } from './master-key.ts';

type HsmSettings = NonNullable<Settings['hsm']>;

const OFFICER_PIN_NOTE = "Prompts for the security officer's PIN.";

export const commands: Commands = {
  'hsm status': command({
    summary: 'Show the token and its state',
    details: 'Exits with 1 if it is not ready.',
    async run(context) {
      const status = await withHsm(context, (hsm) => hsm.status({}));
      context.print(status, formatHsmStatus(status, getHsmSettings(context.settings)));
      return status.state === 'ready';
    },
  }),

  'hsm check': command({
    summary: 'Test every operation that Sealgate needs, with temporary keys',
    async run(context) {
      const rows = await withHsm(context, (hsm) => hsm.check({}));
      context.print(
        rows,
        table(rows, {
          operation: (r) => OPERATIONS[r.use][0],
          result: (r) => {
            if (r.notTried) return 'not tried';
            return r.problem === null ? 'works' : 'does not work';
          },
          time: (r) => `${r.tookMs} ms`,
          consequence: (r) =>
            r.problem === null || r.notTried ? '' : `${OPERATIONS[r.use][1]} (${r.problem})`,
        }),
      );
      return rows.every(({ problem }) => problem === null);
    },
  }),

  'hsm unlock': command({
    summary: "Enter the token's PIN; the gateway keeps it in memory until it stops",
    async run(context) {
      const { token } = getHsmSettings(context.settings);
      const pin = await promptSecret('PIN of the token');
      const status = await withHsm(context, (hsm) => hsm.unlock({ pin }));
      context.print(
        status,
        status.state === 'wrong-pin'
          ? 'The token rejected this PIN. Tokens lock after a few failed attempts.'
          : formatHsmStatus(status, { token }),
      );
      return status.state === 'ready';
    },
  }),

  'hsm build': command({
    summary: 'Compile the PKCS#11 add-on',
    details: 'Run it once after each installation, as the owner of the installed files.',
    async run({ print }) {
      const file = await failOn([AddonError], buildAddon);
      print({ file }, `built: ${file}`);
    },
  }),

  'hsm wrapping-key': command({
    summary: "Write this token's public wrapping key, for `hsm trust` on other gateways",
    options: { out },
    async run(context, { out }) {
      const der = await withHsm(context, (hsm) => hsm.wrappingKey({}));
      const key = createPublicKey({ key: Buffer.from(der), type: 'spki', format: 'der' });
      writeFileSync(out, key.export({ type: 'spki', format: 'pem' }));
      const sha256 = keyFingerprint(der);
      context.print({ out, sha256 }, `written: ${out}`, `SHA-256: ${sha256}`);
    },
  }),

  'hsm trust': command({
    summary: 'Let this token share the cluster key with the token that has this key',
    details: OFFICER_PIN_NOTE,
    args: { source: arg('FILE|KEY') },
    async run({ settings, print }, { source }) {
      const token = getTokenConfig(settings);
      const key = readPublicKey(source);
      const isNew = await asSecurityOfficer(keyFingerprint(key), ({ trustKey }, pin) =>
        trustKey(token, pin, key),
      );
      print(
        { trusted: true, isNew },
        isNew ? 'The token trusts this key.' : 'The token already trusts this key.',
      );
    },
  }),

  'hsm trusted': command({
    summary: 'List the keys that this token trusts, and their gateways',
    async run(context) {
      const keys = await withHsm(context, (hsm) => hsm.trustedKeys({}));
      const masterKey = await fetchMasterKey(context.api).catch(nullIfFailed);
      const rows = keys.map(keyFingerprint).map((sha256) => ({
        sha256,
        gateways:
          masterKey?.gateways.filter((gateway) => gateway.sha256 === sha256).map(({ name }) => name) ?? null,
      }));
      context.print(
        rows,
        rows.length === 0
          ? 'The token trusts no key.'
          : table(rows, {
              'SHA-256': (r) => r.sha256,
              'token of': (r) =>
                r.gateways === null
                  ? 'currently unknown'
                  : r.gateways.join(', ') || 'no gateway of this cluster',
            }),
      );
    },
  }),

  'hsm distrust': command({
    summary: 'Stop trusting a key, given by its SHA-256, a file or the key itself',
    details: OFFICER_PIN_NOTE,
    args: { parts: variadicArg('FINGERPRINT') },
    async run({ settings, print }, { parts }) {
      const token = getTokenConfig(settings);
      const sha256 = parseFingerprint(parts.join('')) ?? keyFingerprint(readPublicKey(parts.join(' ')));
      const wasTrusted = await asSecurityOfficer(sha256, ({ distrustKey }, pin) =>
        distrustKey(token, pin, sha256),
      );
      if (!wasTrusted)
        throw new CommandFailed('The token does not trust this key: see `sealgate hsm trusted`.');
      print(
        { trusted: false },
        'The token no longer trusts this key. The other token keeps the keys that it has already received.',
      );
    },
  }),

  'hsm move-in': moveMasterKeyCommand('token', 'Move the cluster key into the HSMs'),
  'hsm move-out': moveMasterKeyCommand('software', 'Move the cluster key back into files'),

  'hsm import': importCommand,
  'hsm erase-copies': eraseCopiesCommand,

  'hsm keys': keysCommand,
  'hsm find-keys': findKeysCommand,
  'hsm new-keys': newKeysCommand,
};

function getHsmSettings({ hsm }: Settings): HsmSettings {
  if (!hsm) throw new CommandFailed('there is no `hsm` in sealgate.yaml: see docs/guides/hsm.md');
  return hsm;
}

function withHsm<Result>(
  { layout, settings }: CommandContext,
  action: (hsm: HsmConsolePort) => Promise<Result>,
): Promise<Result> {
  getHsmSettings(settings);
  const hsm = createHsmConsoleClient(layout);
  return failOn([HsmError, IpcError], () => action(hsm)).finally(() => hsm.close());
}

function getTokenConfig(settings: Settings): { module: string; token: string } {
  const { module, token } = getHsmSettings(settings);
  assertRootOwnedProgram(settings, module);
  return { module, token };
}

/** Accepts a file, or a SubjectPublicKeyInfo in Base64. Returns the latter as DER. */
function readPublicKey(source: string): Buffer {
  const content = existsSync(source) ? readFileSync(source) : Buffer.from(source, 'base64');
  try {
    const key = content.includes('-----BEGIN')
      ? createPublicKey(content)
      : createPublicKey({ key: content, type: 'spki', format: 'der' });
    return key.export({ type: 'spki', format: 'der' });
  } catch {
    throw new UsageError(`${source}: neither a public key nor a file that contains one`);
  }
}

const loadOfficerOperations = () => import('#node/pki/hsm/thread/trust-key.ts'); // Its optional dependency may be missing.

/** Shows the key concerned, then prompts for the security officer's PIN. */
const asSecurityOfficer = <Result>(
  sha256: string,
  action: (officer: Awaited<ReturnType<typeof loadOfficerOperations>>, pin: string) => Result,
): Promise<Result> =>
  failOn([HsmError, AddonError], async () => {
    ensureAddon();
    const officer = await loadOfficerOperations();
    process.stderr.write(`SHA-256 of the key: ${sha256}\n`);
    return action(officer, await promptSecret('PIN of the security officer'));
  });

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

const OPERATIONS: Readonly<Record<HsmCheck['use'], readonly [name: string, ifMissing: string]>> = {
  seal: ['seal secrets', 'the cluster key cannot be stored in this token'],
  guard: ['guard the sealing key', 'anyone with the PIN can extract the cluster key from this token'],
  'move-sealing-key': ['share a sealing key', 'it cannot share the cluster key with other tokens'],
  'rsa-sign': ['sign with RSA', 'no RSA keys for users or CAs'],
  'rsa-pss-sign': ['sign with RSA-PSS', 'signatures by RSA keys use PKCS#1 v1.5'],
  'rsa-decrypt': ['decrypt with RSA', 'mail to RSA keys in this token cannot be decrypted'],
  'ecdsa-sign': ['sign with ECDSA', 'no signing keys on NIST curves'],
  ecdh: ['decrypt by ECDH', 'mail to keys on NIST curves in this token cannot be decrypted'],
  'ed25519-sign': ['sign with Ed25519', 'no Ed25519 keys'],
  'import-key': ['import a private key', 'existing keys cannot be moved into this token'],
};

export const formatHsmStatus = (
  { state, missing, token, lacks: missingMechanisms, sessions }: HsmStatus,
  settings: Pick<HsmSettings, 'token' | 'pin'>,
): string[] =>
  flatten([
    `${token ? `${token.label} (serial number ${token.serial})` : settings.token}: ${STATES[state]}`,
    indent('!  ', [pinAdvice(state, settings.pin), missing]),
    token && `${token.manufacturer} ${token.model}, firmware ${token.firmware}`,
    `sessions in use: ${sessions.inUse} of ${sessions.max}`,
    missingMechanisms.map(({ use, mechanism }) => `!  it lacks ${mechanism}: ${OPERATIONS[use][1]}`),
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
