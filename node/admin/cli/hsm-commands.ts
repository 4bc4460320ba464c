/** `sealgate hsm …`: the hardware security module of this machine. They speak to its process, not to the management. */

import { AddonError, buildAddon } from '#node/pki/hsm/addon.ts';
import { hsmConsole } from '#node/pki/hsm/client.ts';
import type { HsmCheck, HsmConsolePort, HsmState, HsmStatus } from '#node/pki/hsm/port.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import { readPin } from '#node/pki/hsm/process/pin.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { IpcError } from '#node/platform/ipc/client.ts';
import { CommandFailed } from './admin-client.ts';
import { askSecret } from './ask-secret.ts';
import { type Command, table } from './command.ts';

const STATES: Readonly<Record<HsmState, string>> = {
  ready: 'ready',
  'not-installed': 'something has to be installed',
  absent: 'there is no such token: check the module, the device and the name of the token',
  'no-pin': 'it waits for its PIN: sealgate hsm unlock',
  'wrong-pin': 'it has refused the PIN, which is not tried again: sealgate hsm unlock',
  'pin-locked': 'its PIN is locked: the security officer must set another',
  slow: 'it does not answer in time',
  failing: 'its module fails: the log of the gateway has its error (CKR_…)',
};

const USES: Readonly<Record<HsmCheck['use'], { readonly name: string; readonly without: string }>> = {
  seal: { name: 'seal secrets', without: 'the cluster key cannot live in this token' },
  guard: {
    name: 'guard the sealing key',
    without: 'who has the PIN can take the cluster key out of this token',
  },
  'move-sealing-key': {
    name: 'take a sealing key',
    without: 'it cannot share the cluster key with other tokens',
  },
  'rsa-sign': { name: 'sign with RSA', without: 'no RSA keys of people or authorities' },
  'rsa-pss-sign': { name: 'sign with RSA-PSS', without: 'signatures by RSA keys use PKCS#1 v1.5' },
  'rsa-decrypt': { name: 'decrypt with RSA', without: 'mail to RSA keys in this token cannot be opened' },
  'ecdsa-sign': { name: 'sign with ECDSA', without: 'no keys on NIST curves that sign' },
  ecdh: { name: 'decrypt by ECDH', without: 'mail to keys on NIST curves in this token cannot be opened' },
  'ed25519-sign': { name: 'sign with Ed25519', without: 'no Ed25519 keys' },
};

type HsmSettings = NonNullable<Settings['hsm']>;

export function hsmSettingsOf(settings: Settings): HsmSettings {
  if (settings.hsm) return settings.hsm;
  throw new CommandFailed('there is no `hsm` in sealgate.yaml: see docs/guides/hsm.md');
}

export async function askHsm<T>(
  { layout, settings }: { layout: Layout; settings: Settings },
  question: (port: HsmConsolePort) => Promise<T>,
): Promise<T> {
  hsmSettingsOf(settings);
  const port = hsmConsole(layout);
  try {
    return await question(port);
  } catch (error) {
    if (error instanceof HsmError || error instanceof IpcError) throw new CommandFailed(error.message);
    throw error;
  } finally {
    port.close();
  }
}

/** A PIN that is typed lasts until the next start: what is wrong with the one in the settings has to be mended, too. */
function pinAdvice(state: HsmState, pin: HsmSettings['pin']): string[] {
  if (!pin) return [];
  const source = pin.file ?? `the credential ${pin.credential}`;
  if (state === 'wrong-pin') return [`!  correct the PIN in ${source}`];
  if (state !== 'no-pin') return [];
  // Only the service is given its credentials.
  if (pin.file === undefined)
    return [`!  the gateway has no PIN from ${source}: see LoadCredentialEncrypted in its unit`];
  const read = readPin(pin);
  return [
    `!  ${read.pin === null ? read.problem : `the user of the gateway must be able to read ${source}`}`,
  ];
}

export function statusLines(
  { state, missing, token, lacks, sessions }: HsmStatus,
  settings: Pick<HsmSettings, 'token' | 'pin'>,
): string[] {
  return [
    `${token ? `${token.label} (serial number ${token.serial})` : settings.token}: ${STATES[state]}`,
    ...pinAdvice(state, settings.pin),
    ...(missing === undefined ? [] : [`!  ${missing}`]),
    ...(token ? [`${token.manufacturer} ${token.model}, firmware ${token.firmware}`] : []),
    `sessions in use: ${sessions.inUse} of ${sessions.max}`,
    ...lacks.map(({ use, mechanism }) => `!  it lacks ${mechanism}: ${USES[use].without}`),
  ];
}

export const hsmStatus: Command = {
  usage: 'hsm status',
  does: 'the hardware security module: which token, and whether it is ready; exit code 1 when it is not',
  async run(context) {
    const status = await askHsm(context, (port) => port.status({}));
    context.print(status, statusLines(status, hsmSettingsOf(context.settings)));
    return status.state === 'ready';
  },
};

export const hsmCheck: Command = {
  usage: 'hsm check',
  does: 'tries everything that Sealgate does with a token, with keys that it removes again',
  async run(context) {
    const rows = await askHsm(context, (port) => port.check({}));
    const cells = rows.map(({ use, problem, tookMs }) => [
      USES[use].name,
      problem === null ? 'works' : 'does not work',
      `${tookMs} ms`,
      problem === null ? '' : `${USES[use].without} (${problem})`,
    ]);
    context.print(rows, table(['use', 'result', 'took', 'what follows'], cells));
    return rows.every(({ problem }) => problem === null);
  },
};

export const hsmUnlock: Command = {
  usage: 'hsm unlock',
  does: 'asks for the PIN of the token and gives it to the gateway, which keeps it in memory until it stops',
  async run(context) {
    const { token } = hsmSettingsOf(context.settings);
    const pin = await askSecret('PIN of the token');
    const status = await askHsm(context, (port) => port.unlock({ pin }));
    context.print(
      status,
      status.state === 'wrong-pin'
        ? ['The token has refused this PIN. Tokens lock themselves after a few wrong ones.']
        : statusLines(status, { token }),
    );
    return status.state === 'ready';
  },
};

export const hsmBuild: Command = {
  usage: 'hsm build',
  does: 'compiles what speaks to hardware security modules; once after each installation, as the owner of its files',
  async run({ print }) {
    try {
      const file = buildAddon();
      print({ file }, [`built: ${file}`]);
      return true;
    } catch (error) {
      if (error instanceof AddonError) throw new CommandFailed(error.message);
      throw error;
    }
  },
};
