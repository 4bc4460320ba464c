/**
 * `sealgate hsm`: this machine's hardware security module. Most commands talk to the HSM process directly, not to the admin API. A
 * sealing key is the key in a token that encrypts stored secrets.
 */

import { createPublicKey } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import { AddonError, buildAddon } from '#node/pki/hsm/addon.ts';
import { keyFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
import { type Commands, command, option, required } from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import { table } from '../core/output.ts';
import { promptSecret } from '../core/prompt.ts';
import { out } from '../core/values.ts';
import { requireHsmSettings, withHsm } from './hsm-access.ts';
import { eraseCopiesCommand, importCommand } from './hsm-import.ts';
import { acceptCommand, findKeysCommand, keysCommand } from './hsm-keys.ts';
import { newKeysCommand } from './hsm-new-keys.ts';
import { formatHsmStatus, formatWrappingKey, OPERATIONS } from './hsm-output.ts';
import { replaceKeysCommand } from './hsm-replace-keys.ts';
import { distrustCommand, trustCommand } from './hsm-trust.ts';
import { fetchMasterKey, moveMasterKeyCommand } from './master-key.ts';

export const commands: Commands = {
  'hsm setup': command({
    summary: 'Configure this gateway to use a token',
    details:
      "Prompts for the token's user PIN, tests it, and stores it for unattended starts: as a systemd credential with the Debian package, and otherwise in a file beside sealgate.yaml.",
    options: {
      module: required('PATH', "The vendor's PKCS#11 library"),
      token: option('LABEL', 'Label or serial number of the token (default: the only token)'),
    },
    async run(context, options) {
      const { setUpHsm } = await import('./hsm-setup.ts');
      return setUpHsm(context, options);
    },
  }),

  'hsm status': command({
    summary: 'Show the token, its state and the fingerprint of its wrapping key',
    details: 'Exits with 1 if it is not ready.',
    async run(context) {
      const status = await withHsm(context, (hsm) => hsm.status({}));
      const wrappingKey =
        status.state === 'ready'
          ? await withHsm(context, (hsm) => hsm.wrappingKey({})).catch(nullIfFailed)
          : null;
      const sha256 = wrappingKey && keyFingerprint(wrappingKey);
      context.print(
        { ...status, sha256 },
        formatHsmStatus(status, requireHsmSettings(context.settings)),
        sha256 !== null && formatWrappingKey(sha256),
      );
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
          operation: (r) => OPERATIONS[r.use].name,
          result: (r) => {
            if (r.notTried) return 'not tried';
            return r.problem === null ? 'works' : 'does not work';
          },
          time: (r) => `${r.tookMs} ms`,
          consequence: (r) =>
            r.problem === null || r.notTried ? '' : `${OPERATIONS[r.use].ifMissing} (${r.problem})`,
        }),
      );
      return rows.every(({ use, problem }) => problem === null || use === 'wrap-key'); // Replication is optional.
    },
  }),

  'hsm unlock': command({
    summary: "Enter the token's PIN; the gateway keeps it in memory until it stops",
    async run(context) {
      const { token } = requireHsmSettings(context.settings);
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

  'hsm trust': trustCommand,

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

  'hsm distrust': distrustCommand,

  'hsm move-in': moveMasterKeyCommand('token', 'Move the cluster key into the HSMs'),
  'hsm move-out': moveMasterKeyCommand('software', 'Move the cluster key back into files'),

  'hsm import': importCommand,
  'hsm erase-copies': eraseCopiesCommand,

  'hsm keys': keysCommand,
  'hsm find-keys': findKeysCommand,
  'hsm accept': acceptCommand,
  'hsm new-keys': newKeysCommand,
  'hsm replace-keys': replaceKeysCommand,
};
