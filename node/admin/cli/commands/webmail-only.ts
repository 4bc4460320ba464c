/** `sealgate webmail-only`: a machine in the DMZ that runs a webmail server and no gateway. */
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { isLocked } from '#node/host/supervisor/process-lock.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { getWebmailState, WEBMAIL_STATE_TEXTS } from '#node/host/supervisor/webmail-state.ts';
import { openPairing } from '#node/partners/webmail/link/pairing.ts';
import { readPairingOffer } from '#node/partners/webmail/protocol/built-in-offer.ts';
import { loadConfiguredCertificate } from '#node/pki/tls/configured-certificate.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import {
  isWebmailOnly,
  requireStandaloneWebmail,
  webmailOnlyMarker,
} from '#node/platform/config/webmail-only.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { PACKAGE_DATA, PACKAGE_SETTINGS, startCommand } from '#node/platform/runtime/unit.ts';
import { type CommandContext, type Commands, command, flag } from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import type { Lines } from '../core/output.ts';

export const commands: Commands = {
  'webmail-only enable': command({
    summary: 'Make this machine run only a webmail server, without a gateway or its keys',
    details: 'First stop Sealgate, and add the `webmail` section to sealgate.yaml.',
    options: {
      deleteGateway: flag("Delete this machine's gateway: its keys, event log and built-in webmail"),
    },
    async run({ settings, layout, print }, { deleteGateway }) {
      await failOn([SettingsError], () => checkSettings(settings, layout));
      if (isWebmailOnly(layout))
        return print({ deleted: [] }, 'This machine is already in webmail-only mode.');
      checkGatewayIsIdle(layout);
      const hasGateway = existsSync(layout.keys) || existsSync(layout.ledger);
      if (hasGateway && !deleteGateway)
        throw new CommandFailed(
          `${layout.root} contains a gateway. If it is only the demo of a new installation, or you no longer need its keys and event log, add --delete-gateway.`,
        );
      mkdirSync(layout.root, { recursive: true, mode: FOLDER_MODE });
      const deleted = hasGateway ? listGatewayFolders(layout) : [];
      for (const folder of deleted) rmSync(folder, { recursive: true, force: true });
      writeDurable(
        webmailOnlyMarker(layout),
        'While this file exists, Sealgate runs only a webmail server.\n',
      );
      print(
        { deleted },
        hasGateway && "The gateway's data has been deleted.",
        'This machine is now in webmail-only mode.',
        formatWebmailWarnings(requireStandaloneWebmail(settings)),
        `Start it (${startCommand(layout.root)}), then get its pairing token: sealgate webmail token`,
      );
    },
  }),

  'webmail-only status': command({
    summary: "Show whether this machine's webmail server is running and paired",
    details: 'Exits with 1 if it is not.',
    async run(context) {
      if (!isWebmailOnly(context.layout))
        throw new CommandFailed('This machine is not in webmail-only mode.');
      return showWebmailOnly(context);
    },
  }),
};

/** Returns whether the server is running and paired. */
export async function showWebmailOnly({ settings, layout, print }: CommandContext): Promise<boolean> {
  const state = await failOn([SettingsError], () => getWebmailState(settings, layout));
  print(
    { role: 'webmail', state },
    'This machine runs only a webmail server: it has no gateway and none of your keys.',
    `${state === 'paired' ? '' : '!! '}${WEBMAIL_STATE_TEXTS[state]}`,
    state === 'paired' && 'To see whether the gateways reach it, run on a gateway: sealgate webmail servers',
  );
  return state === 'paired';
}

function checkSettings(settings: Settings, layout: Layout): void {
  requireStandaloneWebmail(settings);
  loadConfiguredCertificate(settings, 'webmail');
  // `web` can write the package's settings, and must not choose what root deletes.
  if (settings.file === PACKAGE_SETTINGS && layout.root !== PACKAGE_DATA)
    throw new SettingsError(`${PACKAGE_SETTINGS}: add this line: data: ${PACKAGE_DATA}`);
}

function formatWebmailWarnings(webmail: NonNullable<Settings['webmail']>): Lines {
  const { address, linkAddress, tlsCertificate, behindTls } = webmail;
  return [
    !tlsCertificate &&
      !behindTls &&
      'warning: without webmail.tlsCertificate, passwords and messages travel unencrypted',
    isLoopback(address) &&
      !behindTls &&
      `warning: browsers on other machines cannot reach webmail.address ${address}`,
    isLoopback(linkAddress) &&
      `warning: gateways on other machines cannot reach webmail.linkAddress ${linkAddress}`,
  ];
}

function checkGatewayIsIdle(layout: Layout): void {
  if (['start', ...PROCESS_NAMES].some((name) => isLocked(layout.root, name)))
    throw new CommandFailed(`Sealgate is running on the data folder ${layout.root}. Stop it first.`);
  if (readClusterFile(layout)?.removed === '')
    throw new CommandFailed('This machine is a member of a cluster. Remove it from the cluster first.');
  const waiting = [layout.spoolReady, layout.spoolQuarantine, layout.queueReady, layout.queueReports]
    .flatMap((folder) => (existsSync(folder) ? readdirSync(folder) : []))
    .filter((name) => name.endsWith('.sgf'));
  if (waiting.length > 0)
    throw new CommandFailed(
      "This machine's gateway has undelivered messages. Start it, and empty its queue and quarantine first.",
    );
}

/** Only folders that Sealgate creates, because the data folder may contain the administrator's own files. */
function listGatewayFolders(layout: Layout): string[] {
  const { root, processLocks, webmail } = layout;
  const preserved = hasBuiltInServer(layout) ? [processLocks] : [processLocks, webmail];
  const knownFolders = new Set(Object.values(layout).map((path) => relative(root, path).split(sep)[0]));
  return readdirSync(root)
    .filter((name) => knownFolders.has(name) || /^(cache|diverged|before-join-.*)$/.test(name))
    .map((name) => join(root, name))
    .filter((path) => !preserved.includes(path));
}

/** Whether the webmail data belongs to the gateway, as in demo mode. It no longer does once a pairing token has been issued. */
function hasBuiltInServer(layout: Layout): boolean {
  const offer = readPairingOffer(layout);
  return offer !== null && openPairing(layout.webmail, Date.now).isRedeemable(offer.secret);
}
